#include "cli/inspect.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <unistd.h>

#include "base/standard_streams.h"
#include "cli/console.h"
#include "cli/inspect_metadata.h"
#include "cli/inspect_report.h"
#include "cli/node_directory.h"
#include "cli/one_off.h"
#include "cli/progress.h"
#include "io/posix_disk.h"
#include "metadata/service/stored_view.h"
#include "storage/layout.h"

namespace walrus::cli {
namespace {

void show_progress(std::uint64_t bytes_read) {
  print_stderr("\r\x1b[K{} read", as_bytes(static_cast<double>(bytes_read)));
}

/// Drops the findings that the metadata explains.
void forget_settled(io::Disk& disk, const std::string& directory, storage::Inspection& found) {
  if (!found.damaged()) return;
  const metadata::ViewPtr view =
      metadata::read_stored_view(disk, directory + "/raft").value_or(metadata::View::empty());
  // `topic recover` seals a suspect segment where its intact records end.
  for (storage::SegmentInspection& file : found.segments) {
    const metadata::PartitionPtr partition = view->find_partition(file.key.partition);
    const metadata::SegmentInfo* const segment = partition ? partition->find(file.key.segment) : nullptr;
    const bool was_read = !file.sealed || file.batches_checked > 0;
    if (segment != nullptr && segment->sealed() && was_read && file.end >= segment->end) file.suspect.clear();
  }
  // An older version deletes segments without updating the file `lengths`.
  std::erase_if(found.short_segments, [&view](const auto& entry) {
    const storage::SegmentKey key = entry.first;
    const metadata::PartitionPtr partition = view->find_partition(key.partition);
    if (partition) return partition->has_left_nodes(key.segment);
    return view->version() > 0 && created_at(key.partition) <= view->version();
  });
}

Result<NodeInspection> inspect_node(io::Disk& disk, const std::string& directory, const InspectOptions& options) {
  NodeInspection node{.directory = directory,
                      .running = is_running(disk, directory),
                      .verified = options.verify,
                      .seconds = 0,
                      .found = {},
                      .batches = {}};
  const bool live = ::isatty(STDERR_FILENO) == 1;
  const auto start = std::chrono::steady_clock::now();
  auto found =
      storage::inspect(disk, directory, {.verify = options.verify, .progress = live ? show_progress : nullptr});
  node.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  if (live) print_stderr("\r\x1b[K");
  if (!found) return fail(found.error());
  node.found = std::move(*found);
  if (node.running) node.found.short_segments.clear();  // the node may have removed or cut them meanwhile
  // These checks need a stopped node: the metadata of a running node is newer than the files that were read above.
  if (!node.running) {
    std::vector<std::string>& damage = node.found.damage;
    forget_settled(disk, directory, node.found);
    for (const auto& [key, sentence] : node.found.short_segments) damage.push_back(sentence);
    const std::string witness = storage::layout::raft_witness(directory);
    for (const Error& error : metadata::check_stored_files(disk, directory + "/raft", witness)) {
      damage.push_back(error.detail);
    }
    if (disk.exists(directory + "/raft").value_or(false) && !disk.exists(directory + "/identity").value_or(true)) {
      damage.push_back(directory + "/identity is gone");
    }
    auto missing = find_missing(disk, directory, node.found);
    if (missing) {
      node.missing = *std::move(missing);
    } else if (missing.error().code == ErrorCode::kCorrupt) {
      node.missing = {missing.error().detail};
      std::erase(damage, missing.error().detail);
    } else {
      print_error("cannot compare the files with the metadata: " + missing.error().message());
    }
  }
  if (!options.batches) return node;
  for (const storage::SegmentInspection& segment : node.found.segments) {
    auto& batches = node.batches.emplace_back();
    const auto listed = storage::list_batches(
        disk, directory, segment.key,
        [&](const storage::BatchHeader& header, std::uint64_t position) { batches.push_back({header, position}); });
    if (!listed) return fail(listed.error());
  }
  return node;
}

}  // namespace

ExitStatus run_inspect(const InspectOptions& options) {
  io::PosixDisk disk({.use_io_uring = false});
  const auto cannot_read = [](const Error& error) {
    return report(ExitStatus::kUnreachable, error.detail.empty() ? error.message() : error.detail);
  };
  const auto directories = node_directories(disk, options.directory);
  if (!directories) return cannot_read(directories.error());
  bool damaged = false;
  auto json = nlohmann::ordered_json::array();
  for (const std::string& directory : *directories) {
    const auto node = inspect_node(disk, directory, options);
    if (!node) return cannot_read(node.error());
    damaged = damaged || node->damaged();
    if (node->running) {
      print_error(directory + " is in use by a walrusd: what it writes just now may look cut off. Stop it to be sure.");
    }
    if (options.json) {
      json.push_back(inspect_json(*node));
    } else if (const ExitStatus printed = print_text(inspect_text(*node)); printed != ExitStatus::kOk) {
      return printed;
    }
  }
  if (options.json) {
    const nlohmann::ordered_json all = {{"damaged", damaged}, {"nodes", std::move(json)}};
    const ExitStatus printed = print_reply(all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    if (printed != ExitStatus::kOk) return printed;
  }
  return damaged ? ExitStatus::kRefused : ExitStatus::kOk;
}

}  // namespace walrus::cli
