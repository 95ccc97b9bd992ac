import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Produces the records of "kafsck export --lost --out FILE" into their topic again, and reads them back:
 * key, value, headers and timestamp must be the same to the byte. See docs/unclean-election.md.
 *
 * Prefer kafsck-restore. This program trusts the marks in the file and does not look at the live log, so
 * running it twice sends everything twice.
 *
 *   java $KAFKA_OPTS -cp "$KAFKA_HOME/libs/*:$CLASSPATH" PutBack.java FILE --bootstrap-server HOST:9092 [--superseded skip|send]
 *        [--topic NAME] [--send-schemas] [--dry-run] [--command-config FILE] [--property KEY=VALUE]...
 *
 * Each record goes to the partition that it came from, in the order of the file. Left out: Kafka's own topics,
 * duplicates, markers, records of transactions that were not committed, and on compacted topics the records
 * whose key has a newer value. --superseded decides that for topics whose cleanup.policy the file lacks.
 * At the first refusal it stops, and says what was written to each partition.
 */
public class PutBack {
    static final ObjectMapper JSON = new ObjectMapper(unlimitedStrings());

    static final Set<String> INTERNAL = Set.of("__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata", "__cluster_metadata");

    /** Line is a record of the file, and where it goes. */
    record Line(TopicPartition at, long offset, Long timestamp, byte[] key, byte[] value, List<Header> headers) { }

    /** What is to be sent to one topic, and its settings if they may be read. */
    static class Target {
        String codec = "none";
        long largestUncompressed, oldest = Long.MAX_VALUE, newest = Long.MIN_VALUE;
        final Map<String, String> settings = new HashMap<>();

        long limit(String name, long otherwise) {
            return settings.get(name) == null ? otherwise : Long.parseLong(settings.get(name));
        }
    }

    /** The records that were acknowledged in one partition. They are the first ones of the file. */
    static class Written { long count, lastOld, lastNew; }

    static final Map<String, Integer> leftOut = new TreeMap<>();
    static final Map<String, String> policies = new HashMap<>();
    static final Map<String, Target> targets = new TreeMap<>();
    static String topic = null, superseded = null;
    static boolean sendSchemas;

    public static void main(String[] args) throws Exception {
        String file = null;
        boolean dry = false;
        Properties common = new Properties(), given = new Properties();
        try {
            for (int i = 0; i < args.length; i++) {
                switch (args[i]) {
                    case "--bootstrap-server": given.put("bootstrap.servers", args[++i]); break;
                    case "--superseded": superseded = args[++i]; break;
                    case "--topic": topic = args[++i]; break;
                    case "--send-schemas": sendSchemas = true; break;
                    case "--dry-run": dry = true; break;
                    case "--command-config": try (InputStream in = Files.newInputStream(Path.of(args[++i]))) { common.load(in); } break;
                    case "--property": { String[] kv = args[++i].split("=", 2); given.put(kv[0], kv[1]); break; }
                    default:
                        if (file != null || args[i].startsWith("--")) usage("Argument " + (i + 1) + " is neither an option nor the only FILE.");
                        file = args[i];
                }
            }
        } catch (ArrayIndexOutOfBoundsException e) {
            usage("An option lacks its value.");
        }
        common.putAll(given);
        if (file == null || superseded != null && !List.of("skip", "send").contains(superseded) || !dry && !common.containsKey("bootstrap.servers")) usage("");
        try {
            Path path = Path.of(file);
            readPolicies(path);
            int n = count(path);
            System.out.println(n + " records to send, left out: " + leftOut);
            if (leftOut.containsKey("internal topic")) System.out.println("Kafka's own topics are never sent. For lost consumer positions, see kafsck groups.");
            if (dry || n == 0) return;
            checkLimits(common);
            long[] offsets = send(path, n, common);
            check(path, offsets, common);
            System.out.println(n + " records sent and read back, equal to the byte");
        } catch (IOException e) {
            System.err.println("PutBack: " + (e.getClass() == IOException.class ? e.getMessage() : e));
            System.exit(1);
        }
    }

    static void usage(String problem) {
        if (!problem.isEmpty()) System.err.println(problem);
        System.err.println("usage: PutBack FILE --bootstrap-server HOST:9092 [--superseded skip|send] [--topic NAME] [--send-schemas] [--dry-run] [--command-config FILE] [--property KEY=VALUE]...");
        System.err.println("--topic sends the records to another topic. --superseded is for topics whose cleanup.policy the file lacks: skip if they are compacted, else send.");
        System.exit(64);
    }

    /** Jackson 2.15 limits the length of strings. Older ones, as in Kafka 3.6, lack the class that lifts the limit. */
    static JsonFactory unlimitedStrings() {
        JsonFactory factory = new JsonFactory();
        try {
            Class<?> constraints = Class.forName("com.fasterxml.jackson.core.StreamReadConstraints");
            Object builder = constraints.getMethod("builder").invoke(null);
            builder.getClass().getMethod("maxStringLength", int.class).invoke(builder, Integer.MAX_VALUE);
            JsonFactory.class.getMethod("setStreamReadConstraints", constraints).invoke(factory, builder.getClass().getMethod("build").invoke(builder));
        } catch (ClassNotFoundException e) {
            // no limit to lift
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        return factory;
    }

    static String topicOf(JsonNode line) {
        String partition = line.get("partition").asText();
        return partition.substring(0, partition.lastIndexOf('-'));
    }

    /** The lines with each topic's cleanup.policy follow the records, and earlier releases wrote none. */
    static void readPolicies(Path file) throws IOException {
        try (BufferedReader in = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            for (String text; (text = in.readLine()) != null; ) {
                if (text.startsWith("{\"type\":\"record\"")) continue;
                JsonNode line = JSON.readTree(text);
                if (line.hasNonNull("cleanupPolicy")) policies.merge(topicOf(line), line.get("cleanupPolicy").asText(), (a, b) -> a.equals("compact") ? a : b);
            }
        }
    }

    /** Reads the file once: whether it is complete, and how many records are to be sent. */
    static int count(Path file) throws IOException {
        int n = 0;
        boolean whole = false;
        Set<String> sources = new TreeSet<>(), undecided = new TreeSet<>();
        try (BufferedReader in = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            for (String text; (text = in.readLine()) != null; ) {
                JsonNode line = JSON.readTree(text);
                whole = line.path("type").asText().equals("summary");
                if (redacted(line)) throw new IOException(file + " was exported with --redact: without keys and values nothing can be put back. Export again without it");
                if (!line.path("type").asText().equals("record")) continue;
                String why = why(line), source = topicOf(line);
                if (line.path("mark").asText().equals("superseded") && (why == null || why.equals("superseded")) && !policies.containsKey(source)) undecided.add(source);
                if (why != null) {
                    leftOut.merge(why, 1, Integer::sum);
                    continue;
                }
                n++;
                sources.add(source);
                measure(line, targets.computeIfAbsent(topic != null ? topic : source, name -> new Target()));
            }
        }
        if (!whole) throw new IOException(file + " has no summary at its end: it was cut short");
        if (topic != null && sources.size() > 1) usage("--topic would send the records of " + sources + " all to " + topic + ". Export one topic at a time.");
        if (superseded == null && !undecided.isEmpty()) usage("The file lacks the cleanup.policy of " + undecided + ", so --superseded is needed.");
        if (undecided.size() > 1) System.err.println("Warning: --superseded " + superseded + " applies to all of " + undecided + ". If only some are compacted, use kafsck-restore.");
        return n;
    }

    static void measure(JsonNode line, Target target) throws IOException {
        String codec = line.path("codec").asText("none");
        long base64 = line.path("key").asText("").length() + line.path("value").asText("").length(), ms = line.get("timestampMs").asLong();
        if (codec.equals("none")) target.largestUncompressed = Math.max(target.largestUncompressed, base64 / 4 * 3 - 4);
        else target.codec = codec;
        if (ms >= 0) {
            target.oldest = Math.min(target.oldest, ms);
            target.newest = Math.max(target.newest, ms);
        }
        for (JsonNode h : line.path("headers")) {
            if (h.has("keyBytes")) throw new IOException("offset " + line.get("offset") + ": a header key that is not UTF-8, which Java cannot send. Use kafsck-restore");
        }
    }

    /** Refuses, before anything is sent, what a topic is certain to refuse. Settings that may not be read are not checked. */
    static void checkLimits(Properties common) throws Exception {
        try (Admin admin = Admin.create(common)) {
            for (Map.Entry<String, Target> entry : targets.entrySet()) {
                Target t = entry.getValue();
                ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, entry.getKey());
                try {
                    admin.describeConfigs(List.of(resource)).all().get().get(resource).entries().forEach(e -> t.settings.put(e.name(), e.value()));
                } catch (ExecutionException e) {
                    continue;
                }
                boolean uncompressed = t.codec.equals("none") && !common.containsKey("compression.type");
                long now = System.currentTimeMillis(), both = t.limit("message.timestamp.difference.max.ms", Long.MAX_VALUE);
                String exceeded = null;
                if (uncompressed && t.largestUncompressed > t.limit("max.message.bytes", Long.MAX_VALUE)) exceeded = "max.message.bytes";
                if (t.oldest <= t.newest && !"LogAppendTime".equals(t.settings.get("message.timestamp.type"))) {
                    if (now - t.oldest > t.limit("message.timestamp.before.max.ms", both)) exceeded = "message.timestamp.before.max.ms (before Kafka 3.6: message.timestamp.difference.max.ms)";
                    if (t.newest - now > t.limit("message.timestamp.after.max.ms", both)) exceeded = "message.timestamp.after.max.ms (before Kafka 3.6: message.timestamp.difference.max.ms)";
                }
                if (exceeded != null) throw new IOException("a record exceeds " + exceeded + " of topic " + entry.getKey() + ". Nothing was sent; raise the limit first");
            }
        }
    }

    /** Whether keys, values or header values were left out: what is missing is no null. */
    static boolean redacted(JsonNode line) {
        boolean out = line.path("redacted").asBoolean() || line.has("keySize") || line.has("valueSize");
        for (JsonNode h : line.path("headers")) out |= h.has("valueSize");
        return out;
    }

    /** Why a record is not sent; null: it is. */
    static String why(JsonNode line) {
        String source = topicOf(line);
        if (INTERNAL.contains(source)) return "internal topic";
        if (source.equals("_schemas") && !sendSchemas) return "_schemas without --send-schemas";
        if (line.path("control").asBoolean()) return "transaction marker";
        String state = line.path("transactionState").asText();
        if (!state.equals("none") && !state.equals("committed")) return state + " transaction";
        String mark = line.path("mark").asText("absent");
        if (mark.equals("unknown")) return "not compared with the new log";
        boolean sendSuperseded = policies.containsKey(source) ? !policies.get(source).equals("compact") : "send".equals(superseded);
        if (mark.equals("duplicate") || mark.equals("superseded") && !sendSuperseded) return mark;
        return null;
    }

    static byte[] bytes(JsonNode node) {
        return node == null || node.isNull() || node.isMissingNode() ? null : Base64.getDecoder().decode(node.asText());
    }

    /** The next record of the file that is to be sent; null at the end. */
    static Line next(BufferedReader in) throws IOException {
        for (String text; (text = in.readLine()) != null; ) {
            JsonNode line = JSON.readTree(text);
            if (!line.path("type").asText().equals("record") || why(line) != null) continue;
            List<Header> headers = new ArrayList<>();
            for (JsonNode h : line.path("headers")) headers.add(new RecordHeader(h.get("key").asText(), bytes(h.get("value"))));
            String partition = line.get("partition").asText();
            int dash = partition.lastIndexOf('-');
            long ms = line.get("timestampMs").asLong();
            return new Line(new TopicPartition(topic != null ? topic : partition.substring(0, dash), Integer.parseInt(partition.substring(dash + 1))),
                line.get("offset").asLong(), ms < 0 ? null : ms, bytes(line.get("key")), bytes(line.get("value")), headers);
        }
        return null;
    }

    static KafkaProducer<byte[], byte[]> producerFor(Target target, Properties common) {
        Properties p = new Properties();
        p.put("acks", "all");
        p.put("enable.idempotence", "true");
        p.put("max.request.size", Integer.toString(Integer.MAX_VALUE / 2));
        p.put("compression.type", target.codec);
        p.put("batch.size", Long.toString(Math.min(256 * 1024, target.limit("max.message.bytes", 16 * 1024))));
        p.putAll(common);
        p.put("max.in.flight.requests.per.connection", "1"); // or the batches after a refused one would be written
        return new KafkaProducer<>(p, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Sends all, one partition at a time, and returns the new offsets in the order of the file. */
    static long[] send(Path file, int n, Properties common) throws Exception {
        long[] offsets = new long[n];
        Map<TopicPartition, Written> written = Collections.synchronizedMap(new LinkedHashMap<>());
        AtomicReference<String> refusal = new AtomicReference<>();
        Thread main = Thread.currentThread();
        try (BufferedReader in = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            int sent = 0;
            for (Line l = next(in); l != null && refusal.get() == null; ) {
                String name = l.at.topic();
                try (KafkaProducer<byte[], byte[]> producer = producerFor(targets.get(name), common)) {
                    for (TopicPartition at = l.at; l != null && l.at.topic().equals(name) && refusal.get() == null; l = next(in)) {
                        if (!l.at.equals(at)) producer.flush();
                        at = l.at;
                        TopicPartition to = at;
                        long old = l.offset;
                        int index = sent++;
                        Callback done = (metadata, error) -> {
                            if (error == null) {
                                Written w = written.computeIfAbsent(to, x -> new Written());
                                w.count++;
                                w.lastOld = old;
                                w.lastNew = offsets[index] = metadata.offset();
                                return;
                            }
                            String result = error instanceof RetriableException ? " was not acknowledged, and its batch may have been written: " : " was refused: ";
                            refusal.compareAndSet(null, to + " old offset " + old + result + error.getMessage());
                            // On the producer's own thread this drops the batches that wait, before it can send another.
                            if (Thread.currentThread() != main) producer.close(Duration.ZERO);
                        };
                        try {
                            if (refusal.get() == null) producer.send(new ProducerRecord<>(name, at.partition(), l.timestamp, l.key, l.value, l.headers), done);
                        } catch (RuntimeException e) {
                            refusal.compareAndSet(null, to + " old offset " + old + " was not sent: " + e.getMessage());
                        }
                    }
                }
            }
        }
        if (refusal.get() == null) return offsets;
        StringBuilder text = new StringBuilder(refusal.get());
        text.append("\n" + written.values().stream().mapToLong(w -> w.count).sum() + " of " + n + " records were written, and nothing after that one");
        written.forEach((at, w) -> text.append("\n  " + at + ": " + w.count + " records, the last from old offset " + w.lastOld + " at offset " + w.lastNew));
        throw new IOException(text + "\nRunning PutBack again would send those twice. kafsck-restore sends only the rest.");
    }

    /** Reads what was sent and compares. */
    static void check(Path file, long[] offsets, Properties common) throws Exception {
        Properties p = new Properties();
        p.put("enable.auto.commit", "false");
        p.putAll(common);
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(p, new ByteArrayDeserializer(), new ByteArrayDeserializer());
             BufferedReader in = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            TopicPartition at = null;
            List<ConsumerRecord<byte[], byte[]>> got = new ArrayList<>();
            int next = 0;
            for (int i = 0; i < offsets.length; i++) {
                Line want = next(in);
                if (!want.at.equals(at)) {
                    at = want.at;
                    consumer.assign(List.of(at));
                    consumer.seek(at, offsets[i]);
                    got = List.of();
                    next = 0;
                }
                ConsumerRecord<byte[], byte[]> have = null;
                for (long end = System.nanoTime() + 60_000_000_000L; have == null; ) {
                    if (next < got.size()) {
                        ConsumerRecord<byte[], byte[]> r = got.get(next++);
                        if (r.offset() > offsets[i]) throw new IOException(at + " offset " + offsets[i] + " cannot be read");
                        if (r.offset() == offsets[i]) have = r; // other producers' records lie between
                        continue;
                    }
                    if (System.nanoTime() > end) throw new IOException(at + " offset " + offsets[i] + " was not read in a minute");
                    got = consumer.poll(Duration.ofSeconds(1)).records(at);
                    next = 0;
                }
                boolean same = Arrays.equals(have.key(), want.key) && Arrays.equals(have.value(), want.value) && Arrays.asList(have.headers().toArray()).equals(want.headers)
                    && (want.timestamp == null || have.timestampType() == TimestampType.LOG_APPEND_TIME || have.timestamp() == want.timestamp);
                if (!same) throw new IOException(at + " offset " + offsets[i] + " differs from old offset " + want.offset);
            }
        }
    }
}
