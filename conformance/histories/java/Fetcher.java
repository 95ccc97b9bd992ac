import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.storage.internals.log.LogReadInfo;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.io.IOException;
import java.util.Optional;

/** One fetch of a follower. It follows kafka.server.ReplicaFetcherThread, and the leader's Partition answers. */
final class Fetcher {
    /** Reports whether the follower's log has changed. */
    static boolean fetch(Cluster cluster, Replica follower, int maxBytes) throws IOException {
        boolean follows = follower.partition != null && !follower.leads() && !follower.broker.stopping;
        Replica leader = follows && !follower.hasFailed ? cluster.leader(follower.topic) : null;
        if (leader == null || !leader.broker.isReachable() || !follower.broker.isReachable()) {
            return false;
        }
        if (follower.isNewFollower && follower.log.latestEpoch().isEmpty()) {
            follower.truncate(follower.log.highWatermark());
        }
        follower.isNewFollower = false;
        LogReadInfo answer;
        try {
            answer = ask(cluster, leader, follower, maxBytes);
        } catch (OffsetOutOfRangeException e) {
            return findRange(cluster, leader, follower);
        } catch (KafkaException | IllegalArgumentException e) {
            return false; // The leader cannot read there, or one of them has not got the newest metadata. The follower tries again.
        }
        if (answer.divergingEpoch().isPresent()) {
            var theirs = answer.divergingEpoch().get();
            follower.truncate(Divergence.truncation(theirs.epoch(), theirs.endOffset(), follower.log.leaderEpochCache(), follower.log.logEndOffset()));
            return true;
        }
        MemoryRecords records = Logs.inMemory(answer.fetchedData().records);
        leader.acknowledge();
        leader.broker.isrRequests.send();
        // The return to the ISR can complete a reassignment, which ends the epoch.
        if (cluster.leader(follower.topic) != leader || follower.partition == null) {
            return true;
        }
        return take(records, leader, follower);
    }

    private static LogReadInfo ask(Cluster cluster, Replica leader, Replica follower, int maxBytes) {
        UnifiedLog log = follower.log;
        // Kafka refuses to append more than a segment at once, and real segments are larger than a fetch.
        int size = Math.min(maxBytes, log.config().segmentSize());
        var params = new FetchParams(follower.broker.id, follower.broker.epoch, 0, 1, size, FetchIsolation.LOG_END, Optional.empty());
        var request = new FetchRequest.PartitionData(log.topicId().orElseThrow(), log.logEndOffset(), log.logStartOffset(), size,
            Optional.of(follower.partition.getLeaderEpoch()), log.latestEpoch());
        return leader.partition.fetchRecords(params, request, cluster.clock.now, size, true, true);
    }

    private static boolean findRange(Cluster cluster, Replica leader, Replica follower) throws IOException {
        long from = follower.log.logEndOffset();
        UnifiedLog theirs = leader.log;
        if (from > theirs.logEndOffset()) {
            follower.truncate(theirs.logEndOffset());
            return true;
        }
        if (from < theirs.logStartOffset()) {
            follower.truth.note("broker " + follower.broker.id + " begins again at " + theirs.logStartOffset());
            follower.restartAt(theirs.logStartOffset(), Optional.empty(), leader);
            return true;
        }
        return theirs.remoteLogEnabled() && from < leader.firstBase() && cluster.tier.rebuild(follower, leader);
    }

    private static boolean take(MemoryRecords records, Replica leader, Replica follower) throws IOException {
        UnifiedLog ours = follower.log, theirs = leader.log;
        long end = ours.logEndOffset();
        if (records.sizeInBytes() > 0) {
            append(records, leader, follower);
        }
        ours.maybeUpdateHighWatermark(theirs.highWatermark());
        if (theirs.logStartOffset() > ours.logStartOffset() && theirs.logStartOffset() <= ours.highWatermark()) {
            follower.followStart(theirs.logStartOffset());
        }
        return ours.logEndOffset() > end;
    }

    private static void append(MemoryRecords records, Replica leader, Replica follower) {
        long end = follower.log.logEndOffset();
        try {
            follower.partition.appendRecordsToFollowerOrFutureReplica(records, false, leader.partition.getLeaderEpoch());
        } catch (RuntimeException e) {
            // For example, the batch overlaps the log. The follower makes no more progress in this epoch.
            follower.truth.note("broker " + follower.broker.id + " refuses the batch at " + end + ": " + e.getClass().getSimpleName());
            follower.hasFailed = true;
            return;
        }
        // An empty log begins again at the start of a batch that straddles its end.
        long from = Math.min(end, records.firstBatch().baseOffset());
        follower.lineage.putAll(leader.lineage.subMap(from, follower.log.logEndOffset()));
        follower.appended(from);
    }
}
