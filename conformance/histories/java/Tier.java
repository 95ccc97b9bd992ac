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

    private record Segment(RemoteLogSegmentMetadata metadata, List<EpochEntry> epochs, byte[] producers) {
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
    private final Broker host;
    private final List<Segment> segments = new ArrayList<>();

    Tier(Cluster cluster, Broker host) {
        this.cluster = cluster;
        this.host = host;
    }

    /** Runs a broker's tasks: a leader uploads and deletes, and every replica learns what is uploaded. */
    void run(Broker broker) throws IOException {
        UnifiedLog log = broker.replica.log;
        if (!log.remoteLogEnabled() || !broker.isReachable() || host.leader == null) {
            return;
        }
        if (broker.leader != null) {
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
            segments.add(new Segment(metadata, log.leaderEpochCache().epochEntriesInRange(-1, next), Files.readAllBytes(producers.get().toPath())));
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
        int epoch = leader.log.leaderEpochCache().epochForOffset(last).orElse(-1);
        for (Segment segment : segments) {
            if (segment.metadata.startOffset() > last || segment.lastOffsetOf(epoch) < last) {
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

    private void update(Broker broker, RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) throws IOException {
        publish(new RemoteLogSegmentMetadataUpdate(segment.remoteLogSegmentId(), cluster.clock.now, Optional.empty(), state, broker.id));
    }

    private void publish(RemoteLogMetadata metadata) throws IOException {
        var batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(cluster.clock.now, SERDE.serialize(metadata)));
        host.replica.appended(host.replica.log.appendAsLeader(batch, host.leader.state.leaderEpoch).firstOffset());
        host.leader.advanceWatermark();
    }
}
