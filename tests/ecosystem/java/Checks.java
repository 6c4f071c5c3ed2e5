import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java client against $BOOTSTRAP: the checks that the command line names, or all (../README.md). */
public class Checks {
  interface Check {
    void run() throws Exception;
  }

  static final long PATIENCE_MS = 60_000;
  static final String BOOTSTRAP = System.getenv("BOOTSTRAP");
  /** Two versions of the library run this program, each with topics of its own. */
  static final String CLIENT = System.getenv("CLIENT");
  static final Admin admin = Admin.create(settings(Map.of()));

  /** With the cluster's addresses, and the login that the environment names. */
  static Map<String, Object> settings(Map<String, Object> own) {
    Map<String, Object> all = new HashMap<>(own);
    all.put("bootstrap.servers", BOOTSTRAP);
    String mechanism = System.getenv("LOGIN");
    if (mechanism == null) return all;
    String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    all.put("security.protocol", "SASL_SSL");
    all.put("sasl.mechanism", mechanism);
    all.put("sasl.jaas.config", "org.apache.kafka.common.security." + module + " required username=\"checks\" password=\"secret\";");
    all.put("ssl.truststore.type", "PEM");
    all.put("ssl.truststore.location", System.getenv("CA"));
    return all;
  }

  static void same(String what, Object found, Object wanted) {
    if (!Objects.equals(found, wanted)) throw new AssertionError(what + ": found " + found + ", wanted " + wanted);
  }

  /** For what other nodes hear of a little later. */
  static void eventually(String what, Callable<Object> find, Object wanted) throws Exception {
    long deadline = System.currentTimeMillis() + PATIENCE_MS;
    while (!Objects.equals(find.call(), wanted)) {
      if (System.currentTimeMillis() > deadline) same(what, find.call(), wanted);
      Thread.sleep(100);
    }
  }

  static void create(String topic, int partitions, Map<String, String> configs) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, Optional.of(partitions), Optional.empty()).configs(configs))).all().get();
  }

  static KafkaProducer<String, String> producer(String codec) {
    return new KafkaProducer<>(settings(Map.of("compression.type", codec, "linger.ms", 5)), new StringSerializer(), new StringSerializer());
  }

  static KafkaConsumer<String, String> consumer(String group) {
    Map<String, Object> settings = settings(Map.of("auto.offset.reset", "earliest"));
    if (group != null) settings.put("group.id", group);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  static List<ConsumerRecord<String, String>> readSome(KafkaConsumer<String, String> consumer) {
    List<ConsumerRecord<String, String>> found = new ArrayList<>();
    consumer.poll(Duration.ofMillis(200)).forEach(found::add);
    return found;
  }

  /** Partition 0 from its first record, or from a time, to its end. */
  static List<ConsumerRecord<String, String>> readAll(String topic, Long fromTime) {
    var place = new TopicPartition(topic, 0);
    List<ConsumerRecord<String, String>> found = new ArrayList<>();
    try (var consumer = consumer(null)) {
      long end = consumer.endOffsets(List.of(place)).get(place);
      consumer.assign(List.of(place));
      if (fromTime == null) {
        consumer.seekToBeginning(List.of(place));
      } else {
        consumer.seek(place, consumer.offsetsForTimes(Map.of(place, fromTime)).get(place).offset());
      }
      while (consumer.position(place) < end) found.addAll(readSome(consumer));
    }
    return found;
  }

  /** By default the Java producer is idempotent. */
  static void codecs() throws Exception {
    create(CLIENT + "-codecs", 1, Map.of());
    List<String> wanted = new ArrayList<>();
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      try (var producer = producer(codec)) {
        for (int number = 0; number < 100; ++number) {
          String value = number == 0 ? null : codec + " " + number + " " + "x".repeat(100);
          var record = new ProducerRecord<>(CLIENT + "-codecs", codec, value);
          record.headers().add("number", String.valueOf(number).getBytes()).add("empty", null);
          producer.send(record);
          wanted.add(codec + "=" + value + " " + number);
        }
      }
    }
    List<String> found = new ArrayList<>();
    for (var each : readAll(CLIENT + "-codecs", null)) {
      same("header without a value", each.headers().lastHeader("empty").value(), null);
      found.add(each.key() + "=" + each.value() + " " + new String(each.headers().lastHeader("number").value()));
    }
    same("records", found, wanted);
  }

  static void readByTime() throws Exception {
    create(CLIENT + "-time", 1, Map.of());
    long start = System.currentTimeMillis() - 10_000;
    try (var producer = producer("none")) {
      for (int number = 0; number < 10; ++number) {
        producer.send(new ProducerRecord<>(CLIENT + "-time", 0, start + number * 1000, null, String.valueOf(number)));
      }
    }
    same("records", readAll(CLIENT + "-time", start + 6500).stream().map(ConsumerRecord::value).toList(), List.of("7", "8", "9"));
  }

  static void pollUntil(List<KafkaConsumer<String, String>> members, BooleanSupplier isTrue, String what) {
    long deadline = System.currentTimeMillis() + PATIENCE_MS;
    while (!isTrue.getAsBoolean()) {
      if (System.currentTimeMillis() > deadline) throw new AssertionError("waited a minute in vain: " + what);
      members.forEach(Checks::readSome);
    }
  }

  static void produceAndRead(List<KafkaConsumer<String, String>> members, String prefix) {
    Set<String> wanted = new HashSet<>();
    try (var producer = producer("none")) {
      for (int number = 0; number < 100; ++number) {
        wanted.add(prefix + number);
        producer.send(new ProducerRecord<>(CLIENT + "-group", number % 4, null, prefix + number));
      }
    }
    List<String> found = new ArrayList<>();
    long deadline = System.currentTimeMillis() + PATIENCE_MS;
    while (found.size() < wanted.size() && System.currentTimeMillis() < deadline) {
      for (var member : members) readSome(member).forEach(each -> found.add(each.value()));
    }
    same("number of records of the group", found.size(), wanted.size());
    same("records of the group", new HashSet<>(found), wanted);
  }

  static void group() throws Exception {
    create(CLIENT + "-group", 4, Map.of());
    try (var first = consumer(CLIENT)) {
      first.subscribe(List.of(CLIENT + "-group"));
      pollUntil(List.of(first), () -> first.assignment().size() == 4, "the only member has all partitions");
      produceAndRead(List.of(first), "alone ");
      try (var second = consumer(CLIENT)) {
        second.subscribe(List.of(CLIENT + "-group"));
        pollUntil(List.of(first, second), () -> first.assignment().size() == 2 && second.assignment().size() == 2,
                  "two members share the partitions");
        produceAndRead(List.of(first, second), "together ");
      }
      pollUntil(List.of(first), () -> first.assignment().size() == 4, "the member that stays has all partitions");
      produceAndRead(List.of(first), "alone again ");
      first.commitSync();
      for (var each : first.committed(first.assignment()).entrySet()) {
        same("committed offset of " + each.getKey(), each.getValue().offset(), 75L);
      }
    }
  }

  static String retention(ConfigResource topic) throws Exception {
    return admin.describeConfigs(List.of(topic)).all().get().get(topic).get("retention.ms").value();
  }

  static void administerTopic(String topic) throws Exception {
    create(topic, 1, Map.of("retention.ms", "3600000"));
    admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(3))).all().get();
    eventually("partitions",
               () -> admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().size(), 3);
    same("the cluster has nodes", admin.describeCluster().nodes().get().isEmpty(), false);

    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    eventually("retention.ms", () -> retention(resource), "3600000");
    var longer = new AlterConfigOp(new ConfigEntry("retention.ms", "7200000"), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(longer))).all().get();
    eventually("retention.ms", () -> retention(resource), "7200000");

    try (var producer = producer("none")) {
      for (int number = 0; number < 10; ++number) producer.send(new ProducerRecord<>(topic, 0, null, "" + number));
    }
    var place = new TopicPartition(topic, 0);
    admin.deleteRecords(Map.of(place, RecordsToDelete.beforeOffset(4))).all().get();
    same("first offset", admin.listOffsets(Map.of(place, OffsetSpec.earliest())).all().get().get(place).offset(), 4L);
  }

  static boolean isListed(String group) throws Exception {
    return admin.listConsumerGroups().all().get().stream().anyMatch(each -> each.groupId().equals(group));
  }

  static void administerGroup(String group, String topic) throws Exception {
    var places = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(5), new TopicPartition(topic, 1), new OffsetAndMetadata(0));
    admin.alterConsumerGroupOffsets(group, places).all().get();
    same("the group is listed", isListed(group), true);
    same("members", admin.describeConsumerGroups(List.of(group)).all().get().get(group).members().size(), 0);
    admin.deleteConsumerGroupOffsets(group, Set.of(new TopicPartition(topic, 1))).all().get();
    same("committed offsets", admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get(),
         Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(5)));
    admin.deleteConsumerGroups(List.of(group)).all().get();
    same("the group is listed", isListed(group), false);
  }

  static void administer() throws Exception {
    administerTopic(CLIENT + "-admin");
    administerGroup(CLIENT + "-admin", CLIENT + "-admin");
    admin.deleteTopics(List.of(CLIENT + "-admin")).all().get();
  }

  static KafkaProducer<String, String> transactionalProducer(String id) {
    var producer = new KafkaProducer<>(settings(Map.of("transactional.id", id)), new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  static List<String> readCommitted(String topic, long start, long end) {
    var place = new TopicPartition(topic, 0);
    List<String> found = new ArrayList<>();
    var settings = settings(Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", 50));
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(place));
      consumer.seek(place, start);
      long deadline = System.currentTimeMillis() + PATIENCE_MS;
      while (consumer.position(place) < end) {
        if (System.currentTimeMillis() > deadline) same("position", consumer.position(place), end);
        readSome(consumer).forEach(each -> found.add(each.value()));
      }
    }
    return found;
  }

  static void transactions() throws Exception {
    String name = CLIENT + "-transactions";
    var place = new TopicPartition(name, 0);
    var values = List.of("first", "aborted", "second", "fenced");
    create(name, 1, Map.of());
    try (var producer = transactionalProducer(name); var consumer = consumer(name)) {
      for (String value : values) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(name, value)).get();
        producer.sendOffsetsToTransaction(Map.of(place, new OffsetAndMetadata(values.indexOf(value))), consumer.groupMetadata());
        if (value.equals("aborted")) producer.abortTransaction();
        else if (!value.equals("fenced")) producer.commitTransaction();
      }
      transactionalProducer(name).close();
      try {
        producer.commitTransaction();
        throw new AssertionError("a producer has committed after its successor began");
      } catch (ProducerFencedException | InvalidProducerEpochException expected) {
        same("committed offset", consumer.committed(Set.of(place)).get(place).offset(), 2L);
      }
    }
    same("committed records", readCommitted(name, 0, 2 * values.size()), List.of("first", "second"));
    same("all records", readAll(name, null).stream().map(ConsumerRecord::value).toList(), values);
  }

  static void compacted() {
    var wanted = new ArrayList<>(List.of(System.getenv("COMPACTED").split(" ")));
    long end = Long.parseLong(wanted.get(wanted.size() - 1)) + 1;
    for (long start = 0; start < end; ++start) {
      same("records from " + start, readCommitted("compacted", start, end), wanted);
      wanted.remove(String.valueOf(start));
    }
  }

  static void produceSlowly(KafkaProducer<String, String> producer, int first, int end, List<String> acknowledged)
      throws InterruptedException {
    for (int number = first; number < end; ++number) {
      String value = String.valueOf(number);
      producer.send(new ProducerRecord<>(CLIENT + "-outage", value), (place, error) -> {
        if (error == null) acknowledged.add(value);
      });
      Thread.sleep(10);
    }
  }

  static void outage() throws Exception {
    create(CLIENT + "-outage", 1, Map.of());
    List<String> acknowledged = new ArrayList<>();
    try (var producer = producer("none")) {
      produceSlowly(producer, 0, 100, acknowledged);
      System.out.println("kill-leader " + CLIENT + "-outage");
      produceSlowly(producer, 100, 400, acknowledged);
      same("the runner's answer", new Scanner(System.in).nextLine(), "killed");
      produceSlowly(producer, 400, 500, acknowledged);
    }
    same("acknowledged records", acknowledged.size(), 500);
    // Records without an acknowledgement may be there or not.
    Set<String> known = new HashSet<>(acknowledged);
    var found = readAll(CLIENT + "-outage", null).stream().map(ConsumerRecord::value).filter(known::contains).toList();
    same("acknowledged records that were read", found, acknowledged);
  }

  public static void main(String[] names) throws Exception {
    Map<String, Check> checks = new LinkedHashMap<>();
    checks.put("codecs", Checks::codecs);
    checks.put("time", Checks::readByTime);
    checks.put("group", Checks::group);
    checks.put("admin", Checks::administer);
    checks.put("transactions", Checks::transactions);
    checks.put("compacted", Checks::compacted);
    checks.put("outage", Checks::outage);
    for (String name : names.length > 0 ? List.of(names) : checks.keySet()) {
      checks.get(name).run();
      System.out.println("ok " + name);
    }
    admin.close();
  }
}
