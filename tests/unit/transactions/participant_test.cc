// A coordinator and the leader of one partition, whose log is a list of batches.
#include "transactions/participant.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/sim/sim_loop.h"
#include "storage/transaction_batch.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/fake_store.h"
#include "tests/fakes/fake_transport.h"
#include "transactions/coordinator.h"

namespace walrus::transactions {
namespace {

using namespace std::chrono_literals;

template <class T>
std::optional<ErrorCode> code_of(const Result<T>& result) {
  return result ? std::nullopt : std::optional(result.error().code);
}

class Transactions : public testing::Test {
 protected:
  struct Client {
    std::string name;
    metadata::ProducerEpoch producer = {};
    TransactionTicket ticket = {};

    Coordinator::Producer message() const { return metadata::producer_message(name, producer); }
    ProducerStamp stamp(std::uint32_t sequence = 0) const { return {producer.id, producer.epoch, sequence}; }
  };

  Transactions() {
    cluster_.add_node(NodeId(1));
    cluster_.raise_level();
    metadata::Command command;
    command.mutable_create_topic()->set_name("t");
    cluster_.apply(command);
    partition_ = cluster_.view()->find_partition("t");
    start_leader();
  }

  /// Starts a leader that knows nothing but the log and the metadata.
  void start_leader() {
    leader_.reset();
    producers_.reset();
    shard_.emplace(producers::Context{loop_, store_, leaders_view_, transport_, sealed_, NodeId(1)},
                   [](std::string_view) { return true; });
    producers_.emplace(*shard_, segment().key());
    leader_.emplace(loop_, leaders_view_, *producers_, leaders_proposer_,
                    Participant::Log{.partition = partition_->id,
                                     .epoch = partition_->last().epoch,
                                     .append = [this](std::string marker) { return append(std::move(marker)); },
                                     .high_watermark = [this] { return high_watermark_; },
                                     .last_stable_moved = [] {}});
  }
  testing_fakes::FakeSegment& segment() {
    return *store_.find(store_.open_segment({partition_->id, SegmentId(0)}, Offset(0)).value()->key());
  }
  Result<Offset> append(std::string batch) {
    if (!writable_) return fail(ErrorCode::kOverloaded);
    storage::set_base_offset(batch, Offset(log_.size()));
    WALRUS_TRY(segment().append(log_.emplace_back(std::move(batch))));
    return Offset(log_.size() - 1);
  }
  void follow() {
    leader_->follow();
    world_.run_for(1s);
    leader_->follow();
  }
  void replicate() {
    high_watermark_ = Offset(log_.size());
    leader_->on_high_watermark();
    follow();
  }
  std::uint64_t last_stable() { return leader_->watermarks(high_watermark_).last_stable.value(); }
  /// "b" for a batch, "C" and "A" for markers.
  std::string log() const {
    std::string letters;
    for (const SharedBytes& batch : log_) {
      const auto marker = storage::parse_marker(batch.view());
      letters += !marker ? "b" : marker->commit ? "C" : "A";
    }
    return letters;
  }
  metadata::PartitionTransactionsPtr listed() {
    return cluster_.view()->transactions().partitions.find(partition_->id);
  }

  template <class T>
  T await(const auto& start) {
    std::optional<T> result;
    start([&result](T value) { result = std::move(value); });
    world_.run_until([&] { return result.has_value(); }, 1min);
    return result.value();
  }
  Coordinator::Origin origin() { return {.connection = 1, .request = ++requests_, .connected_at = 1}; }
  Client init(const std::string& name) {
    Client client{name};
    client.producer = await<Result<metadata::ProducerEpoch>>([&](auto done) {
                        flows_.start(coordinator_.init(client.message(), false, 60'000, origin()), done);
                      }).value();
    return client;
  }
  Result<TransactionTicket> admit(const Client& client, bool adds) {
    return await<Coordinator::Tickets>(
               [&](auto done) { coordinator_.admit(client.message(), {partition_->id}, adds, done); })
        .at(0);
  }
  /// Writes as a client of transaction protocol v2.
  void write(Client& client) {
    client.ticket = admit(client, true).value();
    leader_->follow();
    ASSERT_TRUE(leader_->check(client.stamp(), client.ticket));
    storage::BatchBuilder builder;
    builder.add("x", 0);
    builder.set_producer(client.stamp());
    std::string batch = builder.finish(Offset());
    storage::BatchHeader header = *storage::parse_batch_header(batch);
    header.attributes |= storage::kTransactionalBit;
    storage::store_batch_header(batch, header);
    leader_->note(append(std::move(batch)).value());
  }
  void end(Client& client, bool commit, const std::optional<Coordinator::Origin>& v1 = {}) {
    client.producer = await<Result<metadata::ProducerEpoch>>([&](auto done) {
                        flows_.start(coordinator_.end(client.message(), commit, v1), done);
                      }).value();
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("shard");
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeMetadataClient coordinators_view_{cluster_, loop_};
  ChangeProposer coordinators_proposer_{loop_, coordinators_view_};
  Coordinator coordinator_{loop_, coordinators_view_, coordinators_proposer_};

  testing_fakes::FakeMetadataClient leaders_view_{cluster_, loop_};
  ChangeProposer leaders_proposer_{loop_, leaders_view_};
  testing_fakes::FakeStore store_;
  testing_fakes::FakeNetwork network_;
  testing_fakes::FakeTransport transport_{network_, NodeId(1), loop_};
  sealed::SealedReader sealed_{store_, leaders_view_, transport_, NodeId(1)};
  std::optional<producers::ShardProducers> shard_;
  std::optional<producers::PartitionProducers> producers_;
  std::optional<Participant> leader_;

  metadata::PartitionPtr partition_;
  std::vector<SharedBytes> log_;
  Offset high_watermark_;
  bool writable_ = true;
  std::uint64_t requests_ = 0;
  io::FlowSet flows_;
};

TEST_F(Transactions, ACommitIsVisibleBeforeItsMarkerIsOnAQuorumAndFinishedOnlyThen) {
  Client x = init("x");
  write(x);
  replicate();
  EXPECT_EQ(last_stable(), 0U);
  end(x, true);
  follow();
  EXPECT_EQ(log(), "bC");
  EXPECT_EQ(last_stable(), 1U);
  EXPECT_EQ(listed()->listed.size(), 1U);
  EXPECT_FALSE(leader_->settled());
  replicate();
  EXPECT_TRUE(listed()->listed.empty());
  EXPECT_TRUE(leader_->settled());
}

TEST_F(Transactions, AnAbortIsStableOnlyWhenTheMetadataHaveItsRange) {
  Client x = init("x");
  write(x);
  write(x);
  end(x, false);
  follow();
  leaders_view_.fail_proposals(Error{ErrorCode::kUnavailable, {}});
  replicate();
  EXPECT_EQ(last_stable(), 0U);
  leaders_view_.fail_proposals({});
  follow();
  follow();
  EXPECT_EQ(log(), "bbA") << "the report is repeated, not the marker";
  EXPECT_EQ(last_stable(), 3U);
  EXPECT_EQ(*listed()->aborts, (metadata::AbortEntries{{{x.producer.id, Offset(0), Offset(2)}}}));
}

TEST_F(Transactions, TheOldestOpenOneHoldsTheLastStableOffset) {
  Client x = init("x");
  Client y = init("y");
  Client z = init("z");
  for (Client* client : {&x, &y, &z}) write(*client);
  end(y, true);
  follow();
  replicate();
  EXPECT_EQ(last_stable(), 0U);
  EXPECT_EQ(leader_->oldest_unstable(), "x");
  end(x, true);
  follow();
  EXPECT_EQ(last_stable(), 2U);
  EXPECT_EQ(leader_->oldest_unstable(), "z");
}

TEST_F(Transactions, ABatchJoinsOnlyTheOpenTransactionOfItsTicket) {
  Client x = init("x");
  x.ticket = admit(x, true).value();
  leader_->follow();
  EXPECT_EQ(code_of(leader_->check(x.stamp(1), x.ticket)), ErrorCode::kOutOfSequence);
  write(x);
  EXPECT_EQ(code_of(leader_->check(x.stamp(1), {})), ErrorCode::kInvalidTransactionState) << "it has no ticket";
  const Client late = x;
  end(x, true);
  write(x);
  EXPECT_EQ(code_of(leader_->check(late.stamp(1), late.ticket)), ErrorCode::kInvalidTransactionState);
  EXPECT_EQ(code_of(leader_->check(late.stamp(1), x.ticket)), ErrorCode::kInvalidTransactionState) << "an old epoch";
  EXPECT_EQ(log(), "bCb");
}

TEST_F(Transactions, ALeaderWhoseViewLagsAsksForARetry) {
  Client x = init("x");
  write(x);
  Client y = init("y");
  leaders_view_.hold_back(true);
  y.ticket = admit(y, true).value();
  leader_->follow();
  EXPECT_EQ(code_of(leader_->check(y.stamp(), y.ticket)), ErrorCode::kUnavailable);
  leaders_view_.hold_back(false);
  leader_->follow();
  EXPECT_TRUE(leader_->check(y.stamp(), y.ticket));
}

TEST_F(Transactions, NoBatchOvertakesAMarkerThatCouldNotBeAppended) {
  Client x = init("x");
  write(x);
  end(x, false);
  writable_ = false;
  x.ticket = admit(x, true).value();
  follow();
  EXPECT_EQ(code_of(leader_->check(x.stamp(), x.ticket)), ErrorCode::kUnavailable);
  writable_ = true;
  write(x);
  EXPECT_EQ(log(), "bAb");
}

TEST_F(Transactions, ANewLeaderReadsWhereTheyLieAndWritesOnlyTheMissingMarkers) {
  Client x = init("x");
  Client y = init("y");
  Client z = init("z");
  for (Client* client : {&x, &y, &z}) write(*client);
  end(x, false);
  follow();
  end(y, true);
  segment().refuse_reads(fail(ErrorCode::kUnavailable));
  start_leader();
  replicate();
  EXPECT_FALSE(leader_->knows_last_stable());
  EXPECT_EQ(last_stable(), 0U);
  segment().refuse_reads({});
  follow();
  replicate();
  EXPECT_TRUE(leader_->knows_last_stable());
  EXPECT_EQ(log(), "bbbAC");
  EXPECT_EQ(last_stable(), 2U);
  EXPECT_EQ(*listed()->aborts, (metadata::AbortEntries{{{x.producer.id, Offset(0), Offset(3)}}}));
}

TEST_F(Transactions, ALeaderThatWasReplacedActsOnNoLaterDecision) {
  Client x = init("x");
  write(x);
  replicate();
  metadata::Command command;
  command.mutable_seal_and_open()->set_topic_id(partition_->id.value());
  command.mutable_seal_and_open()->set_epoch(partition_->last().epoch.value());
  command.mutable_seal_and_open()->set_end(1);
  command.mutable_seal_and_open()->add_holders(1);
  ASSERT_TRUE(cluster_.apply(command).status);
  end(x, true);
  follow();
  EXPECT_EQ(log(), "b");
  EXPECT_EQ(last_stable(), 0U);
}

TEST_F(Transactions, InProtocolV1APartitionIsAddedFirstAndOnlyAfterItsLastMarker) {
  Client x = init("x");
  const auto add = [&] {
    return await<Status>(
        [&](auto done) { flows_.start(coordinator_.add_partitions(x.message(), {partition_->id}, origin()), done); });
  };
  EXPECT_EQ(code_of(admit(x, false)), ErrorCode::kInvalidTransactionState);
  ASSERT_TRUE(add());
  EXPECT_TRUE(admit(x, false));
  end(x, true, origin());
  EXPECT_EQ(code_of(add()), ErrorCode::kOverloaded);
  follow();
  replicate();
  EXPECT_TRUE(add());
}

TEST_F(Transactions, ACoordinatorWhoseViewLagsCatchesUpBeforeItRefuses) {
  const Client x = init("x");
  coordinators_view_.hold_back(true);
  metadata::Command command;
  auto& change = *command.mutable_change_transactions()->add_changes();
  *change.mutable_producer() = x.message();
  change.mutable_add()->add_partitions(partition_->id.value());
  cluster_.apply(command);
  EXPECT_TRUE(admit(x, false));
}

TEST_F(Transactions, ANewInstanceAbortsAndFencesTheOldOne) {
  Client old = init("x");
  write(old);
  init("x");
  follow();
  EXPECT_EQ(log(), "bA");
  EXPECT_EQ(code_of(admit(old, true)), ErrorCode::kProducerFenced);
}

}  // namespace
}  // namespace walrus::transactions
