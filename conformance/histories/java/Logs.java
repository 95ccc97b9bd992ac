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

/** Opens, reads and abandons Kafka's UnifiedLog. */
final class Logs {
    static final BrokerTopicStats STATS = new BrokerTopicStats(true);
    static final ProducerStateManagerConfig PRODUCERS = new ProducerStateManagerConfig(86_400_000, false);
    static final int MAX_TRANSACTION_MS = 900_000, PRODUCER_CHECK_MS = 600_000;

    static UnifiedLog create(Path dir, LogConfig config, Uuid topicId, long start, Clock clock) throws IOException {
        return UnifiedLog.create(dir.toFile(), config, start, 0, new Tasks(clock), STATS, clock, MAX_TRANSACTION_MS, PRODUCERS, PRODUCER_CHECK_MS,
            new LogDirFailureChannel(1), true, Optional.of(topicId));
    }

    static MemoryRecords inMemory(Records records) throws IOException {
        if (records.sizeInBytes() == 0) {
            return MemoryRecords.EMPTY;
        }
        ByteBuffer bytes = ByteBuffer.allocate(records.sizeInBytes());
        ((FileRecords) records).readInto(bytes, 0);
        return MemoryRecords.readableRecords(bytes);
    }

    /** Frees a log, and leaves its files as a killed process would. Closing trims the files of the active segment, so that is undone. */
    static void abandon(UnifiedLog log) throws IOException {
        record Saved(File file, byte[] bytes, long timeMs) {}
        if (!log.dir().exists()) {
            return;
        }
        String active = LogFileUtils.filenamePrefixFromOffset(log.activeSegment().baseOffset());
        List<Saved> saved = new ArrayList<>();
        for (File file : log.dir().listFiles(file -> file.getName().startsWith(active))) {
            saved.add(new Saved(file, Files.readAllBytes(file.toPath()), file.lastModified()));
        }
        log.closeQuietly();
        for (Saved s : saved) {
            if (s.file.length() != s.bytes.length) {
                Files.write(s.file.toPath(), s.bytes);
            }
            s.file.setLastModified(s.timeMs);
        }
    }
}
