import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/** KafkaShareConsumer against $BOOTSTRAP, with a poison record and with an added partition (../README.md). */
public class ShareWorkers {
  static final Admin admin = Admin.create(settings());
  static final KafkaProducer<String, String> producer =
      new KafkaProducer<>(settings("linger.ms", "1000", "metadata.max.age.ms", "200"), new StringSerializer(), new StringSerializer());
  static String name;  // of the topic and the group of the current check
  static long began;

  static Map<String, Object> settings(String... pairs) {
    var all = new HashMap<String, Object>(Map.of("bootstrap.servers", System.getenv("BOOTSTRAP")));
    for (int i = 0; i < pairs.length; i += 2) all.put(pairs[i], pairs[i + 1]);
    return all;
  }

  static void require(boolean holds, String what) {
    if (!holds) throw new AssertionError(name + ": " + what);
  }

  static void requireTime(String what) { require(System.nanoTime() - began < Duration.ofMinutes(3).toNanos(), what); }

  static void begin(String check, int partitions, Map<String, String> configs) throws Exception {
    name = "share-" + check + "-" + UUID.randomUUID();
    began = System.nanoTime();
    admin.createTopics(List.of(new NewTopic(name, Optional.of(partitions), Optional.empty()))).all().get();
    var changes = new ArrayList<AlterConfigOp>();
    configs.forEach((key, value) -> changes.add(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, name), changes)).all().get();
  }

  static KafkaShareConsumer<String, String> join() {
    var worker = new KafkaShareConsumer<>(settings("group.id", name, "share.acknowledgement.mode", "explicit"),
                                          new StringDeserializer(), new StringDeserializer());
    worker.subscribe(List.of(name));
    return worker;
  }

  static long lag(int partitions) throws Exception {
    var known = admin.listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec())).partitionsToOffsetInfo(name).get();
    return known.size() < partitions ? -1 : known.values().stream().mapToLong(each -> each.lag().orElse(1L)).sum();
  }

  /** The worker fails with each poll that has the poison record: it releases all of it, or ends without acknowledging any. */
  static void poison(int partitions, int each, boolean crashes) throws Exception {
    begin("poison", partitions, Map.of("share.auto.offset.reset", "earliest"));
    for (int i = 0; i < each * partitions; i++) producer.send(new ProducerRecord<>(name, i / each, null, i == each / 2 ? "poison" : "job " + i));
    producer.flush();
    var done = new HashSet<String>();
    var failedPolls = new ArrayList<Integer>();
    var worker = join();
    while (true) {
      requireTime("the queue becomes empty");
      var records = new ArrayList<ConsumerRecord<String, String>>();
      worker.poll(Duration.ofMillis(500)).forEach(records::add);
      if (records.isEmpty() && lag(partitions) == 0) break;
      boolean fails = records.stream().anyMatch(record -> record.value().equals("poison"));
      if (fails) failedPolls.add(records.size());
      if (!records.isEmpty()) Thread.sleep(50);  // the work, during which the responses of other nodes arrive
      if (fails && crashes) {
        worker.close();
        worker = join();
        continue;
      }
      for (var record : records) {
        worker.acknowledge(record, fails ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
        if (!fails) done.add(record.value());
      }
    }
    worker.close();
    int lost = each * partitions - 1 - done.size();
    System.out.printf("%d x %d records, %s: the failed polls had %s records; %d healthy ones are lost%n", partitions, each,
                      crashes ? "crashes" : "releases", failedPolls, lost);
    require(lost == 0, "healthy records are lost");
  }

  static void addedPartitionAndDeadLetter() throws Exception {
    String dead = "dead-" + UUID.randomUUID();
    admin.createTopics(List.of(new NewTopic(dead, Optional.of(1), Optional.empty())
        .configs(Map.of("errors.deadletterqueue.group.enable", "true")))).all().get();
    begin("added", 1, Map.of("errors.deadletterqueue.topic.name", dead));
    try (var worker = join()) {
      while (worker.poll(Duration.ofMillis(200)).isEmpty() && lag(1) != 0) requireTime("the group starts");
    }
    admin.createPartitions(Map.of(name, NewPartitions.increaseTo(2))).all().get();
    producer.send(new ProducerRecord<>(name, 1, null, "new")).get();
    try (var worker = join()) {
      ConsumerRecords<String, String> records;
      while ((records = worker.poll(Duration.ofMillis(200))).isEmpty()) requireTime("the record of the added partition comes");
      records.forEach(each -> worker.acknowledge(each, AcknowledgeType.REJECT));
      worker.commitSync();
    }
    try (var reader = new KafkaConsumer<>(settings("auto.offset.reset", "earliest"), new StringDeserializer(), new StringDeserializer())) {
      reader.assign(List.of(new TopicPartition(dead, 0)));
      ConsumerRecords<String, String> letters;
      while ((letters = reader.poll(Duration.ofMillis(200))).isEmpty()) requireTime("the dead letter comes");
      var origin = new HashMap<String, String>();
      letters.iterator().next().headers().forEach(each -> origin.put(each.key(), new String(each.value(), StandardCharsets.UTF_8)));
      require(origin.equals(Map.of("__dlq.errors.topic", name, "__dlq.errors.partition", "1", "__dlq.errors.offset", "0",
                                   "__dlq.errors.group", name, "__dlq.errors.delivery.count", "1",
                                   "__dlq.errors.message", "Offset rejected by client.")), "the origin is " + origin);
    }
  }

  public static void main(String[] arguments) throws Exception {
    try (admin; producer) {
      for (int[] size : new int[][] {{1, 200}, {6, 200}, {6, 1}}) {
        poison(size[0], size[1], false);
        poison(size[0], size[1], true);
        System.out.println("ok poison-" + size[0] + "x" + size[1]);
      }
      addedPartitionAndDeadLetter();
      System.out.println("ok added-partition");
    }
  }
}
