import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** LabClient for payloadrecord.py. Its producers outlive a request, so a batch can be under way while its leader dies. */
public class PayloadClient {
    static final Map<String, KafkaProducer<String, String>> producers = new HashMap<>();
    static final List<ObjectNode> sent = new ArrayList<>();

    public static void main(String[] args) throws Exception { LabClient.serve(PayloadClient::run); }

    static ObjectNode run(ObjectNode q) throws Exception {
        ObjectNode out = LabClient.M.createObjectNode();
        switch (q.get("op").asText()) {
            case "send" -> send(q);
            case "acknowledgements" -> {
                producers.values().forEach(KafkaProducer::close);
                out.putArray("rows").addAll(sent);
            }
            default -> out = LabClient.run(q);
        }
        return out;
    }

    /** Sends the records as one batch. */
    static void send(ObjectNode q) throws Exception {
        var producer = producer(q);
        String topic = q.get("topic").asText();
        for (JsonNode pair : q.get("records")) {
            var record = new ProducerRecord<>(topic, 0, pair.get(0).textValue(), pair.get(1).textValue());
            ObjectNode row = LabClient.M.createObjectNode().put("topic", topic).put("partition", 0);
            row.put("key", record.key()).put("value", record.value()).put("acks", acks(q));
            sent.add(row);
            producer.send(record, (stored, error) -> {
                row.put("ackMs", System.currentTimeMillis());
                if (error == null) row.put("offset", stored.offset()).put("timestamp", stored.timestamp());
                else row.put("error", error.getClass().getSimpleName());
            });
        }
        if (q.get("wait").asBoolean()) producer.flush();
        else new Thread(producer::flush).start();
    }

    static String acks(ObjectNode q) { return q.get("producer").asText().equals("acks=1") ? "1" : "all"; }

    /** Returns the producer "idempotent", or one without a producer id: "acks=all" or "acks=1". */
    static KafkaProducer<String, String> producer(ObjectNode q) {
        return producers.computeIfAbsent(q.get("producer").asText(), name -> {
            Map<String, Object> config = Map.of(
                "bootstrap.servers", q.get("bootstrap").asText(),
                "enable.idempotence", name.equals("idempotent"),
                "acks", acks(q),
                "linger.ms", 60_000,
                "delivery.timeout.ms", 300_000,
                "metadata.max.age.ms", 500);
            return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        });
    }
}
