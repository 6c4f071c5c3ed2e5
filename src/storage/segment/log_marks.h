// Which WAL files have data of one segment that is not synced in its own file (needed_log_files.h). Pure; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace walrus::storage {

class LogMarks {
 public:
  /// Everything up to position `end` of the segment is in this WAL file or in an older one. True when it is the
  /// segment's first data there.
  bool add(std::uint64_t file, std::uint64_t end) {
    const bool first = marks_.empty() || marks_.back().file != file;
    if (first) marks_.push_back({file, 0});
    marks_.back().end = end;
    return first;
  }
  /// Calls `dropped(file)` for each file with nothing of the segment past position `synced`, and forgets it.
  template <class Dropped>
  void drop(std::uint64_t synced, Dropped dropped) {
    const auto kept = std::ranges::find_if(marks_, [synced](const Mark& mark) { return mark.end > synced; });
    for (auto mark = marks_.begin(); mark != kept; ++mark) dropped(mark->file);
    marks_.erase(marks_.begin(), kept);
  }
  /// The segment was cut off at `position`.
  void cut(std::uint64_t position) {
    for (Mark& mark : marks_) mark.end = std::min(mark.end, position);
  }
  /// Whether the segment has unsynced data in this WAL file or in an older one.
  bool any_up_to(std::uint64_t file) const { return !marks_.empty() && marks_.front().file <= file; }

 private:
  struct Mark {
    std::uint64_t file;
    std::uint64_t end;
  };
  std::vector<Mark> marks_;  // oldest first
};

}  // namespace walrus::storage
