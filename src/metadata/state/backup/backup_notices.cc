#include "metadata/state/backup/backup_notices.h"

#include <fmt/core.h>

#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::metadata {

std::string fork_notice(const Fork& fork, std::uint64_t timeline) {
  return fmt::format(
      "This cluster has left timeline {:016x}, {}. Its backup continues in timeline {:016x}; a restore may need "
      "--timeline.",
      fork.left(),
      fork.copied() ? "since it runs on copies of its data directories"
                    : "which has another writer: a copy of its disks was started, or they were rolled back",
      timeline);
}

std::vector<std::string> bucket_notices(const View& view) {
  const BackupState& state = view.backup().state;
  std::vector<std::string> notices;
  if (state.has_fork()) notices.push_back(fork_notice(state.fork(), state.timeline()));
  if (claim_is_stuck(state) && bucket_is_usable(view)) {
    notices.push_back(fmt::format(
        "The bucket can be read but takes no writes, so nothing new is backed up. If it is full, give it more room, or "
        "delete topics and lower --bucket-keep-s on all nodes.{}",
        deletion_needs_consent(view)
            ? " Nothing is deleted from it until you confirm that no copy of this cluster uses "
              "it, with `walrus-cli bucket checkpoint --only-writer`."
            : ""));
  }
  for (const std::string& hold : state.holds()) {
    notices.push_back(
        fmt::format("Nothing is deleted from the bucket while {:016x}/holds/{} exists. If the copy or restored cluster "
                    "that needs it is gone, delete that object.",
                    state.timeline(), hold));
  }
  for (const std::uint64_t timeline : state.unrelated()) {
    notices.push_back(fmt::format(
        "The bucket also has the backup of another cluster, in timeline {0:016x}. This cluster was not restored from "
        "it. To restore it, start a node on a new directory with --restore-from and --timeline {0:016x}. If both "
        "clusters run, give each its own --bucket. If nobody needs that backup, delete timelines/{0:016x} and "
        "{0:016x}/.",
        timeline));
  }
  return notices;
}

}  // namespace walrus::metadata
