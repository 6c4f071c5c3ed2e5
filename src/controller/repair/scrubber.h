// Reads the replicas and the WAL of one shard from the disk, so that damage is found while other nodes still have good
// replicas (docs/internals/paths/repair.md). node/node_scrub.h says when.
//
// Happy path: a round goes from segment to segment in its turns at the disk's scheduler, and compares each with the
// hash that was sealed. If a replica is damaged and another node has sent all of the segment intact, this node is
// removed from the holders; then the file goes to the quarantine, and repair.h makes a new replica, here or elsewhere.
// If no other replica is intact, this one takes the batches that it lacks from the other replicas, or is replaced from
// the bucket. An open segment is sealed first. A damaged index is rebuilt, and a damaged WAL continues in new files.
//
// suspect() checks a segment at once. Segments whose file failed a write or sync are checked in the same way: otherwise
// their WAL files would be kept until the next start.
//
// Failure: a replica that cannot be repaired stays listed and in place, because its readable part may be all that
// is left. It is checked again each minute and after a restart, and report() names it.
//
// Loop thread of the shard.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/problems.h"
#include "controller/repair/repair_counters.h"
#include "io/callback_guard.h"
#include "metadata/metadata_client.h"
#include "replication/holder_check.h"
#include "replication/replica_table.h"
#include "replication/segment_mending.h"
#include "storage/damage_marks.h"

namespace walrus::controller {

struct ScrubOptions {
  NodeId self;
};

class Scrubber {
 public:
  struct Shard {
    io::Loop& loop;
    io::Transport& transport;
    metadata::MetadataClient& metadata;
    storage::ShardStore& store;
    replication::ReplicaTable& replicas;
    std::function<bool(std::string_view partition)> owns;               ///< which partitions are this shard's
    std::function<void(storage::SegmentKey)> on_quarantined = {};       ///< a new replica is needed
    std::function<bool(storage::SegmentKey)> replace_from_bucket = {};  ///< as in Repair
    storage::DamageMarks marks = {};
  };
  /// Everything passed in outlives the object.
  Scrubber(Shard shard, ScrubOptions options, RepairCounters& counters);
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

  void start();
  void stop();

  /// Ends a round that is in flight, whose `done` then never runs.
  void begin_round(io::Task done);
  /// A reader found damage in this replica: it is checked next. Does not call the store.
  void suspect(storage::SegmentKey key);
  /// The last check has found intact batches in this replica, but not those that were sealed.
  bool has_other_content(storage::SegmentKey key) const;
  /// The damage that is known and not repaired yet.
  void report(Problems& problems) const;

 private:
  static constexpr std::size_t kMaxSuspects = 1'000;

  struct Target {
    metadata::PartitionPtr partition;
    const metadata::SegmentInfo* segment = nullptr;
  };
  /// When one of these changes, known damage is checked again at once.
  struct Circumstances {
    Offset start;  ///< of the partition
    bool sealed = false;
    std::size_t other_holders = 0;  ///< that are up
    bool any_node_is_down = false;
    friend bool operator==(const Circumstances&, const Circumstances&) = default;
  };
  /// What the last mending has left. A node that is no holder may bring missing records a little later, for instance
  /// one that has just returned. So their loss counts as confirmed only when a later mending ends in the same way.
  struct Mended {
    replication::Mending result;
    Circumstances began_in;
    io::TimePoint since;
    bool is_confirmed = false;
  };
  struct Damage {
    std::optional<Offset> from = {};  ///< where the damage begins; empty if it was found before the restart
    replication::OtherHolders others = replication::OtherHolders::kUnknown;
    std::optional<Mended> mended = {};
    Circumstances checked_in = {};
    io::TimePoint next_check = {};
    bool has_other_content = false;
  };

  enum class Pass { kThoseThatFailToOpen, kAll };

  io::Flow<> run_round(io::Task done);
  io::Flow<> check_replicas(Pass pass);
  bool fails_to_open(storage::SegmentKey key) const;
  io::Flow<> check_wal();
  void check_soon(storage::SegmentKey key);
  io::Flow<> check_suspects();
  void check_failed_files();
  void follow_damage();

  /// The target's fields are null unless this shard has a replica of the segment.
  Target target_of(storage::SegmentKey key) const;
  Circumstances circumstances_of(const Target& target) const;
  /// False if nothing was learned, as when no file can be opened.
  io::Flow<bool> check(storage::SegmentKey key);
  io::Flow<Status> verify(Target target, Offset& damaged_from);
  Result<replication::SealedSegment> extent_of(const Target& target) const;
  bool may_have_been_cut(const Target& before) const;
  void mend_index(storage::SegmentKey key, const storage::SegmentIndex& rebuilt);
  void finish_file(const Target& target);

  io::Flow<> on_damage(Target target, Error error, Offset from);
  io::Flow<> replace_or_mend(Target target);
  void note_mending(Damage& damage, const replication::Mending& mended, const Circumstances& began_in);
  void try_bucket(storage::SegmentKey key);
  void forget_damage(storage::SegmentKey key);
  void ask_for_seal(const Target& target);
  void give_up(const Target& target);
  void quarantine(storage::SegmentKey key, Offset base);

  Shard shard_;
  const ScrubOptions options_;
  RepairCounters& counters_;
  bool stopped_ = false;
  std::deque<storage::SegmentKey> suspects_;
  std::vector<storage::SegmentKey> failed_files_;  // as of the last check; sorted
  std::map<storage::SegmentKey, Damage> damaged_;
  std::set<storage::SegmentKey> giving_up_;  // proposed to drop this node as their holder
  io::Timer damage_check_;
  io::Timer failed_files_check_;
  io::RunningFlow round_;
  io::RunningFlow suspects_check_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::controller
