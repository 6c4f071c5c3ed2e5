import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.stream.*;
import java.util.zip.CRC32;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** The roles of tests/histories/README.md, with the Java client. The arguments name those to run. An instance is a session. */
public class Application {
  static final String CLIENT = "java";
  static final Map<String, Integer> PARTITIONS = Map.of("events", 3, "table", 1, "copies", 1);
  static final Duration TIMEOUT = Duration.ofSeconds(15);
  static final FileOutputStream history = new FileOutputStream(FileDescriptor.out);
  static volatile String phase = "start";  // the last line of stdin

  final String role;
  final int number;
  final long began = System.nanoTime();
  final Deque<Runnable> closing = new ArrayDeque<>();
  int ids;

  Application(String role, int number) {
    this.role = role;
    this.number = number;
  }

  static String json(Object value) {
    if (value instanceof String text) return '"' + text.replaceAll("[\"\\\\\\p{Cntrl}]", " ") + '"';
    if (!(value instanceof Map<?, ?> map)) return String.valueOf(value);
    return map.entrySet().stream().map(each -> json(each.getKey().toString()) + ":" + json(each.getValue()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  static Map<String, Object> with(Map<String, Object> map, Object... pairs) {
    var all = new LinkedHashMap<>(map);
    for (int i = 0; i < pairs.length; i += 2) all.put((String) pairs[i], pairs[i + 1]);
    return all;
  }

  void log(String event, Object... fields) {
    var line = with(Map.of(), "time", System.currentTimeMillis(), "client", CLIENT, "role", role, "session", number, "event", event);
    try {
      history.write((json(with(line, fields)) + "\n").getBytes(UTF_8));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  static String text(Throwable error) { return error + (error.getCause() == null ? "" : ": " + error.getCause()); }

  void log(Throwable error) { log("error", "text", text(error)); }

  boolean lasts(int seconds) { return !phase.equals("faults") || System.nanoTime() - began < seconds * 1_000_000_000L; }

  String newId() { return CLIENT + "/" + role + "/" + number + "/" + ids++; }

  static Long crc(byte[] value) {
    if (value == null) return null;
    var sum = new CRC32();
    sum.update(value);
    return sum.getValue();
  }

  Map<String, Object> settings(Object... own) {
    return with(Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"), "client.id", role + "-" + number,
                       "metadata.max.age.ms", 3000, "request.timeout.ms", 10_000), own);
  }

  KafkaProducer<String, byte[]> producer(boolean transactional) {
    var own = transactional ? settings("transactional.id", CLIENT + "-" + role, "transaction.timeout.ms", 20_000,
                                       "max.block.ms", 15_000, "delivery.timeout.ms", 15_000)
                            : settings("delivery.timeout.ms", 300_000);
    if (role.equals("quiet")) own.put("metadata.max.age.ms", 200);  // no call of a producer forces a request
    var producer = new KafkaProducer<>(own, new StringSerializer(), new ByteArraySerializer());
    closing.push(() -> producer.close(Duration.ZERO));
    if (transactional) producer.initTransactions();
    return producer;
  }

  /** Without a size it is a tombstone. */
  void send(Producer<String, byte[]> producer, String topic, int partition, String key, Integer size, String transaction,
            List<Long> source) {
    String id = newId();
    byte[] value = size == null ? null : Arrays.copyOf(id.repeat(size / id.length() + 1).getBytes(UTF_8), size);
    var record = new ProducerRecord<>(topic, partition, key, value);
    record.headers().add("id", id.getBytes(UTF_8));
    log("send", "id", id, "topic", topic, "partition", partition, "key", key, "size", size, "crc", crc(value),
        "transaction", transaction, "source", source);
    producer.send(record, (stored, error) -> {
      if (error != null) log("error", "id", id, "text", text(error));
      else log("sent", "id", id, "offset", stored.hasOffset() ? stored.offset() : null);
    });
  }

  KafkaConsumer<String, byte[]> consumer(Object... own) {
    var common = settings("enable.auto.commit", false, "default.api.timeout.ms", 15_000, "max.poll.records", 200,
                          "isolation.level", role.endsWith("uncommitted") ? "read_uncommitted" : "read_committed");
    var consumer = new KafkaConsumer<>(with(common, own), new StringDeserializer(), new ByteArrayDeserializer());
    closing.push(consumer::close);
    return consumer;
  }

  KafkaConsumer<String, byte[]> member() {
    var consumer = role.equals("classic")
        ? consumer("group.id", role, "auto.offset.reset", "earliest", "session.timeout.ms", 10_000, "heartbeat.interval.ms", 2000,
                   "max.poll.interval.ms", 60_000)
        : consumer("group.id", role, "auto.offset.reset", "earliest", "group.protocol", "consumer");
    consumer.subscribe(List.of("events"), new ConsumerRebalanceListener() {
      public void onPartitionsAssigned(Collection<TopicPartition> partitions) { tell("assigned", partitions); }
      public void onPartitionsRevoked(Collection<TopicPartition> partitions) { tell("revoked", partitions); }
      void tell(String event, Collection<TopicPartition> partitions) {
        log(event, "partitions", partitions.stream().map(TopicPartition::partition).toList());
      }
    });
    return consumer;
  }

  List<ConsumerRecord<String, byte[]>> note(ConsumerRecords<String, byte[]> polled) {
    var records = StreamSupport.stream(polled.spliterator(), false).toList();
    for (var record : records) {
      log("read", "topic", record.topic(), "partition", record.partition(), "offset", record.offset(), "crc", crc(record.value()),
          "id", new String(record.headers().lastHeader("id").value(), UTF_8), "key", record.key(),
          "deliveries", record.deliveryCount().orElse(null));
    }
    return records;
  }

  List<ConsumerRecord<String, byte[]>> poll(Consumer<String, byte[]> consumer) throws InterruptedException {
    Thread.sleep(200);
    return note(consumer.poll(Duration.ofMillis(500)));
  }

  static Map<Integer, Long> nextOffsets(List<ConsumerRecord<String, byte[]>> records) {
    return records.stream().collect(Collectors.toMap(ConsumerRecord::partition, record -> record.offset() + 1, (a, b) -> b));
  }

  static Map<TopicPartition, OffsetAndMetadata> positions(Map<Integer, Long> offsets) {
    return offsets.keySet().stream()
        .collect(Collectors.toMap(each -> new TopicPartition("events", each), each -> new OffsetAndMetadata(offsets.get(each))));
  }

  void produce() throws InterruptedException {
    var producer = producer(false);
    for (int turn = 0; !phase.equals("finish"); turn++) {
      for (int partition = 0; partition < PARTITIONS.get("events"); partition++) {
        send(producer, "events", partition, null, turn % 60 == partition * 20 ? 600_000 : 100, null, null);
      }
      send(producer, "table", 0, CLIENT + "-" + turn % 7, turn % 5 == 4 ? null : 100, null, null);
      Thread.sleep(250);
      if (turn % 4 == 3) producer.flush();
    }
    producer.flush();
  }

  void produceRarely() throws InterruptedException {
    var producer = producer(false);
    for (int turn = 0; !phase.equals("finish"); turn++) {
      String beganIn = phase;
      for (int batch = 0; batch < (turn == 0 ? 1 : 3); batch++) {
        for (int partition = beganIn.equals("faults") ? 1 : 0; partition < PARTITIONS.get("events"); partition++) {
          send(producer, "events", partition, null, 100, null, null);
        }
        Thread.sleep(400);
      }
      producer.flush();
      for (int tenths = 40 << turn % 3; tenths > 0 && List.of(beganIn, "faults").contains(phase); tenths--) Thread.sleep(100);
    }
  }

  void transact() throws InterruptedException {
    var producer = producer(true);
    for (int turn = 0; !phase.equals("finish"); turn++) {
      String transaction = newId();
      producer.beginTransaction();
      for (int partition = 0; partition < PARTITIONS.get("events"); partition++) {
        send(producer, "events", partition, null, 100, transaction, null);
      }
      send(producer, "table", 0, CLIENT + "-" + turn % 7, turn % 5 == 4 ? null : 100, transaction, null);
      producer.flush();
      end(producer, turn % 3 != 1, "transaction", transaction);
      Thread.sleep(300);
    }
  }

  void end(Producer<String, byte[]> producer, boolean commits, Object... fields) {
    log(commits ? "commit" : "abort", fields);
    if (commits) {
      producer.commitTransaction();
      log("committed", fields);
    } else {
      producer.abortTransaction();
    }
  }

  void read() throws InterruptedException {
    var consumer = consumer("auto.offset.reset", "none");
    var all = PARTITIONS.keySet().stream()
        .flatMap(topic -> IntStream.range(0, PARTITIONS.get(topic)).mapToObj(each -> new TopicPartition(topic, each))).toList();
    consumer.assign(all);
    for (var partition : all) consumer.seek(partition, 0);
    while (!role.equals("rereader") || lasts(20)) poll(consumer);
  }

  void consume() throws InterruptedException {
    var consumer = member();
    while (lasts(30)) {
      var offsets = nextOffsets(poll(consumer));
      if (offsets.isEmpty()) continue;
      log("commit", "offsets", offsets);
      try {
        consumer.commitSync(positions(offsets));
        log("committed", "offsets", offsets);
      } catch (KafkaException error) {
        log(error);
      }
    }
  }

  void copy() throws InterruptedException {
    var producer = producer(true);
    var consumer = member();
    for (boolean commits = true; commits;) {
      var records = poll(consumer);
      if (records.isEmpty()) continue;
      String transaction = newId();
      producer.beginTransaction();
      for (var record : records) {
        send(producer, "copies", 0, null, 100, transaction, List.of((long) record.partition(), record.offset()));
      }
      producer.sendOffsetsToTransaction(positions(nextOffsets(records)), consumer.groupMetadata());
      producer.flush();
      commits = lasts(30);
      end(producer, commits, "transaction", transaction, "offsets", nextOffsets(records));
    }
  }

  void share() throws InterruptedException {
    var consumer = new KafkaShareConsumer<>(settings("group.id", role, "share.acknowledgement.mode", "explicit"),
                                            new StringDeserializer(), new ByteArrayDeserializer());
    closing.push(consumer::close);
    consumer.subscribe(List.of("events"));
    while (lasts(12)) {
      var accepted = new HashMap<Integer, List<Long>>();
      for (var record : note(consumer.poll(Duration.ofMillis(500)))) {
        boolean accepts = record.offset() % 10 > 0 || record.deliveryCount().orElseThrow() > 1;
        consumer.acknowledge(record, accepts ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
        if (accepts) accepted.computeIfAbsent(record.partition(), each -> new ArrayList<>()).add(record.offset());
      }
      consumer.commitSync(TIMEOUT).forEach((place, error) -> {
        if (error.isPresent()) log(error.get());
        else log("accepted", "partition", place.partition(), "offsets", accepted.getOrDefault(place.partition(), List.of()));
      });
    }
  }

  void run() throws InterruptedException {
    log("open");
    try {
      switch (role) {
        case "producer" -> produce();
        case "quiet" -> produceRarely();
        case "transactor" -> transact();
        case "classic", "consumer" -> consume();
        case "copier" -> copy();
        case "share" -> share();
        default -> read();
      }
    } catch (KafkaException | IllegalStateException error) {  // the second: a producer that is in a state of error
      log(error);
    }
    log("close");
    for (var close : closing) {
      try {
        close.run();
      } catch (KafkaException error) {
        log(error);
      }
    }
  }

  static void runSessions(String role) {
    try {
      int number = 0;
      for (; !(phase.equals("finish") && List.of("producer", "quiet", "transactor").contains(role)); number++) {
        new Application(role, number).run();
        Thread.sleep(500);
      }
      new Application(role, number).log("stopped");
    } catch (InterruptedException | RuntimeException error) {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  public static void main(String[] roles) {
    for (String role : roles) new Thread(() -> runSessions(role)).start();
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(command -> phase = command);
    Runtime.getRuntime().halt(0);
  }
}
