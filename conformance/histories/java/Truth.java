import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import java.util.*;

/** Watches a history, and reports what became of each record. historytest.Truth describes the report. */
final class Truth {
    private record Truncation(int broker, long to) {}

    private record Node(int id, boolean hasLog, long start, long end, long activeBase, List<Integer> stored, List<Integer> belowWatermark,
                        List<Integer> shownToPrestart) {}

    private record Report(int leader, boolean serving, long logStart, long metadataStart, int uncleanElections, List<Written> records,
                          List<Node> brokers, List<Truncation> truncations, List<String> story) {}

    private final Cluster cluster;
    private final List<String> story = new ArrayList<>();
    private final List<Truncation> truncations = new ArrayList<>();
    private PartitionRegistration observed;
    private int uncleanElections;
    /** The metadata offset of an election that Kafka marked as unclean, until some broker acts as the leader; else -1. */
    private long uncleanAt = -1;
    /** The log of lastLeader, which a new disk or a reassignment may have removed since. */
    private Replica lastLog;
    final List<Written> records = new ArrayList<>();
    Broker lastLeader;

    Truth(Cluster cluster) {
        this.cluster = cluster;
    }

    void event(String line) {
        story.add((cluster.clock.now - Clock.BEGINNING) / 1000.0 + "s " + line);
    }

    void note(String text) {
        event("    " + text);
    }

    void truncated(Broker broker, long from, long to) {
        if (to < from) {
            truncations.add(new Truncation(broker.id, to));
            note("broker " + broker.id + " truncates " + to + ".." + from);
        }
    }

    void observe(PartitionRegistration state) {
        if (state == observed) {
            return;
        }
        boolean isElection = observed != null && state.leader >= 0 && state.leader != observed.leader;
        boolean unclean = isElection && state.leaderRecoveryState == LeaderRecoveryState.RECOVERING && !wasEligible(state.leader);
        if (unclean) {
            uncleanElections++;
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
    void elected(Broker broker, PartitionRegistration state) {
        // With one replica, the metadata are the same after every harmless kill, even if a replica is added before the start.
        boolean isAlone = state.replicas.length == 1 || (broker.wasOnlyReplica && broker == lastLeader && broker.replica == lastLog);
        long cause = isAlone ? -1 : Math.max(uncleanAt, broker.failedAt);
        for (Written record : records) {
            boolean lacks = !continues(broker.replica, record);
            if (lacks != record.dropped) {
                record.dropped = lacks;
                record.droppedAt = lacks ? cause : -1;
            }
        }
        lastLeader = broker;
        lastLog = broker.replica;
        uncleanAt = -1;
        broker.failedAt = -1;
    }

    private static boolean continues(Replica replica, Written record) {
        return replica != null && replica.lineage.get(record.offset) == record;
    }

    /** The cluster must be frozen. */
    Object report() {
        boolean serving = cluster.leader() != null;
        for (Written record : records) {
            record.visible = record.isVisible();
            record.onLeader = continues(lastLeader.replica, record) && !isCompactedTooEarly(record);
            record.missing = serving ? !record.onLeader : cluster.brokers.stream().noneMatch(b -> continues(b.replica, record));
        }
        return new Report(lastLeader.id, serving, lastLog.log.logStartOffset(), cluster.metadata.extent.start(), uncleanElections, records,
            cluster.brokers.stream().map(this::describe).toList(), truncations, story);
    }

    /** A cleaner removed the record for a later one of its key, and the leader has lost that later one or never fetched it. */
    private boolean isCompactedTooEarly(Written record) {
        boolean isGone = record.removed && record.offset >= lastLog.log.logStartOffset() && !lastLog.stored.contains(record.offset);
        return isGone && record.isVisible()
            && lastLog.lineage.tailMap(record.offset, false).values().stream().noneMatch(later -> later.isVisible() && later.key.equals(record.key));
    }

    private Node describe(Broker broker) {
        Replica replica = broker.replica;
        if (replica == null) {
            return new Node(broker.id, false, 0, 0, 0, List.of(), List.of(), indexes(broker.shownToPrestart));
        }
        return new Node(broker.id, true, replica.log.logStartOffset(), replica.end, replica.log.activeSegment().baseOffset(),
            indexes(replica.stored.stream().map(replica.lineage::get).toList()), indexes(broker.belowWatermark), indexes(broker.shownToPrestart));
    }

    private List<Integer> indexes(List<Written> some) {
        return some.stream().map(records::indexOf).toList();
    }
}
