// Measures how a node's shards load its link: the bytes that they move, and the nodes for which their messages queue.
#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"

namespace walrus::controller {

struct LinkLoad {
  io::LinkTraffic traffic = {};  ///< since the start
  std::vector<NodeId> queued_for = {};
  /// A shard's processor is full. Its messages queue then, and so do those for it, whatever the link can carry.
  bool is_late = false;
};

/// The last load of each shard. Node loop only.
class LinkMeter {
 public:
  void set(std::size_t shard, LinkLoad load) { shards_[shard] = std::move(load); }
  LinkLoad sum() const;

 private:
  std::map<std::size_t, LinkLoad> shards_;
};

/// Measures one shard's load several times a second. Loop thread of the shard.
class LinkSampler {
 public:
  /// The references outlive the sampler.
  struct Parts {
    io::Loop& loop;
    io::Transport& transport;
    metadata::MetadataClient& metadata;
    std::function<void(LinkLoad)> on_sample;
  };
  explicit LinkSampler(Parts parts);
  LinkSampler(const LinkSampler&) = delete;
  LinkSampler& operator=(const LinkSampler&) = delete;

 private:
  void sample_after(io::Duration interval);
  void sample(io::Duration lateness);

  const Parts parts_;
  std::map<NodeId, double> queue_shares_;  // of the recent samples
  double late_share_ = 0;
  io::LinkBytes moved_ = {};
  io::Timer timer_;
};

}  // namespace walrus::controller
