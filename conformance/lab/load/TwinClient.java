import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** LabClient with requests that treat all partitions of some topics alike, so that each is a twin of the others. */
public class TwinClient {
    static final int BATCH_RECORDS = 5;
    static final int VALUE_BYTES = 100;
    static final long PATIENCE_MS = 20_000;

    public static void main(String[] args) throws Exception { LabClient.serve(TwinClient::run); }

    static ObjectNode run(ObjectNode request) throws Exception {
        switch (request.get("op").asText()) {
            case "writeAll": return writeAll(request);
            case "trimAll": return trimAll(request);
            case "readAll": return readAll(request);
            default: return LabClient.run(request);
        }
    }

    static List<TopicPartition> partitions(ObjectNode request) {
        List<TopicPartition> all = new ArrayList<>();
        for (JsonNode topic : request.get("topics"))
            for (int number = 0; number < request.get("partitions").asInt(); number++)
                all.add(new TopicPartition(topic.asText(), number));
        return all;
    }

    static Properties connection(ObjectNode request) {
        Properties settings = new Properties();
        settings.put("bootstrap.servers", request.get("bootstrap").asText());
        return settings;
    }

    /** Writes "records", which are pairs of a key and a value. Only an aborted write has a producer id. */
    static ObjectNode writeAll(ObjectNode request) throws Exception {
        boolean abort = request.get("abort").asBoolean();
        Properties settings = connection(request);
        settings.put("linger.ms", "60000");
        settings.put("enable.idempotence", String.valueOf(abort));
        if (abort) settings.put("transactional.id", "twins");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            if (abort) {
                producer.initTransactions();
                producer.beginTransaction();
            }
            List<Future<RecordMetadata>> replies = new ArrayList<>();
            int written = 0;
            long now = System.currentTimeMillis(); // one timestamp gives twin batches the same size
            for (JsonNode pair : request.get("records")) {
                String value = String.format("%-" + VALUE_BYTES + "s", pair.get(1).asText());
                for (TopicPartition to : partitions(request))
                    replies.add(producer.send(new ProducerRecord<>(to.topic(), to.partition(), now, pair.get(0).asText(), value)));
                written++;
                if (written % BATCH_RECORDS == 0) producer.flush();
            }
            producer.flush();
            for (Future<RecordMetadata> reply : replies) reply.get();
            if (abort) producer.abortTransaction();
        }
        return LabClient.M.createObjectNode();
    }

    static ObjectNode trimAll(ObjectNode request) throws Exception {
        Map<TopicPartition, RecordsToDelete> cuts = new HashMap<>();
        for (TopicPartition partition : partitions(request)) cuts.put(partition, RecordsToDelete.beforeOffset(request.get("offset").asLong()));
        try (Admin admin = Admin.create(connection(request))) {
            admin.deleteRecords(cuts).all().get();
        }
        return LabClient.M.createObjectNode();
    }

    /** Returns the offset, key and value of every committed record, by partition. A partition ends where its consumer fails or stalls. */
    static ObjectNode readAll(ObjectNode request) {
        Properties settings = connection(request);
        settings.put("isolation.level", "read_committed");
        settings.put("auto.offset.reset", "none");
        settings.put("fetch.max.wait.ms", "100");
        ObjectNode reply = LabClient.M.createObjectNode();
        ObjectNode records = reply.putObject("records");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            Set<TopicPartition> unfinished = new HashSet<>(partitions(request));
            unfinished.forEach(partition -> records.putArray(partition.toString()));
            consumer.assign(unfinished);
            consumer.beginningOffsets(unfinished).forEach(consumer::seek);
            Map<TopicPartition, Long> ends = consumer.endOffsets(unfinished);
            long progressMs = System.currentTimeMillis();
            while (!unfinished.isEmpty() && System.currentTimeMillis() < progressMs + PATIENCE_MS) {
                try {
                    for (var record : consumer.poll(Duration.ofMillis(200))) {
                        ArrayNode list = (ArrayNode) records.get(record.topic() + "-" + record.partition());
                        list.addArray().add(record.offset()).add(record.key()).add(record.value().trim());
                        progressMs = System.currentTimeMillis();
                    }
                } catch (OffsetOutOfRangeException error) {
                    unfinished.removeAll(error.partitions());
                }
                unfinished.removeIf(partition -> consumer.position(partition) >= ends.get(partition));
                consumer.assign(unfinished);
            }
        }
        return reply;
    }
}
