import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The files of a log directory outside its partition. Those that change often stay in memory until something reads them. */
final class Disk {
    /** An offset checkpoint with at most one entry. */
    final class Checkpoint {
        private final String name;
        private Long offset;
        private long writtenMs = clock.now;

        private Checkpoint(String name) {
            this.name = name;
        }

        /** Replaces the entry, or removes it if value is null. */
        void set(Long value) {
            offset = value;
            writtenMs = clock.now;
        }

        long get() {
            return offset == null ? 0 : offset;
        }

        private void write(String topic) throws IOException {
            File file = root.resolve(name).toFile();
            new OffsetCheckpointFile(file, new LogDirFailureChannel(1)).write(offset == null ? Map.of() : Map.of(new TopicPartition(topic, 0), offset));
            file.setLastModified(writtenMs);
        }
    }

    private final Clock clock;
    final Path root;
    final Uuid id;
    final Checkpoint watermark, recoveryPoint, logStart, cleaned;
    final CleanShutdownFileHandler cleanShutdown;
    /** What the node has fetched of the metadata log; null until its first start. */
    MetadataLog.Extent metadata;

    /** Formats an empty disk in place of whatever is at root. */
    Disk(Path root, int node, Uuid id, Clock clock) throws IOException {
        this.clock = clock;
        this.root = root;
        this.id = id;
        watermark = new Checkpoint("replication-offset-checkpoint");
        recoveryPoint = new Checkpoint("recovery-point-offset-checkpoint");
        logStart = new Checkpoint("log-start-offset-checkpoint");
        cleaned = new Checkpoint("cleaner-offset-checkpoint");
        cleanShutdown = new CleanShutdownFileHandler(root.toString());
        Utils.delete(root.toFile());
        Files.createDirectories(root);
        Files.writeString(root.resolve("meta.properties"), "node.id=" + node + "\ndirectory.id=" + id + "\nversion=1\ncluster.id=" + Cluster.ID + "\n");
        Clock.stamp(root, clock.now);
    }

    void write(String topic, MetadataLog log) throws IOException {
        if (metadata == null) {
            return;
        }
        for (Checkpoint checkpoint : List.of(watermark, recoveryPoint, logStart, cleaned)) {
            checkpoint.write(topic);
        }
        log.write(root, metadata);
    }
}
