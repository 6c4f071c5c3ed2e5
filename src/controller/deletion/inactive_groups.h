// Decides which inactive groups make room when the metadata is short of space (docs/internals/adr/0095): the longest
// unused first, and only groups without a retention time.
//
// They may fill the budget up to kFilledPercent. A small share is theirs even beyond that, since deleting a few groups
// does not help against whatever else takes the budget. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/limits.h"
#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/retention_times.h"
#include "metadata/state/view.h"

namespace walrus::controller {

class InactiveGroups {
 public:
  static constexpr std::uint64_t kFilledPercent = 75;
  static_assert(kFilledPercent < limits::kMetadataWarningPercent, "inactive groups raise no alert");
  static constexpr std::uint64_t kAssuredPercent = 3;
  /// A round deletes no more.
  static constexpr std::size_t kMaxDeleted = 4'096;

  InactiveGroups(const PassedTime& time, const metadata::RetentionTimes& retention);

  /// To be called for each stripe, with any recent view.
  void add_stripe(const metadata::View& view, std::size_t stripe);
  /// The deletions that are necessary in `view`.
  std::vector<metadata::Command> plan(const metadata::View& view);

 private:
  struct Candidate {
    metadata::Version last_use = 0;
    std::uint64_t bytes = 0;
    std::string name;
  };
  void add(Candidate candidate);

  // Groups are candidates if they were last used at these versions or before.
  const metadata::Version consumer_groups_up_to_;
  const metadata::Version share_groups_up_to_;
  std::uint64_t bytes_ = 0;        // of all candidates
  std::vector<Candidate> oldest_;  // a heap, with the last used first
};

/// For the log: where the group is in each partition, so that an operator can set it again.
std::string describe_offsets(const metadata::View& view, const std::string& group);

}  // namespace walrus::controller
