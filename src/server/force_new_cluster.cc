#include "server/force_new_cluster.h"

#include <fmt/core.h>

#include <map>
#include <utility>
#include <vector>

#include "io/posix_disk.h"
#include "metadata/service/new_cluster.h"
#include "metadata/service/stored_view.h"
#include "node/unknown_segments.h"
#include "storage/inspect.h"
#include "storage/layout.h"
#include "storage/quarantine.h"
#include "storage/shard_store.h"

namespace walrus::server {
namespace {

/// A line for each range of the partition's offsets that this node cannot serve.
std::string losses_of(const metadata::View& view, const metadata::PartitionInfo& partition,
                      const storage::Inspection& found, NodeId self) {
  std::string text;
  for (const metadata::SegmentInfo& segment : partition.segments) {
    const Offset end = found.end_of({partition.id, segment.id}, segment.base);
    if (segment.sealed()) {
      if (end >= segment.end || segment.fully_uploaded()) continue;
      text += fmt::format("topic {}: offsets {} to {} are missing{}\n", partition.name, segment.base,
                          segment.end.value() - 1,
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

/// A line for each segment that the metadata has never had. Its partition will give the segment's id again, so its file
/// goes to quarantine/. The id of an unknown partition is never given again, so that file stays.
Result<std::string> set_unknown_segments_aside(io::Disk& disk, const std::string& directory, const metadata::View& view,
                                               const storage::Inspection& found) {
  std::vector<storage::SegmentKey> keys;
  keys.reserve(found.segments.size() + found.logged_ends.size());
  for (const storage::SegmentInspection& segment : found.segments) keys.push_back(segment.key);
  for (const auto& [key, end] : found.logged_ends) keys.push_back(key);
  if (node::unknown_segments(view, std::move(keys)).empty()) return std::string();

  WALRUS_TRY(storage::recover(disk, directory));  // or the next start would bring the files back from the WALs
  WALRUS_ASSIGN(keys, storage::list_segments(disk, directory));
  std::string text;
  for (const storage::SegmentKey key : node::unknown_segments(view, std::move(keys))) {
    if (const metadata::PartitionPtr partition = view.find_partition(key.partition)) {
      WALRUS_ASSIGN(const std::string path, storage::quarantine_segment(disk, directory, key));
      text +=
          fmt::format("topic {}: the metadata does not know segment {}; its records are not served, and kept in {}\n",
                      partition->name, key.segment, path);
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
  WALRUS_ASSIGN(const bool there, disk.exists(directory + "/identity"));
  if (!there) return fail(ErrorCode::kNotFound, directory + " holds no node: give its --data-dir and --node-id");
  WALRUS_ASSIGN(const auto lock, disk.lock(directory + "/lock"));
  WALRUS_ASSIGN(const storage::Inspection found, storage::inspect(disk, directory, {}));
  const std::string witness = storage::layout::raft_witness(directory);
  const std::vector<Error> damage = metadata::check_stored_files(disk, directory + "/raft", witness);
  WALRUS_ASSIGN(const metadata::ViewPtr before,
                metadata::force_new_cluster(disk, directory + "/raft", witness, config.node_id));

  std::map<std::string, std::string> losses;
  for (const auto& bucket : before->buckets()) {
    for (const auto& [name, partition] : bucket.partitions) {
      losses[name] = losses_of(*before, *partition, found, config.node_id);
    }
  }
  std::string report =
      fmt::format("Node {} is the only node of its cluster now. Topics: {}.\n", config.node_id, before->topic_count());
  for (const Error& error : damage) {
    report += error.detail + "; the newest topics, users and positions of groups may be missing\n";
  }
  for (const auto& [name, lines] : losses) report += lines;
  WALRUS_ASSIGN(const std::string set_aside, set_unknown_segments_aside(disk, directory, *before, found));
  return report + set_aside +
         "Whatever the other nodes did after this one last heard of them is missing, too: records, topics, users, "
         "positions of groups.\n"
         "Start this node without --force-new-cluster. Other nodes join it with empty directories.\n";
}

}  // namespace walrus::server
