import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** LabClient with tombstones, transactions that stay open between requests, and the positions of groups. */
public class MissedClient {
    static final Map<String, KafkaProducer<String, String>> producers = new HashMap<>();
    static Admin admin;

    public static void main(String[] args) throws Exception { LabClient.serve(MissedClient::run); }

    static ObjectNode run(ObjectNode q) throws Exception {
        ObjectNode out = LabClient.M.createObjectNode();
        String group = LabClient.s(q, "group", "");
        switch (q.get("op").asText()) {
            case "send" -> {
                for (JsonNode r : q.get("records")) {
                    producer(q).send(new ProducerRecord<>(q.get("topic").asText(), 0, r.get(0).asText(), r.get(1).textValue()));
                }
                producer(q).flush();
            }
            case "begin" -> producer(q).beginTransaction();
            case "commit" -> producer(q).commitTransaction();
            case "abort" -> producer(q).abortTransaction();
            case "setPosition" -> admin(q).alterConsumerGroupOffsets(group, position(q)).all().get();
            case "setPositionInside" -> producer(q).sendOffsetsToTransaction(position(q), new ConsumerGroupMetadata(group));
            case "position" -> out.put("offset", admin(q).listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().get(partition(q)).offset());
            case "close" -> producers.remove(q.get("id").asText()).close(Duration.ZERO);
            case "countPositions" -> out.put("count", admin(q).listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().size());
            case "deleteGroup" -> admin(q).deleteConsumerGroups(List.of(group)).all().get();
            default -> out = LabClient.run(q);
        }
        return out;
    }

    static TopicPartition partition(ObjectNode q) { return new TopicPartition(q.get("topic").asText(), 0); }

    static Map<TopicPartition, OffsetAndMetadata> position(ObjectNode q) {
        return Map.of(partition(q), new OffsetAndMetadata(LabClient.i(q, "offset", 1)));
    }

    static Admin admin(ObjectNode q) {
        if (admin == null) admin = Admin.create(Map.of("bootstrap.servers", q.get("bootstrap").asText()));
        return admin;
    }

    /** Returns the producer of a transactional id, or the one without. */
    static KafkaProducer<String, String> producer(ObjectNode q) {
        return producers.computeIfAbsent(LabClient.s(q, "id", ""), id -> {
            Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", q.get("bootstrap").asText(), "transaction.timeout.ms", 600_000));
            if (!id.isEmpty()) config.put("transactional.id", id);
            var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
            if (!id.isEmpty()) producer.initTransactions();
            return producer;
        });
    }
}
