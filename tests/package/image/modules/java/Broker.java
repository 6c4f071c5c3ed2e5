import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts the image as an application's test would, and prints the records that it has written and read. */
public class Broker {
  static void writeAndRead(String servers) {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", servers, "transactional.id", "test", "group.id", "test", "auto.offset.reset", "earliest");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("greetings", "hello"));
      producer.commitTransaction();
      consumer.subscribe(List.of("greetings"));
      consumer.poll(Duration.ofSeconds(60)).forEach(record -> System.out.println(record.value()));
    }
  }

  public static void main(String[] arguments) {
    var image = DockerImageName.parse("walrus:0.5.0-dev");
    try (var broker = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka")).withListener("localhost:19092")) {
      broker.start();
      writeAndRead(broker.getBootstrapServers());
    }
    try (var broker = new ConfluentKafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"))) {
      broker.start();
      writeAndRead(broker.getBootstrapServers());
    }
  }
}
