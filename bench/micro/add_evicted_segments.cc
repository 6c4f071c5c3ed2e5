// For `./dev bench state`: gives an unwritten topic of a stopped, lone node as many evicted segments as years of
// tiering would. Their objects are not in the bucket.
//
//   add_evicted_segments <the node's raft/> <topic> <segments of each partition>
#include <fmt/core.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "io/posix_disk.h"
#include "metadata/service/stored_view.h"
#include "metadata/state/cluster_state.h"
#include "raft/snapshot.h"
#include "raft/vote.h"

namespace walrus {
namespace {

using metadata::Snapshot;

void add_segments(const Snapshot& state, std::uint64_t count, Snapshot::Topic& partition) {
  constexpr std::uint64_t kRecords = 1'000'000;
  constexpr std::uint64_t kBytes = 100'000'000;
  constexpr std::uint64_t kSpread = 0x9e3779b97f4a7c15;
  Snapshot::Segment open = partition.segments(0);
  partition.clear_segments();
  for (std::uint64_t id = 0; id < count; ++id) {
    Snapshot::Segment& segment = *partition.add_segments();
    segment.set_id(id);
    segment.set_base(id * kRecords);
    segment.set_end((id + 1) * kRecords);
    segment.set_epoch(state.version() + 1 + id);
    segment.set_state(std::to_underlying(metadata::SegmentState::kSealed));
    segment.set_leader(open.leader());
    segment.set_hash((id + 1) * kSpread);
    segment.set_bytes(kBytes);
    segment.set_latest_ms(1'700'000'000'000 + static_cast<std::int64_t>(id));
    segment.set_evicted(true);
    metadata::Upload& upload = *segment.mutable_upload();
    upload.set_timeline(state.backup().timeline());
    upload.set_partition(partition.id());
    upload.set_segment(id);
    upload.set_version(segment.epoch());
    upload.set_nonce(~segment.hash());
    upload.set_end(segment.end());
    upload.set_hash(segment.hash());
    upload.set_bytes(kBytes);
    upload.set_latest_ms(segment.latest_ms());
    upload.set_index_bytes(2'000);
    upload.set_index_crc(1);
    upload.set_objects(14);
    upload.set_recorded(segment.epoch() + 1);
  }
  open.set_id(count);
  open.set_base(count * kRecords);
  open.set_end(open.base());
  open.set_epoch(state.version() + 1 + count);
  *partition.add_segments() = open;
}

Status rewrite(const std::string& directory, const std::string& topic, std::uint64_t count) {
  io::PosixDisk disk;
  metadata::ClusterState before;
  WALRUS_ASSIGN(const auto gaps, metadata::salvage_stored_state(disk, directory, /*witness=*/"", before));
  if (!gaps.empty()) return fail(ErrorCode::kCorrupt, gaps.front());
  WALRUS_ASSIGN(const auto vote, raft::load_vote(disk, directory));
  const metadata::ViewPtr view = before.view();
  const metadata::TopicPtr found = view->find_topic(topic);
  if (!vote || !found || view->nodes().size() != 1) return fail(ErrorCode::kNotFound, "a lone node with this topic");
  Snapshot state;
  state.ParseFromString(before.snapshot());
  for (Snapshot::Topic& partition : *state.mutable_topics()) {
    if (view->find_partition(PartitionId(partition.id()))->topic == found) add_segments(state, count, partition);
  }
  state.set_version(state.version() + 1 + count);
  const metadata::NodeInfo& node = view->nodes().begin()->second;
  return raft::save_snapshot(disk, directory,
                             {.index = state.version(),
                              .term = vote->term,
                              .members_index = 1,
                              .members = {{node.raft_id, node.id, node.peer_address, raft::MemberRole::kVoter}},
                              .data = state.SerializeAsString()});
}

}  // namespace
}  // namespace walrus

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const walrus::Status done = arguments.size() == 3
                                  ? walrus::rewrite(arguments[0], arguments[1], std::stoull(arguments[2]))
                                  : walrus::fail(walrus::ErrorCode::kInvalidArgument, "directory, topic and count");
  if (!done) fmt::print(stderr, "{}\n", done.error().message());
  return done ? 0 : 1;
}
