// The position of one group in a partition, owned by the leader of the partition's open segment. take() (GET) and
// read() (READ) return the next records and move the position; they are served in the order in which they came.
//
// Both read ahead in whole batches and keep the rest for the next call. Records that were consumed are not delivered
// again by this owner. The position is committed through Raft (cursor_flusher.h), so after a crash some records may
// come again, and none is skipped.
//
// Offsets without a record are skipped; a record that cannot be decoded is not: the position stays before it.
//
// I11: the position never passes the readable end, and moves back only with move_to(). Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <variant>

#include "base/ids.h"
#include "cursors/batch_cache.h"
#include "cursors/payload_reader.h"
#include "storage/segment.h"

namespace walrus::cursors {

using TakeDone = std::move_only_function<void(Result<Taken>)>;

/// Consecutive records from `first` up to `next`, in the batches that hold them.
struct CursorRead {
  Offset first;
  Offset next;
  storage::Batches batches;
};
using CursorReadDone = std::move_only_function<void(Result<CursorRead>)>;

class GroupCursor : public std::enable_shared_from_this<GroupCursor> {
 public:
  /// Where records come from: read(from, done) returns batches from `from` on, which must lie below readable_end().
  /// moved() runs after the position has moved.
  struct Source {
    std::function<Offset()> readable_end;
    std::function<void(Offset from, storage::BatchesDone done)> read;
    std::function<void()> moved;
    std::function<Offset()> high_watermark = readable_end;  ///< higher while a transaction is open
  };

  GroupCursor(Offset position, Source source) : position_(position), source_(std::move(source)) {}

  Offset position() const { return position_; }

  /// Up to `max_records` records of about `max_bytes` together; may be fewer (see Taken::at_end).
  void take(std::uint32_t max_records, std::size_t max_bytes, TakeDone done);

  /// Up to `max_records` consecutive records of about `max_bytes` together, at least one, as the batches that hold
  /// them; none at the end. The position moves to the first of them, and past them only with `advance`.
  void read(std::uint32_t max_records, std::size_t max_bytes, bool advance, CursorReadDone done);

  /// Moves the position forward to `start`; does nothing if it is there or further on.
  void skip_to(Offset start);
  /// Moves the position to `offset`, forward or back.
  void move_to(Offset offset);

  /// Batches that were read for READ or LEASE and have more records.
  BatchCache& kept() { return kept_; }
  /// To be called from time to time. There may be very many cursors: one that has not moved since the last call
  /// releases what it has read ahead.
  void drop_idle();

  /// The position is about to move to another owner: calls that wait, and later ones, get kNotLeader.
  void freeze();

 private:
  struct Request {
    std::uint32_t max_records;
    std::size_t max_bytes;
    bool advance;
    std::variant<TakeDone, CursorReadDone> done;
  };

  void add(Request request);
  void serve_all();
  // Each completes the request in front, or starts to read for it.
  void serve_take();
  void serve_read();
  /// Reads batches at the position for the request in front.
  void read_batches();
  void use_batches(Result<storage::Batches> batches);
  /// Completes the READ in front, or moves the position past offsets without a record.
  void give(storage::Batches batches);
  template <class Response>
  void respond_to_front(Result<Response> response);
  void fail_front(const Error& error);

  Offset position_;
  Source source_;
  std::deque<Request> requests_;
  PayloadReader payloads_;  // what take() has read ahead
  BatchCache kept_;
  Offset idle_position_;  // at the last drop_idle()
  bool reading_ = false;
  bool serving_ = false;
  bool frozen_ = false;
  std::uint64_t moves_ = 0;  // calls of move_to(); a read that began before the last one is not used
};

}  // namespace walrus::cursors
