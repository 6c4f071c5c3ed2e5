// The state machine of transactions, and the index of aborted ones that grows out of it.
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "io/sim/sim_loop.h"
#include "metadata/state/budget.h"
#include "metadata/state/change_results.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/partitions/sealing.h"
#include "sealed/abort_index.h"
#include "storage/transaction_batch.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/test_seed.h"
#include "tests/golden/read_golden.h"

namespace walrus::metadata {
namespace {

class TransactionState : public testing::Test {
 protected:
  using Change = ChangeTransactions::Change;

  TransactionState() {
    cluster_.add_node(NodeId(1));
    a_ = create("a");
    b_ = create("b");
    Command open;
    open.mutable_open_consumer_group()->set_group("g");
    open.mutable_open_consumer_group()->set_node_id(1);
    cluster_.apply(open);
  }
  PartitionId create(const std::string& name) {
    Command command;
    command.mutable_create_topic()->set_name(name);
    cluster_.apply(command);
    return cluster_.view()->find_partition(name)->id;
  }
  std::shared_ptr<const TransactionalId> id(const std::string& name) {
    return cluster_.view()->transactions().ids.find(name);
  }
  PartitionTransactionsPtr in(PartitionId partition) {
    return cluster_.view()->transactions().partitions.find(partition);
  }
  ConsumerGroupPtr group() { return find_consumer_group(*cluster_.view(), "g"); }

  /// A change by the current producer of the transactional id `name`.
  Change by(const std::string& name) {
    Change change;
    *change.mutable_producer() = producer_message(name, id(name) ? id(name)->producer : ProducerEpoch());
    return change;
  }
  Status apply(const Change& change) {
    Command command;
    *command.mutable_change_transactions()->add_changes() = change;
    ChangeResults results;
    results.ParseFromString(cluster_.apply(command).results);
    return status_of(results.results(0));
  }
  Status init(Change change, bool resumes = false) {
    change.mutable_init()->set_resumes(resumes);
    return apply(change);
  }
  Status add(Change change, PartitionId partition) {
    change.mutable_add()->add_partitions(partition.value());
    return apply(change);
  }
  Status end(Change change, bool commit, bool v2 = true) {
    change.mutable_end()->set_commit(commit);
    change.mutable_end()->set_raises_epoch(v2);
    return apply(change);
  }
  Status mark(PartitionId partition, std::uint64_t serial, const AbortedRange& range, const AbortEntries& stored = {}) {
    Change change;
    change.mutable_producer()->set_id(range.producer.value());
    auto& marked = *change.mutable_marked();
    marked.set_serial(serial);
    marked.set_partition(partition.value());
    marked.set_first(range.first.value());
    marked.set_marker(range.marker.value());
    for (const AbortEntry& entry : stored) entry.write(*marked.add_stored());
    return apply(change);
  }
  /// Commits the offset in the transaction of `name`, if there is one.
  Status commit_offset(const std::string& name, std::uint64_t offset) {
    Command command;
    auto& change = *command.mutable_commit_offsets()->add_changes();
    change.set_group("g");
    change.set_epoch(group()->epoch.value());
    change.add_positions()->set_log(a_.value());
    change.mutable_positions(0)->set_offset(offset);
    if (!name.empty()) *change.mutable_transaction() = by(name).producer();
    change.set_adds_group(true);
    return cluster_.apply(command).status;
  }
  void random_change(std::mt19937_64& random);

  testing_fakes::FakeMetadata cluster_;
  PartitionId a_;
  PartitionId b_;
};

TEST_F(TransactionState, OfTwoOffsetsTheOneThatArrivedLaterStays) {
  ASSERT_TRUE(init(by("x")) && init(by("y")) && commit_offset("x", 1) && commit_offset("y", 2));
  EXPECT_EQ(group()->positions.find(a_), nullptr);
  ASSERT_TRUE(end(by("y"), true) && end(by("x"), true));
  EXPECT_EQ(group()->positions.find(a_)->offset, Offset(2));
  ASSERT_TRUE(commit_offset("x", 3) && commit_offset("y", 4) && end(by("x"), true));
  EXPECT_TRUE(group()->is_pending(a_));
  ASSERT_TRUE(end(by("y"), false));
  EXPECT_EQ(group()->positions.find(a_)->offset, Offset(3));
  ASSERT_TRUE(commit_offset("x", 5) && commit_offset("", 6) && end(by("x"), true));
  EXPECT_EQ(group()->positions.find(a_)->offset, Offset(6));
}

TEST_F(TransactionState, AFencedProducerCannotResume) {
  ASSERT_TRUE(init(by("x")));
  const Change zombie = by("x");
  ASSERT_TRUE(add(zombie, a_) && init(by("x")));
  EXPECT_EQ(id("x")->state_name(), "PrepareAbort");
  for (const Status& refused : {init(zombie, true), end(zombie, true), end(zombie, false), add(zombie, b_)}) {
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::kProducerFenced);
  }
}

TEST_F(TransactionState, NoAbortedRangeCoversOffsetsThatAreGivenAgainAfterALoss) {
  ASSERT_TRUE(init(by("x")));
  const ProducerId producer = id("x")->producer.id;
  for (std::uint64_t serial = 1; serial <= 3; ++serial) {
    ASSERT_TRUE(add(by("x"), a_) && end(by("x"), false));
    ASSERT_TRUE(mark(a_, serial, {producer, Offset(10 * serial), Offset(10 * serial + 5)}));
  }
  const Applied begun = cluster_.apply(begin_seal_losing_data(*cluster_.view(), *cluster_.view()->find_partition(a_)));
  Command command;
  CompleteSealAndOpen& seal = *command.mutable_complete_seal_and_open();
  seal.set_topic_id(a_.value());
  seal.set_seal_epoch(begun.version);
  seal.set_end(23);
  seal.add_holders(1);
  ASSERT_TRUE(cluster_.apply(command).status);
  EXPECT_EQ(*in(a_)->aborts,
            (AbortEntries{{{producer, Offset(10), Offset(15)}}, {{producer, Offset(20), Offset(22)}}}));
}

TEST_F(TransactionState, TransactionsThatWaitForMarkersAreBounded) {
  ASSERT_TRUE(init(by("x")));
  for (std::size_t i = 0; i < limits::kMaxUnfinishedTransactions; ++i) {
    ASSERT_TRUE(add(by("x"), a_) && end(by("x"), true));
  }
  const Status refused = add(by("x"), b_);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::kOverloaded);
  EXPECT_TRUE(mark(a_, 1, {id("x")->producer.id}) && add(by("x"), b_));
}

TEST_F(TransactionState, AtTheLimitOfIdsIdleOnesAreForgottenAndBusyOnesStay) {
  ASSERT_TRUE(init(by("busy")) && add(by("busy"), a_) && init(by("idle")));
  for (std::size_t number = 0; number < kFormerMaxTransactionalIds + 2 * kIdsOfACommand;) {
    Command command;
    for (std::size_t i = 0; i < kIdsOfACommand; ++i) {
      Change& change = *command.mutable_change_transactions()->add_changes();
      change.mutable_producer()->set_transactional_id(std::to_string(number++));
      change.mutable_init();
    }
    cluster_.apply(command);
  }
  EXPECT_EQ(cluster_.view()->transactions().ids.size, kFormerMaxTransactionalIds);
  EXPECT_TRUE(id("busy"));
  EXPECT_FALSE(id("idle"));
}

void TransactionState::random_change(std::mt19937_64& random) {
  const std::string name = std::to_string(random() % 3);
  const PartitionId partition = random() % 2 == 0 ? a_ : b_;
  const std::uint64_t choice = random() % 20;
  const bool either = random() % 2 == 0;
  if (choice < 2) return (void)init(by(name), either);
  if (choice < 8) return (void)add(by(name), partition);
  if (choice < 11) return (void)commit_offset(either ? name : "", random() % 100);
  if (choice < 15) return (void)end(by(name), either, random() % 2 == 0);
  if (const auto there = in(partition); choice < 19 && there && !there->listed.empty()) {
    const ListedTransaction& listed = there->listed[random() % there->listed.size()];
    EXPECT_EQ(mark(partition, listed.serial, {listed.producer.id}).has_value(), !listed.open());
    return;
  }
  Command command;
  command.mutable_delete_topic()->set_topic_id(a_.value());
  cluster_.apply(command);
  a_ = create("a");
}

TEST_F(TransactionState, RandomChangesKeepItsInvariantsAndSurviveASnapshot) {
  std::mt19937_64 random(test_seed());
  for (int step = 0; step < 1'000; ++step) {
    const auto published = in(b_);
    const auto listed = published ? published->listed : std::vector<ListedTransaction>();
    random_change(random);
    ASSERT_TRUE(!published || published->listed == listed) << "a published view has changed";
    ASSERT_EQ(cluster_.state().broken_invariant(), "");
    ClusterState restored;
    ASSERT_TRUE(restored.restore(cluster_.state().snapshot()));
    ASSERT_EQ(restored.snapshot(), cluster_.state().snapshot());
  }
}

TEST_F(TransactionState, TheAbortIndexFindsEveryRangeWhileItsRootStaysSmall) {
  std::mt19937_64 random(test_seed());
  std::map<Offset, std::string> appendixes;
  AbortedRanges all;
  ASSERT_TRUE(init(by("x")));
  for (std::uint64_t serial = 1; serial <= 2'500; ++serial) {
    ASSERT_TRUE(add(by("x"), a_) && end(by("x"), false, false));
    const std::uint64_t marker = 10 * serial;
    all.push_back(
        {id("x")->producer.id, Offset(marker - 1 - random() % (serial % 100 == 0 ? marker : 9)), Offset(marker)});
    const AbortEntries stored = sealed::entries_to_store(*in(a_)->aborts);
    appendixes[Offset(marker)] = sealed::encode_abort_entries(stored);
    const bool leader_lost = serial % 7 == 0;  // the next leader does not know what the marker has stored
    ASSERT_TRUE(mark(a_, serial, all.back(), leader_lost ? AbortEntries() : stored));
    ASSERT_LT(in(a_)->aborts->size(), 3 * sealed::kAbortIndexFanout);
  }
  io::SimWorld world(1);
  testing_fakes::FakeMetadataClient client(cluster_, world.make_loop("reader"));
  const auto batch_at = [&](Offset offset) {
    std::string batch = storage::marker_batch({.appendix = appendixes[offset]}, 0);
    storage::set_base_offset(batch, offset);
    return SharedBytes(std::move(batch));
  };
  bool readable = false;
  sealed::AbortIndex index(client, [&](const PartitionInfo&, Offset offset, storage::BatchesDone done) {
    readable ? done(storage::Batches{batch_at(offset)}) : done(fail(ErrorCode::kUnavailable));
  });
  const auto find = [&](Offset first, Offset last) {
    Result<AbortedRanges> found;
    index.find(a_, {batch_at(first), batch_at(last)}, 0,
               [&](Result<AbortedRanges> result) { found = std::move(result); });
    return found;
  };
  EXPECT_FALSE(find(Offset(0), Offset(50))) << "a marker that cannot be read is an error, not an empty list";
  readable = true;
  for (int i = 0; i < 200; ++i) {
    const Offset first(random() % 25'000);
    const Offset last = first + random() % 500;
    AbortedRanges expected = all;
    std::erase_if(expected, [&](const AbortedRange& range) { return range.marker < first || range.first > last; });
    ASSERT_EQ(find(first, last).value(), expected);
  }
}

TEST(TransactionMarker, HasItsGoldenBytes) {
  const AbortEntries entries = {{{ProducerId(5), Offset(10), Offset(12)}}, {{ProducerId(), Offset(1), Offset(8)}, 1}};
  const std::string appendix = sealed::encode_abort_entries(entries);
  const std::string golden = read_golden("storage/abort_marker");
  EXPECT_EQ(storage::marker_batch({.producer = ProducerId(7), .epoch = 3, .serial = 9, .appendix = appendix},
                                  1'700'000'000'000),
            golden);
  const storage::Marker read = storage::parse_marker(golden).value();
  EXPECT_EQ(read.serial, 9U);
  EXPECT_EQ(sealed::decode_abort_entries(read.appendix).value(), entries);
}

}  // namespace
}  // namespace walrus::metadata
