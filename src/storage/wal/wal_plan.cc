// Decides from a survey which groups of a WAL count, and what is damage (wal_reader.h).
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "storage/wal/wal_reader.h"

namespace walrus::storage::wal {
namespace {

/// Implements plan(): goes through the groups in order.
class Planner {
 public:
  explicit Planner(const Survey& survey) : survey_(survey) {
    expected_ = survey.checkpoint.first_group;
    plan_.next_file = std::max<std::uint64_t>(survey.checkpoint.first_file, 1);
    plan_.next_group = std::max<std::uint64_t>(survey.checkpoint.first_group, 1);
    for (const auto& [header, file_index, position] : survey.groups) {
      stated_durable_ = std::max(stated_durable_, header.durable);
      expected_ = std::max(expected_, header.first_live_group);
      plan_.next_file = std::max(plan_.next_file, header.file + 1);
      plan_.next_group = std::max(plan_.next_group, header.group + 1);
      if ((header.flags & kFlagRestart) != 0) voids_.push_back({header.void_from, header.group});
    }
    if (survey.witness) {
      stated_durable_ = std::max(stated_durable_, survey.witness->durable_group);
      plan_.next_group = std::max(plan_.next_group, survey.witness->durable_group + 1);
      for (const Witness::File& file : survey.witness->files) {
        plan_.next_file = std::max(plan_.next_file, file.number + 1);
      }
    }
    skip_voids();
  }

  Plan run() {
    for (const GroupLocation& location : survey_.groups) {
      if (is_void(location.header.group)) continue;
      if (ended_) {
        plan_.torn_bytes += location.header.size();
      } else {
        take(location);
      }
    }
    if (plan_.damage.empty()) check_end();
    return std::move(plan_);
  }

 private:
  /// Groups [from, to) were never acknowledged: their own write or an earlier write has failed.
  struct Void {
    std::uint64_t from;
    std::uint64_t to;
  };

  bool is_void(std::uint64_t group) const {
    return std::ranges::any_of(voids_, [&](const Void& range) { return range.from <= group && group < range.to; });
  }
  void skip_voids() {
    for (auto covering = voids_.begin(); covering != voids_.end();) {
      covering = std::ranges::find_if(
          voids_, [&](const Void& range) { return range.from <= expected_ && expected_ < range.to; });
      if (covering != voids_.end()) expected_ = covering->to;
    }
  }

  void take(const GroupLocation& location) {
    const GroupHeader& header = location.header;
    if (header.group < expected_) return;
    if (header.group > expected_) {
      if (stated_durable_ < expected_) {
        ended_ = true;
        plan_.torn_bytes += header.size();
        return;
      }
      report(expected_, std::min(stated_durable_, header.group - 1));
      if (stated_durable_ < header.group - 1) {
        ended_ = true;
        plan_.torn_bytes += header.size();
        return;
      }
    } else if (chained_ && (header.flags & kFlagRestart) == 0 && header.previous_crc != last_crc_) {
      report(header.group, header.group);
      return advance_past(header);
    }
    plan_.replay.push_back(location);
    advance_past(header);
  }

  void check_end() {
    if (stated_durable_ >= std::max<std::uint64_t>(expected_, 1)) return report(expected_, stated_durable_);
    const GroupLocation* last = plan_.replay.empty() ? nullptr : &plan_.replay.back();
    for (const Survey::Hole& hole : survey_.holes) {
      if (last != nullptr && hole.file < last->header.file) continue;
      const bool is_in_last_file = last != nullptr && hole.file == last->header.file;
      const std::uint64_t next = is_in_last_file ? last->position + last->header.size() : 0;
      if (next < hole.from || next >= hole.to) continue;
      plan_.damage.push_back({.path = hole.path,
                              .position = next,
                              .first_group = expected_,
                              .last_group = expected_,
                              .cause = hole.cause});
      return;
    }
  }

  void advance_past(const GroupHeader& header) {
    expected_ = header.group + 1;
    last_crc_ = header.crc;
    chained_ = true;
    skip_voids();
  }

  void report(std::uint64_t first, std::uint64_t last) {
    Damage damage{.position = 0, .first_group = first, .last_group = last};
    if (!plan_.replay.empty()) {
      const GroupLocation& before = plan_.replay.back();
      damage.path = survey_.files[before.file_index].path;
      damage.position = before.position + before.header.size();
    }
    plan_.damage.push_back(std::move(damage));
  }

  const Survey& survey_;
  Plan plan_;
  std::vector<Void> voids_;
  std::uint64_t expected_ = 1;        // number of the next group of the WAL
  std::uint64_t stated_durable_ = 0;  // the highest group that the witness or a surviving group says was durable
  std::uint32_t last_crc_ = 0;
  bool chained_ = false;  // last_crc_ is that of group expected_ - 1, or of the one before a restart
  bool ended_ = false;    // at a torn write
};

}  // namespace

Plan plan(const Survey& survey) { return Planner(survey).run(); }

std::string Damage::text(const std::string& directory) const {
  const std::string place = fmt::format("{} at {}", path.empty() ? directory : path, position);
  if (!cause.empty()) return fmt::format("{}: {}; groups from {} on may be missing", place, cause, first_group);
  return fmt::format("{}: groups {} to {} of the log are missing, though they were durable", place, first_group,
                     last_group);
}

}  // namespace walrus::storage::wal
