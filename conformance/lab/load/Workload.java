import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.*;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** LabClient with the operations of a cluster under load: applications that keep running, and the final reads. */
public class Workload {
    /** An application that runs on a thread of its own. */
    abstract static class App extends Thread {
        volatile boolean running = true;

        /** Ends the application without waiting for the brokers, which may be gone. */
        void abandon() { running = false; interrupt(); }
    }

    static final Map<String, App> apps = new HashMap<>();
    static final Map<String, PrintStream> files = new HashMap<>();

    public static void main(String[] args) throws Exception {
        LabClient.serve(Workload::run);
        Runtime.getRuntime().halt(0);
    }

    static ObjectNode run(ObjectNode q) throws Exception {
        switch (q.get("op").asText()) {
            case "writer": return launch(q, new Writer(q));
            case "reader": return launch(q, new Reader(q));
            case "copier": return launch(q, new Copier(q));
            case "shareReader": return launch(q, (App) Class.forName("ShareReader").getDeclaredConstructor(ObjectNode.class).newInstance(q));
            case "tune": ((Writer) apps.get(q.get("name").asText())).tune(q); return object();
            case "finish": return finish(q);
            case "read": return read(q);
            case "disk": return Disk.list(q);
            case "states": return states(q);
            case "settings": return settings(q);
            case "members": return members(q);
            case "send": return Steps.send(q);
            case "addPartition": return Steps.addPartition(q);
            case "lead": return Steps.lead(q);
            case "allow": return Steps.allow(q);
            default: return LabClient.run(q);
        }
    }

    static ObjectNode object() { return LabClient.M.createObjectNode(); }

    static List<String> strings(JsonNode array) {
        List<String> list = new ArrayList<>();
        array.forEach(item -> list.add(item.asText()));
        return list;
    }

    /** Returns the file that a field of the request names. Applications share it, and append whole lines. */
    static PrintStream file(ObjectNode q, String field) throws IOException {
        String path = q.get(field).asText();
        if (!files.containsKey(path)) files.put(path, new PrintStream(new FileOutputStream(path, true), true, StandardCharsets.UTF_8));
        return files.get(path);
    }

    static Map<String, Object> properties(ObjectNode q) {
        Map<String, Object> p = new HashMap<>(Map.of("bootstrap.servers", q.get("bootstrap").asText(), "request.timeout.ms", 3000,
            "reconnect.backoff.max.ms", 1000, "metadata.max.age.ms", 3000, "enable.metrics.push", false));
        // The default since Kafka 4. Without it, a client that last heard of one live broker waits for that broker forever.
        p.put("metadata.recovery.strategy", "rebootstrap");
        if (q.has("props")) q.get("props").fields().forEachRemaining(e -> p.put(e.getKey(), e.getValue().asText()));
        return p;
    }

    static ObjectNode row(ConsumerRecord<String, String> r) {
        var id = r.headers().lastHeader("id");
        return object().put("topic", r.topic()).put("partition", r.partition()).put("offset", r.offset()).put("key", r.key())
            .put("readMs", System.currentTimeMillis())
            .put("value", r.value()).put("id", id == null ? null : new String(id.value(), StandardCharsets.UTF_8));
    }

    static ObjectNode launch(ObjectNode q, App app) {
        apps.put(q.get("name").asText(), app);
        app.start();
        return object();
    }

    static ObjectNode finish(ObjectNode q) throws Exception {
        List<App> ending = strings(q.get("names")).stream().map(apps::remove).filter(Objects::nonNull).toList();
        for (App app : ending) {
            if (!app.isAlive()) throw new IllegalStateException("an application ended by itself");
            if (q.get("abandon").asBoolean()) app.abandon(); else app.running = false;
        }
        for (App app : ending) {
            app.join(30_000);
            app.abandon();
            app.join(60_000);
            if (app.isAlive()) throw new IllegalStateException("an application does not end");
        }
        return object();
    }

    /** Writes what a new consumer gets from the topics. */
    static ObjectNode read(ObjectNode q) throws Exception {
        Map<String, Object> p = properties(q);
        p.putAll(Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", 50));
        try (var c = new KafkaConsumer<>(p, new StringDeserializer(), new StringDeserializer());
             var out = new PrintWriter(q.get("out").asText(), StandardCharsets.UTF_8)) {
            List<TopicPartition> all = new ArrayList<>();
            for (String topic : strings(q.get("topics"))) c.partitionsFor(topic).forEach(i -> all.add(new TopicPartition(topic, i.partition())));
            c.assign(all);
            Map<TopicPartition, Long> end = c.endOffsets(all);
            long deadline = System.currentTimeMillis() + 60_000;
            while (all.stream().anyMatch(tp -> c.position(tp) < end.get(tp))) {
                if (System.currentTimeMillis() > deadline) throw new TimeoutException("the read does not reach the end");
                var records = c.poll(Duration.ofMillis(100));
                for (var r : records) out.println(row(r));
                if (!records.isEmpty()) deadline = System.currentTimeMillis() + 60_000;
            }
        }
        return object();
    }

    static <T> T ask(ObjectNode q, Question<T> question) throws Exception {
        Map<String, Object> p = properties(q);
        p.putAll(Map.of("request.timeout.ms", 2500, "default.api.timeout.ms", 2500));
        Admin admin = Admin.create(p);
        try {
            return question.answer(admin);
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    interface Question<T> { T answer(Admin admin) throws Exception; }

    /** Returns the value of every setting of each topic and broker, under "OWNER NAME". */
    static ObjectNode settings(ObjectNode q) throws Exception {
        return ask(q, admin -> {
            List<ConfigResource> owners = new ArrayList<>();
            admin.listTopics().names().get().forEach(name -> owners.add(new ConfigResource(ConfigResource.Type.TOPIC, name)));
            admin.describeCluster().nodes().get().forEach(node -> owners.add(new ConfigResource(ConfigResource.Type.BROKER, node.idString())));
            ObjectNode reply = object();
            ObjectNode settings = reply.putObject("settings");
            admin.describeConfigs(owners).all().get().forEach((owner, config) ->
                config.entries().forEach(entry -> settings.put(owner.name() + " " + entry.name(), entry.value())));
            return reply;
        });
    }

    /** Returns the leader and ISR of every partition and, on request, its high watermark and last stable offset. */
    static ObjectNode states(ObjectNode q) throws Exception {
        return ask(q, admin -> {
            Set<String> topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
            Map<TopicPartition, ObjectNode> states = new HashMap<>();
            for (TopicDescription d : admin.describeTopics(topics).allTopicNames().get().values()) {
                for (TopicPartitionInfo i : d.partitions()) {
                    ObjectNode state = object().put("topic", d.name()).put("partition", i.partition()).put("leader", i.leader() == null ? -1 : i.leader().id());
                    LabClient.ids(state, "isr", i.isr());
                    LabClient.ids(state, "replicas", i.replicas());
                    states.put(new TopicPartition(d.name(), i.partition()), state);
                }
            }
            if (q.path("offsets").asBoolean()) {
                Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
                states.keySet().forEach(tp -> latest.put(tp, OffsetSpec.latest()));
                for (var level : Map.of("end", IsolationLevel.READ_UNCOMMITTED, "stable", IsolationLevel.READ_COMMITTED).entrySet())
                    admin.listOffsets(latest, new ListOffsetsOptions(level.getValue())).all().get()
                        .forEach((tp, found) -> states.get(tp).put(level.getKey(), found.offset()));
            }
            ObjectNode reply = object();
            reply.putArray("partitions").addAll(states.values());
            return reply;
        });
    }

    static ObjectNode members(ObjectNode q) throws Exception {
        String group = q.get("group").asText();
        if (q.get("share").asBoolean()) return (ObjectNode) Class.forName("ShareReader").getDeclaredMethod("members", ObjectNode.class).invoke(null, q);
        return ask(q, admin -> object().put("count", admin.describeConsumerGroups(List.of(group)).all().get().get(group).members().size()));
    }
}
