import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.metadata.*;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.controller.OfflineController;
import org.apache.kafka.image.*;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.image.writer.RaftSnapshotWriter;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.*;
import org.apache.kafka.raft.internals.BatchBuilder;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.snapshot.FileRawSnapshotWriter;
import org.apache.kafka.snapshot.RecordsSnapshotWriter;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.util.*;

/** The records of the controller. They stay in memory until something reads a node's __cluster_metadata-0. */
final class MetadataLog implements OfflineController.Log {
    static final String DIRECTORY = "__cluster_metadata-0";
    private static final LogConfig CONFIG = new LogConfig(Map.of("segment.index.bytes", 4096, "file.delete.delay.ms", 0L));
    private static final List<ApiMessageAndVersion> NO_OP = List.of(new ApiMessageAndVersion(new NoOpRecord(), (short) 0));

    /** The offsets that a node has, and the raft epoch and time of the last one. */
    record Extent(long start, long end, int epoch, long timeMs) {}

    private final Clock clock;
    private final int voter;
    private final TreeMap<Long, MemoryRecords> batches = new TreeMap<>();
    private final TreeMap<Long, MetadataImage> snapshots = new TreeMap<>();
    private MetadataImage image = MetadataImage.EMPTY;
    /** What has changed since image was made, or null. */
    private MetadataDelta changes;
    /** Most nodes have the same records, and copying their files is faster than writing them again. */
    private Extent written;
    private Path writtenTo;
    Extent extent = new Extent(0, 0, 0, 0);

    MetadataLog(Clock clock, int voter) {
        this.clock = clock;
        this.voter = voter;
    }

    @Override
    public long endOffset() {
        return extent.end;
    }

    @Override
    public void append(List<ApiMessageAndVersion> records) {
        var batch = new BatchBuilder<>(ByteBuffer.allocate(128), MetadataRecordSerde.INSTANCE, Compression.NONE, extent.end, clock.now, extent.epoch, 1 << 20);
        for (var record : records) {
            batch.appendRecord(record, new ObjectSerializationCache());
            boolean delimitsTransaction = record.message() instanceof BeginTransactionRecord || record.message() instanceof EndTransactionRecord;
            if (!delimitsTransaction && records != NO_OP) {
                changes().replay(record.message());
            }
        }
        add(batch.build(), records.size(), extent.epoch);
    }

    private MetadataDelta changes() {
        if (changes == null) {
            changes = new MetadataDelta.Builder().setImage(image).build();
        }
        return changes;
    }

    /** Returns the same object until something changes. */
    MetadataImage image() {
        if (changes != null) {
            image = changes.apply(provenance());
            changes = null;
        }
        return image;
    }

    private MetadataProvenance provenance() {
        return new MetadataProvenance(extent.end - 1, extent.epoch, extent.timeMs, true);
    }

    void appendNoOp() {
        append(NO_OP);
    }

    void beginEpoch() {
        var voters = List.of(new LeaderChangeMessage.Voter().setVoterId(voter));
        var message = new LeaderChangeMessage().setLeaderId(voter).setVoters(voters).setGrantingVoters(voters);
        int epoch = extent.epoch + 1;
        add(MemoryRecords.withLeaderChangeMessage(extent.end, clock.now, epoch, ByteBuffer.allocate(256), message), 1, epoch);
    }

    private void add(MemoryRecords batch, int count, int epoch) {
        batches.put(extent.end, batch);
        extent = new Extent(extent.start, extent.end + count, epoch, clock.now);
    }

    /** Takes a snapshot, and begins a segment after it. */
    void snapshot() {
        snapshots.put(extent.end, new MetadataDelta.Builder().setImage(image()).build().apply(provenance()));
        appendNoOp();
    }

    /** Deletes everything before the newest snapshot. */
    void expire() {
        if (!snapshots.isEmpty()) {
            extent = new Extent(snapshots.lastKey(), extent.end, extent.epoch, extent.timeMs);
        }
    }

    void write(Path logDir, Extent part) throws IOException {
        Path dir = logDir.resolve(DIRECTORY);
        Utils.delete(dir.toFile());
        if (part.equals(written) && Files.exists(writtenTo)) {
            Files.createDirectory(dir);
            for (String name : writtenTo.toFile().list()) {
                Files.copy(writtenTo.resolve(name), dir.resolve(name), StandardCopyOption.COPY_ATTRIBUTES);
            }
            return;
        }
        written = part;
        writtenTo = dir;
        try (UnifiedLog log = Logs.create(dir, CONFIG, Uuid.METADATA_TOPIC_ID, part.start, clock)) {
            long from = part.start;
            for (var snapshot : snapshots.subMap(part.start, part.end).entrySet()) {
                if (snapshot.getKey() > from) {
                    copy(log, from, snapshot.getKey());
                    log.roll();
                }
                from = snapshot.getKey();
                writeSnapshot(dir, snapshot.getValue());
            }
            copy(log, from, part.end);
            log.prepareActiveSegmentForClose();
        }
        new FileQuorumStateStore(dir.resolve("quorum-state").toFile()).writeElectionState(
            ElectionState.withElectedLeader(part.epoch, voter, Optional.empty(), Set.of(voter)), KRaftVersion.KRAFT_VERSION_0);
        Clock.stamp(dir, part.timeMs);
    }

    private void copy(UnifiedLog log, long from, long to) {
        var part = batches.subMap(from, to).values();
        ByteBuffer bytes = ByteBuffer.allocate(part.stream().mapToInt(MemoryRecords::sizeInBytes).sum());
        part.forEach(batch -> bytes.put(batch.buffer()));
        log.appendAsFollower(MemoryRecords.readableRecords(bytes.flip()), Integer.MAX_VALUE);
    }

    private void writeSnapshot(Path dir, MetadataImage image) {
        Clock then = new Clock();
        then.now = image.provenance().lastContainedLogTimeMs();
        var file = new RecordsSnapshotWriter.Builder().setLastContainedLogTimestamp(then.now).setTime(then).setMaxBatchSizeBytes(1 << 14)
            .setKraftVersion(KRaftVersion.KRAFT_VERSION_0).setRawSnapshotWriter(FileRawSnapshotWriter.create(dir, image.provenance().snapshotId()))
            .build(MetadataRecordSerde.INSTANCE);
        image.write(new RaftSnapshotWriter(file, 1000), new ImageWriterOptions.Builder(image).build());
        Clock.stamp(dir, then.now);
    }
}
