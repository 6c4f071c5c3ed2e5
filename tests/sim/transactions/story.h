// The fixture of the stories. Each runs in both protocols and with each disturbance, which comes before every step().
// The ledger judges all that happens, and at the end all topics are read. WALRUS_STORY_SEED gives other interleavings.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>

#include "tests/sim/transactions/testbed.h"

namespace walrus::sim {

enum class Disturbance { kNone, kRoll, kFailover, kStaleView, kAnyOfThese, kRestartOfOnlyNode };

class TransactionStory : public testing::TestWithParam<std::tuple<Protocol, Disturbance>> {
 protected:
  using Change = metadata::ChangeTransactions::Change;

  static std::uint64_t seed() {
    const char* const text = std::getenv("WALRUS_STORY_SEED");  // NOLINT(concurrency-mt-unsafe): one thread
    return text == nullptr ? 1 : std::stoull(text);
  }
  static Protocol protocol() { return std::get<0>(GetParam()); }
  static bool is_v1() { return protocol() == Protocol::kV1; }
  static bool has_one_node() { return std::get<1>(GetParam()) == Disturbance::kRestartOfOnlyNode; }

  void SetUp() override {
    ASSERT_TRUE(cluster_.form());
    ASSERT_TRUE(bed_.start()) << bed_.violation();
    ASSERT_EQ(bed_.await(producer_.init()), KafkaError::kNone);
  }
  void TearDown() override {
    intercept({});
    disturb();
    bed_.check();
    EXPECT_EQ(bed_.violation(), "") << "seed " << seed();
  }

  template <class T>
  T step(io::Flow<T> flow) {
    disturb();
    return bed_.await(std::move(flow));
  }
  /// Two steps in v1.
  KafkaError write(const std::string& topic = kInputTopic, const std::string& key = "key") {
    const KafkaError added = is_v1() ? step(producer_.add(topic)) : KafkaError::kNone;
    return added == KafkaError::kNone ? step(producer_.write(topic, key)) : added;
  }
  /// Runs a whole transaction as one step. Returns the offset of its record.
  std::int64_t transact(bool commit, const std::string& topic = kInputTopic, const std::string& key = "key") {
    EXPECT_EQ(step(producer_.write(topic, key)), KafkaError::kNone);
    EXPECT_EQ(bed_.await(producer_.end(commit)), KafkaError::kNone);
    return producer_.last_offset();
  }
  std::int64_t last_stable() { return step(reader_.find_end(Isolation::kReadCommitted)); }
  std::int64_t last_stable(const std::string& topic) {
    CommittedReader reader(cluster_, bed_.ledger, topic);
    return step(reader.find_end(Isolation::kReadCommitted));
  }
  /// Returns the new topic. Its next leader is no follower, so it does not know the transaction.
  std::string write_to_topic_with_one_replica() {
    bed_.create_topic("lone", false, 1);
    EXPECT_EQ(write("lone"), KafkaError::kNone);
    return "lone";
  }
  /// The offsets that a committed reader gets once all transactions are finished.
  std::vector<std::int64_t> committed(const std::string& topic = kInputTopic) {
    until_finished();
    CommittedReader reader(cluster_, bed_.ledger, topic);
    const std::int64_t end = bed_.await(reader.find_end(Isolation::kReadUncommitted));
    while (reader.position() < end && bed_.violation().empty()) bed_.await(reader.fetch());
    std::vector<std::int64_t> offsets;
    for (const auto& [offset, value] : reader.records()) offsets.push_back(offset);
    return offsets;
  }
  std::shared_ptr<const metadata::TransactionalId> state() {
    return cluster_.newest_view()->transactions().ids.find("id");
  }
  void until_finished() {
    bed_.until([this] { return state()->unfinished.empty(); }, "the markers");
  }

  /// Intercepts proposals on all nodes, also after a restart.
  void intercept(FaultyMetadata::Intercept intercept) {
    intercept_ = std::move(intercept);
    for (const NodeId id : cluster_.up()) cluster_.node(id)->intercept_proposals(intercept_);
  }
  static bool has_change(const metadata::Command& command, Change::KindCase kind) {
    return std::ranges::count(command.change_transactions().changes(), kind, &Change::kind_case) > 0;
  }
  /// The next proposal with such a change goes to held_, and its node is told that the outcome is unknown.
  void hold_next(Change::KindCase kind) {
    intercept([this, kind, before = held_.size()](const metadata::Command& command) {
      if (held_.size() > before || !has_change(command, kind)) return false;
      held_.push_back(command);
      return true;
    });
  }
  io::Flow<> execute(metadata::Command command) {
    Result<metadata::Applied> applied = fail(ErrorCode::kUnavailable);
    while (!applied) {
      applied = co_await io::completion<Result<metadata::Applied>>(
          [&](auto done) { cluster_.node(cluster_.up().front())->metadata().client().propose(command, done); });
    }
  }

  NodeId leader(const std::string& topic = kInputTopic) const { return bed_.partition(topic)->last().leader; }
  NodeId other_than(NodeId node) const { return NodeId(node.value() % cluster_.ids().size() + 1); }
  void restart(NodeId node) {
    cluster_.restart(node);
    intercept(intercept_);
    bed_.until([&] { return cluster_.node(node)->ready() && cluster_.newest_view()->is_up(node); }, "a restart");
  }
  /// Rolls the topic to another leader.
  void roll(const std::string& topic) { roll(topic, {leader(topic)}); }
  void roll(const std::string& topic, const std::vector<NodeId>& avoid) {
    const Epoch epoch = bed_.partition(topic)->last().epoch;
    const auto has_rolled = [&] {
      const metadata::PartitionPtr now = bed_.partition(topic);
      if (now->last().epoch != epoch) return true;
      SimNode& node = *cluster_.node(leader(topic));
      node.flows().start(node.reader().find_end(topic), [](const auto&) {});  // opens the leader
      node.for_each_leader([&](leader::PartitionLeader& open) {
        if (open.partition() == now->id && open.epoch() == epoch) open.move_elsewhere(avoid);
      });
      return false;
    };
    bed_.until(has_rolled, "a roll");
  }
  void fail_over(const std::string& topic) {
    // The segment after a failover has two replicas, and would not survive the next failover.
    // A leader that has not seen the restart yet only transfers the segment.
    for (int i = 0; i < 10 && bed_.partition(topic)->last().replicas.size() < cluster_.ids().size(); ++i) {
      roll(topic, {});
    }
    const NodeId lost = leader(topic);
    cluster_.cut_power(lost, io::CrashModel::kLoseUnsynced);
    if (!has_one_node()) bed_.until([&] { return leader(topic) != lost; }, "a failover");
    restart(lost);
  }

  SimCluster cluster_{
      {.seed = seed(), .nodes = has_one_node() ? 1U : 3U, .shards = 1, .replication_factor = has_one_node() ? 1U : 3U}};
  Invariants invariants_{cluster_};
  Testbed bed_{cluster_, invariants_};
  TransactionalProducer producer_{cluster_, bed_.ledger, "id", protocol()};
  TransactionalProducer successor_{cluster_, bed_.ledger, "id", protocol()};
  KafkaClient& client_ = producer_.client();
  CommittedReader reader_{cluster_, bed_.ledger, kInputTopic};
  std::string disturbed_ = kInputTopic;
  std::vector<metadata::Command> held_;

 private:
  void disturb() {
    if (!bed_.violation().empty()) return;
    io::Random& random = cluster_.world().random();
    Disturbance kind = std::get<1>(GetParam());
    if (kind == Disturbance::kAnyOfThese) kind = static_cast<Disturbance>(random.below(std::to_underlying(kind)));
    if (kind == Disturbance::kRoll) roll(disturbed_);
    if (kind == Disturbance::kFailover || kind == Disturbance::kRestartOfOnlyNode) fail_over(disturbed_);
    if (kind != Disturbance::kStaleView) return;
    const NodeId stale = random.chance(0.5) ? leader(disturbed_) : other_than(leader(disturbed_));
    cluster_.node(stale)->freeze_view(std::chrono::milliseconds(100));
  }

  FaultyMetadata::Intercept intercept_;
};

}  // namespace walrus::sim
