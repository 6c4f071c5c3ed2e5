#include "controller/repair/damage_problem.h"

#include <fmt/core.h>

#include <cstdint>
#include <string>

#include "base/log.h"
#include "storage/layout.h"

namespace walrus::controller {
namespace {

constexpr const char* kStartNodes = "Start the nodes that are down: they may have the records.";

Problem problem_of_open_segment(const DamageFacts& facts) {
  if (facts.held_beside) {
    const std::string advice =
        "With the other replicas intact and up, this ends by itself. If one of them is named as damaged, too, put a "
        "file back from a copy, or go on with the longest replica: `walrus-cli topic recover <partition> --lose-data`.";
    if (facts.segment.leader != facts.self) return {ProblemKind::kBadReplica, "the replica here is damaged", advice};
    return {ProblemKind::kUnreadable, "the leader's replica of the open segment is damaged", advice};
  }
  return {ProblemKind::kUnreadable,
          fmt::format("the only replica that is up is damaged from offset {} on, in a segment that is open",
                      facts.from.value_or(facts.segment.base)),
          facts.any_node_is_down ? kStartNodes
                                 : "Stop the node and put the file back from a copy, or give the records up with "
                                   "`walrus-cli topic recover <partition> --lose-data`."};
}

std::string later_gaps_text(const replication::Mending& mending) {
  if (!mending.missing || mending.later.empty()) return {};
  const std::uint64_t count = mending.missing_count - (mending.missing->end - mending.missing->begin);
  std::uint64_t listed = 0;
  std::string gaps;
  for (const auto& [begin, end] : mending.later) {
    gaps += fmt::format("{}{} to {}", gaps.empty() ? "" : ", ", begin, end.value() - 1);
    listed += end - begin;
  }
  return fmt::format(", and {} more later in the same segment: {}{}", count, gaps,
                     listed < count ? ", and others, which `walrus-cli inspect --verify` lists" : "");
}

std::string advice_for_missing(const DamageFacts& facts, Offset next_intact) {
  if (facts.any_node_is_down) return kStartNodes;
  if (!facts.is_confirmed) {
    return "The nodes look for these records once more. Give nothing up yet, and ask again in a minute.";
  }
  return fmt::format(
      "Stop the node and put the file back from a copy. To give "
      "the records up, move each group that stops there "
      "with `walrus-cli group reset <group> --topic <topic> --partition <n> --to {0}`{1}. When the records before them "
      "are no longer needed, `walrus-cli topic trim <topic> --partition <n> --before {0}` deletes all up to there.{2}",
      next_intact, facts.mending && !facts.mending->later.empty() ? ", and likewise past each later gap" : "",
      facts.partition.topic->effective.compact_only
          ? " That needs cleanup.policy=compact,delete for the moment, and loses the keys that have no later record."
          : "");
}

std::string missing_offsets_text(const replication::Mending& mending, bool held_beside) {
  const auto [begin, end] = mending.missing.value_or(replication::MissingOffsets());
  return fmt::format("offsets {} to {} cannot be read, because of damage in {} that is up{}", begin, end.value() - 1,
                     held_beside ? "every replica" : "the only replica", later_gaps_text(mending));
}

/// Below the node's directory.
std::string path_of(storage::SegmentKey key) { return storage::layout::segment_log("", key).substr(1); }

Problem problem_of_wrong_file(storage::SegmentKey key) {
  return {ProblemKind::kBadReplica,
          fmt::format("the file {} has other records than were sealed, and no other replica is whole", path_of(key)),
          "Stop this node, move the file out of its directory, and start the node again. It then takes the batches of "
          "the other replicas. Keep the file until `status` is well."};
}

Problem problem_of_differing_replicas(storage::SegmentKey key) {
  return {ProblemKind::kUnreadable,
          fmt::format("the replicas of {} are all damaged, and do not fit together, so one of them is a wrong file, "
                      "which readers may get",
                      path_of(key)),
          "Look at that file on each node, with `walrus-cli export <file>`. Stop each node whose file has records that "
          "belong elsewhere, move the file out of its directory, and start the node again."};
}

/// A wrong file here waits while offsets are missing: only a right file that is put back can bring them.
std::optional<Problem> problem_of_content(storage::SegmentKey key, const replication::Mending& mending) {
  if (mending.has_other_content && mending.lacks_batches && (!mending.missing || mending.replicas_differ)) {
    return problem_of_wrong_file(key);
  }
  if (mending.replicas_differ && !mending.is_whole) return problem_of_differing_replicas(key);
  return std::nullopt;
}

}  // namespace

void log_damage(std::string_view partition, SegmentId segment, const Error& error, bool held_beside) {
  log::error("topic {} segment {}: the copy here is damaged: {}{}", partition, segment, error.message(),
             held_beside
                 ? "; it is repaired from the other nodes. After a restore from a backup this is no fault of the disk"
                 : "; no other holder is up, and it is kept");
}

void log_mending(std::string_view partition, const replication::HolderCheck& check,
                 const replication::Mending& mended) {
  if (!mended.is_conclusive) return;
  const storage::SegmentKey key = check.segment.key;
  if (const auto problem = problem_of_content(key, mended)) {
    log::error("topic {} segment {}: {}. {}", partition, key.segment, problem->cause, problem->advice);
  } else if (mended.missing) {
    log::error("topic {} segment {}: {}", partition, key.segment, missing_offsets_text(mended, !check.holders.empty()));
  }
}

std::optional<Problem> problem_of_damage(const DamageFacts& facts) {
  const metadata::SegmentInfo& segment = facts.segment;
  if (!segment.sealed() && (facts.held_beside || facts.from)) return problem_of_open_segment(facts);
  if (facts.held_beside && facts.others != replication::OtherHolders::kNoneIsIntact) {
    return Problem{ProblemKind::kBadReplica, "the replica here is damaged",
                   "It is replaced by itself, once the other replicas and a Raft leader are up. Check the disk."};
  }
  if (segment.sealed() && segment.fully_uploaded()) {
    return Problem{ProblemKind::kBadReplica, "no replica on a node that is up is intact; readers use the bucket",
                   "Check the disks, and keep the bucket. `walrus-cli bucket check` tells whether its copy is intact."};
  }
  if (!facts.mending) {
    return Problem{facts.held_beside ? ProblemKind::kBadReplica : ProblemKind::kUnreadable,
                   facts.from ? "no replica of a segment is whole, and the extent of the damage is being examined"
                              : "a replica was found damaged before the restart, and is being read again",
                   "Ask again in a moment."};
  }
  if (auto problem = problem_of_content({facts.partition.id, segment.id}, *facts.mending)) return problem;
  if (!facts.mending->lacks_batches) return std::nullopt;  // the partition was trimmed past the damage
  if (!facts.mending->missing) {
    return Problem{ProblemKind::kBadReplica, "the replica here is damaged, and no other one is whole",
                   "Readers get each batch from a replica that has it. Check the disks, and remove none of these "
                   "nodes. If this lasts, stop a node and put its file back from a copy. It also ends when retention "
                   "or a trim deletes the whole segment."};
  }
  return Problem{ProblemKind::kUnreadable, missing_offsets_text(*facts.mending, facts.held_beside),
                 advice_for_missing(facts, facts.mending->missing->end)};
}

}  // namespace walrus::controller
