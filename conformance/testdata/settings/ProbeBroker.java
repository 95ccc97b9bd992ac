import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import java.util.Map;
import java.util.Properties;

/**
 * Prints keys of server.properties, with + or - for each value with which the Kafka on the class path does or does not
 * get as far as its default configuration for logs. The first argument lists the keys, and the others are the values.
 */
public class ProbeBroker {
    public static void main(String[] args) throws Exception {
        for (String key : args[0].split(",")) {
            StringBuilder line = new StringBuilder("broker " + key + " ");
            for (String value : Arrays.copyOfRange(args, 1, args.length)) {
                line.append(accepts(key, value) ? '+' : '-');
            }
            System.out.println(line);
        }
    }

    static boolean accepts(String key, String value) throws Exception {
        Properties file = new Properties();
        if (find("kafka.zk.KafkaZkClient") != null) {
            file.put("zookeeper.connect", "localhost:2181");
        } else {
            file.putAll(Map.of("process.roles", "broker", "node.id", "1", "controller.quorum.voters", "2@localhost:9093", "controller.listener.names", "CONTROLLER"));
        }
        file.put(key, value);
        Class<?> kafkaConfig = Class.forName("kafka.server.KafkaConfig");
        try {
            Object config = kafkaConfig.getMethod("fromProps", Properties.class, boolean.class).invoke(null, file, false);
            Class<?> logConfig = find("org.apache.kafka.storage.internals.log.LogConfig");
            if (logConfig != null) {
                logConfig.getConstructor(Map.class).newInstance(kafkaConfig.getMethod("extractLogConfigMap").invoke(config));
            }
            return true;
        } catch (InvocationTargetException refused) {
            return false;
        }
    }

    static Class<?> find(String name) {
        try {
            return Class.forName(name);
        } catch (ClassNotFoundException absent) {
            return null;
        }
    }
}
