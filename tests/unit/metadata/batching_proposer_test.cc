// The batching proposer with a Raft leader that responds when the test says so.
#include "metadata/batching_proposer.h"

#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::metadata {
namespace {

/// The outcome is the detail of a change's result, or says why there is none.
struct NamedChanges {
  using Change = CommitOffsets::Change;
  using Outcome = std::string;
  static constexpr std::size_t kCommandsInFlight = 2;
  static constexpr std::size_t kChangesInCommand = 3;
  static constexpr std::size_t kMaxQueuedBytes = 2 * limits::kMaxCommandBytes;
  static constexpr bool kResultsOfSuccess = true;

  static void add(Command& command, const Change& change) { *command.mutable_commit_offsets()->add_changes() = change; }
  static std::string outcome(const View&, const Change&, const Result<Applied>& applied,
                             const ChangeResults::Result* result) {
    if (!applied) return "failed";
    return result != nullptr ? result->detail() : "no result";
  }
};

struct HeldProposals : testing_fakes::FakeMetadataClient {
  using FakeMetadataClient::FakeMetadataClient;
  void propose(Command command, ProposeDone done) override { held.emplace_back(std::move(command), std::move(done)); }
  std::deque<std::pair<Command, ProposeDone>> held;
};

class BatchedChanges : public testing::Test {
 protected:
  using Names = std::vector<std::string>;
  using Sizes = std::vector<int>;

  void propose(const Names& names, bool later = false) {
    for (const std::string& name : names) {
      NamedChanges::Change change;
      change.set_group(name);
      const auto note = [this](std::string outcome) { outcomes_.push_back(std::move(outcome)); };
      later ? proposer_.propose_later(change, note) : proposer_.propose(change, note);
    }
  }
  /// The changes in each command that is in flight after `time`.
  Sizes in_flight(io::Duration time = std::chrono::milliseconds(1)) {
    world_.run_for(time);
    Sizes sizes;
    for (const auto& [command, done] : raft_.held) sizes.push_back(command.commit_offsets().changes_size());
    return sizes;
  }
  /// Responds to the oldest command, with the name of each change as its result.
  void respond(bool lacks_one = false) {
    auto [command, done] = std::move(raft_.held.front());
    raft_.held.pop_front();
    ChangeResults results;
    for (const auto& change : command.commit_offsets().changes()) results.add_results()->set_detail(change.group());
    if (lacks_one) results.mutable_results()->RemoveLast();
    done(Applied{.version = 1, .status = {}, .results = results.SerializeAsString()});
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::FakeMetadata state_;
  HeldProposals raft_{state_, loop_};
  BatchingProposer<NamedChanges> proposer_{loop_, raft_};
  Names outcomes_;
};

TEST_F(BatchedChanges, ShareCommandsAndGetTheirOwnResults) {
  const Names names{"a", "b", "c", "d", "e", "f", "g"};
  propose(names);
  ASSERT_EQ(in_flight(), (Sizes{3, 3}));
  respond();
  ASSERT_EQ(in_flight(), (Sizes{3, 1}));
  respond();
  respond();
  EXPECT_EQ(outcomes_, names);
  EXPECT_EQ(proposer_.queued_bytes(), 0U);
}

TEST_F(BatchedChanges, GetNoResultWhenTheResultsDoNotMatchThem) {
  propose({"a", "b"});
  ASSERT_EQ(in_flight(), Sizes{2});
  respond(true);
  EXPECT_EQ(outcomes_, Names(2, "no result"));
}

TEST_F(BatchedChanges, AreBoundedInACommandAndInTheQueue) {
  propose(Names(4, std::string(limits::kMaxCommandBytes / 2, 'x')));
  EXPECT_TRUE(outcomes_.empty());
  EXPECT_EQ(in_flight(), (Sizes{1, 1}));
  EXPECT_EQ(outcomes_, Names{"failed"});
}

TEST_F(BatchedChanges, ThatCanWaitJoinTheNextCommandOrCauseOneLater) {
  propose({"a"}, true);
  EXPECT_EQ(in_flight(), Sizes());
  propose({"b"});
  EXPECT_EQ(in_flight(), Sizes{2});
  propose({"c"}, true);
  EXPECT_EQ(in_flight(), Sizes{2});
  EXPECT_EQ(in_flight(std::chrono::milliseconds(10)), (Sizes{2, 1}));
}

}  // namespace
}  // namespace walrus::metadata
