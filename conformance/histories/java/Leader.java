import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import java.io.IOException;
import java.util.*;

/** One epoch of a leader: the high watermark, the acknowledgements and the requests for another ISR. It follows kafka.cluster.Partition. */
final class Leader {
    /** The default of replica.lag.time.max.ms. */
    private static final long MAX_LAG_MS = 30_000;

    private final Cluster cluster;
    private final long epochStart, electedMs;
    private final Map<Integer, Long> fetchOffsets = new HashMap<>(), caughtUpMs = new HashMap<>();
    private long committedTo;
    final Broker broker;
    final Replica replica;
    /** The records whose acks=all producer is waiting. */
    final Set<Written> awaited = new HashSet<>();
    PartitionRegistration state;

    Leader(Cluster cluster, Broker broker, PartitionRegistration state) throws IOException {
        this.cluster = cluster;
        this.broker = broker;
        this.state = state;
        replica = broker.replica;
        epochStart = replica.log.logEndOffset();
        electedMs = cluster.clock.now;
        replica.beginEpoch(state.leaderEpoch);
        if (broker.topic.equals(Cluster.TOPIC)) {
            cluster.truth.elected(broker, state);
        }
        advanceWatermark();
    }

    boolean hasMinIsr() {
        return state.isr.length >= Math.min(replica.log.config().minInSyncReplicas, state.replicas.length);
    }

    void advanceWatermark() throws IOException {
        long end = replica.log.logEndOffset();
        for (int id : state.isr) {
            if (id != broker.id) {
                end = Math.min(end, fetchOffsets.getOrDefault(id, -1L));
            }
        }
        if (hasMinIsr() && end > replica.log.highWatermark()) {
            replica.log.maybeIncrementHighWatermark(replica.log.maybeConvertToOffsetMetadata(end));
        }
        for (Written record : replica.lineage.subMap(committedTo, replica.log.highWatermark()).values()) {
            record.committed = true;
            record.acknowledged |= awaited.remove(record);
        }
        committedTo = replica.log.highWatermark();
    }

    /** Takes note of a fetch that needs no truncation. */
    void fetched(Broker follower, long offset) throws IOException {
        fetchOffsets.put(follower.id, offset);
        if (offset >= replica.log.logEndOffset()) {
            caughtUpMs.put(follower.id, cluster.clock.now);
        }
        boolean inSync = offset >= replica.log.highWatermark() && offset >= epochStart;
        if (inSync && !Replicas.contains(state.isr, follower.id) && cluster.controller.isActive(follower.id)) {
            follower.failedAt = -1;
            propose(Replicas.copyWith(state.isr, follower.id));
        }
        if (broker.leader == this) {
            advanceWatermark();
        }
    }

    void shrinkIsr() throws IOException {
        int[] isr = Arrays.stream(state.isr).filter(id -> id == broker.id || !lags(id)).toArray();
        if (isr.length < state.isr.length) {
            propose(isr);
        }
    }

    private boolean lags(int id) {
        return fetchOffsets.getOrDefault(id, -1L) != replica.log.logEndOffset() && cluster.clock.now - caughtUpMs.getOrDefault(id, electedMs) > MAX_LAG_MS;
    }

    private void propose(int[] isr) throws IOException {
        if (broker.reachesController()) {
            cluster.controller.proposeIsr(broker.topic, Replicas.toList(isr));
            cluster.publish();
        }
    }
}
