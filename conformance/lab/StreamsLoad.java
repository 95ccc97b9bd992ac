import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * The clients of streamsdrill.py: a producer of clicks, and two Kafka Streams applications that count them for each page.
 * "alo" has the default guarantee, and "eos" is exactly-once. A client runs while the file run-NAME exists, and idle-NAME
 * shows that it has stopped. An application that fails removes its file run-NAME. The file worker.properties starts a
 * distributed Connect worker, and client.properties says how all of them connect.
 *
 * <p>usage: StreamsLoad.java BOOTSTRAP DIRECTORY SEED
 */
public class StreamsLoad {
    public static void main(String[] args) throws Exception {
        Path root = Path.of(args[1]);
        Properties connection = new Properties();
        connection.load(Files.newBufferedReader(root.resolve("client.properties")));
        connection.put("bootstrap.servers", args[0]);
        new Thread(() -> click(connection, root, new Random(Long.parseLong(args[2])))).start();
        if (Files.exists(root.resolve("worker.properties"))) {
            Map<String, String> worker = Utils.propsToStringMap(Utils.loadProps(root.resolve("worker.properties").toString()));
            for (String prefix : List.of("", "producer.", "consumer.", "admin.")) {
                connection.forEach((name, value) -> worker.put(prefix + name, value.toString()));
            }
            new Thread(() -> new ConnectDistributed().startConnect(worker)).start();
        }
        Map<String, KafkaStreams> running = new HashMap<>();
        while (true) {
            for (String name : List.of("alo", "eos")) {
                if (running.containsKey(name) && running.get(name).state() == KafkaStreams.State.ERROR) {
                    Files.deleteIfExists(root.resolve("run-" + name));
                }
                boolean wanted = Files.exists(root.resolve("run-" + name));
                if (wanted && !running.containsKey(name)) {
                    running.put(name, count(name, connection, root));
                } else if (!wanted) {
                    if (running.containsKey(name)) {
                        running.remove(name).close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP).withTimeout(Duration.ofSeconds(25)));
                    }
                    Files.writeString(root.resolve("idle-" + name), "");
                }
            }
            Thread.sleep(200);
        }
    }

    static void click(Properties connection, Path root, Random chance) {
        try (var producer = new KafkaProducer<>(connection, new StringSerializer(), new StringSerializer());
             var acknowledged = new PrintStream(root.resolve("acknowledged.txt").toFile())) {
            for (int n = 0; ; n++) {
                if (Files.exists(root.resolve("run-clicks"))) {
                    // A rare page has no newer count after the incident.
                    String value = n + " page" + (chance.nextInt(20) == 0 ? chance.nextInt(1000) : chance.nextInt(12));
                    producer.send(new ProducerRecord<>("clicks", "user" + chance.nextInt(200), value), (where, error) -> {
                        if (error == null) {
                            acknowledged.println(value);
                        }
                    });
                } else {
                    producer.flush();
                    Files.writeString(root.resolve("idle-clicks"), "");
                }
                Thread.sleep(100);
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    static KafkaStreams count(String name, Properties connection, Path root) {
        Properties p = new Properties();
        p.putAll(connection);
        p.put("application.id", name);
        p.put("session.timeout.ms", 12000);
        p.put("state.dir", root.resolve("state").toString());
        p.put("default.key.serde", Serdes.StringSerde.class);
        p.put("default.value.serde", Serdes.StringSerde.class);
        p.put("commit.interval.ms", name.equals("eos") ? 1000 : 5000);
        if (name.equals("eos")) {
            p.put("processing.guarantee", "exactly_once_v2");
            p.put("transaction.timeout.ms", 30000);
        }
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("clicks").groupBy((key, value) -> value.split(" ")[1]).count(Materialized.as("counts"))
            .toStream().mapValues((page, count) -> page + " " + count).to(name + "-out");
        KafkaStreams streams = new KafkaStreams(builder.build(), p);
        streams.start();
        return streams;
    }
}
