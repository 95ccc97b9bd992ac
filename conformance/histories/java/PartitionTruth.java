import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.*;

/** The truth about one partition. historytest.Partition describes the report. */
final class PartitionTruth {
    record Truncation(int broker, long to) {}

    record Node(int id, String dir, long start, long end, long activeBase, boolean damaged, List<Integer> stored, List<Integer> setAside,
                List<Integer> belowWatermark, List<Integer> shownToPrestart) {}

    record Report(String name, int leader, boolean serving, boolean compacted, long logStart, List<Written> records, List<Node> brokers,
                  List<Truncation> truncations) {}

    /** What has happened to the partition on one broker's disks. */
    static final class OnBroker {
        /** The metadata offset at which it last went down without asking, or got a new disk; -1 if it has caught up since. */
        long failedAt = -1;
        /** Whether it was the only replica when it last went down. */
        boolean wasOnlyReplica;
        /** Whether a power cut or damage has ever changed its files. */
        boolean damaged;
        /** The records that a power cut or damage took from below the checkpointed high watermark, until the next start. */
        final List<Written> belowWatermark = new ArrayList<>();
        /** Such records at any time when prestart ran on this disk. */
        final List<Written> shownToPrestart = new ArrayList<>();

        void showToPrestart() {
            shownToPrestart.addAll(belowWatermark);
        }
    }

    private record Place(long offset, int epoch) {}

    private final Cluster cluster;
    private final Map<Place, Written> byPlace = new HashMap<>();
    private final Map<Integer, OnBroker> onBrokers = new HashMap<>();
    private final List<Truncation> truncations = new ArrayList<>();
    private PartitionRegistration observed;
    /** The metadata offset of an election that Kafka marked as unclean, until some broker acts as the leader; else -1. */
    private long uncleanAt = -1;
    /** The log of lastLeader, which a new disk or a reassignment may have removed since. */
    private Replica lastLog;
    final String topic;
    final List<Written> records = new ArrayList<>();
    Broker lastLeader;

    PartitionTruth(Cluster cluster, String topic) {
        this.cluster = cluster;
        this.topic = topic;
    }

    OnBroker of(Broker broker) {
        return onBrokers.computeIfAbsent(broker.id, id -> new OnBroker());
    }

    void note(String text) {
        if (!topic.equals(Tier.TOPIC)) {
            cluster.truth.note(topic.equals(Cluster.TOPIC) ? text : topic + ": " + text);
        }
    }

    void add(Written record) {
        record.index = records.size();
        records.add(record);
        byPlace.put(new Place(record.offset, record.epoch), record);
    }

    boolean has(long offset, int epoch) {
        return byPlace.containsKey(new Place(offset, epoch));
    }

    Written find(long offset, int epoch) {
        return Objects.requireNonNull(byPlace.get(new Place(offset, epoch)), () -> "no leader of " + topic + " has written offset " + offset + " in epoch " + epoch);
    }

    /** Returns the records in some files, without those that a repair has made up, such as a marker. */
    TreeMap<Long, Written> recordsIn(List<Path> files) throws IOException {
        TreeMap<Long, Written> found = new TreeMap<>();
        for (Segments.Batch batch : Segments.batches(files)) {
            for (long offset : batch.offsets()) {
                Written record = byPlace.get(new Place(offset, batch.content().partitionLeaderEpoch()));
                if (record != null) {
                    found.put(offset, record);
                }
            }
        }
        return found;
    }

    void expireBelow(long start) {
        records.forEach(record -> record.expired |= record.offset < start);
    }

    void truncated(Broker broker, long from, long to) {
        if (to < from) {
            truncations.add(new Truncation(broker.id, to));
            note("broker " + broker.id + " truncates " + to + ".." + from);
        }
    }

    void wentDown(Broker broker, boolean withoutAsking) {
        if (withoutAsking) {
            of(broker).failedAt = cluster.metadata.endOffset();
        }
        of(broker).wasOnlyReplica = observed != null && observed.replicas.length == 1;
    }

    void wiped(Broker broker) {
        onBrokers.remove(broker.id);
        of(broker).failedAt = cluster.metadata.endOffset();
    }

    void caughtUp(Set<Integer> isr) {
        onBrokers.forEach((id, on) -> {
            if (isr.contains(id) && !Replicas.contains(observed.isr, id)) {
                on.failedAt = -1;
            }
        });
    }

    void observe() {
        PartitionRegistration state = cluster.controller.partition(topic);
        if (state == observed) {
            return;
        }
        boolean isElection = observed != null && state.leader >= 0 && state.leader != observed.leader;
        boolean unclean = isElection && state.leaderRecoveryState == LeaderRecoveryState.RECOVERING && !wasEligible(state.leader);
        if (unclean) {
            cluster.truth.uncleanElections++;
            uncleanAt = cluster.metadata.endOffset() - 1;
        }
        observed = state;
        note("epoch " + state.leaderEpoch + " leader " + state.leader + " replicas " + Arrays.toString(state.replicas)
            + " isr " + Arrays.toString(state.isr) + " elr " + Arrays.toString(state.elr) + (unclean ? " unclean" : ""));
    }

    private boolean wasEligible(int broker) {
        return Replicas.contains(observed.isr, broker) || Replicas.contains(observed.elr, broker);
    }

    /** Notes for the records that a new leader lacks where the metadata show the cause. */
    void elected(Replica replica, PartitionRegistration state) {
        OnBroker on = of(replica.broker);
        // With one replica, the metadata are the same after every harmless kill, even if a replica is added before the start.
        boolean isAlone = state.replicas.length == 1 || (on.wasOnlyReplica && replica == lastLog);
        long cause = isAlone ? -1 : Math.max(uncleanAt, on.failedAt);
        for (Written record : records) {
            boolean lacks = !continues(replica, record);
            if (lacks != record.dropped) {
                record.dropped = lacks;
                record.droppedAt = lacks ? cause : -1;
            }
        }
        lastLeader = replica.broker;
        lastLog = replica;
        uncleanAt = -1;
        on.failedAt = -1;
    }

    private static boolean continues(Replica replica, Written record) {
        return replica != null && replica.lineage.get(record.offset) == record;
    }

    Report report() throws IOException {
        boolean serving = cluster.leader(topic) != null;
        Set<Long> onLastLog = lastLog.stored().keySet();
        for (Written record : records) {
            record.visible = record.isVisible();
            record.transaction = record.of == null ? 0 : record.of.number;
            record.aborted = record.of != null && record.of.aborted;
            record.onLeader = continues(lastLeader.replicas.get(topic), record) && (onLastLog.contains(record.offset) || !isCompactedTooEarly(record));
            record.missing = serving ? !record.onLeader : cluster.brokers.stream().noneMatch(b -> continues(b.replicas.get(topic), record));
        }
        List<Node> nodes = new ArrayList<>();
        for (Broker broker : cluster.brokers) {
            nodes.add(describe(broker));
        }
        boolean compacted = cluster.controller.settings(topic).getOrDefault("cleanup.policy", "").contains("compact");
        return new Report(topic + "-0", lastLeader.id, serving, compacted, lastLog.log.logStartOffset(), records, nodes, truncations);
    }

    /** A cleaner removed the record for a later one of its key, and the leader has lost that later one or never fetched it. */
    private boolean isCompactedTooEarly(Written record) {
        boolean isGone = record.removed && record.offset >= lastLog.log.logStartOffset();
        return isGone && record.isVisible()
            && lastLog.lineage.tailMap(record.offset, false).values().stream().noneMatch(later -> later.isVisible() && later.key.equals(record.key));
    }

    private Node describe(Broker broker) throws IOException {
        Replica replica = broker.replicas.get(topic);
        OnBroker on = of(broker);
        List<Path> segments = replica == null ? List.of() : Segments.of(replica.dir, ".log");
        if (segments.isEmpty()) {
            return new Node(broker.id, "", 0, 0, 0, on.damaged, List.of(), setAside(broker), List.of(), indexes(on.shownToPrestart));
        }
        return new Node(broker.id, cluster.root.relativize(replica.dir).toString(), replica.log.logStartOffset(), Segments.end(replica.dir),
            Segments.baseOffset(segments.get(segments.size() - 1)), on.damaged, indexes(replica.stored().values()), setAside(broker),
            indexes(on.belowWatermark), indexes(on.shownToPrestart));
    }

    /** Returns the records in .deleted files, and in -stray and -delete directories. */
    private List<Integer> setAside(Broker broker) throws IOException {
        Set<Integer> found = new TreeSet<>();
        for (Path logDir : broker.logDirs()) {
            for (File dir : logDir.toFile().listFiles(file -> file.getName().startsWith(topic + "-0"))) {
                List<Path> files = new ArrayList<>(Segments.of(dir.toPath(), ".log.deleted"));
                if (!dir.getName().equals(topic + "-0")) {
                    files.addAll(Segments.of(dir.toPath(), ".log"));
                }
                for (Path file : files) {
                    found.addAll(indexes(recordsIn(List.of(file)).values()));
                }
            }
        }
        return List.copyOf(found);
    }

    private static List<Integer> indexes(Collection<Written> some) {
        return some.stream().map(record -> record.index).toList();
    }
}
