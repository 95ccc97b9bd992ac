import org.apache.kafka.common.Uuid;
import org.apache.kafka.controller.OfflineController;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.util.FileLock;

import java.io.IOException;
import java.nio.file.Path;
import java.util.*;

/** A controller and its brokers, and what they do by themselves as time passes. Every topic has one partition. */
final class Cluster {
    static final String ID = "aGlzdG9yaWVzLW9mLWxvZw";
    /** The topic that every history has, and to which an event applies unless it names another. */
    static final String TOPIC = "orders";
    static final String SECOND_TOPIC = "payments";
    /** The interval of the controller's NoOpRecords. */
    static final int TICK_MS = 500;
    private static final int SEPARATE_CONTROLLER = 9;
    /** A follower that needs more fetches is in a loop, which Kafka would repeat at the next tick. */
    private static final int FETCHES_IN_TICK = 100;

    /** What an operator can find out without kafsck. status in cluster.go describes it. */
    record Status(long nowMs, boolean controllerUp, List<BrokerStatus> brokers, List<PartitionStatus> partitions) {}

    record BrokerStatus(int id, boolean up, List<String> logDirs, String failure, String brokenFile) {}

    record PartitionStatus(String topic, int leader, List<Integer> replicas) {}

    private final Random ids = new Random(1);
    private final Event layout;
    /** Null if broker 1 is the controller. */
    private final Disk controllerDisk;
    private FileLock controllerLock;
    private MetadataLog.Extent writtenByController;
    final Path root;
    final Clock clock = new Clock();
    final int controllerId;
    final MetadataLog metadata;
    final OfflineController controller;
    /** All brokers, also those that never fail. */
    final List<Broker> nodes = new ArrayList<>();
    /** The brokers that a script can name, from id 1 on. */
    final List<Broker> brokers = new ArrayList<>();
    final Truth truth = new Truth(this);
    final Producers producers = new Producers(this);
    final Coordinator coordinator = new Coordinator(this);
    /** Null without remote storage. */
    Tier tier;
    boolean controllerUp;

    Cluster(Path root, Event layout) throws IOException {
        this.root = root;
        this.layout = layout;
        controllerId = layout.has("combined") ? 1 : SEPARATE_CONTROLLER;
        controllerDisk = layout.has("combined") ? null : Disk.format(root.resolve("controller-" + controllerId), controllerId, newId(), clock);
        metadata = new MetadataLog(clock, controllerId);
        controller = new OfflineController(controllerId, ID, clock, metadata);
    }

    void boot() throws Exception {
        if (layout.has("tier")) {
            tier = new Tier(this);
        }
        startController();
        for (int id = 1; id <= layout.count(); id++) {
            brokers.add(addBroker(id, layout.number("disks", 1)));
        }
        producers.allocateIds();
        if (tier != null) {
            addBroker(Tier.BROKER, 1);
            createTopic(Tier.TOPIC, List.of(Tier.BROKER), Map.of("retention.ms", "-1"));
        }
    }

    private Broker addBroker(int id, int disks) throws Exception {
        Broker broker = new Broker(this, id, disks);
        nodes.add(broker);
        broker.start();
        return broker;
    }

    Uuid newId() {
        return new Uuid(ids.nextLong() >>> 8, ids.nextLong());
    }

    void startController() throws IOException {
        if (controllerUp) {
            return;
        }
        controllerUp = true;
        if (controllerDisk != null) {
            controllerLock = new FileLock(controllerDisk.root().resolve(".lock").toFile());
            controllerLock.lock();
            controllerLock.file().setLastModified(clock.now);
        }
        metadata.beginEpoch();
        controller.activate(layout.has("elr"));
    }

    void killController() throws IOException {
        if (controllerLock != null) {
            controllerUp = false;
            controllerLock.unlockAndClose();
            controllerLock = null;
        }
    }

    void createTopic(String topic, List<Integer> replicas, Map<String, String> settings) {
        controller.createTopic(topic, newId(), replicas, settings);
        truth.add(topic);
    }

    /** Returns the leader that the controller names, or null if there is none, or it is down or does not know. */
    Replica leader(String topic) {
        PartitionRegistration state = controller.partition(topic);
        for (Broker broker : nodes) {
            Replica replica = state != null && broker.id == state.leader ? broker.replicas.get(topic) : null;
            if (replica != null && replica.leads() && replica.partition.getLeaderEpoch() == state.leaderEpoch) {
                return replica;
            }
        }
        return null;
    }

    void pass(long ms) throws IOException {
        for (long passed = 0; passed < ms; passed += TICK_MS) {
            tick();
        }
    }

    void tick() throws IOException {
        replicate();
        nodes.forEach(Broker::stampFiles);
        clock.now += TICK_MS;
        for (Broker broker : nodes) {
            if (broker.isUp()) {
                broker.tick();
            }
        }
        if (controllerUp) {
            metadata.appendNoOp();
            controller.fenceStaleBrokers();
        }
        publish();
        for (Broker broker : nodes) {
            broker.shrinkIsrs();
        }
        coordinator.tick();
    }

    /** Gives the newest metadata to the brokers, until their answers add no more. */
    void publish() throws IOException {
        long published = -1;
        while (published < metadata.endOffset()) {
            published = metadata.endOffset();
            truth.all().forEach(PartitionTruth::observe);
            for (Broker broker : nodes) {
                if (broker.reachesController()) {
                    broker.applyMetadata();
                }
            }
        }
    }

    /** Lets every follower that does not lag catch up, and the leaders answer their producers. */
    void replicate() throws IOException {
        publish();
        for (Broker broker : brokers) {
            for (Replica replica : broker.online()) {
                boolean more = !broker.lagging;
                for (int fetches = 0; more && fetches < FETCHES_IN_TICK; fetches++) {
                    more = Fetcher.fetch(this, replica, 1024);
                }
            }
        }
        for (Broker broker : nodes) {
            broker.online().forEach(Replica::acknowledge);
        }
    }

    Status status() {
        List<PartitionStatus> partitions = new ArrayList<>();
        for (String topic : truth.topics()) {
            Replica leader = leader(topic);
            partitions.add(new PartitionStatus(topic, leader == null ? -1 : leader.broker.id, Replicas.toList(controller.partition(topic).replicas)));
        }
        return new Status(clock.now, controllerUp, brokers.stream().map(Broker::status).toList(), partitions);
    }

    /** Writes what is only in memory, so that kafsck can read the disks. */
    boolean writeFiles() throws IOException {
        for (Broker broker : nodes) {
            broker.stampFiles();
            broker.writeMetadata();
        }
        if (controllerDisk != null && !metadata.extent.equals(writtenByController)) {
            metadata.write(controllerDisk.root(), metadata.extent);
            writtenByController = metadata.extent;
        }
        return true;
    }

    /** Closes all files at the end of a history. */
    void release() throws IOException {
        for (Broker broker : nodes) {
            broker.release();
        }
        killController();
    }
}
