// The catalog on disk: a sequence of catalog records, kept as topic 0 of the first shard. So a change of the catalog is
// as durable as a record, and joins the same group commit.
//
// Happy path: load() reads the newest segment. append() queues records; all that wait while the WAL is being written
// become one batch, which a crash leaves whole or not at all. Once it is durable, its records are applied to catalog()
// and the callers are told, in order. When the segment has grown, a new one begins with a snapshot in a single batch,
// and the old one is deleted once that is durable. So the newest segment that is not empty holds the whole catalog.
//
// Failure: a failed write fails all records in flight (their outcome is unknown until the next start), and the catalog
// continues in a new segment. On a full disk append() fails with kDiskFull and the catalog stays as it is.
//
// Loop thread only; destroyed after the loop has ended, and before its store.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "embedded/catalog.h"
#include "io/file.h"
#include "io/loop.h"
#include "storage/shard_store.h"

namespace walrus::embedded {

inline constexpr PartitionId kCatalogTopic{0};

class CatalogLog {
 public:
  /// The catalog's segment is replaced once it has grown to `segment_bytes`, or later.
  CatalogLog(io::Loop& loop, storage::ShardStore& store, std::uint64_t segment_bytes);

  /// Call it once, before all other methods. It only reads. Without a stored catalog, catalog().began() is false.
  void load(io::Done done);
  /// Call it once the loaded catalog is accepted, before append(). Deletes the catalog's empty and replaced segments,
  /// and begins the catalog of a new store.
  void start(io::Done done);
  /// Appends all of `records` or none. `done` runs when they are durable, and part of catalog().
  void append(std::vector<catalog::Record> records, io::Done done);
  const Catalog& catalog() const { return catalog_; }
  /// When the catalog that load() found was changed last, by the wall clock of that time.
  std::int64_t changed_ms() const { return changed_ms_; }
  /// A record without effect that gives the catalog the current time; none when no topic has a retention by time.
  std::optional<catalog::Record> time_mark() const;

 private:
  struct Change {
    std::vector<catalog::Record> records;
    io::Done done;
  };
  struct Written {
    Offset end;
    std::vector<Change> changes;
  };

  void read_from(Offset from, io::Done done);
  Status apply_batches(const storage::Batches& batches, Offset& next);
  void schedule();
  void pump();
  void write_waiting();
  void wait_for_slot();
  void on_changed();
  void begin_segment();
  void on_begun();
  void fail_waiting(const Error& error);
  bool wants_new_segment() const;

  io::Loop& loop_;
  storage::ShardStore& store_;
  const std::uint64_t segment_bytes_;

  Catalog catalog_;
  std::int64_t changed_ms_ = 0;
  storage::Segment* segment_ = nullptr;
  storage::Segment* next_segment_ = nullptr;  // its snapshot is being written
  std::uint64_t grown_at_;                    // the size from which the segment is replaced
  std::vector<Change> waiting_;
  std::deque<Written> in_flight_;
  bool scheduled_ = false;
  bool awaiting_slot_ = false;
};

}  // namespace walrus::embedded
