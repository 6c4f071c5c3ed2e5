import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** For each argument, leaves a transaction of that id open, with one record in the topic of that name. */
public class LeaveOpen {
  public static void main(String[] names) throws Exception {
    for (String name : names) {
      Map<String, Object> settings =
          Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"), "transactional.id", name, "transaction.timeout.ms", 600_000);
      var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(name, "undecided")).get();
    }
    Runtime.getRuntime().halt(0);
  }
}
