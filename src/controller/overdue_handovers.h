// Fails over the partitions that a slow node has not handed over in time. A handover needs that node's own copy of the
// metadata, whose writes may wait behind seconds of records. Pure: time is an argument.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <vector>

#include "io/loop.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::controller {

class OverdueHandovers {
 public:
  static constexpr auto kTimeout = std::chrono::seconds(2);

  /// Only segments that the node has led since it became degraded: one that it was given later had no better leader.
  std::vector<metadata::Command> plan(const metadata::View& view, std::size_t max_commands, io::TimePoint now);

 private:
  struct Slow {
    io::TimePoint since;
    metadata::Version version;
    bool is_settled = false;  // none of those segments is left
  };

  std::map<NodeId, Slow> nodes_;
};

}  // namespace walrus::controller
