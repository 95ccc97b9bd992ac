import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.storage.internals.log.*;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;

/** Opens, reads and abandons Kafka's UnifiedLog. */
final class Logs {
    private static final BrokerTopicStats STATS = new BrokerTopicStats(true);

    static UnifiedLog open(Path dir, LogConfig config, Uuid topicId, long start, long recoveryPoint, boolean clean, Tasks tasks, Clock clock)
            throws IOException {
        return UnifiedLog.create(dir.toFile(), config, start, recoveryPoint, tasks, STATS, clock, 900_000,
            new ProducerStateManagerConfig(86_400_000, false), 600_000, new LogDirFailureChannel(1), clean, Optional.of(topicId),
            new ConcurrentHashMap<>(), true, LogOffsetsListener.NO_OP_OFFSETS_LISTENER);
    }

    static MemoryRecords inMemory(Records records) throws IOException {
        if (records.sizeInBytes() == 0) {
            return MemoryRecords.EMPTY;
        }
        ByteBuffer bytes = ByteBuffer.allocate(records.sizeInBytes());
        ((FileRecords) records).readInto(bytes, 0);
        return MemoryRecords.readableRecords(bytes);
    }

    /** Returns the offsets that have a record in a local segment. */
    static TreeSet<Long> offsets(UnifiedLog log) throws IOException {
        TreeSet<Long> offsets = new TreeSet<>();
        for (LogSegment segment : log.logSegments()) {
            for (var batch : inMemory(segment.log()).batches()) {
                if (batch.countOrNull() < batch.nextOffset() - batch.baseOffset()) {
                    batch.forEach(record -> offsets.add(record.offset()));
                    continue;
                }
                for (long offset = batch.baseOffset(); offset < batch.nextOffset(); offset++) {
                    offsets.add(offset);
                }
            }
        }
        return offsets;
    }

    /** Frees a log, and leaves its files as a killed process would. Closing trims the active segment and adds a snapshot, so that is undone. */
    static void abandon(UnifiedLog log) throws IOException {
        record Saved(File file, byte[] bytes, long timeMs) {}
        String active = LogFileUtils.filenamePrefixFromOffset(log.activeSegment().baseOffset());
        Set<File> before = Set.of(log.dir().listFiles());
        List<Saved> saved = new ArrayList<>();
        for (File file : before) {
            if (file.getName().startsWith(active)) {
                saved.add(new Saved(file, Files.readAllBytes(file.toPath()), file.lastModified()));
            }
        }
        log.close();
        for (File added : log.dir().listFiles(file -> !before.contains(file))) {
            Files.delete(added.toPath());
        }
        for (Saved s : saved) {
            Files.write(s.file.toPath(), s.bytes);
            s.file.setLastModified(s.timeMs);
        }
    }
}
