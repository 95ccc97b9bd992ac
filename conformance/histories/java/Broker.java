import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.LogConfig;

import java.io.IOException;
import java.nio.file.Files;
import java.util.*;

/** The life of a broker that has at most one partition: its starts and stops, its timers, and how it follows the metadata. */
final class Broker {
    private static final int HEARTBEAT_TICKS = 2_000 / Cluster.TICK_MS;
    private static final int WATERMARK_TICKS = 5_000 / Cluster.TICK_MS;
    private static final int OFFSETS_TICKS = 60_000 / Cluster.TICK_MS;

    private final Cluster cluster;
    final int id;
    final String topic;
    Disk disk;
    /** Null if the disk has no log of the partition. */
    Replica replica;
    /** Null unless this broker believes that it leads. */
    Leader leader;
    boolean up, stopping, lagging, isolated;
    /** The metadata offset at which it last went down without asking, or got a new disk; -1 if it has caught up since. */
    long failedAt = -1;
    /** Whether it was the partition's only replica when it last went down. */
    boolean wasOnlyReplica;
    /** The records that a power cut took from below the checkpointed high watermark, until the next start. */
    final List<Written> belowWatermark = new ArrayList<>();
    /** Such records at any time when prestart ran on this disk. */
    final List<Written> shownToPrestart = new ArrayList<>();
    private PartitionRegistration applied;
    private long epoch;
    private int ticks;

    Broker(Cluster cluster, int id, String topic) throws IOException {
        this.cluster = cluster;
        this.id = id;
        this.topic = topic;
        format();
    }

    void format() throws IOException {
        disk = new Disk(cluster.root.resolve("broker-" + id), id, cluster.newId(), cluster.clock);
        replica = null;
        wasOnlyReplica = false;
        belowWatermark.clear();
        shownToPrestart.clear();
    }

    boolean isReachable() {
        return up && !isolated;
    }

    boolean hasOpenLog() {
        return up && replica != null;
    }

    /** Returns once the broker is unfenced. */
    void start() throws Exception {
        register();
        boolean clean = disk.cleanShutdown.exists();
        disk.cleanShutdown.delete();
        belowWatermark.clear();
        if (replica != null) {
            load(clean);
        }
        up = true;
        ticks = 0;
        applied = null;
        cluster.publish();
        checkpointWatermark();
        while (!cluster.controller.isActive(id)) {
            cluster.tick();
        }
    }

    private void register() throws Exception {
        Uuid incarnation = cluster.newId();
        long cleanEpoch = disk.cleanShutdown.exists() ? disk.cleanShutdown.read().orElseThrow() : -1;
        OptionalLong granted = OptionalLong.empty();
        while (granted.isEmpty()) {
            cluster.tick();
            granted = cluster.controller.register(id, incarnation, disk.id, cleanEpoch);
        }
        epoch = granted.getAsLong();
    }

    private void load(boolean clean) throws IOException {
        replica.load(cluster.configs.get(topic), cluster.controller.topicId(topic), clean);
        if (!Replicas.contains(cluster.controller.partition(topic).replicas, id)) {
            replica.close(false);
            Files.move(replica.dir, disk.root.resolve(String.format("%s-0.%032x-stray", topic, epoch)));
            replica = null;
        }
    }

    /** Does the part of a controlled shutdown that comes before the logs are flushed. */
    void handOver() throws Exception {
        isolated = false;
        stopping = true;
        while (cluster.controllerUp && !cluster.controller.heartbeat(id, true).shouldShutDown()) {
            cluster.tick();
        }
        cluster.publish();
        checkpointWatermark();
    }

    void exit(boolean clean) throws Exception {
        if (replica != null) {
            replica.close(clean);
        }
        if (clean) {
            disk.cleanShutdown.write(epoch);
            Clock.stamp(disk.root, cluster.clock.now);
        }
        if (!stopping) {
            failedAt = cluster.metadata.endOffset();
        }
        wasOnlyReplica = applied != null && applied.replicas.length == 1;
        up = false;
        stopping = false;
        isolated = false;
        leader = null;
        if (id == cluster.controllerId) {
            cluster.controllerUp = false;
        }
    }

    void tick() {
        ticks++;
        if (reachesController() && !stopping && ticks % HEARTBEAT_TICKS == 1) {
            cluster.controller.heartbeat(id, false);
        }
        if (ticks % WATERMARK_TICKS == 0) {
            checkpointWatermark();
        }
        if (replica == null) {
            return;
        }
        replica.tasks.runDue();
        if (ticks % OFFSETS_TICKS == OFFSETS_TICKS / 2) {
            replica.checkpointOffsets();
        }
    }

    boolean reachesController() {
        return isReachable() && cluster.controllerUp;
    }

    /** Kafka does not rewrite the checkpoint of a directory without partitions. */
    private void checkpointWatermark() {
        if (replica != null) {
            disk.watermark.set(replica.log.highWatermark());
        }
    }

    void applyMetadata() throws IOException {
        disk.metadata = cluster.metadata.extent;
        LogConfig config = cluster.configs.get(topic);
        if (replica != null && replica.log.config() != config) {
            replica.log.updateConfig(config);
        }
        PartitionRegistration state = cluster.controller.partition(topic);
        if (state == applied) {
            return;
        }
        applied = state;
        if (!Replicas.contains(state.replicas, id)) {
            deleteReplica();
            return;
        }
        if (replica == null) {
            replica = new Replica(disk, topic, cluster.clock);
            forgetOffsets();
            replica.load(config, cluster.controller.topicId(topic), true);
        }
        if (state.leader != id) {
            leader = null;
        } else if (leader == null || leader.state.leaderEpoch != state.leaderEpoch) {
            leader = new Leader(cluster, this, state);
        } else {
            leader.state = state;
        }
        if (!state.directory(id).equals(disk.id)) {
            cluster.controller.assignDirectory(topic, id, disk.id);
        }
    }

    private void deleteReplica() throws IOException {
        leader = null;
        if (replica != null) {
            replica.log.close();
            Utils.delete(replica.dir.toFile());
            replica = null;
        }
        forgetOffsets();
    }

    private void forgetOffsets() {
        List.of(disk.recoveryPoint, disk.logStart, disk.cleaned).forEach(checkpoint -> checkpoint.set(null));
    }
}
