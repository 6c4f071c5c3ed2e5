// Tells the operator when a shard's writers have had to wait for a while: which resource is full, and who writes most.
// It samples the resources only while the shard's admission has a queue. Loop thread of the shard.
#pragma once

#include <optional>

#include "base/problems.h"
#include "io/admission.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "storage/shard_store.h"

namespace walrus::node {

class OverloadWatch {
 public:
  /// The references outlive the watch.
  struct Parts {
    io::Loop& loop;
    io::Admission& admission;
    const storage::ShardStore& store;
    io::Transport& transport;
    metadata::MetadataClient& metadata;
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
  Shares full_;
  io::TimePoint overloaded_since_{};
  std::optional<io::TimePoint> overloaded_at_;  // the last sample during a long queue
  io::Timer timer_;
};

}  // namespace walrus::node
