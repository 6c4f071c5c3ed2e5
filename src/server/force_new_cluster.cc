#include "server/force_new_cluster.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/state_files.h"
#include "io/posix_disk.h"
#include "metadata/service/new_cluster.h"
#include "metadata/state/partitions/cleaning.h"
#include "node/unknown_segments.h"
#include "server/copy_guard.h"
#include "server/wal_directory.h"
#include "storage/inspect.h"
#include "storage/layout.h"
#include "storage/offline_reader.h"
#include "storage/quarantine.h"
#include "storage/segment/content_hash.h"
#include "storage/shard_store.h"

namespace walrus::server {
namespace {

/// A line for each range of the partition's offsets that this node cannot serve.
std::string losses_of(const metadata::View& view, const metadata::PartitionInfo& partition,
                      const storage::Inspection& found, NodeId self) {
  std::string text;
  bool is_at_start = true;  // no segment so far has a record here
  for (const metadata::SegmentInfo& segment : partition.segments) {
    const Offset end = found.end_of({partition.id, segment.id}, segment.base);
    is_at_start = is_at_start && end == segment.base;
    if (segment.sealed()) {
      if (end >= segment.end || segment.fully_uploaded()) continue;
      text += fmt::format("topic {}: offsets {} to {} are missing{}{}\n", partition.name, segment.base,
                          segment.end.value() - 1, is_at_start ? ", or retention or a trim had deleted them" : "",
                          end > segment.base ? fmt::format("; walrus-cli export reads those before {}", end) : "");
    } else if (!segment.has_replica(self) || !view.original(segment, self)) {
      text += fmt::format("topic {}: all records from offset {} on are missing\n", partition.name, segment.base);
    } else if (segment.replicas.size() > 2) {  // with fewer, each replica has all acknowledged records
      text += fmt::format("topic {}: records from offset {} on may be missing; new ones get their offsets\n",
                          partition.name, end);
    }
  }
  return text;
}

/// The segments with files or with batches in a WAL that the metadata has never had. If there are any, the WALs are
/// replayed into the files first; otherwise the next start would recreate the files that set_aside() moves.
Result<std::vector<storage::SegmentKey>> find_unknown_segments(io::Disk& disk, const std::string& directory,
                                                               const metadata::View& view) {
  WALRUS_ASSIGN(const storage::Inspection found, storage::inspect(disk, directory, {}));
  std::vector<storage::SegmentKey> keys;
  keys.reserve(found.segments.size() + found.logged_ends.size());
  for (const storage::SegmentInspection& segment : found.segments) keys.push_back(segment.key);
  for (const auto& [key, end] : found.logged_ends) keys.push_back(key);
  if (node::unknown_segments(view, std::move(keys)).empty()) return std::vector<storage::SegmentKey>();
  WALRUS_TRY(storage::recover(disk, directory));
  WALRUS_ASSIGN(keys, storage::list_segments(disk, directory));
  return node::unknown_segments(view, std::move(keys));
}

/// Returns whether it has read a batch of a transaction.
Result<bool> read_content(io::Disk& disk, const std::string& directory, storage::SegmentKey key,
                          metadata::SegmentContents& into) {
  bool transactional = false;
  if (into.contains(key.segment)) return transactional;
  const auto add = [&](const storage::BatchHeader& batch, std::uint64_t position) {
    auto& content = into.try_emplace(key.segment, metadata::SegmentContent{batch.base_offset, {}}).first->second;
    content = {content.base, batch.end_offset(), storage::extend_hash(content.hash, batch), position + batch.size};
    transactional |= batch.transactional();
  };
  const auto listed = storage::list_batches(disk, directory, key, add);
  if (!listed && listed.error().code != ErrorCode::kNotFound) return fail(listed.error());
  return transactional;
}

/// Skips partitions that were compacted or have transactions: their files cannot be interpreted without the lost Raft
/// entries.
Result<std::map<PartitionId, metadata::SegmentContents>> find_later_segments(io::Disk& disk,
                                                                             const std::string& directory,
                                                                             const metadata::View& view) {
  std::map<PartitionId, metadata::SegmentContents> files;
  std::set<PartitionId> with_transactions;
  WALRUS_ASSIGN(const auto unknown, find_unknown_segments(disk, directory, view));
  std::set<PartitionId> cleaned;
  for (const storage::SegmentKey key : unknown) {
    if (key.segment >= metadata::kFirstCleanedId) cleaned.insert(key.partition);
  }
  for (const storage::SegmentKey key : unknown) {
    const metadata::PartitionPtr partition = view.find_partition(key.partition);
    if (!partition || partition->cleaning->next_id != metadata::kFirstCleanedId || cleaned.contains(key.partition)) {
      continue;
    }
    for (const SegmentId segment : {partition->last().id, key.segment}) {
      WALRUS_ASSIGN(const bool transactional,
                    read_content(disk, directory, {key.partition, segment}, files[key.partition]));
      if (transactional) with_transactions.insert(key.partition);
    }
  }
  for (const PartitionId partition : with_transactions) files.erase(partition);
  return files;
}

Result<std::set<PartitionId>> find_transactions_and_compaction(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(storage::OfflineReader reader, storage::OfflineReader::open(disk, directory));
  std::set<PartitionId> found;
  for (const storage::SegmentKey key : reader.segments()) {
    if (key.segment >= metadata::kFirstCleanedId) found.insert(key.partition);
    if (found.contains(key.partition)) continue;
    WALRUS_TRY(reader.read(key, [&](const SharedBytes& batch) -> Status {
      WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
      if (header.transactional()) found.insert(key.partition);
      return {};
    }));
  }
  return found;
}

/// A line for each partition that was left out, and what to do about them.
Result<std::string> left_out_text(io::Disk& disk, const std::string& directory, const metadata::NewCluster& made) {
  if (made.left_out.empty()) return std::string();
  WALRUS_TRY(storage::recover(disk, directory));  // so that the folders have the records of the WALs, too
  std::string text =
      "These topics are removed from the metadata, since their transactions or compaction need the lost entries:\n";
  for (const metadata::TopicPtr& topic : made.left_out) {
    for (std::uint32_t i = 0; i < topic->partitions; ++i) {
      const metadata::PartitionPtr partition = made.stored->find_partition(*topic, i);
      const std::string folder = storage::layout::topic_directory(directory, partition->id);
      WALRUS_ASSIGN(const bool has_files, disk.exists(folder));
      text += fmt::format("topic {}: {}\n", partition->name,
                          has_files ? "its records are kept in " + folder : "it has no records here");
    }
  }
  return text +
         "Before you start the node, save each of these folders with `walrus-cli export <folder> > <file>`. Then "
         "create "
         "the topics again, fill each partition with `walrus-cli import --topic <topic> --partition <n> < <file>`, and "
         "delete the folders.\n";
}

/// A line for each segment that the metadata still does not know. Its partition will reuse the segment's id, so
/// its file goes to quarantine/. The id of an unknown partition is never reused, so that file stays.
Result<std::string> set_aside(io::Disk& disk, const std::string& directory, const metadata::View& view,
                              const std::vector<storage::SegmentKey>& unknown, const storage::Inspection& found) {
  std::string text;
  for (const storage::SegmentKey key : unknown) {
    if (const metadata::PartitionPtr partition = view.find_partition(key.partition)) {
      const auto file = std::ranges::find(found.segments, key, &storage::SegmentInspection::key);
      WALRUS_ASSIGN(const std::string path, storage::quarantine_segment(disk, directory, key));
      text += fmt::format(
          "topic {}: the metadata does not know segment {}; its records from offset {} on are not served, and kept in "
          "{}. New records get their offsets\n",
          partition->name, key.segment, file != found.segments.end() ? file->base : Offset(), path);
    } else {
      text += fmt::format("the metadata does not know the topic of {}; walrus-cli export reads its records\n",
                          storage::layout::segment_log(directory, key));
    }
  }
  return text;
}

}  // namespace

Result<std::string> force_new_cluster(const Config& config) {
  io::PosixDisk disk({.use_io_uring = false});
  const std::string directory = config.node_directory();
  WALRUS_ASSIGN(const bool there, disk.exists(state_path(directory, StateFile::kIdentity)));
  if (!there) return fail(ErrorCode::kNotFound, directory + " holds no node: give its --data-dir and --node-id");
  WALRUS_TRY(check_test_copy_links(disk, config));
  WALRUS_ASSIGN(const auto lock, disk.lock(state_path(directory, StateFile::kLock)));
  WALRUS_TRY(claim_test_copy(disk, config));
  WALRUS_TRY(check_wal_links(disk, config));
  WALRUS_TRY(storage::inspect(disk, directory, {}));  // nothing is changed in a directory that cannot be read
  const metadata::NewClusterOptions options{
      .directory = directory + "/raft",
      .witness = storage::layout::raft_witness(directory),
      .quarantine = storage::layout::quarantine_directory(directory),
      .self = config.node_id,
      .find_later_segments = [&](const metadata::View& view) { return find_later_segments(disk, directory, view); },
      .find_transactions_and_compaction = [&] { return find_transactions_and_compaction(disk, directory); }};
  WALRUS_ASSIGN(const metadata::NewCluster made, metadata::force_new_cluster(disk, options));
  WALRUS_ASSIGN(const auto unknown, find_unknown_segments(disk, directory, *made.stored));
  WALRUS_ASSIGN(const storage::Inspection found, storage::inspect(disk, directory, {}));

  std::map<std::string, std::string> lines;  // by partition
  for (const auto& [name, partition] : made.continued->partitions()) {
    const metadata::SegmentInfo& known = made.stored->find_partition(partition->id)->last();
    if (partition->last().id != known.id) {
      lines[name] = fmt::format("topic {}: its segments from offset {} on were found by their files\n", name,
                                partition->after(*partition->find(known.id)).base);
    }
    lines[name] += losses_of(*made.continued, *partition, found, config.node_id);
  }
  std::string report = fmt::format("Node {} is the only node of its cluster now. Topics: {}.\n", config.node_id,
                                   made.continued->topic_count());
  for (const std::string& damage : made.damage) report += damage + "\n";
  if (!made.damage.empty()) {
    report += made.lacks_entries ? "So changes of topics, users, ACLs and positions of groups may be missing.\n"
                                 : "No change of the metadata is lost, so this damage has cost nothing.\n";
  }
  for (const auto& [name, of_partition] : lines) report += of_partition;
  std::vector<storage::SegmentKey> left = unknown;
  std::erase_if(left, [&](storage::SegmentKey key) {
    const metadata::PartitionPtr partition = made.continued->find_partition(key.partition);
    const bool is_left_out = !partition && made.stored->find_partition(key.partition);
    return is_left_out || (partition && key.segment <= partition->last().id);
  });
  WALRUS_ASSIGN(const std::string moved, set_aside(disk, directory, *made.continued, left, found));
  WALRUS_ASSIGN(const std::string left_out, left_out_text(disk, directory, made));
  report += moved + left_out;
  const auto is_other = [&](const auto& node) {
    return node.first != config.node_id && node.second.state != metadata::NodeState::kRemoved;
  };
  if (std::ranges::any_of(made.stored->nodes(), is_other)) {
    report +=
        "Whatever the other nodes did after this one last heard of them is missing, too: records, topics, users, "
        "positions of groups, outcomes of transactions.\n";
  }
  return report + "Start this node without --force-new-cluster. Other nodes join it with empty directories.\n";
}

}  // namespace walrus::server
