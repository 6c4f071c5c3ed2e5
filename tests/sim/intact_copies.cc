#include "tests/sim/intact_copies.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "io/random.h"
#include "storage/record_batch.h"
#include "storage/recovery/recovery.h"
#include "storage/segment/content_hash.h"
#include "tests/sim/file_faults.h"

namespace walrus::sim {
namespace {

/// The leader epoch of a batch has no checksum, and no reader gets the stored one. So it may differ.
constexpr std::size_t kLeaderEpochAt = 12;
constexpr std::size_t kAfterLeaderEpoch = 16;

}  // namespace

const metadata::SegmentInfo* IntactCopies::find(const metadata::View& view, storage::SegmentKey key) const {
  const metadata::PartitionPtr partition = view.find_partition(key.partition);
  return partition && !partition->has_left_nodes(key.segment) ? partition->find(key.segment) : nullptr;
}

/// The hash in the metadata is that of what was committed: History::seal() checks it.
bool IntactCopies::learn_content(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                                 NodeId from) {
  const storage::SegmentKey key{partition.id, segment.id};
  if (damaged_.contains(key)) return is_in_file(from, key);
  Content content{.name = fmt::format("{} segment {}", partition.name, segment.id), .batches = {}};
  const std::string file = cluster_.disk(from).durable_content(file_of(key));
  std::uint64_t hash = 0;
  for (Offset next = segment.base; next < segment.end;) {
    const auto header = storage::parse_batch_header(std::string_view(file).substr(content.bytes));
    if (!header || header->base_offset != next) return false;
    content.batches.push_back(file.substr(content.bytes, header->size));
    if (!storage::check_batch(content.batches.back())) return false;
    content.bytes += header->size;
    hash = storage::extend_hash(hash, *header);
    next = header->end_offset();
  }
  if (content.bytes == 0 || hash != segment.hash) return false;
  damaged_.emplace(key, std::move(content));
  return true;
}

bool IntactCopies::is_in_file(NodeId node, storage::SegmentKey key) const {
  const std::string file = cluster_.disk(node).durable_content(file_of(key));
  std::string_view rest = file;
  for (const std::string_view batch : damaged_.at(key).batches) {
    if (rest.size() < batch.size() || !rest.starts_with(batch.substr(0, kLeaderEpochAt))) return false;
    if (!rest.substr(kAfterLeaderEpoch).starts_with(batch.substr(kAfterLeaderEpoch))) return false;
    rest.remove_prefix(batch.size());
  }
  return true;
}

bool IntactCopies::is_on_disk(NodeId node, storage::SegmentKey key) const {
  io::SimDisk& disk = cluster_.disk(node);
  std::string all = disk.durable_content(file_of(key));
  for (const std::uint64_t shard : storage::list_wals(disk, "/node").value_or(std::vector<std::uint64_t>())) {
    const std::string directory = log_of(static_cast<std::uint32_t>(shard));
    for (const std::string& name : disk.list(directory).value_or(std::vector<std::string>())) {
      all += disk.durable_content(directory + "/" + name);
    }
  }
  return std::ranges::all_of(damaged_.at(key).batches,
                             [&](std::string_view batch) { return all.contains(batch.substr(kAfterLeaderEpoch)); });
}

std::string IntactCopies::damage_some_segment(std::uint64_t choice, NodeId bad_disk) {
  io::Random random(choice);
  const metadata::ViewPtr view = cluster_.newest_view();
  std::vector<std::pair<metadata::PartitionPtr, const metadata::SegmentInfo*>> sealed;
  for (const metadata::PartitionPtr& partition : backup::all_partitions(*view)) {
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (segment.sealed() && segment.replicas.size() > 1) sealed.emplace_back(partition, &segment);
    }
  }
  constexpr int kDraws = 20;
  for (int draw = 0; draw < kDraws && !sealed.empty(); ++draw) {
    const auto& [partition, segment] = sealed[random.below(sealed.size())];
    const NodeId spared = segment->replicas[random.below(segment->replicas.size())];
    if (spared == bad_disk || !learn_content(*partition, *segment, spared)) continue;
    const storage::SegmentKey key{partition->id, segment->id};
    std::string done;
    for (const NodeId node : segment->replicas) {
      if (node == spared || !is_in_file(node, key) || random.chance(0.25)) continue;
      const FileFault fault = draw_file_fault(random);
      if (!damage_at(cluster_.disk(node), file_of(key), fault, random.below(damaged_.at(key).bytes))) continue;
      cluster_.expect_damage(node);
      done += fmt::format("; {} on node {}", kFileFaultNames.at(static_cast<std::size_t>(fault)), node);
    }
    return done.empty() ? "" : damaged_.at(key).name + done;
  }
  return {};
}

bool IntactCopies::can_spare(NodeId node) const {
  const metadata::ViewPtr view = cluster_.newest_view();
  return std::ranges::all_of(damaged_, [&](const auto& entry) {
    const metadata::SegmentInfo* segment = find(*view, entry.first);
    const auto is_other_copy = [&](NodeId holder) { return holder != node && is_in_file(holder, entry.first); };
    return segment == nullptr || std::ranges::any_of(segment->replicas, is_other_copy);
  });
}

std::string IntactCopies::erased(const metadata::View& seen) const {
  const std::vector<NodeId> nodes = cluster_.ids();
  for (const auto& [key, content] : damaged_) {
    const metadata::SegmentInfo* segment = find(seen, key);
    if (segment == nullptr || segment->fully_uploaded()) continue;
    if (std::ranges::any_of(nodes, [&](NodeId node) { return is_in_file(node, key); })) continue;
    if (std::ranges::any_of(nodes, [&](NodeId node) { return is_on_disk(node, key); })) continue;
    return fmt::format("I13: the last intact copy of {} was erased", content.name);
  }
  return {};
}

std::string IntactCopies::unhealed() const {
  const metadata::ViewPtr view = cluster_.newest_view();
  for (const auto& [key, content] : damaged_) {
    const metadata::SegmentInfo* segment = find(*view, key);
    if (segment == nullptr) continue;
    for (const NodeId holder : segment->replicas) {
      if (is_in_file(holder, key) || is_on_disk(holder, key)) continue;
      return fmt::format("L1: node {} is a holder of {}, and its replica is still damaged", holder, content.name);
    }
  }
  return {};
}

}  // namespace walrus::sim
