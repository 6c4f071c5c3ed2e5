// One segment on this node: record batches (docs/internals/format/record_batch.md) with consecutive offsets from base()
// on, which are only appended.
//
// Happy path: append() puts a batch at the end and queues it for the shard's write-ahead log. When the WAL's write is
// durable, durable_end() moves past the batch and the watcher runs. The segment file is written later, from the same
// buffers, and synced before the WAL file with the batch is reused. read() serves batches that are not in the segment
// file yet from memory. Large batches may be synced in the segment file first (segment/wal_bypass.h).
//
// Positions: base() <= durable_end() <= end(). Only truncate() moves them back. A segment does not know the high
// watermark: its callers make sure that nobody reads past it.
//
// Failure: when a write to the WAL fails the segment is poisoned: status() and append() return the error, the watcher
// runs once more, and durable_end() never moves again. Durable records stay readable.
//
// Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/sync_policy.h"
#include "io/disk_class.h"
#include "io/file.h"

namespace walrus::storage {

struct SegmentKey {
  PartitionId partition;
  SegmentId segment;
  friend auto operator<=>(const SegmentKey&, const SegmentKey&) = default;
};

/// A boundary between two batches: the first offset after it, and its position in the segment's file.
struct OffsetPosition {
  Offset offset;
  std::uint64_t position = 0;
};

/// Whole batches, in order. The first may begin before the offset asked for.
using Batches = std::vector<SharedBytes>;
using BatchesDone = std::move_only_function<void(Result<Batches>)>;
using BoundaryDone = std::move_only_function<void(Result<std::optional<OffsetPosition>>)>;
using OffsetDone = std::move_only_function<void(Result<Offset>)>;

/// The records' own timestamps, which need not increase.
struct TimeRange {
  std::int64_t first_ms = 0;   ///< of the first record
  std::int64_t latest_ms = 0;  ///< the latest of all
  friend bool operator==(const TimeRange&, const TimeRange&) = default;
};

/// Whether an error of opening or reading a segment is a fault of its file, and not a transient condition.
inline bool is_fault_of_file(const Error& error) {
  return error.code == ErrorCode::kCorrupt || error.code == ErrorCode::kIo;
}

/// What a batch needs disk space for. On a full disk this decides how much of the reserve it may use (volume.h).
enum class SpaceUse : std::uint8_t { kRecords, kFailover, kMarkers, kCompaction };

/// Who a read is for.
struct ReadPurpose {
  io::DiskClass disk_class = io::DiskClass::kReads;
  bool uncached = false;  ///< reads what the disk has now: no cache and no open handle can hide damage
};

class SegmentIndex;
struct BatchHeader;

/// See ShardStore::observe_appends().
class AppendObserver {
 public:
  virtual ~AppendObserver() = default;
  /// Runs at the end of Segment::append(). It must not change a segment.
  virtual void on_append(SegmentKey key, Offset base, const BatchHeader& header, std::string_view batch) = 0;
};

class Segment {
 public:
  virtual ~Segment() = default;

  virtual SegmentKey key() const = 0;
  virtual Offset base() const = 0;
  /// The offset after the last record appended.
  virtual Offset end() const = 0;
  /// The offset after the last record that counts as durable by the segment's policy (sync_policy.h). By default a
  /// power cut cannot lose such a record.
  virtual Offset durable_end() const = 0;
  /// The offset after the last record that is durable by the WAL's policy. If the segment's policy is weaker,
  /// durable_end() may be higher; the records between the two are lost when the segment fails.
  virtual Offset logged_end() const { return durable_end(); }
  /// Bytes of the batches up to end(), or up to durable_end() when the segment has failed.
  virtual std::uint64_t bytes() const = 0;
  /// Nothing while the segment is empty. Costs no read.
  virtual std::optional<TimeRange> times() const { return std::nullopt; }
  virtual Status status() const = 0;
  /// Stored data is damaged: there may have been records after durable_end(). status() is kCorrupt then.
  virtual bool damaged() const { return false; }

  /// Appends one whole batch whose base offset is end(). kGap when it is not; kCorrupt when its CRC or shape is wrong;
  /// kPoisoned after a failed write; kOverloaded when the WAL's queue is full (EngineOptions::wal_max_queued_bytes);
  /// kDiskFull while there is no space. Nothing is appended on an error.
  virtual Status append(SharedBytes batch) = 0;

  /// Sets the sync policy of later appends; the default is the engine's. Batches of transactions are always synced: a
  /// commit must not outlive its records.
  virtual void set_sync(SyncPolicy) {}

  /// Marks later appends as vital: they record what may be deleted, and so free space. On a full disk they are written
  /// before everything that waits for space, into reserved WAL space (EngineOptions::wal_kept_bytes), and they do not
  /// wait for segment files.
  virtual void set_vital() {}
  /// Sets the SpaceUse of later appends. The default is kRecords; the markers of transactions are an exception.
  virtual void set_space_use(SpaceUse) {}
  /// Marks the segment as a copy that repair or cleaning makes. Its file is written in that class, and its batches
  /// bypass the WAL whatever their size, if enough of them are appended in one turn of the loop.
  virtual void set_copied_by(io::DiskClass) {}
  /// Consumers read from this replica, so what is written to its file stays in the page cache.
  virtual void expect_readers() {}
  /// For a copy, which must not fill the memory that writers need: `done` runs once at most `max_bytes` are not durable
  /// yet, and about as many not in the file, or once the segment has failed or is gone. It may run before the call
  /// returns. It replaces an earlier `done`, which never runs.
  virtual void when_caught_up(std::uint64_t /*max_bytes*/, io::Task done) { done(); }

  /// `changed` runs each time durable_end() has moved, and once when the segment fails. It replaces the previous
  /// watcher; an empty one removes it.
  virtual void watch(std::move_only_function<void()> changed) = 0;

  /// Batches that hold records in [from, limit), up to about `max_bytes` but at least one batch when there is one;
  /// empty when from >= limit. kOffsetOutOfRange when from < base() or limit > end(). If the segment is damaged(),
  /// `limit` may be the end that it was sealed with, since the file may have intact batches after end(). `done` may run
  /// before read() returns.
  virtual void read(Offset from, Offset limit, std::size_t max_bytes, BatchesDone done) = 0;

  /// As read(), which is for clients and followers, with another purpose.
  virtual void read_for(ReadPurpose /*purpose*/, Offset from, Offset limit, std::size_t max_bytes, BatchesDone done) {
    read(from, limit, max_bytes, std::move(done));
  }
  /// Blocking. Overwrites damaged bytes in the segment's file with good copies of the batches; durable when it returns.
  /// REQUIRES: the batches equal those that were appended, and `position` is that of the first. The file can grow only
  /// if it is damaged(), or has all that was appended, synced.
  virtual Status overwrite(std::uint64_t /*position*/, const Batches& /*batches*/) {
    return fail(ErrorCode::kUnsupported);
  }
  /// Blocking. For such a file after overwrite(): examines the file again, as when the segment was opened.
  virtual Status examine_again() { return fail(ErrorCode::kUnsupported); }
  /// The first known boundary after the damaged batch that has `offset`: an intact batch, an entry of the index, or the
  /// end of the file. Nothing if the file ends in the damage. `done` may run before the call returns.
  virtual void find_past_damage(Offset /*offset*/, BoundaryDone done) { done(fail(ErrorCode::kUnsupported)); }
  /// Blocking. Checks the index file, and replaces it if it is damaged. `rebuilt` is a new index of the batches from
  /// base() on. Returns what was damaged; empty when nothing was.
  virtual Result<std::string> mend_index(const SegmentIndex& /*rebuilt*/) { return {}; }

  /// Finds the first record in [base, limit) with this timestamp or a later one, or `limit`. Of a compressed batch it
  /// gives the first offset (record_search.h). Reads about one interval of the index. `done` may run before it returns.
  virtual void find_time(std::int64_t, Offset, OffsetDone done) { done(fail(ErrorCode::kUnsupported)); }

  /// Hash of the content from base() to end(). Equal hashes at equal offsets mean equal content (content_hash.h). Costs
  /// no read, also after a restart.
  virtual std::uint64_t hash() const = 0;
  /// The hash up to durable_end(), which is below end() while writes are in flight, or when a write has failed.
  std::uint64_t durable_hash() const { return hash_at(durable_end()).value_or(hash()); }
  /// The hash up to `offset`, if it is known without a read: at base(), at durable_end(), and at the end of each batch
  /// that is not in the segment file yet.
  virtual std::optional<std::uint64_t> hash_at(Offset offset) const = 0;

  /// The highest epoch that this replica has promised; Epoch(0) when there is none. When a promise may have been lost
  /// with damaged data, status() is kCorrupt: nobody knows whether this replica has promised.
  virtual Epoch promised() const = 0;
  /// Promises to accept nothing of an epoch below this one. promised() returns it at once. `done` runs when the promise
  /// and everything appended before it are durable. It gets an error when the promise cannot be made durable; whether
  /// it is there after a restart is then unknown. A lower epoch than the one promised changes nothing. Allowed whatever
  /// status() says. The caller keeps the promise; remove() deletes it.
  virtual void promise(Epoch epoch, io::Done done) = 0;

  /// Drops the batches from offset `end` on; kInvalidArgument when no batch ends there. Takes effect at once, also for
  /// batches in flight, and is durable when `done` runs. Until then a power cut may bring back all of the dropped
  /// batches, or a prefix of them. A sealed segment is open again. May block for a read of one index interval.
  virtual void truncate(Offset end, io::Done done) = 0;

  /// The segment accepts no more appends. Its file is written and its index completed in the background.
  virtual void seal() = 0;
  virtual bool sealed() const = 0;
};

}  // namespace walrus::storage
