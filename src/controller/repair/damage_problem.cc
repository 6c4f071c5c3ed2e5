#include "controller/repair/damage_problem.h"

#include <fmt/core.h>

#include <string>

namespace walrus::controller {

Problem problem_of_damage(const DamageFacts& facts) {
  using replication::OtherHolders;
  const metadata::SegmentInfo& segment = facts.segment;
  if (facts.held_beside && !segment.sealed()) {
    const std::string advice =
        "With the other replicas intact and up, this ends by itself. If one of them is named as damaged, too, put a "
        "file back from a copy, or go on with the longest replica: `walrus-cli topic recover <partition> --lose-data`.";
    if (segment.leader != facts.self) return {ProblemKind::kBadReplica, "the replica here is damaged", advice};
    return {ProblemKind::kUnreadable, "the leader's replica of the open segment is damaged", advice};
  }
  if (facts.held_beside && facts.others >= OtherHolders::kUnknown) {
    return {ProblemKind::kBadReplica, "the replica here is damaged",
            "It is replaced by itself, once the other replicas and a Raft leader are up. Check the disk."};
  }
  if (segment.sealed() && segment.fully_uploaded()) {
    return {ProblemKind::kBadReplica, "no replica on a node that is up is intact; readers use the bucket",
            "Check the disks, and keep the bucket. `walrus-cli bucket check` tells whether its copy is intact."};
  }
  if (facts.held_beside && facts.others == OtherHolders::kDamagedElsewhere) {
    return {ProblemKind::kBadReplica, "the replicas of a segment are all damaged, in different places",
            "Readers get each batch from a replica that has it. Check the disks, and remove none of these nodes."};
  }
  if (!facts.from) {
    return {ProblemKind::kUnreadable, "a replica was found damaged before the restart, and is being read again",
            "Ask again in a moment."};
  }
  const std::string way_out =
      segment.sealed() ? fmt::format(
                             "topic trim <partition> {}`, which deletes all before that offset. To lose less, move the "
                             "groups to the end of the damage, which `walrus-cli inspect --verify` names",
                             segment.end)
                       : "topic recover <partition> --lose-data`";
  const std::string surplus = segment.sealed() && segment.discarded != 0
                                  ? " But if you have just lowered `replicas`, other nodes still have their files of "
                                    "it. Raise it again first; if that does not help, `walrus-cli export` reads them."
                                  : "";
  return {ProblemKind::kUnreadable,
          fmt::format("{} that is up is damaged from offset {} on, in a segment that {}",
                      facts.held_beside ? "every replica" : "the only replica", *facts.from,
                      segment.sealed() ? fmt::format("ends at {}", segment.end) : "is open"),
          facts.any_node_is_down
              ? "Start the nodes that are down: they may have the records."
              : "Stop the node and put the file back from a copy, or give the records up with `walrus-cli " + way_out +
                    "." + surplus};
}

}  // namespace walrus::controller
