// Remembers across restarts which replicas the scrub has found damaged: an empty file for each, in `damaged/`. A mark
// is only a reason to check the replica at once, so an error here is logged and forgotten. Blocking; any thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "io/file.h"
#include "storage/segment.h"

namespace walrus::storage {

class DamageMarks {
 public:
  /// Remembers nothing.
  DamageMarks() = default;
  /// `disk` outlives the object.
  DamageMarks(io::Disk& disk, const std::string& node_directory)
      : disk_(&disk), directory_(node_directory + "/damaged") {}

  std::vector<SegmentKey> list() const;
  void add(SegmentKey key) const;
  void remove(SegmentKey key) const;

 private:
  std::string path_of(SegmentKey key) const;

  io::Disk* disk_ = nullptr;
  std::string directory_;
};

}  // namespace walrus::storage
