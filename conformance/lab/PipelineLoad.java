import java.io.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/**
 * The load of pipelinedrills.py: producers for orders and state, a consumer that keeps state as a table, and an exactly-once
 * copier from orders to mirror. Each runs while the file DIR/run-NAME exists, and begins again after an error.
 * usage: PipelineLoad BOOTSTRAP DIR SEED
 */
public class PipelineLoad {
    interface Client { void run() throws Exception; }

    static String bootstrap, dir;
    static PrintStream log;
    static Random random;

    public static void main(String[] args) throws Exception {
        bootstrap = args[0];
        dir = args[1];
        random = new Random(Long.parseLong(args[2]));
        log = new PrintStream(new FileOutputStream(dir + "/clients.txt", true), true);
        start("orders", () -> produce("orders", 12));
        start("state", () -> produce("state", 8));
        start("table", PipelineLoad::keepTable);
        start("copier", PipelineLoad::copy);
    }

    static boolean wanted(String name) { return Files.exists(Path.of(dir, "run-" + name)); }

    static void start(String name, Client client) {
        new Thread(() -> {
            while (true) {
                try {
                    Thread.sleep(200);
                    if (wanted(name)) client.run();
                    else Files.writeString(Path.of(dir, "idle-" + name), "");
                } catch (Exception e) {
                    System.err.println(name + ": " + e);
                }
            }
        }).start();
    }

    /** Before Kafka 4.0, a client whose only known broker dies does not go back to the bootstrap servers unless it is told to. */
    static Map<String, Object> settings(Map<String, Object> own) {
        Map<String, Object> p = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "metadata.max.age.ms", 1000, "metadata.recovery.strategy", "rebootstrap"));
        p.putAll(own);
        return p;
    }

    static KafkaProducer<String, String> producer(Map<String, Object> more) {
        Map<String, Object> p = settings(Map.of("linger.ms", 20, "request.timeout.ms", 8000, "max.block.ms", 15000));
        p.putAll(more);
        return new KafkaProducer<>(p, new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> consumer(String group, boolean autoCommit) {
        return new KafkaConsumer<>(settings(Map.of("group.id", group, "auto.offset.reset", "earliest", "enable.auto.commit", autoCommit,
            "isolation.level", "read_committed", "session.timeout.ms", 6000, "heartbeat.interval.ms", 1000)), new StringDeserializer(), new StringDeserializer());
    }

    static void produce(String topic, int count) throws Exception {
        KafkaProducer<String, String> producer = producer(Map.of());
        try {
            while (wanted(topic)) {
                int partitions = producer.partitionsFor(topic).size();
                for (int i = 0; i < count; i++) {
                    int key = random.nextInt(300);
                    String value = "v" + System.nanoTime();
                    producer.send(new ProducerRecord<>(topic, key % partitions, "k" + key, value), (m, e) -> {
                        if (e == null) log.println("acked " + topic + " k" + key + " " + value);
                    });
                }
                Thread.sleep(300);
            }
        } finally {
            producer.close(Duration.ofSeconds(3));
        }
    }

    static void keepTable() {
        try (KafkaConsumer<String, String> consumer = consumer("table", true)) {
            consumer.subscribe(List.of("state"));
            while (wanted("table")) for (var r : consumer.poll(Duration.ofMillis(300))) log.println("received state " + r.key() + " " + r.value());
        }
    }

    static void copy() throws Exception {
        KafkaProducer<String, String> producer = producer(Map.of("transactional.id", "copier"));
        KafkaConsumer<String, String> consumer = consumer("copier", false);
        try {
            producer.initTransactions();
            consumer.subscribe(List.of("orders"));
            while (wanted("copier")) {
                var records = consumer.poll(Duration.ofMillis(300));
                if (records.isEmpty()) continue;
                producer.beginTransaction();
                Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                for (var r : records) {
                    producer.send(new ProducerRecord<>("mirror", r.partition() % 2, r.key(), r.value()));
                    offsets.put(new TopicPartition(r.topic(), r.partition()), new OffsetAndMetadata(r.offset() + 1, r.leaderEpoch(), ""));
                }
                producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                producer.commitTransaction();
                log.println("copied mirror - " + records.count());
                Thread.sleep(500);
            }
        } finally {
            producer.close(Duration.ZERO);
            consumer.close();
        }
    }
}
