import org.apache.kafka.common.Uuid;
import org.apache.kafka.controller.OfflineController;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.storage.internals.log.LogConfig;

import java.io.IOException;
import java.nio.file.Path;
import java.util.*;

/** A controller and its brokers, and what they do by themselves as time passes. */
final class Cluster {
    static final String ID = "aGlzdG9yaWVzLW9mLWxvZw";
    static final String TOPIC = "orders";
    /** The interval of the controller's NoOpRecords. */
    static final int TICK_MS = 500;
    private static final int SEPARATE_CONTROLLER = 9;
    /** A follower that needs more fetches is in a loop, which Kafka would repeat at the next tick. */
    private static final int FETCHES_IN_TICK = 100;

    private final Random ids = new Random(1);
    private final boolean elr;
    private final List<Broker> nodes = new ArrayList<>();
    private final Disk controllerDisk;
    final Path root;
    final Clock clock = new Clock();
    final int controllerId;
    final MetadataLog metadata;
    final OfflineController controller;
    /** The brokers that can have a replica of TOPIC, from id 1 on. */
    final List<Broker> brokers = new ArrayList<>();
    final Map<String, LogConfig> configs = new HashMap<>();
    final Truth truth = new Truth(this);
    final Producers producers = new Producers(this);
    /** Null without remote storage. */
    Tier tier;
    boolean controllerUp;

    Cluster(Path root, Event layout) throws Exception {
        this.root = root;
        elr = layout.has("elr");
        controllerId = layout.has("combined") ? 1 : SEPARATE_CONTROLLER;
        controllerDisk = layout.has("combined") ? null : new Disk(root.resolve("controller-" + controllerId), controllerId, newId(), clock);
        metadata = new MetadataLog(clock, controllerId);
        controller = new OfflineController(controllerId, ID, clock, metadata);
        startController();
        for (int id = 1; id <= layout.count(); id++) {
            brokers.add(addBroker(id, TOPIC));
        }
        if (layout.has("tier")) {
            tier = new Tier(this, addBroker(Tier.BROKER, Tier.TOPIC));
            createTopic(Tier.TOPIC, List.of(Tier.BROKER), Map.of("retention.ms", "-1"));
        }
    }

    private Broker addBroker(int id, String topic) throws Exception {
        Broker broker = new Broker(this, id, topic);
        nodes.add(broker);
        broker.start();
        return broker;
    }

    Uuid newId() {
        return new Uuid(ids.nextLong() >>> 8, ids.nextLong());
    }

    void startController() {
        if (!controllerUp) {
            controllerUp = true;
            metadata.beginEpoch();
            controller.activate(elr);
        }
    }

    void createTopic(String topic, List<Integer> replicas, Map<String, String> settings) {
        controller.createTopic(topic, newId(), replicas, settings);
        readSettings(topic);
    }

    void readSettings(String topic) {
        Map<String, String> settings = controller.settings(topic);
        // As log.index.size.max.bytes would. By default, every active segment has 20 MiB of indexes.
        settings.putIfAbsent("segment.index.bytes", "2048");
        // Shrinking can leave out the size of a preallocated segment, and the default of 1 GiB does not fit into memory.
        if ("true".equals(settings.get("preallocate"))) {
            settings.putIfAbsent("segment.bytes", "1048576");
        }
        configs.put(topic, new LogConfig(settings));
    }

    /** Returns the leader that the controller names, or null if there is none, or it is down or does not know. */
    Leader leader() {
        PartitionRegistration state = controller.partition(TOPIC);
        if (state == null || state.leader < 0) {
            return null;
        }
        Leader leader = brokers.get(state.leader - 1).leader;
        return leader != null && leader.state.leaderEpoch == state.leaderEpoch ? leader : null;
    }

    void pass(long ms) throws IOException {
        for (long passed = 0; passed < ms; passed += TICK_MS) {
            tick();
        }
    }

    void tick() throws IOException {
        replicate();
        nodes.stream().filter(Broker::hasOpenLog).forEach(broker -> broker.replica.stampFiles());
        clock.now += TICK_MS;
        for (Broker broker : nodes) {
            if (broker.up) {
                broker.tick();
            }
        }
        if (controllerUp) {
            metadata.appendNoOp();
            controller.fenceStaleBrokers();
        }
        publish();
        if (leader() != null) {
            leader().shrinkIsr();
        }
        if (leader() != null) {
            producers.endTransactions(leader());
        }
    }

    /** Gives the newest metadata to the brokers, until their answers add no more. */
    void publish() throws IOException {
        long published = -1;
        while (published < metadata.endOffset()) {
            published = metadata.endOffset();
            truth.observe(controller.partition(TOPIC));
            for (Broker broker : nodes) {
                if (broker.reachesController()) {
                    broker.applyMetadata();
                }
            }
        }
    }

    /** Lets every follower that does not lag catch up. */
    void replicate() throws IOException {
        publish();
        for (Broker broker : brokers) {
            boolean more = !broker.lagging;
            for (int fetches = 0; more && fetches < FETCHES_IN_TICK; fetches++) {
                more = Fetcher.fetch(this, broker, 1024);
            }
        }
        if (leader() != null) {
            leader().advanceWatermark();
        }
    }

    /** Leaves the files as a snapshot of all disks at this moment would have them. */
    void freeze() throws IOException {
        for (Broker broker : nodes) {
            if (broker.hasOpenLog()) {
                broker.replica.close(false);
            }
            broker.disk.write(broker.topic, metadata);
        }
        if (controllerDisk != null) {
            metadata.write(controllerDisk.root, metadata.extent);
        }
    }
}
