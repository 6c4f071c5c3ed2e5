// Runs the passes of compaction that the metadata gives to this node, for the partitions of one shard.
//
// The oldest passes run first, CleanerContext::max_passes at a time. One pass of the whole node may have a large map of
// keys; small passes do not wait for it. A pass that the metadata has ended is dropped at once, before its files are
// deleted. While the node's cleaner is paused it gives up each pass that it gets.
//
// Loop thread only.
#pragma once

#include <map>
#include <memory>

#include "cleaner/cleaner_context.h"
#include "io/flow.h"

namespace walrus::cleaner {

class Cleaner {
 public:
  explicit Cleaner(CleanerContext context);
  ~Cleaner();
  Cleaner(const Cleaner&) = delete;
  Cleaner& operator=(const Cleaner&) = delete;

  void start();
  void stop();

 private:
  struct Running;
  struct Assignment {
    PartitionId partition;
    std::unique_ptr<Running> running;  // null while the pass waits
  };

  void follow(const metadata::View* before, const metadata::View& now);
  void start_passes();

  const CleanerContext context_;
  std::map<metadata::Version, Assignment> assigned_;  // by CleaningPass::began
  bool paused_ = false;                               // as last seen
  io::Timer timer_;
  metadata::MetadataClient::Subscription subscription_;
};

}  // namespace walrus::cleaner
