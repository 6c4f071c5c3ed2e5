// Tells the operator when a shard's writers have had to wait for a while: which resource is full, and who writes most.
// It samples the resources only while the shard's admission has a queue, its loop is late, or its link is flooded: then
// writers may wait in their sockets without any other queue. Loop thread of the shard.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/problems.h"
#include "io/admission.h"
#include "io/node_overload.h"

namespace walrus::node {

class OverloadWatch {
 public:
  struct Parts {
    io::Admission& admission;  ///< outlives the watch
    std::function<bool()> disk_has_queue;
    std::function<bool()> link_has_queue;
    std::shared_ptr<io::NodeOverload> node;
  };
  explicit OverloadWatch(Parts parts);
  ~OverloadWatch();
  OverloadWatch(const OverloadWatch&) = delete;
  OverloadWatch& operator=(const OverloadWatch&) = delete;

  /// To be called several times a second. `is_late`: the shard stores records, and its timers are often late.
  void tick(bool is_late);
  void report(Problems& problems) const;

 private:
  /// For each resource, the share of the recent samples in which it was full.
  struct Shares {
    double processor = 0;
    double disk = 0;
    double network = 0;
    double memory = 0;
  };

  bool waits_outside_admission() const { return is_late_ || parts_.admission.has_senders_behind_link(); }
  void begin_sampling();
  bool is_in_overload() const;
  void sample_later();
  void sample(io::Duration lateness);

  const Parts parts_;
  io::Loop& loop_ = parts_.admission.loop();
  Shares full_;
  io::TimePoint overloaded_since_{};
  std::optional<io::TimePoint> overloaded_at_;  // the last sample during a long queue, or while the loop was late
  bool is_late_ = false;
  io::Timer timer_;
};

}  // namespace walrus::node
