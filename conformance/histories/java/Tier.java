import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.*;
import org.apache.kafka.storage.internals.log.*;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.*;

/** The remote tier, after RemoteLogManager and TierStateMachine. Its metadata topic is on a broker of its own, which has no faults. */
final class Tier {
    static final String TOPIC = "__remote_log_metadata";
    static final int BROKER = 8;
    private static final RemoteLogMetadataSerde SERDE = new RemoteLogMetadataSerde();

    /** aborted has the segment's index of aborted transactions, by the offset of each marker. */
    private record Segment(RemoteLogSegmentMetadata metadata, List<EpochEntry> epochs, byte[] producers, MemoryRecords records, Map<Long, Consumer.Aborted> aborted) {
        /** Reports whether the segment has an offset in the epoch that a log knows for it. */
        boolean has(long offset, UnifiedLog log) {
            return metadata.startOffset() <= offset && offset <= lastOffsetOf(log.leaderEpochCache().epochForOffset(offset).orElse(-1));
        }

        /** Returns the last offset that the segment has of an epoch, or -1. */
        long lastOffsetOf(int epoch) {
            if (!metadata.segmentLeaderEpochs().containsKey(epoch)) {
                return -1;
            }
            var next = metadata.segmentLeaderEpochs().higherEntry(epoch);
            return next == null ? metadata.endOffset() : next.getValue() - 1;
        }
    }

    private final Cluster cluster;
    private final List<Segment> segments = new ArrayList<>();

    Tier(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Runs a broker's tasks: a leader uploads and deletes, and every replica learns what is uploaded. */
    void run(Replica replica) throws IOException {
        Broker broker = replica.broker;
        UnifiedLog log = replica.log;
        if (!log.remoteLogEnabled() || !broker.isReachable() || cluster.leader(TOPIC) == null) {
            return;
        }
        if (replica.leads()) {
            upload(broker, log);
            deleteBelowStart(broker, log);
        }
        log.updateHighestOffsetInRemoteStorage(highestOffset(log));
    }

    private long highestOffset(UnifiedLog log) {
        for (int epoch : log.leaderEpochCache().epochWithOffsets().descendingKeySet()) {
            long highest = segments.stream().mapToLong(s -> s.lastOffsetOf(epoch)).max().orElse(-1);
            if (highest >= 0) {
                return Math.min(highest, log.endOffsetForEpoch(epoch).orElseThrow().offset() - 1);
            }
        }
        return -1;
    }

    private void upload(Broker broker, UnifiedLog log) throws IOException {
        if (log.config().remoteLogCopyDisable()) {
            return;
        }
        var partition = new TopicIdPartition(log.topicId().orElseThrow(), log.topicPartition());
        List<LogSegment> local = log.logSegments(Math.max(highestOffset(log) + 1, log.logStartOffset()), Long.MAX_VALUE);
        for (int i = 0; i + 1 < local.size(); i++) {
            LogSegment segment = local.get(i);
            long next = local.get(i + 1).baseOffset();
            Optional<File> producers = log.producerStateManager().fetchSnapshot(next);
            Map<Integer, Long> epochs = new TreeMap<>();
            log.leaderEpochCache().epochEntriesInRange(segment.baseOffset(), next).forEach(e -> epochs.put(e.epoch(), e.startOffset()));
            if (next > log.lastStableOffset() || producers.isEmpty() || epochs.isEmpty()) {
                return;
            }
            var metadata = new RemoteLogSegmentMetadata(new RemoteLogSegmentId(partition, cluster.newId()), segment.baseOffset(), next - 1,
                segment.largestTimestamp(), broker.id, cluster.clock.now, segment.size(), epochs, segment.txnIndex().isEmpty());
            publish(metadata);
            update(broker, metadata, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
            Map<Long, Consumer.Aborted> aborted = new TreeMap<>();
            segment.txnIndex().allAbortedTxns().forEach(t -> aborted.put(t.lastOffset(), new Consumer.Aborted(t.producerId(), t.firstOffset())));
            segments.add(new Segment(metadata, log.leaderEpochCache().epochEntriesInRange(-1, next), Files.readAllBytes(producers.get().toPath()),
                Logs.inMemory(segment.log()), aborted));
            cluster.truth.of(log.topicPartition().topic()).recordsIn(List.of(segment.log().file().toPath())).values().forEach(record -> record.uploaded = true);
            cluster.truth.note("broker " + broker.id + " uploads " + segment.baseOffset() + ".." + next);
        }
    }

    private void deleteBelowStart(Broker broker, UnifiedLog log) throws IOException {
        for (Segment segment : List.copyOf(segments)) {
            if (segment.metadata.endOffset() < log.logStartOffset()) {
                update(broker, segment.metadata, RemoteLogSegmentState.DELETE_SEGMENT_STARTED);
                update(broker, segment.metadata, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);
                segments.remove(segment);
            }
        }
    }

    /** Lets a follower continue after the remote segment that precedes the leader's local log. Reports whether there is one. */
    boolean rebuild(Replica follower, Replica leader) throws IOException {
        long last = leader.firstBase() - 1;
        for (Segment segment : segments) {
            if (!segment.has(last, leader.log)) {
                continue;
            }
            long next = segment.metadata.endOffset() + 1;
            UnifiedLog log = follower.log;
            follower.restartAt(next, Optional.of(leader.log.logStartOffset()), leader);
            log.maybeIncrementLocalLogStartOffset(next, LogStartOffsetIncrementReason.LeaderOffsetIncremented);
            log.leaderEpochCache().assign(segment.epochs);
            Files.write(LogFileUtils.producerSnapshotFile(log.dir(), next).toPath(), segment.producers);
            log.producerStateManager().truncateFullyAndReloadSnapshots();
            log.loadProducerState(next);
            return true;
        }
        return false;
    }

    /** Returns the offset to which a new leader raises its log start (RemoteLogManager.findLogStartOffset). */
    long findLogStart(Replica leader) {
        for (int epoch : leader.log.leaderEpochCache().epochWithOffsets().keySet()) {
            var first = segments.stream().filter(s -> s.lastOffsetOf(epoch) >= 0).mapToLong(s -> s.metadata.startOffset()).min();
            if (first.isPresent()) {
                return first.getAsLong();
            }
        }
        return leader.firstBase();
    }

    /** Answers a consumer's fetch below the leader's first segment. The answer is empty if the leader's epochs lead to no remote segment. */
    Consumer.Fetched fetch(Replica leader, long offset) {
        Consumer.Fetched fetched = new Consumer.Fetched(new ArrayList<>(), new ArrayList<>());
        Segment found = segments.stream().filter(segment -> segment.has(offset, leader.log)).findFirst().orElse(null);
        if (found == null) {
            return fetched;
        }
        for (var batch : found.records.batches()) {
            if (batch.lastOffset() >= offset && found.has(batch.lastOffset(), leader.log)) {
                fetched.batches().add(batch);
            }
        }
        if (fetched.batches().isEmpty()) { // RemoteLogManager.read then goes on with the next segment.
            return fetch(leader, found.metadata.endOffset() + 1);
        }
        for (Segment segment : segments) {
            segment.aborted.forEach((marker, aborted) -> {
                if (marker >= offset && segment.has(marker, leader.log)) {
                    fetched.aborted().add(aborted);
                }
            });
        }
        leader.log.collectAbortedTransactions(leader.firstBase(), leader.log.logEndOffset())
            .forEach(t -> fetched.aborted().add(new Consumer.Aborted(t.producerId(), t.firstOffset())));
        return fetched;
    }

    private void update(Broker broker, RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) throws IOException {
        publish(new RemoteLogSegmentMetadataUpdate(segment.remoteLogSegmentId(), cluster.clock.now, Optional.empty(), state, broker.id));
    }

    private void publish(RemoteLogMetadata metadata) throws IOException {
        var batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(cluster.clock.now, SERDE.serialize(metadata)));
        cluster.leader(TOPIC).append(batch, AppendOrigin.CLIENT, -1, List.of(new Written()));
    }
}
