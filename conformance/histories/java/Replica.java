import kafka.cluster.DelayedOperations;
import kafka.cluster.Partition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.storage.internals.log.*;
import scala.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.*;

/** A broker's log of a partition, and which records it stands for. Kafka's Partition decides the high watermark, the ISR and the acknowledgements. */
final class Replica {
    /** The default of replica.lag.time.max.ms. */
    private static final long MAX_LAG_MS = 30_000;
    private static final short TRANSACTION_VERSION = 1;

    private final Cluster cluster;
    final Broker broker;
    final PartitionTruth truth;
    final String topic;
    /** The record of each offset, even if compaction or retention has removed it. */
    final TreeMap<Long, Written> lineage = new TreeMap<>();
    /** When each append happened, by its first offset. */
    final TreeMap<Long, Long> appendedMs = new TreeMap<>();
    /** The batches whose acks=all producer is waiting, by the offset after each. */
    private final TreeMap<Long, List<Written>> awaited = new TreeMap<>();
    Path dir;
    /** It stays after the broker has gone down, closed. */
    UnifiedLog log;
    /** Null unless the broker serves the replica. */
    Partition partition;
    long checkpointedWatermark;
    /** Whether it has yet to fetch in this epoch, and whether a fetch has failed in it. */
    boolean isNewFollower, hasFailed;
    private PartitionRegistration state;
    private Properties settings;
    private long committedTo;
    /** What was flushed when the log start last rose. */
    private long flushedBeforeStart = Long.MAX_VALUE;

    Replica(Broker broker, PartitionTruth truth, Cluster cluster) {
        this.broker = broker;
        this.truth = truth;
        this.cluster = cluster;
        topic = truth.topic;
    }

    void loaded(UnifiedLog loaded) throws IOException {
        log = loaded;
        flushedBeforeStart = Long.MAX_VALUE;
        dir = log.dir().toPath();
        TreeMap<Long, Written> stored = stored();
        forgetFrom(log.logEndOffset());
        lineage.tailMap(firstBase()).values().removeIf(record -> !record.removed && stored.get(record.offset) != record);
        lineage.putAll(stored);
        truth.of(broker).belowWatermark.clear();
    }

    /** Reads which records the segments have. */
    TreeMap<Long, Written> stored() throws IOException {
        return truth.recordsIn(Segments.of(dir, ".log"));
    }

    /** Takes the newest metadata, and reports whether the partition's state has changed. */
    boolean apply(PartitionRegistration next) throws IOException {
        Properties nextSettings = broker.metadata.topicConfig(topic);
        if (partition != null && !nextSettings.equals(settings)) {
            broker.storage.manager.updateTopicConfig(topic, nextSettings, cluster.tier != null, log.remoteLogEnabled());
        }
        settings = nextSettings;
        if (next == state) {
            return false;
        }
        Option<Uuid> topicId = Option.apply(broker.metadata.getTopicId(topic));
        if (partition == null) {
            partition = newPartition(topicId);
        }
        boolean isNewEpoch = state == null || state.leaderEpoch != next.leaderEpoch;
        state = next;
        if (next.leader == broker.id) {
            partition.makeLeader(next, false, broker.storage.watermarks(), topicId, Option.apply(next.directory(broker.id)));
        } else {
            partition.makeFollower(next, false, broker.storage.watermarks(), topicId, Option.apply(next.directory(broker.id)));
        }
        log = partition.localLogOrException();
        dir = log.dir().toPath();
        if (isNewEpoch) {
            beginEpoch();
        }
        acknowledge();
        return true;
    }

    private Partition newPartition(Option<Uuid> topicId) {
        TopicPartition name = new TopicPartition(topic, 0);
        DelayedOperations none = new DelayedOperations(topicId, name, null, null, null, null) {
            @Override
            public void checkAndCompleteAll() {}

            @Override
            public int numDelayedDelete() {
                return 0;
            }
        };
        return new Partition(name, MAX_LAG_MS, broker.id, () -> broker.epoch, cluster.clock, broker.isrRequests, none, broker.metadata,
            broker.storage.manager, broker.isrRequests, topicId);
    }

    private void beginEpoch() {
        broker.touch();
        isNewFollower = true;
        hasFailed = false;
        committedTo = 0;
        if (leads()) {
            truth.elected(this, state);
        }
    }

    boolean leads() {
        return partition != null && partition.isLeader();
    }

    void goOffline() {
        partition = null;
        state = null;
        answerAll();
    }

    void delete() {
        partition.delete();
        broker.storage.delete(log.topicPartition());
        broker.touch();
        goOffline();
    }

    /** Appends a batch as the leader, and returns the records that the producer's answer is about. Kafka refuses it with an ApiException. */
    List<Written> append(MemoryRecords batch, AppendOrigin origin, int acks, List<Written> records) throws IOException {
        long end = log.logEndOffset();
        LogAppendInfo info = partition.appendRecordsToLeader(batch, origin, acks, RequestLocal.noCaching(), VerificationGuard.SENTINEL, TRANSACTION_VERSION);
        if (log.logEndOffset() == end) {
            return awaitDuplicate(info, records);
        }
        long offset = info.firstOffset();
        appended(offset);
        byte[] header = Segments.headerOfLastBatch(log.activeSegment());
        for (Written record : records) {
            record.offset = offset++;
            record.epoch = partition.getLeaderEpoch();
            record.batchHeader = header;
            record.timestampMs = info.logAppendTime() == RecordBatch.NO_TIMESTAMP ? record.createdMs : info.logAppendTime();
            record.awaited = acks == -1;
            lineage.put(record.offset, record);
            truth.add(record);
        }
        if (acks == -1) {
            awaited.put(offset, records);
        }
        return records;
    }

    /** Kafka has found the batch's sequence numbers in its producer state, and answers with the offsets of the earlier batch. */
    private List<Written> awaitDuplicate(LogAppendInfo info, List<Written> records) {
        truth.note("broker " + broker.id + " takes a batch for a duplicate of " + info.firstOffset() + ".." + (info.lastOffset() + 1));
        List<Written> earlier = List.copyOf(lineage.subMap(info.firstOffset(), info.lastOffset() + 1).values());
        if (earlier.isEmpty() || earlier.get(0).message != records.get(0).message) {
            return records;
        }
        for (Written record : earlier) {
            record.unanswered = false;
            record.awaited = true;
        }
        awaited.put(info.lastOffset() + 1, earlier);
        return earlier;
    }

    /** Notes what the high watermark has passed, and answers the producers as DelayedProduce does. */
    void acknowledge() {
        if (!leads()) {
            answerAll();
            return;
        }
        if (log.highWatermark() > committedTo) {
            lineage.subMap(committedTo, log.highWatermark()).values().forEach(record -> record.committed = true);
            committedTo = log.highWatermark();
        }
        while (!awaited.isEmpty()) {
            var answer = partition.checkEnoughReplicasReachOffset(awaited.firstKey());
            if (!(Boolean) answer._1() && answer._2() == Errors.NONE) {
                return;
            }
            awaited.pollFirstEntry().getValue().forEach(record -> record.answer(answer._2() == Errors.NONE));
        }
    }

    private void answerAll() {
        awaited.values().forEach(batch -> batch.forEach(record -> record.answer(false)));
        awaited.clear();
    }

    long firstBase() {
        return log.logSegments().get(0).baseOffset();
    }

    void appended(long from) {
        appendedMs.put(from, cluster.clock.now);
        broker.touch();
    }

    void truncate(long offset) throws IOException {
        long end = log.logEndOffset();
        Set<Long> gone = stored().keySet();
        partition.truncateTo(offset, false);
        // Inside a batch, Kafka removes the records below the offset too.
        gone.removeAll(stored().keySet());
        gone.forEach(lineage::remove);
        forgetFrom(log.logEndOffset());
        truth.truncated(broker, end, log.logEndOffset());
    }

    /** Empties the log, which then continues the leader's at an offset. */
    void restartAt(long offset, Optional<Long> logStart, Replica leader) {
        partition.truncateFullyAndStartAt(offset, false, logStart);
        forgetFrom(0);
        lineage.putAll(leader.lineage.headMap(offset));
    }

    void forgetFrom(long offset) {
        lineage.tailMap(offset).clear();
        appendedMs.tailMap(offset).clear();
        broker.touch();
    }

    /** Kafka raises the recovery point to a new log start without flushing, so up to there it proves nothing. */
    long flushedTo() {
        return log.recoveryPoint() > log.logStartOffset() ? log.recoveryPoint() : Math.min(log.recoveryPoint(), flushedBeforeStart);
    }

    void followStart(long offset) {
        flushedBeforeStart = flushedTo();
        log.maybeIncrementLogStartOffset(offset, LogStartOffsetIncrementReason.LeaderOffsetIncremented);
        broker.touch();
    }

    void applyRetention() throws IOException {
        long start = log.logStartOffset();
        log.deleteOldSegments();
        markRemoved(start);
    }

    void deleteRecords(long offset) {
        long start = log.logStartOffset();
        flushedBeforeStart = flushedTo();
        partition.deleteRecordsOnLeader(offset);
        lineage.subMap(start, offset).values().forEach(record -> record.deleted = true);
        markRemoved(start);
        truth.note("the log starts at " + offset);
    }

    private void markRemoved(long earlierStart) {
        lineage.headMap(log.logStartOffset()).values().forEach(record -> record.removed = true);
        if (log.logStartOffset() > earlierStart) {
            truth.expireBelow(log.logStartOffset());
        }
        broker.touch();
    }

    void markCompacted(Collection<Written> before) throws IOException {
        Map<Long, Written> after = stored();
        for (Written record : before) {
            if (!after.containsKey(record.offset)) {
                record.removed = true;
                record.compacted = true;
            }
        }
    }
}
