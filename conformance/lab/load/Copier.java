import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintStream;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** An exactly-once pipeline from the topic "from" to the topic "to". It logs each input record after the commit of its copy. */
class Copier extends Workload.App {
    final String group, from, to;
    final int partitions;
    final PrintStream received;
    final Map<String, Object> properties;

    Copier(ObjectNode q) throws Exception {
        group = q.get("name").asText();
        from = q.get("from").asText();
        to = q.get("to").asText();
        partitions = q.get("partitions").asInt();
        received = Workload.file(q, "received");
        properties = Workload.properties(q);
        properties.putAll(Map.of("group.id", group, "auto.offset.reset", "earliest", "enable.auto.commit", false, "max.block.ms", 10000));
    }

    @Override public void run() {
        while (running) {
            var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
            var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
            attempt(() -> {
                producer.initTransactions();
                consumer.subscribe(List.of(from));
                while (running) {
                    copy(consumer.poll(Duration.ofMillis(300)), consumer, producer);
                    Thread.sleep(500);
                }
            });
            attempt(() -> producer.close(Duration.ZERO));
            attempt(() -> consumer.close(Duration.ofSeconds(1)));
        }
    }

    void copy(ConsumerRecords<String, String> records, Consumer<String, String> consumer, Producer<String, String> producer) {
        if (records.isEmpty()) return;
        Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
        producer.beginTransaction();
        for (var r : records) {
            producer.send(new ProducerRecord<>(to, r.partition() % partitions, r.key(), r.value(), r.headers()));
            next.put(new TopicPartition(from, r.partition()), new OffsetAndMetadata(r.offset() + 1, r.leaderEpoch(), ""));
        }
        producer.sendOffsetsToTransaction(next, consumer.groupMetadata());
        producer.commitTransaction();
        for (var r : records) received.println(Workload.row(r).put("group", group));
    }

    interface Work { void run() throws Exception; }

    void attempt(Work work) {
        try {
            work.run();
        } catch (Exception e) {
            System.err.println(group + ": " + e);
        }
        Thread.interrupted();
    }
}
