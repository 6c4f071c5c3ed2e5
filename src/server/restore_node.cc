#include "server/restore_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <vector>

#include "backup/format/restore.h"
#include "base/log.h"
#include "base/state_files.h"
#include "io/asio_loop.h"
#include "io/posix_disk.h"
#include "metadata/service/new_cluster.h"
#include "metadata/state/uuid_bytes.h"
#include "net/tcp_acceptor.h"
#include "server/identity.h"
#include "server/intended_restore.h"
#include "server/running_cluster.h"

namespace walrus::server {
namespace {

constexpr std::string_view kUnfinishedPrefix = "restoring_";

std::string unfinished_directory(const Config& config) {
  return fmt::format("{}/{}{}", config.data_dir, kUnfinishedPrefix, config.node_id);
}

/// A restore under another node id concerns a node that would create a cluster alone: it may have lacked --node-id.
std::optional<std::string> find_unfinished_restore(io::Disk& disk, const Config& config) {
  for (const std::string& name : disk.list(config.data_dir).value_or(std::vector<std::string>())) {
    std::string path = fmt::format("{}/{}", config.data_dir, name);
    if (path == unfinished_directory(config) || (config.join.empty() && name.starts_with(kUnfinishedPrefix))) {
      return path;
    }
  }
  return std::nullopt;
}

/// A restored node that has lost its disk, and still has its flags, must not begin a second cluster beside its own.
Status check_no_running_cluster(const Config& config) {
  WALRUS_ASSIGN(const std::optional<RunningNode> node, find_running_cluster(config));
  if (!node) return {};
  const std::string found =
      node->failure.empty()
          ? fmt::format("a cluster is running at {}, which --join names", node->address)
          : fmt::format(
                "a cluster may be running at an address of --join, which accepts connections but cannot be asked "
                "({}). It may hang, or have other TLS settings",
                node->failure);
  const char* const advice = config.restore->drill ? "If that is the real cluster, take its addresses out of the "
                                                     "drill's settings. Only if it is the drill's first node"
                                                   : "To replace that cluster, stop all its nodes first. To join it "
                                                     "instead, for example after the loss of a disk";
  return fail(ErrorCode::kIdentityRefused,
              fmt::format("{}. Each node with --restore-from begins a cluster of its own. {}, run `rm -r {}`, and "
                          "start with --bucket in place of --restore-from",
                          found, advice, unfinished_directory(config)));
}

Result<backup::Restored> read_backup(const Config& config, const backup::RestoreOptions& options) {
  WALRUS_ASSIGN(const auto backend, object_store::open_backend(config.bucket, object_store::Retries::kPatient));
  object_store::BlockingBucket bucket(*backend);
  Result<backup::Restored> restored = object_store::BlockingBucket::run(backup::restore_cluster(bucket, options));
  if (!restored && restored.error().code == ErrorCode::kCorrupt) {
    restored.error().detail += ". `walrus-cli bucket check` names the newest intact checkpoint, for --at";
  }
  return restored;
}

Status fill_directory(io::Disk& disk, const std::string& directory, const Config& config) {
  io::AsioLoop source("restore");  // provides the time and random numbers
  const backup::RestoreOptions options{.choice = {.at_ms = config.restore->at_ms,
                                                  .timeline = config.restore->timeline,
                                                  .is_name = config.restore->names_checkpoint},
                                       .location = config.bucket.location,
                                       .drill = config.restore->drill,
                                       .again = config.restore->again,
                                       .node = config.node_id,
                                       .disk_id = Uuid(source.random(), source.random()),
                                       .peer_address = config.peer_address(config.raft_port),
                                       .random = source.random() | 1,
                                       .now_ms = source.wall_ms()};
  WALRUS_ASSIGN(const backup::Restored restored, read_backup(config, options));
  WALRUS_TRY(metadata::found_cluster(disk, directory + "/raft", restored.state));
  log::info("restored {} partitions as of {}, from timeline {}", restored.state.topics_size(),
            backup::time_text(restored.recovery_point_ms), backup::timeline_name(restored.name.timeline));
  for (const std::string& name : restored.behind) {
    log::warn("topic {} ends earlier: the checkpoint is partial", name);
  }
  if (restored.is_damaged) {
    log::warn("the checkpoint needs an object that is missing or damaged: `walrus-cli bucket check` names it");
  }
  return store_identity(disk, directory,
                        {config.node_id, options.disk_id, metadata::uuid_from_bytes(restored.state.cluster_id())});
}

}  // namespace

void mark_restore(const Config& config) {
  io::PosixDisk disk({.use_io_uring = false});
  if (config.check_only || config.temporary_data || was_in_a_cluster(config.node_directory())) return;
  (void)disk.make_durable_directories(unfinished_directory(config));
}

Status restore_node(const Config& config) {
  io::PosixDisk disk({.use_io_uring = false});
  const std::string directory = config.node_directory();
  const std::string flags = fmt::format("from {} at {} timeline {:x} drill {}\n", config.bucket.location,
                                        config.restore->at_ms, config.restore->timeline, config.restore->drill);
  if (disk.read_file(state_path(directory, StateFile::kRestored)) == flags) {
    log::info("{} was restored before: the node continues with it", directory);
    return {};
  }
  const std::string unfinished = unfinished_directory(config);
  const bool is_new = !was_in_a_cluster(config.node_directory());
  if (is_new) WALRUS_TRY(disk.make_durable_directories(unfinished));
  if (const auto names = disk.list(directory); names && !names->empty()) {
    const auto is_no_data = [](const std::string& name) {
      return name == "identity" || name == "lock" || name == "witness";
    };
    if (is_new && std::ranges::all_of(*names, is_no_data)) {
      return fail(ErrorCode::kRefused,
                  directory + " is left from a start that failed, and has no data: remove it, and restore again");
    }
    return fail(ErrorCode::kRefused, directory + " is not empty: a restore needs a new --data-dir");
  }
  WALRUS_TRY(check_no_running_cluster(config));
  if (!config.join.empty()) {
    log::info("--restore-from begins a new cluster, and does not join {}: start all other nodes without --restore-from",
              fmt::join(config.join, ", "));
  }
  WALRUS_ASSIGN(const auto lock, disk.lock(state_path(unfinished, StateFile::kLock)));
  std::error_code error;
  std::filesystem::remove_all(unfinished + "/raft", error);
  if (error) return fail(ErrorCode::kIo, unfinished + ": " + error.message());
  WALRUS_TRY(fill_directory(disk, unfinished, config));
  WALRUS_TRY(disk.replace_file(state_path(unfinished, StateFile::kRestored), flags));
  WALRUS_TRY(disk.rename(unfinished, directory));
  return disk.sync_directory(config.data_dir);
}

Status check_no_unfinished_restore(const Config& config) {
  io::PosixDisk disk({.use_io_uring = false});
  const std::optional<std::string> unfinished = find_unfinished_restore(disk, config);
  if (!unfinished) return {};
  if (was_in_a_cluster(config.node_directory())) {
    log::warn("an earlier restore did not finish, and this node does not use its data: remove {}", *unfinished);
    return {};
  }
  return fail(
      ErrorCode::kRefused,
      fmt::format(
          "an earlier restore did not finish, so this node has none of the backup's data: start it with "
          "--restore-from again. To start it empty instead, or to join a restored node, remove the directory {}",
          *unfinished));
}

std::string restore_advice(const Config& config) {
  if (!config.restore) {
    return ". Check --data-dir and --join. If this node is left from before a restore, leave it stopped, but keep its "
           "directory: it may have records that the backup lacks";
  }
  return ". This node was restored, and may have the only replica of later records. If the other node is left from "
         "the old cluster, stop that one, and start this one again. Each node with --restore-from begins a cluster of "
         "its own: if several were restored, keep one, and start the others with empty directories and --bucket. Then "
         "delete their timelines, which walrus-cli bucket list shows";
}

}  // namespace walrus::server
