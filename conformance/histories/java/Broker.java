import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.io.IOException;
import java.nio.file.Path;
import java.util.*;

/** The life of a broker: its starts and stops, its timers, and how it follows the metadata. It stands for BrokerServer and ReplicaManager. */
final class Broker {
    private static final int HEARTBEAT_TICKS = 2_000 / Cluster.TICK_MS;
    private static final int WATERMARK_TICKS = 5_000 / Cluster.TICK_MS;

    private final Cluster cluster;
    private final int diskCount;
    final int id;
    final Path root;
    private final List<Disk> disks = new ArrayList<>();
    /** The logs on its disks, by topic. */
    final Map<String, Replica> replicas = new TreeMap<>();
    /** Null while the broker is down. */
    Storage storage;
    KRaftMetadataCache metadata;
    IsrRequests isrRequests;
    long epoch;
    boolean stopping, lagging, isolated;
    /** Why it last went down by itself, or null. */
    private Storage.Failure failure;
    /** What it has fetched of the metadata log, and what its disk has of that. Both are null until its first start. */
    private MetadataLog.Extent fetched, written;
    private MetadataImage applied;
    private boolean hasNewFiles;
    private int ticks;

    Broker(Cluster cluster, int id, int diskCount) throws IOException {
        this.cluster = cluster;
        this.id = id;
        this.diskCount = diskCount;
        root = cluster.root.resolve("broker-" + id);
        format();
    }

    void format() throws IOException {
        Utils.delete(root.toFile());
        disks.clear();
        for (int i = 1; i <= diskCount; i++) {
            disks.add(Disk.format(diskCount == 1 ? root : root.resolve("d" + i), id, cluster.newId(), cluster.clock));
        }
        replicas.clear();
        fetched = null;
        written = null;
    }

    List<Path> logDirs() {
        return disks.stream().map(Disk::root).toList();
    }

    boolean isUp() {
        return storage != null;
    }

    boolean isReachable() {
        return isUp() && !isolated;
    }

    boolean reachesController() {
        return isReachable() && cluster.controllerUp;
    }

    /** Returns the replicas that it serves. */
    List<Replica> online() {
        List<Replica> online = new ArrayList<>(replicas.values());
        online.removeIf(replica -> replica.partition == null);
        return online;
    }

    Cluster.BrokerStatus status() {
        List<String> dirs = logDirs().stream().map(Path::toString).toList();
        return new Cluster.BrokerStatus(id, isUp(), dirs, failure == null ? "" : failure.message(), failure == null ? "" : failure.file());
    }

    /** Returns once the broker is unfenced, or has failed. */
    void start() throws Exception {
        metadata = new KRaftMetadataCache(id, () -> KRaftVersion.KRAFT_VERSION_0);
        Storage starting = new Storage(this, cluster);
        touch();
        register(starting.cleanShutdownEpoch());
        storage = starting;
        isrRequests = new IsrRequests(cluster, this);
        failure = null;
        applied = null;
        ticks = 0;
        fetched = cluster.metadata.extent;
        metadata.setImage(cluster.metadata.image());
        storage.load();
        touch();
        adoptLogs();
        if (haltOnFailure()) {
            return;
        }
        cluster.publish();
        storage.checkpointWatermarks();
        while (isUp() && !cluster.controller.isActive(id)) {
            cluster.tick();
        }
    }

    private void register(long cleanShutdownEpoch) throws IOException {
        Uuid incarnation = cluster.newId();
        OptionalLong granted = OptionalLong.empty();
        while (granted.isEmpty()) {
            cluster.tick();
            granted = cluster.controller.register(id, incarnation, disks.stream().map(Disk::id).sorted().toList(), cleanShutdownEpoch);
        }
        epoch = granted.getAsLong();
    }

    /** Takes the logs as they are now, because a repair or a person may have changed them while the broker was down. */
    private void adoptLogs() throws IOException {
        replicas.values().removeIf(replica -> !replica.dir.toFile().exists());
        for (UnifiedLog log : storage.manager.allLogs()) {
            replica(log.topicPartition().topic()).loaded(log);
        }
    }

    private Replica replica(String topic) {
        return replicas.computeIfAbsent(topic, name -> new Replica(this, cluster.truth.of(name), cluster));
    }

    /** Kafka would go on with its other disk, but whoever sees the error restarts it. */
    private boolean haltOnFailure() throws IOException {
        if (storage.failure() == null) {
            return false;
        }
        failure = storage.failure();
        cluster.truth.note("broker " + id + " fails: " + failure.message().replace(cluster.root + "/", ""));
        exit(false);
        return true;
    }

    /** Does the part of a controlled shutdown that comes before the logs are flushed. */
    void handOver() throws IOException {
        isolated = false;
        stopping = true;
        while (cluster.controllerUp && !cluster.controller.heartbeat(id, true).shouldShutDown()) {
            cluster.tick();
        }
        cluster.publish();
        storage.checkpointWatermarks();
    }

    void exit(boolean clean) throws IOException {
        online().forEach(Replica::acknowledge);
        if (clean) {
            storage.shutDown(epoch);
        } else {
            storage.kill();
        }
        cluster.truth.all().forEach(partition -> partition.wentDown(this, !stopping));
        replicas.values().forEach(Replica::goOffline);
        storage = null;
        stopping = false;
        isolated = false;
        touch();
        stampFiles();
        if (id == cluster.controllerId) {
            cluster.controllerUp = false;
        }
    }

    void release() throws IOException {
        if (isUp()) {
            storage.release();
        }
    }

    void tick() throws IOException {
        ticks++;
        if (reachesController() && !stopping && ticks % HEARTBEAT_TICKS == 1) {
            cluster.controller.heartbeat(id, false);
        }
        if (ticks % WATERMARK_TICKS == 0) {
            storage.checkpointWatermarks();
        }
        hasNewFiles |= storage.tasks.runDue();
        if (!stopping) {
            haltOnFailure();
        }
    }

    void shrinkIsrs() throws IOException {
        if (!isUp()) {
            return;
        }
        for (Replica replica : online()) {
            if (replica.leads()) {
                replica.partition.maybeShrinkIsr();
            }
        }
        isrRequests.send();
    }

    void compact() throws Exception {
        storage.compact();
        touch();
        for (Replica replica : online()) {
            replica.truth.note("broker " + id + " has segments from " + replica.firstBase() + ", compacted to " + storage.cleanedTo(replica.log));
        }
    }

    void applyMetadata() throws IOException {
        fetched = cluster.metadata.extent;
        MetadataImage image = cluster.metadata.image();
        if (image == applied) {
            return;
        }
        applied = image;
        metadata.setImage(image);
        for (PartitionTruth partition : cluster.truth.all()) {
            apply(partition.topic, image.topics().getTopic(partition.topic).partitions().get(0));
        }
    }

    private void apply(String topic, PartitionRegistration state) throws IOException {
        if (Replicas.contains(state.replicas, id)) {
            Replica replica = replica(topic);
            if (!replica.apply(state)) {
                return;
            }
            Uuid directory = replica.partition.logDirectoryId().get();
            if (!state.directory(id).equals(directory)) {
                cluster.controller.assignDirectory(topic, id, directory);
            }
        } else if (replicas.containsKey(topic)) {
            replicas.remove(topic).delete();
        }
    }

    /** Says that Kafka has written files, which have the machine's time until stampFiles. */
    void touch() {
        hasNewFiles = true;
    }

    /** Must be called before the clock advances. */
    void stampFiles() {
        if (hasNewFiles) {
            Clock.stampTree(root, cluster.clock.now);
            hasNewFiles = false;
        }
    }

    void writeMetadata() throws IOException {
        if (fetched != null && !fetched.equals(written)) {
            cluster.metadata.write(disks.get(0).root(), fetched);
            written = fetched;
        }
    }
}
