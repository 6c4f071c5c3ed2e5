// Load from Kafka's Java client with its default settings, for bench/scripts/bench_kafka_cluster.py. Reads one command a line, and
// prints a line of JSON for each. One JVM serves a whole run, so that the client is compiled when the measurements begin.
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

public class Load {
  static final int PARTITIONS = 12;
  static final Duration TIMEOUT = Duration.ofSeconds(60);
  static final byte[] VALUE = new byte[1024];

  final String address;
  final String topic;

  Load(String address, String topic) {
    this.address = address;
    this.topic = topic;
  }

  public static void main(String[] arguments) throws Exception {
    new Random(1).nextBytes(VALUE);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      Load load = new Load(words[1], words[2]);
      int[] numbers = Arrays.stream(words).skip(3).mapToInt(Integer::parseInt).toArray();
      System.out.println(switch (words[0]) {
        case "create" -> load.create(numbers[0], numbers[1] != 0);
        case "produce" -> load.produce(numbers[0], numbers[1]);
        case "consume" -> load.consume(numbers[0]);
        case "paced" -> load.paced(numbers[0], numbers[1]);
        case "round-trips" -> load.roundTrips(numbers[0]);
        case "commit" -> load.commit(numbers[0], numbers[1]);
        default -> throw new IllegalArgumentException(line);
      });
    }
  }

  Map<String, Object> settings(Map<String, Object> more) {
    Map<String, Object> all = new HashMap<>(more);
    all.put("bootstrap.servers", address);
    return all;
  }

  /** Has written to every partition, so it is connected to all leaders. */
  Producer<byte[], byte[]> producer(Map<String, Object> more) throws Exception {
    var producer = new KafkaProducer<>(settings(more), new ByteArraySerializer(), new ByteArraySerializer());
    for (int i = 0; i < PARTITIONS; i++) producer.send(new ProducerRecord<>(topic, i, null, VALUE)).get();
    return producer;
  }

  Consumer<byte[], byte[]> consumer(Map<String, Object> more) {
    return new KafkaConsumer<>(settings(more), new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  Consumer<byte[], byte[]> consumerFrom(String position) {
    var consumer = consumer(Map.of("auto.offset.reset", position));
    consumer.assign(consumer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition())).toList());
    consumer.assignment().forEach(consumer::position);
    return consumer;
  }

  static int poll(Consumer<byte[], byte[]> consumer) throws TimeoutException {
    int count = consumer.poll(TIMEOUT).count();
    if (count == 0) throw new TimeoutException("records are missing");
    return count;
  }

  /** Latencies come in nanoseconds and are printed in milliseconds. */
  static String result(int count, long began, long... latencies) {
    StringBuilder json = new StringBuilder("{\"records\": " + count + ", \"rate\": " + count * 1e9 / (System.nanoTime() - began));
    Arrays.sort(latencies);
    for (String percent : latencies.length == 0 ? List.<String>of() : List.of("50", "90", "99", "99.9")) {
      json.append(", \"p" + percent + "\": " + latencies[(int) (latencies.length * Double.parseDouble(percent) / 100)] / 1e6);
    }
    return json + "}";
  }

  String create(int replicas, boolean synced) throws Exception {
    try (Admin admin = Admin.create(settings(Map.of()))) {
      long deadline = System.nanoTime() + TIMEOUT.toNanos();
      while (admin.describeCluster().nodes().get().size() < replicas && System.nanoTime() < deadline) Thread.sleep(100);
      Map<String, String> configs = synced ? Map.of("flush.messages", "1") : Map.of();
      admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) replicas).configs(configs))).all().get();
    }
    producer(Map.of()).close();
    return "{}";
  }

  String produce(int records, int batchBytes) throws Exception {
    try (var producer = producer(Map.of("batch.size", batchBytes))) {
      AtomicReference<Exception> failure = new AtomicReference<>();
      long began = System.nanoTime();
      for (int i = 0; i < records; i++) {
        producer.send(new ProducerRecord<>(topic, VALUE), (written, error) -> failure.compareAndSet(null, error));
      }
      producer.flush();
      if (failure.get() != null) throw failure.get();
      return result(records, began);
    }
  }

  String consume(int records) throws Exception {
    try (var consumer = consumerFrom("earliest")) {
      long began = System.nanoTime();
      int read = 0;
      while (read < records) read += poll(consumer);
      return result(read, began);
    }
  }

  /** Latency counts from when a record was due, so a stall shows in every record that it delayed. */
  String paced(int records, int perSecond) throws Exception {
    try (var producer = producer(Map.of())) {
      AtomicReference<Exception> failure = new AtomicReference<>();
      long[] latencies = new long[records];
      long began = System.nanoTime();
      for (int i = 0; i < records; i++) {
        int number = i;
        long due = began + i * 1_000_000_000L / perSecond;
        while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
        producer.send(new ProducerRecord<>(topic, VALUE), (written, error) -> {
          latencies[number] = System.nanoTime() - due;
          failure.compareAndSet(null, error);
        });
      }
      producer.flush();
      if (failure.get() != null) throw failure.get();
      return result(records, began, latencies);
    }
  }

  String roundTrips(int records) throws Exception {
    try (var producer = producer(Map.of("linger.ms", 0)); var consumer = consumerFrom("latest")) {
      long[] latencies = new long[records];
      long began = System.nanoTime();
      for (int i = 0; i < records; i++) {
        long sent = System.nanoTime();
        producer.send(new ProducerRecord<>(topic, VALUE)).get();
        poll(consumer);
        latencies[i] = System.nanoTime() - sent;
      }
      return result(records, began, latencies);
    }
  }

  String commit(int each, int groups) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    long[] latencies = new long[each * groups];
    List<Consumer<byte[], byte[]>> consumers = new ArrayList<>();
    List<Callable<Object>> tasks = new ArrayList<>();
    for (int group = 0; group < groups; group++) {
      var consumer = consumer(Map.of("group.id", "group-" + group, "enable.auto.commit", false));
      consumers.add(consumer);
      consumer.commitSync(Map.of(partition, new OffsetAndMetadata(0)));
      int first = group * each;
      tasks.add(Executors.callable(() -> {
        for (int i = 0; i < each; i++) {
          long sent = System.nanoTime();
          consumer.commitSync(Map.of(partition, new OffsetAndMetadata(i + 1)));
          latencies[first + i] = System.nanoTime() - sent;
        }
      }));
    }
    ExecutorService threads = Executors.newFixedThreadPool(groups);
    try {
      long began = System.nanoTime();
      for (Future<Object> done : threads.invokeAll(tasks)) done.get();
      return result(latencies.length, began, latencies);
    } finally {
      threads.shutdown();
      consumers.forEach(Consumer::close);
    }
  }
}
