#include "server/force_new_cluster.h"

#include <fmt/core.h>

#include <map>

#include "io/posix_disk.h"
#include "metadata/service/new_cluster.h"
#include "storage/inspect.h"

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

}  // namespace

Result<std::string> force_new_cluster(const Config& config) {
  io::PosixDisk disk({.use_io_uring = false});
  const std::string directory = config.node_directory();
  WALRUS_ASSIGN(const bool there, disk.exists(directory + "/identity"));
  if (!there) return fail(ErrorCode::kNotFound, directory + " holds no node: give its --data-dir and --node-id");
  WALRUS_ASSIGN(const auto lock, disk.lock(directory + "/lock"));
  WALRUS_ASSIGN(const storage::Inspection found, storage::inspect(disk, directory, {}));
  WALRUS_ASSIGN(const metadata::ViewPtr before, metadata::force_new_cluster(disk, directory + "/raft", config.node_id));

  std::map<std::string, std::string> losses;
  for (const auto& bucket : before->buckets()) {
    for (const auto& [name, partition] : bucket.partitions) {
      losses[name] = losses_of(*before, *partition, found, config.node_id);
    }
  }
  std::string report =
      fmt::format("Node {} is the only node of its cluster now. Topics: {}.\n", config.node_id, before->topic_count());
  for (const auto& [name, lines] : losses) report += lines;
  return report +
         "Whatever the other nodes did after this one last heard of them is missing, too: records, topics, users, "
         "positions of groups.\n"
         "Start this node without --force-new-cluster. Other nodes join it with empty directories.\n";
}

}  // namespace walrus::server
