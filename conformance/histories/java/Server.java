import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.apache.kafka.storage.internals.log.LogConfig;

import java.io.*;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Answers the requests of kafka.go, with one line of JSON each way on the standard streams. One process plays many histories. */
public final class Server {
    private record Request(String verb, String dir, List<String> script, Divergence.Stopped leader, Divergence.Stopped follower) {}

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final BufferedReader IN = new BufferedReader(new InputStreamReader(System.in));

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
            case "play" -> Player.play(Path.of(request.dir), request.script, Server::prestart);
            case "truncation" -> Divergence.afterStart(Path.of(request.dir), request.leader, request.follower);
            case "settings" -> LogConfig.configNames();
            default -> throw new IllegalArgumentException("there is no request " + request.verb);
        };
    }

    private static void prestart(Path logDir) throws IOException {
        send("prestart", logDir.toString());
        IN.readLine();
    }

    private static void send(String field, Object value) throws IOException {
        System.out.write(JSON.writeValueAsBytes(Map.of(field, value)));
        System.out.println();
    }
}
