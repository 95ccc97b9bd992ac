import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import scala.Option;

import java.util.*;

/** What the running brokers would tell kafsck-restore about all partitions, as a restorecall.Survey. Kafka's Partition answers for each leader. */
final class Survey {
    private static final long EARLIEST = -2;

    private final Cluster cluster;

    private Survey(Cluster cluster) {
        this.cluster = cluster;
    }

    static Map<String, Object> of(Cluster cluster) {
        return new Survey(cluster).all();
    }

    private Broker reachable(int id) {
        return cluster.nodes.stream().filter(b -> b.id == id && b.isReachable()).findFirst().orElse(null);
    }

    private Map<String, Object> all() {
        List<Integer> brokers = new ArrayList<>();
        Map<Integer, String> silent = new TreeMap<>();
        Map<String, Object> partitions = new TreeMap<>();
        Map<String, Object> all = new TreeMap<>(Map.of("ClusterID", Cluster.ID, "Brokers", brokers, "Silent", silent.keySet(), "Addresses", silent,
            "Partitions", partitions));
        Broker asked = cluster.nodes.stream().filter(Broker::isReachable).findFirst().orElse(null);
        if (asked == null) {
            return all;
        }
        MetadataImage image = asked.metadata.currentImage();
        new TreeMap<>(image.cluster().brokers()).values().stream().filter(b -> !b.fenced()).forEach(b -> brokers.add(b.id()));
        brokers.stream().filter(id -> reachable(id) == null).forEach(id -> silent.put(id, "broker-" + id + ":9092"));
        for (TopicImage topic : image.topics().topicsByName().values()) {
            Map<String, Object> partition = partition(topic, brokers);
            partition.put("Settings", settings(image.configs().configProperties(new ConfigResource(ConfigResource.Type.TOPIC, topic.name()))));
            partitions.put(topic.name() + "-0", partition);
        }
        if (cluster.controllerUp) {
            all.put("Quorum", Map.of("Voters", List.of(cluster.controllerId), "Following", List.of(cluster.controllerId)));
        }
        return all;
    }

    /** The brokers have Kafka's defaults. */
    private static Map<String, Object> settings(Properties topic) {
        String unclean = topic.getProperty("unclean.leader.election.enable");
        return Map.of("CleanupPolicy", topic.getProperty("cleanup.policy", "delete"), "IsTiered", Boolean.parseBoolean(topic.getProperty("remote.storage.enable")),
            "AllowsUnclean", Boolean.parseBoolean(unclean), "SetsUnclean", unclean != null, "IsUncleanFromBroker", unclean == null);
    }

    private Map<String, Object> partition(TopicImage topic, List<Integer> brokers) {
        PartitionRegistration state = topic.partitions().get(0);
        int leader = brokers.contains(state.leader) ? state.leader : -1;
        Map<String, Object> p = new TreeMap<>(Map.of("TopicID", topic.id().toString(), "Leader", leader, "LeaderEpoch", state.leaderEpoch,
            "Replicas", Replicas.toList(state.replicas), "ISR", Replicas.toList(state.isr), "ELR", Replicas.toList(state.elr)));
        p.put("Offline", Replicas.toList(state.replicas).stream().filter(id -> !brokers.contains(id)).toList());
        if (leader < 0) {
            Map<Integer, Long> ends = new TreeMap<>();
            for (int id : state.replicas) {
                Replica replica = brokers.contains(id) && reachable(id) != null ? reachable(id).replicas.get(topic.name()) : null;
                if (replica != null && replica.partition != null) {
                    ends.put(id, replica.log.logEndOffset());
                }
            }
            p.put("Ends", ends);
        } else if (reachable(leader) == null) {
            p.put("Failure", "it does not answer");
        } else {
            try {
                p.put("Log", log(reachable(leader).replicas.get(topic.name()), state.leaderEpoch));
            } catch (ApiException e) {
                p.put("Failure", e.toString());
            }
        }
        return p;
    }

    /** Asks as readLeader and addEpoch in cmd/kafsck-restore/cluster do. */
    private Map<String, Object> log(Replica leader, int current) {
        if (leader == null || leader.partition == null) {
            throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
        }
        long start = offsetFor(leader, current, EARLIEST);
        long end = 0;
        LinkedList<long[]> epochs = new LinkedList<>();
        for (int wanted = current; wanted >= 0; ) {
            var x = leader.partition.lastOffsetForLeaderEpoch(Optional.of(current), wanted, true);
            Errors.forCode(x.errorCode()).maybeThrow();
            if (x.leaderEpoch() < 0) {
                throw new ApiException("it reports no leader epochs");
            }
            if (epochs.isEmpty()) {
                end = x.endOffset();
            } else if (epochs.size() > 1 && x.endOffset() >= epochs.get(1)[1]) {
                epochs.removeFirst();
                break;
            } else {
                epochs.getFirst()[1] = x.endOffset();
                if (x.endOffset() <= start) {
                    break;
                }
            }
            epochs.addFirst(new long[] {x.leaderEpoch(), start});
            wanted = x.leaderEpoch() - 1;
        }
        Map<String, Object> log = new TreeMap<>(Map.of("Start", start, "End", end, "HighWatermark", leader.log.highWatermark(), "Bytes", leader.log.size(),
            "Epochs", epochs.stream().map(e -> Map.of("Epoch", e[0], "Start", e[1])).toList()));
        var config = leader.log.config();
        if (!config.delete && !config.remoteStorageEnable()) {
            log.put("Retention", Map.of("Unexpired", start, "Bytes", -1));
        } else if (!config.remoteStorageEnable()) {
            long unexpired = offsetFor(leader, current, config.retentionMs < 0 ? EARLIEST : cluster.clock.now - config.retentionMs);
            log.put("Retention", Map.of("Unexpired", unexpired < 0 ? end : unexpired, "Bytes", config.retentionSize));
        }
        return log;
    }

    private static long offsetFor(Replica leader, int epoch, long timestamp) {
        var found = leader.partition.fetchOffsetForTimestamp(timestamp, Option.apply(IsolationLevel.READ_UNCOMMITTED), Optional.of(epoch), true, Option.empty());
        return found.timestampAndOffsetOpt().map(x -> x.offset).orElse(-1L);
    }
}
