import java.time.Duration;
import java.util.*;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** The Java consumer with group.protocol=consumer against $BOOTSTRAP (../README.md). */
public class NewGroups {
  static final Admin admin = Admin.create(settings());
  static final List<Member> members = new ArrayList<>();
  static String name;  // of the topic and the group of the current check

  static Map<String, Object> settings(String... pairs) {
    var all = new HashMap<String, Object>(Map.of("bootstrap.servers", System.getenv("BOOTSTRAP")));
    for (int i = 0; i < pairs.length; i += 2) all.put(pairs[i], pairs[i + 1]);
    return all;
  }

  static void require(boolean holds, String what) {
    if (!holds) throw new AssertionError(name + ": " + what + "; the members own " + members.stream().map(each -> each.owned).toList());
  }

  static class Member implements ConsumerRebalanceListener {
    final KafkaConsumer<String, String> consumer;
    final Set<TopicPartition> owned = new HashSet<>();
    int revoked;

    Member(String... pairs) {
      var all = settings("group.id", name, "group.protocol", "consumer", "enable.auto.commit", "false");
      all.putAll(settings(pairs));
      consumer = new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
      members.add(this);
    }

    public void onPartitionsAssigned(Collection<TopicPartition> given) {
      require(members.stream().allMatch(each -> Collections.disjoint(each.owned, given)), given + " must be free");
      owned.addAll(given);
    }

    public void onPartitionsRevoked(Collection<TopicPartition> taken) {
      owned.removeAll(taken);
      revoked += taken.size();
    }

    public void onPartitionsLost(Collection<TopicPartition> lost) { require(lost.isEmpty(), "nobody is fenced"); }

    void close() {
      consumer.close();
      members.remove(this);
    }
  }

  static Member join(String... pairs) {
    var member = new Member(pairs);
    member.consumer.subscribe(List.of(name), member);
    return member;
  }

  static void pollUntil(BooleanSupplier condition, String what) {
    for (long began = System.nanoTime(); !condition.getAsBoolean();) {
      require(System.nanoTime() - began < Duration.ofMinutes(2).toNanos(), what);
      members.forEach(each -> each.consumer.poll(Duration.ofMillis(50)));
    }
  }

  static void awaitCounts(Integer... counts) {
    pollUntil(() -> members.stream().map(each -> each.owned.size()).toList().equals(List.of(counts)), "counts " + List.of(counts));
  }

  static void create(String topic, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, Optional.of(partitions), Optional.empty()))).all().get();
  }

  static void transactionAcrossARebalance() {
    var first = join();
    awaitCounts(6);
    var earlier = first.consumer.groupMetadata();
    var second = join();
    awaitCounts(3, 3);
    require(first.revoked == 3, "only what moves is revoked");
    try (var producer = new KafkaProducer<>(settings("transactional.id", name), new StringSerializer(), new StringSerializer())) {
      var kept = first.owned.iterator().next();
      producer.initTransactions();
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(Map.of(kept, new OffsetAndMetadata(0)), earlier);
      producer.commitTransaction();
      require(first.consumer.committed(Set.of(kept)).get(kept) != null, "the offset is committed");
      producer.beginTransaction();
      try {
        producer.sendOffsetsToTransaction(Map.of(second.owned.iterator().next(), new OffsetAndMetadata(0)), earlier);
        require(false, "the former owner cannot commit");
      } catch (CommitFailedException expected) {
        producer.abortTransaction();
      }
    }
  }

  static void staticRanges() throws Exception {
    var first = join("group.instance.id", "a", "group.remote.assignor", "range");
    var second = join("group.instance.id", "b", "group.remote.assignor", "range");
    awaitCounts(3, 3);
    int revoked = first.revoked;
    second.close();
    join("group.instance.id", "b", "group.remote.assignor", "range");
    awaitCounts(3, 3);
    require(first.revoked == revoked && first.owned.stream().allMatch(each -> each.partition() < 3), "a restart moves nothing");
    var group = admin.describeConsumerGroups(List.of(name)).all().get().get(name);
    require(group.type() == GroupType.CONSUMER && group.partitionAssignor().equals("range") && group.members().size() == 2, "" + group);
    var listed = admin.listGroups(new ListGroupsOptions().withTypes(Set.of(GroupType.CONSUMER))).all().get();
    require(listed.stream().anyMatch(each -> each.groupId().equals(name)), "it is listed");
  }

  static void pattern() throws Exception {
    var member = new Member();
    member.consumer.subscribe(new SubscriptionPattern(name + ".*"), member);
    awaitCounts(6);
    create(name + "-later", 1);
    awaitCounts(7);
  }

  /** To KIP-848 member by member, and back. */
  static void migration(Class<?> assignor) {
    String[] classic = {"group.protocol", "classic", "partition.assignment.strategy", assignor.getName(), "heartbeat.interval.ms", "300"};
    join(classic);
    for (String[] next : List.of(classic, new String[0], new String[0], classic, classic)) {
      join(next);
      awaitCounts(3, 3);
      members.get(0).close();
      awaitCounts(6);
    }
  }

  interface Check {
    void run() throws Exception;
  }

  static void check(String what, Check check) throws Exception {
    create(name = "java-848-" + what, 6);
    check.run();
    List.copyOf(members).forEach(Member::close);
    System.out.println("ok " + what);
  }

  public static void main(String[] ignored) throws Exception {
    check("transaction", NewGroups::transactionAcrossARebalance);
    check("static-ranges", NewGroups::staticRanges);
    check("pattern", NewGroups::pattern);
    check("migration", () -> migration(RangeAssignor.class));
    check("cooperative-migration", () -> migration(CooperativeStickyAssignor.class));
    admin.close();
  }
}
