// Writes numbers in transactions and reads each back in a group, until it is ended. Its argument is a file of properties.
import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Echo {
  public static void main(String[] arguments) throws Exception {
    var config = new Properties();
    config.load(new FileReader(arguments[0]));
    config.putAll(Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"), "client.id", "java", "group.id", "java",
        "transactional.id", "java", "isolation.level", "read_committed", "auto.offset.reset", "earliest"));
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    producer.initTransactions();
    consumer.subscribe(List.of("java"));
    for (int number = 0; ; number++) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("java", Integer.toString(number)));
      producer.commitTransaction();
      consumer.poll(Duration.ofMinutes(1)).forEach(record -> System.out.println(record.value()));
      consumer.commitSync();
      Thread.sleep(100);
    }
  }
}
