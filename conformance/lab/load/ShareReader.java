import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintStream;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The only member of a share group. It logs each record before it acknowledges it. Compiled for Kafka 4 only. */
class ShareReader extends Workload.App {
    final String group;
    final List<String> topics;
    final PrintStream received;
    final KafkaShareConsumer<String, String> consumer;
    volatile boolean abandoned;

    ShareReader(ObjectNode q) throws Exception {
        group = q.get("name").asText();
        topics = Workload.strings(q.get("topics"));
        received = Workload.file(q, "received");
        var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        Workload.ask(q, admin -> admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(earliest))).all().get());
        Map<String, Object> p = Workload.properties(q);
        p.put("group.id", group);
        consumer = new KafkaShareConsumer<>(p, new StringDeserializer(), new StringDeserializer());
    }

    static ObjectNode members(ObjectNode q) throws Exception {
        String group = q.get("group").asText();
        return Workload.ask(q, admin -> Workload.object().put("count", admin.describeShareGroups(List.of(group)).all().get().get(group).members().size()));
    }

    @Override void abandon() { abandoned = true; super.abandon(); }

    @Override public void run() {
        consumer.subscribe(topics);
        while (running) {
            try {
                for (var r : consumer.poll(Duration.ofMillis(300))) received.println(Workload.row(r).put("group", group));
                Thread.sleep(200);
            } catch (RuntimeException | InterruptedException e) {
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
