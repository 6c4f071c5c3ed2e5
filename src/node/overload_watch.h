// Tells the operator when a shard's writers have had to wait for a while: which resource is full, and who writes most.
// It samples the resources only while the shard's admission has a queue. Loop thread of the shard.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/problems.h"
#include "io/admission.h"

namespace walrus::node {

class OverloadWatch {
 public:
  struct Parts {
    io::Admission& admission;  ///< outlives the watch
    std::function<bool()> disk_has_queue;
    std::function<bool()> link_has_queue;
  };
  explicit OverloadWatch(Parts parts);
  ~OverloadWatch();
  OverloadWatch(const OverloadWatch&) = delete;
  OverloadWatch& operator=(const OverloadWatch&) = delete;

  void report(Problems& problems) const;

 private:
  /// For each resource, the share of the recent samples in which it was full.
  struct Shares {
    double processor = 0;
    double disk = 0;
    double network = 0;
  };

  void sample_later();
  void sample(io::Duration lateness);

  const Parts parts_;
  io::Loop& loop_ = parts_.admission.loop();
  Shares full_;
  io::TimePoint overloaded_since_{};
  std::optional<io::TimePoint> overloaded_at_;  // the last sample during a long queue
  io::Timer timer_;
};

/// If a node's writers wait for other nodes, adds that the processors of `busy_nodes` are full. Such a node reports
/// nothing itself unless its own writers wait.
void name_busy_nodes(const std::vector<NodeId>& busy_nodes, Problems& problems);

}  // namespace walrus::node
