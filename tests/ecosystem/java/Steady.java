import java.time.Duration;
import java.util.*;
import java.util.stream.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** The steady clients of tests/links/README.md, with the Java client's defaults. */
public class Steady {
  static final String TOPIC = System.getenv("TOPIC");
  static final int PARTITIONS = Integer.parseInt(System.getenv("PARTITIONS"));

  static void log(Object... words) {
    System.out.println(System.currentTimeMillis() + " " + Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
  }

  static Map<String, Object> settings(String... own) {
    var all = new HashMap<String, Object>(Map.of("bootstrap.servers", System.getenv("BOOTSTRAP")));
    if (!System.getenv("CA").isEmpty()) {
      all.putAll(Map.of("security.protocol", "SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", System.getenv("CA")));
    }
    for (int i = 0; i < own.length; i += 2) all.put(own[i], own[i + 1]);
    return all;
  }

  static void write() throws InterruptedException {
    var producer = new KafkaProducer<>(settings(), new StringSerializer(), new StringSerializer());
    for (int next = 0;; next++) {
      int number = next;
      for (int partition = 0; partition < PARTITIONS; partition++) {
        producer.send(new ProducerRecord<>(TOPIC, partition, null, String.format("%2000d", number)), (stored, error) -> {
          if (error != null) log("failed", error);
          else log("write", stored.partition(), number, stored.offset());
        });
      }
      Thread.sleep(100);
    }
  }

  /**
   * With group.protocol=consumer, the client's background thread may learn of a new leader while poll() advances the position. Then poll()
   * throws, and drops the records that it has collected.
   */
  static ConsumerRecords<String, String> poll(KafkaConsumer<String, String> consumer, long[] next) {
    try {
      return consumer.poll(Duration.ofMillis(500));
    } catch (IllegalStateException error) {
      if (!error.getMessage().startsWith("Cannot set a new position")) throw error;
      log("error", error);
      for (var partition : consumer.assignment()) consumer.seek(partition, next[partition.partition()]);
      return ConsumerRecords.empty();
    }
  }

  static void read(String group) throws InterruptedException {
    var own = settings("group.id", group, "group.protocol", System.getenv("PROTOCOL"), "auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(own, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(TOPIC));
    for (var next = new long[PARTITIONS];; Thread.sleep(200)) {
      var records = poll(consumer, next);
      for (var record : records) {
        log("read", group + "/" + record.partition(), record.value().strip(), record.offset());
        next[record.partition()] = record.offset() + 1;
      }
      if (records.isEmpty()) continue;
      try {
        consumer.commitSync();
        log("commit", group);
      } catch (KafkaException error) {
        log("error", error);
      }
    }
  }

  static void share(String group) {
    var consumer = new KafkaShareConsumer<>(settings("group.id", group), new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(TOPIC));
    while (true) {
      for (var record : consumer.poll(Duration.ofMillis(500))) log("share", record.partition(), record.value().strip(), record.offset());
    }
  }

  static void transact(String id) throws InterruptedException {
    var producer = new KafkaProducer<>(settings("transactional.id", id), new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    for (;; Thread.sleep(200)) {
      producer.beginTransaction();
      for (int partition = 0; partition < PARTITIONS; partition++) {
        producer.send(new ProducerRecord<>(TOPIC + "-transactions", partition, null, "x".repeat(2000)));
      }
      producer.commitTransaction();
      log("transaction", id);
    }
  }

  static void run(String role, String name) {
    try {
      switch (role) {
        case "write" -> write();
        case "read" -> read(name);
        case "share" -> share(name);
        default -> transact(name);
      }
    } catch (KafkaException | InterruptedException error) {
      log("failed", role, error);
    }
  }

  public static void main(String[] arguments) throws Exception {
    for (String argument : arguments) new Thread(() -> run(argument.split("=")[0], argument.split("=")[1])).start();
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }
}
