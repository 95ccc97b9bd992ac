import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import java.io.IOException;
import java.nio.file.Path;
import java.util.*;

/** Plays the events of a script, which the README lists. An event that is impossible at its moment does nothing, so any can be left out. */
final class Player {
    /** Runs kafsck prestart on a log directory. */
    interface Prestart {
        void run(Path logDir) throws IOException;
    }

    private static final long BOOT_MS = 4_000;
    private static final int SMALL_FETCH_BYTES = 200;

    private final Cluster cluster;
    /** Null if the brokers start without it. */
    private final Prestart prestart;

    private Player(Cluster cluster, Prestart prestart) {
        this.cluster = cluster;
        this.prestart = prestart;
    }

    /** Writes the disks below root, and returns the truth about them. */
    static Object play(Path root, List<String> script, Prestart prestart) throws Exception {
        Event layout = Event.parse(script.get(0));
        Cluster cluster = new Cluster(root, layout);
        Player player = new Player(cluster, layout.has("prestart") ? prestart : null);
        for (String line : script.subList(1, script.size())) {
            cluster.truth.event(line);
            player.play(Event.parse(line));
            cluster.replicate();
        }
        // Nobody copies the disks before the controller has noticed a dead broker.
        cluster.pass(12_000);
        cluster.freeze();
        return cluster.truth.report();
    }

    private void play(Event event) throws Exception {
        switch (event.verb()) {
            case "create" -> cluster.createTopic(Cluster.TOPIC, event.ids(), isValid(event.options()) ? event.options() : Map.of());
            case "wait" -> cluster.pass(event.count() * 1000L);
            case "produce" -> {
                cluster.tick();
                cluster.producers.produce(event);
            }
            case "delete-records" -> deleteRecords(event.count());
            case "kill-controller" -> cluster.controllerUp &= cluster.controllerId == 1;
            case "set", "elect", "reassign", "snapshot", "expire" -> askController(event);
            default -> {
                for (Broker broker : select(event)) {
                    playOn(broker, event);
                }
            }
        }
    }

    private void askController(Event event) {
        if (!cluster.controllerUp) {
            return;
        }
        switch (event.verb()) {
            case "elect" -> cluster.controller.elect(Cluster.TOPIC, ElectionType.valueOf(event.subject().toUpperCase(Locale.ROOT)));
            case "reassign" -> cluster.controller.reassign(Cluster.TOPIC, event.ids());
            case "snapshot" -> cluster.metadata.snapshot();
            case "expire" -> cluster.metadata.expire();
            default -> {
                if (isValid(event.options())) {
                    cluster.controller.configure(Cluster.TOPIC, event.options());
                    cluster.readSettings(Cluster.TOPIC);
                }
            }
        }
    }

    private boolean isValid(Map<String, String> changes) {
        LogConfig.validateNames(changes);
        Map<String, String> before = cluster.controller.settings(Cluster.TOPIC);
        Map<String, String> after = new TreeMap<>(before);
        after.putAll(changes);
        try {
            LogConfig.validate(before, after, Map.of(), cluster.tier != null);
            return true;
        } catch (ConfigException | InvalidConfigurationException e) {
            cluster.truth.note("refused: " + e.getMessage());
            return false;
        }
    }

    private List<Broker> select(Event event) {
        Broker leader = cluster.truth.lastLeader;
        PartitionRegistration state = cluster.controller.partition(Cluster.TOPIC);
        return switch (event.subject()) {
            case "all" -> cluster.brokers;
            case "leader" -> List.of(leader);
            case "followers" -> cluster.brokers.stream().filter(b -> b != leader && Replicas.contains(state.replicas, b.id)).toList();
            default -> event.ids().stream().map(id -> cluster.brokers.get(id - 1)).toList();
        };
    }

    private void playOn(Broker broker, Event event) throws Exception {
        switch (event.verb()) {
            case "start" -> start(broker);
            case "stop", "kill", "cut" -> takeDown(broker, event);
            case "wipe" -> wipe(broker);
            case "lag" -> broker.lagging = true;
            case "isolate" -> broker.isolated = broker.up && broker.id != cluster.controllerId;
            case "heal" -> {
                broker.lagging = false;
                broker.isolated = false;
            }
            case "fetch" -> Fetcher.fetch(cluster, broker, SMALL_FETCH_BYTES);
            case "clean" -> cleanUp(broker);
            default -> throw new IllegalArgumentException("there is no event " + event.verb());
        }
    }

    private void start(Broker broker) throws Exception {
        if (broker.up) {
            return;
        }
        cluster.pass(BOOT_MS);
        if (prestart != null) {
            broker.disk.write(broker.topic, cluster.metadata);
            prestart.run(broker.disk.root);
            Clock.stamp(broker.disk.root, cluster.clock.now);
            broker.shownToPrestart.addAll(broker.belowWatermark);
        }
        cluster.startController();
        broker.start();
    }

    private void takeDown(Broker broker, Event event) throws Exception {
        if (!broker.up) {
            return;
        }
        boolean clean = event.verb().equals("stop");
        if (clean || event.has("in-shutdown")) {
            broker.handOver();
        }
        broker.exit(clean);
        if (event.verb().equals("cut") && broker.replica != null) {
            long watermark = broker.disk.watermark.get();
            List<Written> lost = PowerCut.apply(broker.replica, event, cluster.clock.now);
            lost.stream().filter(record -> record.offset < watermark).forEach(broker.belowWatermark::add);
            cluster.truth.note("broker " + broker.id + " loses " + lost.size() + " and ends at " + broker.replica.end + ", high watermark " + watermark);
        }
    }

    /** The disk of the only controller is spared, because a new one would begin another cluster. */
    private void wipe(Broker broker) throws IOException {
        if (!broker.up && broker.id != cluster.controllerId) {
            broker.format();
            broker.failedAt = cluster.metadata.endOffset();
        }
    }

    private void cleanUp(Broker broker) throws Exception {
        if (!broker.hasOpenLog()) {
            return;
        }
        if (cluster.tier != null) {
            cluster.tier.run(broker);
        }
        broker.replica.cleanUp();
        cluster.truth.note("broker " + broker.id + " has segments from " + broker.replica.firstBase() + ", compacted to " + broker.disk.cleaned.get());
    }

    private void deleteRecords(int percent) {
        Leader leader = cluster.leader();
        if (leader == null || !leader.replica.log.config().delete) {
            return;
        }
        long start = leader.replica.log.logStartOffset();
        long offset = start + (leader.replica.log.highWatermark() - start) * percent / 100;
        leader.replica.raiseStart(offset, LogStartOffsetIncrementReason.ClientRecordDeletion);
        leader.replica.markDeleted();
        cluster.truth.note("the log starts at " + offset);
    }
}
