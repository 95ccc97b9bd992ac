import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintStream;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The only member of a consumer group. It logs each record before it commits it. */
class Reader extends Workload.App {
    final String group;
    final List<String> topics;
    final boolean bareOffsets; // commit without the leader epoch, as older clients and many frameworks do
    final PrintStream received;
    final KafkaConsumer<String, String> consumer;
    volatile boolean abandoned;

    Reader(ObjectNode q) throws Exception {
        group = q.get("name").asText();
        topics = Workload.strings(q.get("topics"));
        bareOffsets = q.get("bareOffsets").asBoolean();
        received = Workload.file(q, "received");
        Map<String, Object> p = Workload.properties(q);
        p.putAll(Map.of("group.id", group, "auto.offset.reset", "earliest", "fetch.min.bytes", 100000, "fetch.max.wait.ms", 700,
            "enable.auto.commit", !bareOffsets, "auto.commit.interval.ms", 1000));
        consumer = new KafkaConsumer<>(p, new StringDeserializer(), new StringDeserializer());
    }

    @Override void abandon() { abandoned = true; super.abandon(); }

    @Override public void run() {
        consumer.subscribe(topics);
        while (running) {
            try {
                Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
                for (var r : consumer.poll(Duration.ofMillis(300))) {
                    received.println(Workload.row(r).put("group", group));
                    next.put(new TopicPartition(r.topic(), r.partition()), new OffsetAndMetadata(r.offset() + 1));
                }
                if (bareOffsets && !next.isEmpty()) consumer.commitAsync(next, null);
            } catch (RuntimeException e) {
                System.err.println(group + ": " + e);
            }
        }
        Thread.interrupted();
        try {
            consumer.close(Duration.ofSeconds(abandoned ? 0 : 5));
        } catch (RuntimeException e) {
            System.err.println(group + ": " + e);
        }
    }
}
