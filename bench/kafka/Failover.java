import java.io.*;
import java.util.*;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/**
 * The Java side of bench/scripts/bench_failover.py. With the arguments BOOTSTRAP NAME RATE it is a writer like failover_writer.py.
 * With BOOTSTRAP alone it answers each command on stdin with a line of JSON.
 */
public class Failover {
  static final String TOPIC = "measured";
  static final byte[] VALUE = new byte[1024];
  static final Map<TopicPartition, Long> filled = new HashMap<>();  // the offsets at which the writers begin
  static String bootstrap;

  static Map<String, Object> settings(Map<String, Object> own) {
    var all = new HashMap<>(own);
    all.put("bootstrap.servers", bootstrap);
    return all;
  }

  static Producer<String, byte[]> producer(Map<String, Object> own) {
    return new KafkaProducer<>(settings(own), new StringSerializer(), new ByteArraySerializer());
  }

  static Consumer<String, byte[]> consumer() {
    return new KafkaConsumer<>(settings(Map.of("auto.offset.reset", "none")), new StringDeserializer(), new ByteArrayDeserializer());
  }

  static void write(String name, int rate, BufferedReader input) throws Exception {
    var untilEnd = new Thread(() -> input.lines().count());
    untilEnd.setDaemon(true);
    untilEnd.start();
    try (var producer = producer(Map.of())) {
      producer.partitionsFor(TOPIC);
      long began = System.currentTimeMillis();
      for (long number = 0; untilEnd.isAlive(); number++) {
        long due = began + number * 1000 / rate;
        Thread.sleep(Math.max(0, due - System.currentTimeMillis()));
        String start = number + " " + due + " ";
        producer.send(new ProducerRecord<>(TOPIC, name + "/" + number, VALUE),
                      (stored, error) -> System.out.println(start + System.currentTimeMillis() + (error == null ? " 1" : " 0")));
      }
    }
  }

  /** Returns the end of each partition. */
  static List<Long> fill(int partitions, long records) throws Exception {
    var failure = new AtomicReference<Exception>();
    try (var producer = producer(Map.of("batch.size", 128 << 10, "linger.ms", 100))) {
      for (long number = 0; number < records && failure.get() == null; number++) {
        producer.send(new ProducerRecord<>(TOPIC, (int) (number % partitions), null, VALUE),
                      (stored, error) -> failure.compareAndSet(null, error));
        if (number == partitions - 1) producer.flush();  // at a leader that is just starting, later batches could overtake the first
      }
    }
    if (failure.get() != null) throw failure.get();
    var all = IntStream.range(0, partitions).mapToObj(each -> new TopicPartition(TOPIC, each)).toList();
    try (var consumer = consumer()) {
      filled.putAll(consumer.endOffsets(all));
    }
    return all.stream().map(filled::get).toList();
  }

  /** The keys that follow the filling, for each partition in its order. */
  static Collection<List<String>> read() {
    var keys = new HashMap<Integer, List<String>>();
    try (var consumer = consumer()) {
      consumer.assign(filled.keySet());
      filled.forEach(consumer::seek);
      var ends = consumer.endOffsets(filled.keySet());
      long deadline = System.currentTimeMillis() + 300_000;
      while (ends.keySet().stream().anyMatch(each -> consumer.position(each) < ends.get(each))) {
        if (System.currentTimeMillis() > deadline) throw new IllegalStateException("the reader does not come to the end");
        for (var record : consumer.poll(java.time.Duration.ofMillis(200))) {
          keys.computeIfAbsent(record.partition(), each -> new ArrayList<>()).add('"' + record.key() + '"');
        }
      }
    }
    return keys.values();
  }

  static Stream<TopicPartitionInfo> partitions(Admin admin) throws Exception {
    return admin.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC).partitions().stream();
  }

  static Object answer(Admin admin, String[] words) throws Exception {
    return switch (words[0]) {
      case "brokers" -> admin.describeCluster().nodes().get().size();
      case "create" -> admin.createTopics(List.of(new NewTopic(TOPIC, Integer.parseInt(words[1]), (short) 3)
                                                      .configs(Map.of("min.insync.replicas", "2")))).all().get();
      case "fill" -> fill(Integer.parseInt(words[1]), Long.parseLong(words[2]));
      case "controller" -> admin.describeMetadataQuorum().quorumInfo().get().leaderId();
      case "leaders" -> partitions(admin).map(each -> each.leader() == null ? -1 : each.leader().id()).toList();
      case "in-sync" -> partitions(admin).allMatch(each -> each.isr().size() == 3);
      case "read" -> read();
      default -> throw new IllegalArgumentException(words[0]);
    };
  }

  public static void main(String[] arguments) throws Exception {
    bootstrap = arguments[0];
    new Random(1).nextBytes(VALUE);
    var input = new BufferedReader(new InputStreamReader(System.in));
    if (arguments.length > 1) {
      write(arguments[1], Integer.parseInt(arguments[2]), input);
      return;
    }
    try (var admin = Admin.create(settings(Map.of()))) {
      for (String line; (line = input.readLine()) != null;) System.out.println(answer(admin, line.split(" ")));
    }
  }
}
