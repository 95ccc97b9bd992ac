import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.LogConfig;

import java.io.IOException;
import java.nio.file.Path;
import java.util.*;

/** Plays the events of a script, which the README lists. An event that is impossible at its moment does nothing, so any can be left out. */
final class Player {
    /** Runs kafsck prestart on the log directories of a broker. */
    interface Prestart {
        void run(List<Path> logDirs) throws IOException;
    }

    private static final long BOOT_MS = 4_000;
    /** The default of initial.broker.registration.timeout.ms. */
    private static final long REGISTRATION_TIMEOUT_MS = 60_000;
    private static final int SMALL_FETCH_BYTES = 200;

    private final Cluster cluster;
    /** Null if the brokers start without it. */
    private final Prestart prestart;

    Player(Cluster cluster, Prestart prestart) {
        this.cluster = cluster;
        this.prestart = prestart;
    }

    Cluster.Status play(List<String> script) throws Exception {
        for (String line : script) {
            cluster.truth.event(line);
            Event event = Event.parse(line);
            if (event.verb().equals("create") || cluster.truth.has(event.topic())) {
                play(event);
            }
            cluster.replicate();
        }
        return cluster.status();
    }

    private void play(Event event) throws Exception {
        switch (event.verb()) {
            case "create" -> create(event);
            case "wait" -> cluster.pass(event.count() * 1000L);
            case "produce" -> {
                cluster.tick();
                cluster.producers.produce(event);
            }
            case "replay" -> {
                cluster.tick();
                cluster.producers.replay(event);
            }
            case "retry" -> {
                cluster.tick();
                cluster.producers.retry(event.topic());
            }
            case "abort" -> cluster.coordinator.abortByHand(event.topic(), event.count());
            case "delete-records" -> deleteRecords(event);
            case "kill-controller" -> cluster.killController();
            case "start-controller" -> cluster.startController();
            case "leave-one-down" -> leaveOneDown();
            case "set", "unset", "elect", "reassign", "snapshot", "expire" -> askController(event);
            default -> {
                for (Broker broker : select(event)) {
                    playOn(broker, event);
                }
            }
        }
    }

    private void create(Event event) {
        boolean areAllActive = event.ids().stream().allMatch(cluster.controller::isActive);
        if (cluster.controllerUp && areAllActive && !cluster.truth.has(event.topic())) {
            cluster.createTopic(event.topic(), event.ids(), isValid(event.topic(), event.options()) ? event.options() : Map.of());
        }
    }

    private void askController(Event event) {
        if (!cluster.controllerUp) {
            return;
        }
        switch (event.verb()) {
            case "elect" -> elect(event);
            case "reassign" -> cluster.controller.reassign(event.topic(), event.ids());
            case "snapshot" -> cluster.metadata.snapshot();
            case "expire" -> cluster.metadata.expire();
            case "unset" -> configure(event.topic(), Collections.singletonMap(event.subject(), null));
            default -> configure(event.topic(), event.options());
        }
    }

    private void elect(Event event) {
        ElectionType type = ElectionType.valueOf(event.subject().toUpperCase(Locale.ROOT));
        for (String topic : cluster.truth.topics()) {
            if (event.concerns(topic)) {
                cluster.controller.elect(topic, type);
            }
        }
    }

    /** A value of null removes its setting. */
    private void configure(String topic, Map<String, String> changes) {
        if (isValid(topic, changes)) {
            cluster.controller.configure(topic, changes);
        }
    }

    private boolean isValid(String topic, Map<String, String> changes) {
        Map<String, String> before = cluster.controller.settings(topic);
        Map<String, String> after = new TreeMap<>(before);
        after.putAll(changes);
        after.values().removeIf(Objects::isNull);
        LogConfig.validateNames(after);
        try {
            // Without any setting of the broker, LogConfig would skip its rules for tiered topics.
            LogConfig.validate(before, after, Map.of("cleanup.policy", "delete"), cluster.tier != null);
            return true;
        } catch (ConfigException | InvalidConfigurationException e) {
            cluster.truth.note("refused: " + e.getMessage());
            return false;
        }
    }

    private List<Broker> select(Event event) {
        Broker leader = cluster.truth.of(Cluster.TOPIC).lastLeader;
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
            case "damage" -> Damage.apply(cluster, broker, event);
            case "break-file" -> Damage.breakFile(cluster, broker, event);
            case "drop-batch" -> Damage.dropBatch(broker, event);
            case "flip-bit" -> Damage.flipBit(broker, event);
            case "delete-segment" -> Damage.deleteSegment(broker, event);
            case "start-alone" -> startAlone(broker);
            case "lag" -> broker.lagging = true;
            case "isolate" -> broker.isolated = broker.isUp() && broker.id != cluster.controllerId;
            case "heal" -> {
                broker.lagging = false;
                broker.isolated = false;
            }
            case "fetch" -> {
                for (Replica replica : broker.online()) {
                    Fetcher.fetch(cluster, replica, SMALL_FETCH_BYTES);
                }
            }
            case "clean" -> cleanUp(broker);
            default -> throw new IllegalArgumentException("there is no event " + event.verb());
        }
    }

    private void start(Broker broker) throws Exception {
        if (broker.isUp()) {
            return;
        }
        // A repair leaves files with the machine's time, also beside the log directories. They must be older than this start.
        Clock.stampTree(cluster.root, cluster.clock.now);
        cluster.pass(BOOT_MS);
        if (prestart != null) {
            broker.writeMetadata();
            prestart.run(broker.logDirs());
            Clock.stampTree(broker.root, cluster.clock.now);
            cluster.truth.all().forEach(partition -> partition.of(broker).showToPrestart());
        }
        cluster.startController();
        broker.start();
    }

    /** Starts all brokers but the first that is down. If all run, the last leader stops. */
    private void leaveOneDown() throws Exception {
        if (cluster.controllerId > cluster.brokers.size()) {
            cluster.startController();
        }
        List<Broker> down = cluster.brokers.stream().filter(broker -> !broker.isUp()).toList();
        if (down.isEmpty()) {
            takeDown(cluster.truth.of(Cluster.TOPIC).lastLeader, Event.parse("stop"));
            return;
        }
        for (Broker broker : down.subList(1, down.size())) {
            start(broker);
        }
    }

    /** A broker that reaches no controller gives up before it has loaded its logs, and then shuts its LogManager down. */
    private void startAlone(Broker broker) throws IOException {
        if (broker.isUp() || broker.id == cluster.controllerId) {
            return;
        }
        Clock.stampTree(cluster.root, cluster.clock.now);
        Storage unloaded = new Storage(broker, cluster);
        broker.touch();
        cluster.pass(REGISTRATION_TIMEOUT_MS);
        unloaded.shutDown(-1);
        broker.touch();
        broker.stampFiles();
        cluster.truth.all().forEach(partition -> partition.of(broker).damaged = true);
    }

    private void takeDown(Broker broker, Event event) throws Exception {
        if (!broker.isUp()) {
            return;
        }
        boolean clean = event.verb().equals("stop");
        if (clean || event.has("in-shutdown")) {
            broker.handOver();
        }
        List<Replica> open = broker.online();
        broker.exit(clean);
        for (Replica replica : open) {
            if (event.verb().equals("cut") && event.concerns(replica.topic)) {
                new PowerCut(cluster, replica, event).apply();
            }
        }
    }

    /** The disk of the only controller is spared, because a new one would begin another cluster. */
    private void wipe(Broker broker) throws IOException {
        if (!broker.isUp() && broker.id != cluster.controllerId) {
            broker.format();
            cluster.truth.all().forEach(partition -> partition.wiped(broker));
        }
    }

    private void cleanUp(Broker broker) throws Exception {
        if (!broker.isUp()) {
            return;
        }
        broker.stampFiles();
        for (Replica replica : broker.online()) {
            if (cluster.tier != null) {
                cluster.tier.run(replica);
            }
            replica.applyRetention();
        }
        broker.compact();
    }

    private void deleteRecords(Event event) {
        Replica leader = cluster.leader(event.topic());
        if (leader == null || !leader.log.config().delete) {
            return;
        }
        long start = leader.log.logStartOffset();
        long offset = start + (leader.log.highWatermark() - start) * event.count() / 100;
        leader.deleteRecords(Math.max(offset, event.number("below", 0)));
    }
}
