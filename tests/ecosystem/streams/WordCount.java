import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Produced;

/** Kafka Streams against $BOOTSTRAP: it counts words through a repartition topic and a changelog (../README.md). */
public class WordCount {
  static final Map<String, Object> CLUSTER = Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"));
  static final int WORDS = 50;
  static final int LINES = 1000;

  /** With an empty state directory, so that it restores its counts from the changelog. */
  static KafkaStreams start() throws Exception {
    var builder = new StreamsBuilder();
    builder.<String, String>stream("lines")
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word)
        .count()
        .toStream()
        .to("counts", Produced.with(Serdes.String(), Serdes.Long()));
    var settings = new Properties();
    settings.putAll(CLUSTER);
    settings.putAll(Map.of("application.id", "word-count", "commit.interval.ms", 200,
                           "state.dir", Files.createTempDirectory(Path.of("."), "state").toString(),
                           "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class));
    var streams = new KafkaStreams(builder.build(), settings);
    streams.start();
    return streams;
  }

  /** Each word twice in WORDS lines. */
  static void writeLines() {
    try (var producer = new KafkaProducer<>(CLUSTER, new StringSerializer(), new StringSerializer())) {
      for (int line = 0; line < LINES; ++line) {
        producer.send(new ProducerRecord<>("lines", "" + line, "w" + line % WORDS + " w" + (line + 1) % WORDS));
      }
    }
  }

  /** Streams counts a line again if it has to start over, so after an outage a count may be higher. */
  static void expectCounts(int rounds, boolean exactly) {
    long wanted = 2L * rounds * LINES / WORDS;
    Map<String, Long> counts = new HashMap<>();
    Map<String, Object> settings = new HashMap<>(CLUSTER);
    settings.putAll(Map.of("group.id", "reader-" + rounds, "auto.offset.reset", "earliest"));
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new LongDeserializer())) {
      consumer.subscribe(List.of("counts"));
      long deadline = System.currentTimeMillis() + 120_000;
      while (counts.size() < WORDS || counts.values().stream().anyMatch(n -> exactly ? n != wanted : n < wanted)) {
        if (System.currentTimeMillis() > deadline) throw new AssertionError("wanted " + wanted + " of each: " + counts);
        consumer.poll(Duration.ofMillis(200)).forEach(each -> counts.put(each.key(), each.value()));
      }
    }
  }

  public static void main(String[] ignored) throws Exception {
    try (var admin = Admin.create(CLUSTER)) {
      for (String topic : List.of("lines", "counts")) {
        admin.createTopics(List.of(new NewTopic(topic, Optional.of(4), Optional.empty()))).all().get();
      }
    }
    try (var streams = start()) {
      writeLines();
      expectCounts(1, true);
    }
    System.out.println("ok count");
    try (var streams = start()) {
      writeLines();
      expectCounts(2, true);
      System.out.println("ok restore");
      System.out.println("kill-leader lines");
      new Scanner(System.in).nextLine();
      writeLines();
      expectCounts(3, false);
    }
    System.out.println("ok outage");
  }
}
