// Each operation on a sealed segment against each place where the segment can be. Node 1 asks.
#include "sealed/sealed_reader.h"

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "io/message.h"
#include "io/sim/sim_loop.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "storage/record_batch.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/fake_store.h"
#include "tests/fakes/fake_transport.h"

namespace walrus::sealed {
namespace {

constexpr NodeId kSelf{1};
constexpr Offset kWanted{1};  // one of the three records, each in its own batch
constexpr std::int64_t kWantedMs = 1'001;

SharedBytes batch_at(Offset offset) {
  storage::BatchBuilder builder;
  builder.add("record", 1'000 + static_cast<std::int64_t>(offset.value()));
  return builder.finish_shared(offset);
}

enum class Holder { kIntact, kShort, kSilent, kDown };  // kSilent: not known to be down yet
enum class Upload { kNothing, kPart, kWhole, kUnreachable, kNotConfigured };

struct Case {
  std::string name;
  std::map<std::uint64_t, Holder> holders;  // node 3 is in the rack of node 1
  Upload upload;
  std::string asked;  // the other nodes and the bucket, in order
  std::string error = {};
  ErrorCode code = ErrorCode::kUnavailable;
};

std::ostream& operator<<(std::ostream& out, const Case& one) { return out << one.name; }

std::vector<Case> cases() {
  using enum Holder;
  using enum Upload;
  const std::string no_answer = "no node that holds the segment answers";
  return {
      {"here", {{1, kIntact}, {2, kIntact}}, kWhole, ""},
      {"on_a_peer", {{2, kIntact}}, kWhole, "2"},
      {"in_two_racks", {{2, kIntact}, {3, kIntact}}, kNothing, "3"},
      {"down_in_this_rack", {{2, kIntact}, {3, kDown}}, kNothing, "2"},
      {"silent_in_this_rack", {{2, kIntact}, {3, kSilent}}, kNothing, "32"},
      {"damaged_here", {{1, kShort}, {2, kIntact}}, kNothing, "2"},
      {"damaged_here_and_uploaded", {{1, kShort}}, kWhole, "B"},
      {"evicted", {}, kWhole, "B"},
      {"down_and_uploaded", {{2, kDown}}, kWhole, "B"},
      {"silent_or_down_and_uploaded", {{2, kSilent}, {3, kDown}}, kWhole, "2B"},
      {"down", {{2, kDown}}, kNothing, "2", no_answer},
      {"down_and_partly_uploaded", {{2, kDown}}, kPart, "2", no_answer},
      {"down_without_a_bucket_here", {{2, kDown}}, kNotConfigured, "2", no_answer},
      {"damaged_or_down", {{2, kShort}, {3, kDown}}, kNothing, "23", no_answer},
      {"damaged_and_the_bucket_fails", {{2, kShort}}, kUnreachable, "2B", "the bucket fails"},
      {"evicted_without_a_bucket_here", {}, kNotConfigured, "", "this node has no --bucket"},
      {"damaged_everywhere", {{1, kShort}, {2, kShort}}, kNothing, "2", "every copy is damaged", ErrorCode::kCorrupt},
      {"damaged_and_only_here", {{1, kShort}}, kNothing, "", "the file here ends at 0", ErrorCode::kCorrupt},
      {"lost", {}, kNothing, "", "is lost", ErrorCode::kCorrupt},
  };
}

struct Bucket : ColdSource {
  Bucket(std::string& log, Status outcome) : asked(log), status(std::move(outcome)) {}

  void read(PartitionId, const metadata::SegmentInfo&, Offset from, std::size_t, storage::BatchesDone done) override {
    asked += 'B';
    status ? done(storage::Batches{batch_at(from)}) : done(fail(status.error()));
  }
  io::Flow<Result<SharedBytes>> read_producers(std::shared_ptr<const metadata::Upload>) override {
    co_return fail(ErrorCode::kCorrupt);
  }
  bool must_wait(const metadata::SegmentInfo&, Offset, io::Task) override { return false; }
  void find_time(const metadata::SegmentInfo&, std::int64_t timestamp_ms, storage::OffsetDone done) override {
    asked += 'B';
    status ? done(Offset(static_cast<std::uint64_t>(timestamp_ms - 1'000))) : done(fail(status.error()));
  }

  std::string& asked;
  Status status;
};

struct Node {
  Node(io::Loop& loop, testing_fakes::FakeMetadata& state, testing_fakes::FakeNetwork& network, NodeId id)
      : client(state, loop), transport(network, id, loop), reader(store, client, transport, id) {}

  void serve(PartitionId partition, const metadata::SegmentInfo& segment, const io::Message& message, io::Reply reply) {
    if (const auto fetch = io::parse_header<peer::Fetch>(message, peer::FETCH)) {
      return reader.read_local(
          partition, segment, Offset(fetch->from()), fetch->max_bytes(),
          [reply = std::move(reply)](const Result<storage::Batches>& read) mutable {
            if (!read) return reply(fail(read.error()));
            reply(io::Message{.type = peer::FETCH_REPLY, .header = {}, .body = replication::join_batches(*read)});
          });
    }
    reader.find_time_local(partition, segment, io::parse_header<peer::Locate>(message, peer::LOCATE)->timestamp_ms(),
                           [reply = std::move(reply)](const Result<Offset>& found) mutable {
                             if (!found) return reply(fail(found.error()));
                             peer::LocateReply located;
                             located.set_offset(found->value());
                             reply(io::make_message(peer::LOCATE_REPLY, located));
                           });
  }

  testing_fakes::FakeStore store;
  testing_fakes::FakeMetadataClient client;
  testing_fakes::FakeTransport transport;
  SealedReader reader;
};

class SealedSegment : public testing::TestWithParam<Case> {
 protected:
  SealedSegment() {
    for (std::uint64_t id = 1; id <= 3; ++id) state_.add_node(NodeId(id));
    state_.raise_level();
    for (std::uint64_t id = 1; id <= 3; ++id) {
      metadata::Command command;
      address(*command.mutable_set_listener(), id).set_rack(id == 2 ? "far" : "near");
      EXPECT_TRUE(state_.apply(command).status);
      nodes_.try_emplace(id, loop_, state_, network_, NodeId(id));
    }
    for (const auto& [id, holder] : GetParam().holders) add_holder(id, holder);
    if (GetParam().upload != Upload::kNotConfigured) reader().set_cold_source(&bucket_);
    if (GetParam().upload == Upload::kNothing) return;
    metadata::Upload upload;
    upload.set_end(GetParam().upload == Upload::kPart ? 2 : 3);
    segment_.upload = std::make_shared<const metadata::Upload>(upload);
    segment_.evicted = segment_.replicas.empty();
  }

  template <class Message>
  static Message& address(Message& command, std::uint64_t id) {
    command.set_node_id(id);
    command.set_disk_id(metadata::uuid_bytes(Uuid(id, id)));
    return command;
  }

  void add_holder(std::uint64_t id, Holder holder) {
    segment_.replicas.emplace_back(id);
    Node& node = nodes_.at(id);
    storage::Segment* const replica = *node.store.open_segment({partition_.id, segment_.id}, segment_.base);
    for (std::uint64_t offset = 0; offset < 3 && holder != Holder::kShort; ++offset) {
      EXPECT_TRUE(replica->append(batch_at(Offset(offset))));
    }
    node.transport.set_handler([this, &node, id, holder](NodeId, const io::Message& message, io::Reply reply) {
      asked_ += std::to_string(id);
      if (holder == Holder::kSilent || holder == Holder::kDown) return reply(fail(ErrorCode::kOutcomeUnknown));
      node.serve(partition_.id, segment_, message, std::move(reply));
    });
    if (holder != Holder::kDown) return;
    metadata::Command command;
    address(*command.mutable_set_node_state(), id).set_state(static_cast<std::uint32_t>(metadata::NodeState::kDown));
    EXPECT_TRUE(state_.apply(command).status);
  }

  SealedReader& reader() { return nodes_.at(kSelf.value()).reader; }
  storage::OffsetDone note_offset() {
    return [this](Result<Offset> found) { results_.push_back(std::move(found)); };
  }
  storage::BatchesDone note_batch() {
    return [this](const Result<storage::Batches>& read) {
      note_offset()(read ? Result<Offset>(storage::parse_batch_header(read->at(0).view())->base_offset)
                         : fail(read.error()));
    };
  }
  void expect_outcome() {
    world_.run_for(std::chrono::seconds(1));
    EXPECT_EQ(asked_, GetParam().asked);
    ASSERT_EQ(results_.size(), 1U);
    const Result<Offset>& result = results_.front();
    ASSERT_EQ(result.has_value(), GetParam().error.empty());
    if (result) {
      EXPECT_EQ(*result, kWanted);
    } else {
      EXPECT_EQ(result.error().code, GetParam().code);
      EXPECT_TRUE(result.error().detail.contains(GetParam().error)) << result.error().detail;
    }
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("nodes");
  testing_fakes::FakeMetadata state_;
  testing_fakes::FakeNetwork network_;
  std::map<std::uint64_t, Node> nodes_;
  std::string asked_;
  Bucket bucket_{asked_, GetParam().upload == Upload::kUnreachable
                             ? Status(fail(ErrorCode::kUnavailable, "the bucket fails"))
                             : Status()};
  const metadata::PartitionInfo partition_{.id = PartitionId(100), .name = "logs"};
  metadata::SegmentInfo segment_ = [] {
    metadata::SegmentInfo sealed;
    sealed.end = Offset(3);
    sealed.state = metadata::SegmentState::kSealed;
    return sealed;
  }();
  std::vector<Result<Offset>> results_;
};

TEST_P(SealedSegment, IsReadFromItsSourcesInTurn) {
  reader().read_sealed(partition_, segment_, kWanted, 1, note_batch());
  expect_outcome();
}

TEST_P(SealedSegment, IsReadCommittedFromTheSameSources) {
  reader().read_committed(partition_, segment_, kWanted, 1, note_batch(), io::DiskClass::kCleaning);
  expect_outcome();
}

TEST_P(SealedSegment, IsSearchedByTimeInTheSameSources) {
  reader().find_time(partition_, segment_, kWantedMs, note_offset());
  expect_outcome();
}

TEST_P(SealedSegment, IsColdIfNoNodeIsAskedBeforeTheBucket) {
  const Case& place = GetParam();
  const bool only_uploaded = place.holders.empty() && place.upload != Upload::kNothing;
  EXPECT_EQ(reader().is_cold(segment_),
            only_uploaded || (place.asked == "B" && !place.holders.contains(kSelf.value())));
}

INSTANTIATE_TEST_SUITE_P(Places, SealedSegment, testing::ValuesIn(cases()),
                         [](const auto& one) { return one.param.name; });

}  // namespace
}  // namespace walrus::sealed
