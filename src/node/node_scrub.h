// The scrub of a whole node: when its rounds begin, and the check of the files that belong to no shard. Those are
// Raft's files and the state files, which otherwise only the next start would read. controller/repair/scrubber.h does
// the rest.
//
// Failure: a damaged file of this kind is logged, and written anew from memory. If that does not help it is reported,
// and tried again each minute. A round cannot end before the metadata has reached the node.
//
// The node's loop only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/problems.h"
#include "controller/repair/repair_counters.h"
#include "io/disk_queue.h"
#include "io/flow.h"
#include "io/write_queue.h"
#include "metadata/service/metadata_service.h"
#include "storage/state_file_checks.h"

namespace walrus::node {

class NodeScrub {
 public:
  /// The references outlive the object.
  struct Parts {
    io::Loop& loop;
    io::Disk& disk;
    std::shared_ptr<io::DiskScheduler> scheduler;
    metadata::MetadataService& metadata;
    controller::RepairCounters& counters;
    std::string directory;
    io::Duration interval;                            ///< 0: rounds begin only by hand
    std::function<io::Flow<>()> scrub_shards;         ///< a round of each shard's scrubber
    std::function<io::Flow<>()> rewrite_state_files;  ///< those whose writers have them in memory
  };
  explicit NodeScrub(Parts parts) : parts_(std::move(parts)) {}

  /// The first round begins at once if the node's start has `found_damage`. Otherwise it begins at some time within the
  /// first interval (an hour at most): not on all nodes together.
  void start(bool found_damage);
  void stop();
  /// A round in flight begins anew, so that the next one to finish has read every file after this call.
  void begin_round();

  bool running() const { return round_.in_flight(); }
  /// The start has found damage, and no round has finished since. So the node does not know yet what it has lost.
  bool follows_damage() const { return follows_damage_; }
  io::Duration interval() const { return parts_.interval; }
  /// When the last round was finished, since 1970; also one before this start. 0: none is known.
  std::int64_t finished_ms() const { return finished_ms_; }
  void report(Problems& problems) const;

 private:
  io::Flow<> run_round();
  io::Flow<> mend_own_files();
  io::Flow<> check_own_files();
  /// The errors from checking each file, including errors that do not mean that the file is damaged.
  io::Flow<std::vector<Error>> find_errors();
  io::Flow<Status> read_from_disk(std::string path, std::function<void(std::string_view)> visit);
  io::Flow<> recheck_while_damaged();

  const Parts parts_;
  io::DiskQueue queue_{parts_.loop, parts_.scheduler};
  storage::StateFileScrub state_files_{parts_.disk, parts_.directory};
  std::set<std::string> damage_;
  bool state_file_is_damaged_ = false;
  bool raft_is_damaged_ = false;
  bool had_raft_witness_ = false;
  std::int64_t finished_ms_ = 0;
  bool follows_damage_ = false;
  bool stopped_ = false;
  io::WriteQueue writes_{parts_.loop, parts_.disk};
  io::Timer next_round_;
  io::RunningFlow round_;
  io::RunningFlow recheck_;
};

}  // namespace walrus::node
