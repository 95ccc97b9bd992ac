import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/** One fetch of a follower. It follows kafka.server.ReplicaFetcherThread. */
final class Fetcher {
    /** Reports whether the follower's log has changed. */
    static boolean fetch(Cluster cluster, Broker follower, int maxBytes) throws IOException {
        Leader leader = cluster.leader();
        boolean follows = follower.hasOpenLog() && follower.leader == null && !follower.stopping;
        boolean connected = leader != null && leader.broker.isReachable() && follower.isReachable();
        if (!follows || !connected) {
            return false;
        }
        Replica replica = follower.replica;
        UnifiedLog ours = replica.log, theirs = leader.replica.log;
        long from = ours.logEndOffset();
        if (from < theirs.logStartOffset()) {
            cluster.truth.note("broker " + follower.id + " begins again at " + theirs.logStartOffset());
            replica.restartAt(theirs.logStartOffset(), Optional.empty(), leader.replica);
            return true;
        }
        OptionalLong diverging = Divergence.next(theirs.leaderEpochCache(), theirs.logEndOffset(), ours.leaderEpochCache(), from);
        if (diverging.isPresent()) {
            replica.truncate(diverging.getAsLong());
            cluster.truth.truncated(follower, from, ours.logEndOffset());
            return true;
        }
        if (from < leader.replica.firstBase()) {
            return cluster.tier != null && cluster.tier.rebuild(replica, leader.replica);
        }
        leader.fetched(follower, from);
        // Its return to the ISR can complete a reassignment, which ends the epoch.
        if (cluster.leader() != leader) {
            return true;
        }
        if (from < theirs.logEndOffset()) {
            // Kafka refuses to append more than a segment at once, and real segments are larger than a fetch.
            int size = Math.min(maxBytes, ours.config().segmentSize());
            append(replica, leader, Logs.inMemory(theirs.read(from, size, FetchIsolation.LOG_END, true).records));
        }
        ours.maybeUpdateHighWatermark(theirs.highWatermark());
        if (theirs.logStartOffset() > ours.logStartOffset() && theirs.logStartOffset() <= ours.highWatermark()) {
            replica.raiseStart(theirs.logStartOffset(), LogStartOffsetIncrementReason.LeaderOffsetIncremented);
        }
        return ours.logEndOffset() > from;
    }

    private static void append(Replica replica, Leader leader, MemoryRecords records) {
        if (records.sizeInBytes() == 0) {
            return;
        }
        long base = records.firstBatch().baseOffset();
        if (base < replica.log.logEndOffset()) {
            if (replica.log.logEndOffset() != replica.log.logStartOffset()) {
                return; // Kafka refuses a batch that overlaps the log, and the follower makes no progress in this epoch.
            }
            replica.restartAt(base, Optional.empty(), leader.replica);
        }
        long from = replica.log.logEndOffset();
        replica.log.appendAsFollower(records, leader.state.leaderEpoch);
        replica.lineage.putAll(leader.replica.lineage.subMap(from, replica.log.logEndOffset()));
        replica.appended(from);
    }
}
