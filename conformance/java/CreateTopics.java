import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.*;
import org.apache.kafka.clients.admin.*;

/** Creates many topics of one partition at once. Its argument is a broker's address, and its input a JSON list of Topic. */
public class CreateTopics {
    public record Topic(String name, List<Integer> replicas, Map<String, String> configs) { }

    public static void main(String[] args) throws Exception {
        List<NewTopic> topics = new ArrayList<>();
        for (Topic t : new ObjectMapper().readValue(System.in, Topic[].class)) {
            topics.add(new NewTopic(t.name(), Map.of(0, t.replicas())).configs(t.configs()));
        }
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0], "request.timeout.ms", 120000, "default.api.timeout.ms", 120000))) {
            admin.createTopics(topics).all().get();
        }
    }
}
