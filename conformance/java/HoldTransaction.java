import java.util.Map;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** HoldTransaction BOOTSTRAP TOPIC writes two records in a transaction, prints "open", and ends it as standard input says: commit or abort. */
public class HoldTransaction {
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "transactional.id", args[1], "transaction.timeout.ms", 600_000, "max.block.ms", 300_000);
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            for (String value : new String[] {"first", "second"}) producer.send(new ProducerRecord<>(args[1], "k", value)).get();
            System.out.println("open");
            if (new String(System.in.readAllBytes()).equals("commit")) producer.commitTransaction();
            else producer.abortTransaction();
        }
    }
}
