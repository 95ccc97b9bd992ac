import org.apache.kafka.common.Uuid;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A log directory. */
record Disk(Path root, Uuid id) {
    static Disk format(Path root, int node, Uuid id, Clock clock) throws IOException {
        Files.createDirectories(root);
        Files.writeString(root.resolve("meta.properties"), "node.id=" + node + "\ndirectory.id=" + id + "\nversion=1\ncluster.id=" + Cluster.ID + "\n");
        Clock.stamp(root, clock.now);
        return new Disk(root, id);
    }
}
