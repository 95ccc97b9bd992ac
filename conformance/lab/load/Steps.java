import com.fasterxml.jackson.databind.node.*;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.StringSerializer;

/** Client work that ends before its reply. Unlike the applications, it fails at the first error. */
class Steps {
    /**
     * Sends one batch of "perBatch" records to each partition in each of "rounds" rounds, and returns the acknowledgements.
     * With a transactional id, each round is a transaction, and the second of every three is aborted. With "leaveOpen",
     * the producer ends in the middle of its first transaction.
     */
    static ObjectNode send(ObjectNode q) throws Exception {
        Map<String, Object> p = Workload.properties(q);
        p.putAll(Map.of("linger.ms", 1000, "request.timeout.ms", 10000, "delivery.timeout.ms", 60000, "max.block.ms", 60000));
        boolean transactional = p.containsKey("transactional.id"), leaveOpen = q.get("leaveOpen").asBoolean();
        String topic = q.get("topic").asText();
        int partitions = q.get("partitions").asInt();
        long number = q.get("first").asLong();
        ObjectNode reply = Workload.object();
        ArrayNode acks = reply.putArray("acks");
        var producer = new KafkaProducer<>(p, new StringSerializer(), new StringSerializer());
        try {
            if (transactional) producer.initTransactions();
            for (int round = 0; round < q.get("rounds").asInt(); round++) {
                boolean abort = leaveOpen || transactional && round % 3 == 1;
                if (transactional) producer.beginTransaction();
                Map<ProducerRecord<String, String>, Future<RecordMetadata>> sent = new LinkedHashMap<>();
                for (int i = 0; i < partitions * q.get("perBatch").asInt(); i++) {
                    String id = topic + "-" + number++;
                    var record = new ProducerRecord<>(topic, i % partitions, "k" + i, id);
                    record.headers().add("id", id.getBytes(StandardCharsets.UTF_8));
                    sent.put(record, producer.send(record));
                }
                producer.flush();
                for (var e : sent.entrySet())
                    acks.addObject().put("topic", topic).put("partition", e.getKey().partition()).put("offset", e.getValue().get().offset())
                        .put("key", e.getKey().key()).put("value", e.getKey().value()).put("acks", "all").put("aborted", abort);
                if (leaveOpen) break;
                if (abort) producer.abortTransaction(); else if (transactional) producer.commitTransaction();
            }
        } finally {
            producer.close(Duration.ZERO);
        }
        return reply;
    }

    /** Raises the number of a topic's partitions to "count", with one new partition on "replicas". */
    static ObjectNode addPartition(ObjectNode q) throws Exception {
        List<Integer> replicas = Workload.strings(q.get("replicas")).stream().map(Integer::valueOf).toList();
        return Workload.ask(q, admin -> {
            admin.createPartitions(Map.of(q.get("topic").asText(), NewPartitions.increaseTo(q.get("count").asInt(), List.of(replicas)))).all().get();
            return Workload.object();
        });
    }

    /** Gives each of "partitions" its "replicas" in that order, and elects the first. */
    static ObjectNode lead(ObjectNode q) throws Exception {
        Map<TopicPartition, Optional<NewPartitionReassignment>> orders = new HashMap<>();
        for (var partition : q.get("partitions")) {
            List<Integer> replicas = Workload.strings(partition.get("replicas")).stream().map(Integer::valueOf).toList();
            orders.put(new TopicPartition(partition.get("topic").asText(), partition.get("partition").asInt()),
                Optional.of(new NewPartitionReassignment(replicas)));
        }
        return Workload.ask(q, admin -> {
            admin.alterPartitionReassignments(orders).all().get();
            admin.electLeaders(ElectionType.PREFERRED, orders.keySet()).partitions().get();
            return Workload.object();
        });
    }

    /** Creates an ACL that lets a principal read a topic. */
    static ObjectNode allow(ObjectNode q) throws Exception {
        var acl = new AclBinding(new ResourcePattern(ResourceType.TOPIC, q.get("topic").asText(), PatternType.LITERAL),
            new AccessControlEntry(q.get("principal").asText(), "*", AclOperation.READ, AclPermissionType.ALLOW));
        return Workload.ask(q, admin -> {
            admin.createAcls(List.of(acl)).all().get();
            return Workload.object();
        });
    }
}
