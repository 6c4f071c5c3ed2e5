// Follows the disk of one shard from a failed write until it works again (docs/internals/adr/0022).
//
// After an error the shard's store refuses appends, and the node is degraded. So nothing is written any more, and no
// write could show that the disk has recovered. The watch therefore writes a file of its own twice a second. A disk
// that refuses for lack of space, although it says that it has some, counts as full instead.
//
// Loop thread of the shard.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "base/problems.h"
#include "io/flow.h"
#include "storage/shard_store.h"
#include "storage/volume.h"

namespace walrus::controller {

class DiskWatch {
 public:
  /// The references outlive the watch.
  struct Shard {
    io::Loop& loop;
    io::Disk& disk;
    storage::Volume& volume;
    std::atomic<bool>& fails;  ///< set at each error other than a lack of space, for HealthCheck
    std::string directory;     ///< of the node
    std::uint32_t number = 0;
  };
  explicit DiskWatch(Shard shard) : shard_(std::move(shard)) {}
  DiskWatch(const DiskWatch&) = delete;
  DiskWatch& operator=(const DiskWatch&) = delete;

  /// `store` lives until stop().
  void start(storage::ShardStore& store) { store_ = &store; }
  void stop();

  /// For storage::EngineOptions::on_write_error.
  void on_error(const Error& error);
  /// Call about once a second, or more often. A write does not count as hanging while the process is frozen.
  void tick();
  /// Reports a write that hangs, and any error other than a lack of space until the disk works again.
  void report(Problems& problems) const;

 private:
  io::TimePoint running_since() const;
  io::Flow<> watch();
  io::Flow<Status> probe(std::string path);
  void set_status(Status status);

  const Shard shard_;
  storage::ShardStore* store_ = nullptr;
  Status status_;  // the last error, until the disk works again
  io::TimePoint ticked_at_ = shard_.loop.now();
  io::TimePoint running_since_ = ticked_at_;  // the end of the last freeze
  io::RunningFlow watch_;
};

}  // namespace walrus::controller
