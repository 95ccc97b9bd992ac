import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.log.LogConfig;

import java.io.*;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Answers the requests of kafka.go, with one line of JSON each way on the standard streams. One process plays many histories. */
public final class Server {
    private record Request(String verb, String dir, long beginningMs, List<String> script, String topic, List<Producers.Resent> records,
                           Divergence.Stopped leader, Divergence.Stopped follower) {}

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final BufferedReader IN = new BufferedReader(new InputStreamReader(System.in));

    /** The cluster of the newest history, which lives on until the next one is opened. */
    private static Cluster cluster;
    private static Player player;

    public static void main(String[] args) throws IOException {
        // Registering each log's metrics with JMX would take longer than loading it.
        KafkaYammerMetrics.INSTANCE.configure(Map.of("metrics.jmx.exclude", ".*"));
        for (String line = IN.readLine(); line != null; line = IN.readLine()) {
            try {
                send("result", answer(JSON.readValue(line, Request.class)));
            } catch (Exception e) {
                StringWriter trace = new StringWriter();
                e.printStackTrace(new PrintWriter(trace));
                send("error", trace.toString());
            }
        }
    }

    private static Object answer(Request request) throws Exception {
        return switch (request.verb) {
            case "open" -> open(Path.of(request.dir), request.beginningMs, request.script);
            case "close" -> close();
            case "play" -> player.play(request.script);
            case "write" -> cluster.writeFiles();
            case "truth" -> cluster.truth.report();
            case "survey" -> Survey.of(cluster);
            case "responses" -> Responses.of(cluster);
            case "read" -> Consumer.read(cluster, cluster.leader(request.topic), FetchIsolation.TXN_COMMITTED);
            case "read-uncommitted" -> Consumer.read(cluster, cluster.leader(request.topic), FetchIsolation.HIGH_WATERMARK);
            case "resend" -> cluster.producers.resend(request.topic, request.records);
            case "truncation" -> Divergence.afterStart(Path.of(request.dir), request.leader, request.follower);
            case "settings" -> LogConfig.configNames();
            default -> throw new IllegalArgumentException("there is no request " + request.verb);
        };
    }

    private static Cluster.Status open(Path root, long beginningMs, List<String> script) throws Exception {
        Clock.beginAt(beginningMs);
        Event layout = Event.parse(script.get(0));
        cluster = new Cluster(root, layout);
        player = new Player(cluster, layout.has("prestart") ? Server::prestart : null);
        cluster.boot();
        return player.play(script.subList(1, script.size()));
    }

    private static boolean close() throws IOException {
        if (cluster != null) {
            cluster.release();
        }
        cluster = null;
        return true;
    }

    private static void prestart(List<Path> logDirs) throws IOException {
        send("prestart", logDirs.stream().map(Path::toString).toList());
        IN.readLine();
    }

    private static void send(String field, Object value) throws IOException {
        System.out.write(JSON.writeValueAsBytes(Map.of(field, value)));
        System.out.println();
    }
}
