// A topic on its shard's loop: its segments, the records on their way into the last one, reads over all of them, and
// every change of the segments (roll, trim, retention, removal).
//
// Happy path: take() appends staged batches to the open segment, and their appenders are told once they are durable.
// A full segment rolls: what is in flight becomes durable, the catalog learns where the next segment begins, and only
// then does that one get records. So the catalog never misses a segment that has any. A segment is deleted after the
// catalog has forgotten it; files that a crash leaves over are deleted at the next start.
//
// Changes of the segments run one after the other. Appends wait in memory during a roll only.
//
// Failure: when a write to the WAL fails, the open segment fails, and with it everything in flight or waiting. The
// topic rolls to a new segment that begins at the last durable offset. A roll that fails fails the records that wait
// for it.
//
// Loop thread only, except for `staging`. Destroyed after the loop has ended, or after remove().
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "embedded/catalog.h"
#include "embedded/segment_removal.h"
#include "embedded/staging.h"
#include "io/flow.h"
#include "io/loop.h"
#include "storage/shard_store.h"

namespace walrus::embedded {

/// What the topics of a shard share.
struct TopicContext {
  io::Loop& loop;
  storage::ShardStore& store;
  Staging& staging;
  /// Makes a change of the catalog durable; `done` runs on this loop.
  std::function<void(std::vector<catalog::Record>, io::Done done)> record;
  std::uint64_t segment_bytes = 0;
  std::uint64_t segment_records = 0;
  SyncPolicy sync;  ///< of topics without a policy of their own
  /// Makes everything in the WAL durable, whatever the policies; `done` runs on this loop.
  std::function<void(io::Done done)> sync_wal;
  InFlightBarrier rounds{};             ///< rounds with batches whose outcome is not known yet
  std::vector<StagedBatchPtr> taken{};  ///< batches that the WAL has accepted, for staging.release()
  std::int64_t known_ms = 0;            ///< a time that had surely passed when the store was opened (CatalogLog)

  void release(StagedBatchPtr batch);
  void finished(StagedBatch& batch, const Status& status);
};

struct TopicNumbers {
  Offset start;
  Offset end;  ///< after the last record that can be read
  std::uint64_t bytes = 0;
  std::uint64_t segments = 0;
};

/// Deletes the directory of a removed topic, unless a segment file is left in it. Then the next start retries.
void remove_directory(storage::ShardStore& store, PartitionId topic);

class TopicLog : public std::enable_shared_from_this<TopicLog> {
 public:
  TopicLog(TopicContext& context, PartitionId id);

  /// Opens the segments that the catalog names. Adds a sentence to `damage` for each damaged one; the rest can be used.
  Status open(const Catalog::Topic& known, std::vector<std::string>& damage);

  /// For records that are appended from now on.
  void set_sync(SyncPolicy policy) {
    sync_ = policy;
    waits_ = policy.always();
  }
  /// Appenders wait until their records are durable; otherwise they do not wait at all. Any thread.
  bool waits() const { return waits_.load(std::memory_order_relaxed); }

  void take(StagedBatchPtr batch);
  /// Every record whose append() has returned can be read.
  bool all_readable() const { return staging.unawaited_end.load() <= visible_end(); }
  /// Runs `task` once the batches taken so far are readable in that sense, or have failed.
  void when_appended(io::Task task);
  /// Whole batches from the one that holds `from`, up to about `max_bytes`; none at the end.
  void read(Offset from, std::size_t max_bytes, storage::BatchesDone done);
  /// kTopicNotFound once the topic is removed, as with all other calls.
  Result<TopicNumbers> numbers() const;
  /// After the last record that can be read; nothing when damage hides it.
  std::optional<Offset> known_end() const;

  void seal(io::Done done);
  void trim(Offset before, io::Done done);
  void set_retention(const catalog::Retention& retention, io::Done done);
  Result<catalog::Retention> retention() const {
    if (removed_) return fail(ErrorCode::kTopicNotFound);
    return retention_;
  }
  /// Later calls return kTopicNotFound.
  void remove(io::Done done);

  TopicStaging staging;  // guarded by the shard's staging area

 private:
  struct Segment {
    SegmentId id;
    Offset base;
    storage::Segment* stored = nullptr;  // null: could not be opened
    std::int64_t newest_ms = 0;          // when its last record was appended, by the wall clock, for the catalog
    std::string damage{};
    io::TimePoint newest_at{};  // that moment by the steady clock, for retention: the wall clock may jump
  };
  struct InFlight {
    Offset end;
    StagedBatchPtr batch;
  };
  /// A change of the segments that has not begun yet.
  struct Change {
    io::Flow<> flow;
    /// The change ends the open segment. It begins once that segment is durable, and appends wait until then. Other
    /// changes overtake it meanwhile: on a full disk a trim may have to free the space that the WAL waits for.
    bool rolls = false;
  };

  /// An error once nothing can be appended or changed any more.
  Status usable() const;
  Segment& last_segment() { return segments_.back(); }
  void watch_last_segment();
  Offset end_of(std::size_t segment) const;
  /// Describes the gap between a segment and the next one.
  std::string missing_after(std::size_t segment) const;
  Offset visible_end() const;
  /// The end of the records that the open segment keeps if it fails.
  Offset safe_end() const {
    const storage::Segment& open = *segments_.back().stored;
    return open.status() ? open.durable_end() : open.logged_end();
  }
  /// Where the topic continues after `end`. Never before its start: a trim is durable, while a crash may have lost the
  /// records that it removed.
  Offset next_after(Offset end) const { return std::max(end, start_); }
  std::unexpected<Error> out_of_range(Offset from) const;

  void pump();
  bool must_roll() const;
  void append_delayed();
  void on_changed();
  void fail_delayed(const Error& error);
  void fail_all(const Error& error);
  void run_when_appended();

  void add_change(Change change);
  io::Flow<> execute_changes();
  bool roll_is_due() const;
  bool all_durable() const;
  io::Flow<Status> record(catalog::Record change);
  io::Flow<Status> sync_wal();

  io::Flow<> roll_full_segment();
  io::Flow<> seal_open_segment(io::Done done);
  io::Flow<> trim_before(Offset before, io::Done done);
  io::Flow<> change_retention(catalog::Retention retention, io::Done done);
  io::Flow<> apply_retention(io::Done done);
  io::Flow<> remove_topic(io::Done done);
  io::Flow<Status> roll();
  io::Flow<Status> open_next_segment();
  io::Flow<Status> execute(TrimPlan plan);
  io::Flow<Status> move_start(Offset start);

  void start_retention(io::Done done);
  void delete_files(const Segment& segment);
  std::size_t segments_before(Offset offset) const;
  bool can_move_start(Offset start) const { return start > start_ || segments_before(start) > 0; }
  bool open_segment_expired() const;
  Offset retained_from() const;
  std::uint64_t age_ms(const Segment& segment) const;
  void estimate_ages(const Catalog::Topic& known);
  void watch_clock();

  TopicContext& context_;
  const PartitionId id_;
  std::uint64_t generation_ = 0;  // the loop's copy of staging.generation
  SyncPolicy sync_;
  std::atomic<bool> waits_;
  Offset start_;
  catalog::Retention retention_;
  std::vector<Segment> segments_;  // never empty once open; the last one is appended to
  std::deque<StagedBatchPtr> delayed_;
  std::deque<InFlight> in_flight_;
  std::optional<Error> unusable_;  // set if the topic's end is unknown: nothing can be appended
  bool awaiting_slot_ = false;
  bool removed_ = false;
  std::vector<io::Task> when_appended_;
  io::Timer clock_;  // of retention by time

  std::deque<Change> changes_;
  bool rolling_ = false;      // set by roll() alone
  io::Signal can_proceed_;    // for changing_: there is another change, or everything appended is durable
  io::RunningFlow changing_;  // execute_changes(): the only flow that changes segments_
};

}  // namespace walrus::embedded
