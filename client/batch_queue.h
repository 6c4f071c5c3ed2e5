// A producer's records for one partition: batched, numbered, sent, and resent in order until they are acknowledged.
//
// A batch gets its sequence number when it is first sent, and keeps it, so that the server recognises duplicates. At
// most kMaxBatchesInFlight batches are in flight, which is how many a server remembers per producer. After a retriable
// error nothing more is sent until all batches in flight have completed. Then the remaining ones are resent in order
// (go-back-N).
//
// A permanently rejected batch leaves a gap in the sequence, and the server stores no batch after a gap. Later batches
// are renumbered to close it, once all their attempts have replies. If a reply is missing, a node may still store that
// batch under its old number, so the producer needs a new epoch. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "walrus/client/producer.h"

namespace walrus::client {

struct WriteBatch {
  using Clock = std::chrono::steady_clock;

  std::string_view topic;  ///< for errors
  std::string records;     ///< in their binary form (protocol/record.h)
  std::vector<Producer::Done> done;
  Clock::time_point opened;
  std::uint64_t mark = 0;      ///< the producer's flush count when the batch was opened
  std::int32_t sequence = -1;  ///< of the first record; -1 until the batch is sent
  bool lingers = true;         ///< false once flush() waits for it
  bool maybe_stored = false;   ///< one of its attempts had an unknown outcome

  std::int32_t count() const { return static_cast<std::int32_t>(done.size()); }
};

using WriteBatchPtr = std::shared_ptr<WriteBatch>;

class BatchQueue {
 public:
  static constexpr std::size_t kMaxBatchesInFlight = 5;

  BatchQueue(std::size_t batch_bytes, std::chrono::microseconds linger, std::string_view topic = {})
      : topic_(topic), batch_bytes_(batch_bytes), linger_(linger) {}

  /// Adds a record to the open batch, or to a new one with `mark`. Returns the mark of that batch.
  std::uint64_t add(std::string_view record, Producer::Done done, std::uint64_t mark = 0);

  /// The open batch waits for no more records.
  void end_linger() {
    if (!waiting_.empty()) waiting_.back()->lingers = false;
  }

  /// The next batch to send, with its sequence number; null if there is none now. Without `new_ones`, only retries.
  WriteBatchPtr next(WriteBatch::Clock::time_point now, bool new_ones = true);
  /// When next() may have a batch, if it has none now.
  std::optional<WriteBatch::Clock::time_point> due() const;

  /// The server has stored the batch: removes it.
  void stored(const WriteBatch& batch);
  /// The server has not stored the batch and never will: removes it.
  void refused(const WriteBatch& batch);
  /// Sending the batch has failed: keeps it, to be sent again.
  void failed(WriteBatch& batch, bool maybe_stored);

  bool empty() const { return waiting_.empty() && sent_.empty(); }
  /// Batches have to be sent again, and none is in flight. The caller pauses, then calls repeat().
  bool to_be_repeated() const { return repeating_ && in_flight_ == 0; }
  void repeat();
  /// Failed rounds since a batch was last stored.
  unsigned failures() const { return failures_; }
  /// Nothing is in flight.
  bool idle() const { return in_flight_ == 0; }
  /// The server should have stored everything that was sent before this batch.
  bool is_next(const WriteBatch& batch) const { return !gap_ && sent_.front().get() == &batch; }
  /// Sending again with these numbers cannot succeed: a node may have stored a batch after a gap, or the oldest batch
  /// is older than `expired` and no batch was stored since.
  bool stuck(WriteBatch::Clock::time_point expired) const;
  /// True if the server may have stored a batch whose outcome is unknown.
  bool in_doubt() const;

  /// Restarts the sequence at 0 for every batch that certainly was not stored. Removes and returns the batches that may
  /// have been stored, and those opened before `expired` if no batch was stored since then. REQUIRES: idle().
  std::deque<WriteBatchPtr> restart_sequences(WriteBatch::Clock::time_point expired);
  /// Removes and returns all batches, in order.
  std::deque<WriteBatchPtr> take_all();

 private:
  using Batches = std::deque<WriteBatchPtr>;

  void remove_completed(const WriteBatch& batch);
  /// The first batch of sent_ after the gap.
  Batches::const_iterator after_gap() const;
  bool overdue(const WriteBatch& batch, WriteBatch::Clock::time_point expired) const;

  const std::string topic_;
  const std::size_t batch_bytes_;
  const std::chrono::microseconds linger_;
  std::deque<WriteBatchPtr> waiting_;  // never sent; the last one is open
  std::deque<WriteBatchPtr> sent_;     // by sequence
  std::size_t next_sent_ = 0;          // batches of sent_ before this index are in flight or have failed in this round
  std::size_t in_flight_ = 0;
  std::int32_t next_sequence_ = 0;
  std::optional<std::int32_t> gap_;  // the number of a refused batch, if others were sent after it
  // When a batch was last stored, or when sending resumed with nothing outstanding and no failure.
  WriteBatch::Clock::time_point last_success_{};
  unsigned failures_ = 0;
  bool repeating_ = false;
};

}  // namespace walrus::client
