import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A producer for one topic that logs every acknowledgement and the outcome of every transaction. Each record has a unique
 * header "id", which is also its value unless it is a tombstone. A key goes to the same partition until their number changes.
 */
class Writer extends Workload.App {
    final String topic, prefix;
    final boolean transactional, tombstones;
    final Map<String, Object> properties;
    final PrintStream acks, transactions;
    final Random random;
    final int padding; // random bytes in a further header, which the logs of the clients leave out
    final int pauseMs; // between two rounds
    volatile int partitions, perRound, firstKey, keys;
    long sent;

    Writer(ObjectNode q) throws Exception {
        topic = q.get("topic").asText();
        prefix = topic + "-";
        sent = q.get("first").asLong();
        tombstones = q.get("tombstones").asBoolean();
        random = new Random(q.get("seed").asLong());
        padding = LabClient.i(q, "padding", 0);
        pauseMs = LabClient.i(q, "pauseMs", 400);
        acks = Workload.file(q, "acks");
        transactions = Workload.file(q, "transactions");
        properties = Workload.properties(q);
        properties.putAll(Map.of("linger.ms", 20, "delivery.timeout.ms", 30000, "max.block.ms", 15000));
        transactional = properties.containsKey("transactional.id");
        tune(q);
    }

    synchronized void tune(ObjectNode q) {
        partitions = LabClient.i(q, "partitions", partitions);
        perRound = LabClient.i(q, "perRound", perRound);
        firstKey = LabClient.i(q, "firstKey", firstKey);
        keys = LabClient.i(q, "keys", keys);
    }

    synchronized int nextKey() { return firstKey + (int) (sent % keys); }

    @Override public void run() {
        while (running) {
            var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
            try {
                if (transactional) producer.initTransactions();
                while (running) {
                    if (transactional) transaction(producer); else send(producer, null);
                    Thread.sleep(pauseMs);
                }
                producer.flush();
            } catch (Exception e) {
                System.err.println(topic + ": " + e);
            }
            Thread.interrupted();
            try {
                producer.close(Duration.ZERO);
            } catch (RuntimeException e) {
                System.err.println(topic + ": " + e);
            }
        }
    }

    void transaction(Producer<String, String> producer) throws InterruptedException {
        String name = prefix + sent;
        producer.beginTransaction();
        send(producer, name);
        producer.flush();
        Thread.sleep(100);
        send(producer, name);
        producer.flush();
        if (random.nextInt(5) == 0) {
            transactions.println(Workload.object().put("transaction", name).put("outcome", "aborted"));
            producer.abortTransaction();
        } else {
            producer.commitTransaction();
            transactions.println(Workload.object().put("transaction", name).put("outcome", "committed"));
        }
    }

    void send(Producer<String, String> producer, String transaction) {
        for (int i = 0; i < perRound; i++) {
            int key = nextKey();
            String id = prefix + sent++, value = tombstones && random.nextInt(8) == 0 ? null : id;
            var record = new ProducerRecord<>(topic, key % partitions, "k" + key, value);
            record.headers().add("id", id.getBytes(StandardCharsets.UTF_8));
            if (padding > 0) {
                byte[] bytes = new byte[padding];
                random.nextBytes(bytes);
                record.headers().add("padding", bytes);
            }
            producer.send(record, (meta, error) -> {
                // A retry that the broker recognises as a duplicate may be acknowledged without an offset.
                if (error == null && meta.hasOffset())
                    acks.println(Workload.object().put("topic", topic).put("partition", meta.partition()).put("offset", meta.offset())
                        .put("key", record.key()).put("value", value).put("id", id).put("transaction", transaction)
                        .put("acks", properties.getOrDefault("acks", "all").toString())
                        .put("timestamp", meta.timestamp()).put("ackMs", System.currentTimeMillis()));
            });
        }
    }
}
