// A shard's staging area: appending threads copy records into batches here, and the shard's loop moves them to the WAL.
//
// A *round* is all batches staged between two calls of take(). Under one short lock, add() puts records into the
// current round and assigns their offsets. The loop calls take() when the WAL can start a write, so records that arrive
// during one write share the next: group commit without timers. When every batch of a round has succeeded or failed,
// one system call wakes all threads that wait for it.
//
// Backpressure: while `capacity` bytes wait for the WAL to accept them, add() blocks or fails with kOverloaded.
//
// Failure: offsets have no gaps, so when a batch fails, all later batches of its topic must fail too. fail_topic()
// starts a new *generation* of the topic: batches of older generations fail, and their offsets are assigned again.
// Waiting appenders get the error. If none waits (weaker fsync policies), the next call for the topic gets it.
//
// With those policies, readers may already have read the failed records. fail_topic() then records a *rewind*, which
// moves cursors back so that they do not skip the new records at the same offsets.
//
// Any thread, unless noted.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "embedded/in_flight_barrier.h"
#include "embedded/one_shot_event.h"
#include "storage/record_batch.h"

namespace walrus::embedded {

class TopicLog;
using OffsetDone = std::move_only_function<void(Result<Offset>)>;

struct NewRecord {
  std::string_view value;
  std::optional<std::string_view> key;
  std::int64_t timestamp_ms = 0;
  std::vector<storage::RecordHeader> headers = {};
};

struct Round;

/// Records of one topic that become one record batch.
struct StagedBatch {
  std::shared_ptr<TopicLog> topic;
  struct TopicStaging* staging = nullptr;  ///< while `topic` is set
  Offset base;
  std::uint64_t generation = 0;  ///< the topic's generation when staged; the batch fails if that has changed
  Round* round = nullptr;
  storage::BatchBuilder builder;  ///< reused together with the round
  SharedBytes finished;           ///< the encoded batch, until the WAL has accepted it
  std::size_t bytes = 0;          ///< its share of the capacity
  bool awaited = false;           ///< all appenders of the batch wait until it is on the disk; otherwise none does
  struct Callback {
    Offset offset;
    OffsetDone done;
  };
  std::vector<Callback> callbacks;
  std::optional<Error> error;  ///< written by the loop before the round is done
};

struct Round {
  StagedBatch& add_batch();
  std::span<const std::unique_ptr<StagedBatch>> batches() const { return std::span(all).first(used); }

  std::vector<std::unique_ptr<StagedBatch>> all;  // never moved: topics and threads point to them
  std::size_t used = 0;
  std::size_t unfinished = 0;      ///< batches whose appenders do not know their outcome yet; loop thread
  InFlightBarrier::Mark mark = 0;  ///< loop thread
  OneShotEvent done;
};
using RoundPtr = std::shared_ptr<Round>;

/// Reuses finished rounds and their buffers, so that small appends allocate almost nothing under the staging lock, and
/// write to memory that is in the CPU cache. Any thread; lives as long as its rounds.
class RoundPool : public std::enable_shared_from_this<RoundPool> {
 public:
  RoundPtr take();

 private:
  void recycle(std::unique_ptr<Round> round);

  std::mutex mutex_;
  std::vector<std::unique_ptr<Round>> idle_;
};

/// Keeps the whole round alive.
using StagedBatchPtr = std::shared_ptr<StagedBatch>;

/// The state of one topic in the staging area; guarded by its lock.
struct TopicStaging {
  Offset next;                                ///< offset of the next record
  std::atomic<std::uint64_t> generation = 0;  ///< incremented by fail_topic(); also read without the lock
  StagedBatch* filling = nullptr;             ///< the batch that add() appends to
  std::size_t recent_batch_bytes = 0;         ///< the next batch reserves this much memory
  std::optional<Error> closed;                ///< if set, add() fails with it
  std::optional<Error> unreported_loss;       ///< why records failed whose appenders did not wait
  /// End offset of the records whose appenders did not wait, except lost ones. Also read without the lock.
  std::atomic<Offset> unawaited_end = Offset();
  /// Readable records from offset `to` on were lost when `generation` began.
  struct Rewind {
    std::uint64_t generation = 0;
    Offset to;
  };
  std::vector<Rewind> rewinds;  ///< oldest first; a new one replaces those with the same or a higher `to`
};

class Staging {
 public:
  explicit Staging(std::size_t capacity) : capacity_(capacity) {}

  enum class WakeLoop : std::uint8_t { kNo, kSoon, kNow };
  enum class WhenFull : std::uint8_t { kWait, kRefuse };
  struct Added {
    Offset offset;
    RoundPtr round;                 ///< to wait for; null unless `awaited`
    StagedBatch* batch = nullptr;   ///< has the outcome once the round is done; null unless `awaited`
    WakeLoop wake = WakeLoop::kNo;  ///< whether the caller must wake the loop
  };
  /// Stages one or more records. `awaited`: the caller waits until they are durable; otherwise the loop may linger.
  Result<Added> add(const std::shared_ptr<TopicLog>& topic, TopicStaging& staging, std::span<const NewRecord> records,
                    bool awaited, WhenFull when_full, OffsetDone done = {});

  /// Everything added since the last call; null when that is nothing. Loop thread.
  RoundPtr take();
  /// The WAL has accepted these batches, or they have failed: frees their share of the capacity. Loop thread.
  void release(std::span<const StagedBatchPtr> batches);

  /// Starts a new generation at offset `next`. If that loses a record that nobody waits for, the next add() or
  /// take_unreported_loss() returns `error`. Records a rewind if readers may have read past `next`, up to `readable`.
  /// Loop thread.
  void fail_topic(TopicStaging& staging, Offset next, Offset readable, const Error& error);
  std::optional<Error> take_unreported_loss(TopicStaging& staging);
  /// Returns a reader's `position` after all rewinds since `seen_generation`, which it sets to the current generation.
  Offset apply_rewinds(const TopicStaging& staging, std::uint64_t& seen_generation, Offset position);

  /// add() fails with `why` from now on; empty: it works again.
  void close_topic(TopicStaging& staging, std::optional<Error> why);
  void close();

 private:
  StagedBatch& batch_for(const std::shared_ptr<TopicLog>& topic, TopicStaging& staging, std::size_t bytes,
                         bool awaited);

  const std::size_t capacity_;
  std::mutex mutex_;
  std::condition_variable space_freed_;
  const std::shared_ptr<RoundPool> pool_ = std::make_shared<RoundPool>();
  RoundPtr filling_;
  std::size_t bytes_ = 0;
  std::size_t waiting_for_space_ = 0;
  WakeLoop woken_ = WakeLoop::kNo;  // the most urgent wake-up requested since the last take()
  bool closed_ = false;
};

}  // namespace walrus::embedded
