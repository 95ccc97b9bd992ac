import java.lang.reflect.Field;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/** Prints each topic setting of the Kafka on the class path, with + or - for each argument that it accepts or refuses as a value. */
public class ProbeSettings {
    public static void main(String[] values) throws Exception {
        ConfigDef definitions = definitions();
        for (String name : new TreeSet<>(definitions.names())) {
            StringBuilder line = new StringBuilder("setting " + name + " ");
            for (String value : values) {
                try {
                    definitions.parse(Map.of(name, value));
                    line.append('+');
                } catch (ConfigException e) {
                    line.append('-');
                }
            }
            System.out.println(line);
        }
    }

    static ConfigDef definitions() throws Exception {
        Class<?> config;
        try {
            config = Class.forName("org.apache.kafka.storage.internals.log.LogConfig");
        } catch (ClassNotFoundException before35) {
            config = Class.forName("kafka.log.LogConfig$");
        }
        for (Field field : config.getDeclaredFields()) {
            if (field.getName().equals("CONFIG") || field.getName().endsWith("configDef")) {
                field.setAccessible(true);
                Object owner = config.getName().endsWith("$") ? config.getField("MODULE$").get(null) : null;
                return (ConfigDef) field.get(owner);
            }
        }
        throw new IllegalStateException("no definitions in " + config);
    }
}
