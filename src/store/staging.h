// The staging area of a shard: threads copy their records into batches here, and the shard's loop takes the batches
// from here to the log.
//
// Happy path: under one short lock add() puts records into the current round of batches, gives them their offsets and
// says whether the loop has to be woken. The loop takes the round when the log can start a write, so that what arrives
// during a write becomes the next one: group commit without timers and with one lock per append. Once every batch of a
// round has been dealt with, its event `done` wakes all waiting threads with one system call.
//
// Bound: while the log has yet to take `capacity` bytes, add() waits, or fails with kOverloaded.
//
// Failure: offsets are dense, so a batch that cannot be appended takes along all later ones of its topic. fail_topic()
// says so, and where offsets go on. A thread that waits for one of them gets the error. When none waits (weaker fsync
// policies) the next call for the topic gets it.
//
// Any thread, but where noted.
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
#include "storage/record_batch.h"
#include "store/in_flight_barrier.h"
#include "store/one_shot_event.h"

namespace walrus::embed {

class TopicLog;
using OffsetDone = std::move_only_function<void(Result<Offset>)>;

struct NewRecord {
  std::string_view value;
  std::optional<std::string_view> key;
  std::int64_t timestamp_ms = 0;
  std::vector<storage::RecordHeader> headers = {};
};

struct Round;

/// Records of one topic that become one batch of the log.
struct StagedBatch {
  std::shared_ptr<TopicLog> topic;
  struct TopicStaging* staging = nullptr;  ///< while `topic` is set
  Offset base;
  std::uint64_t generation = 0;  ///< of the topic's offsets; an older one has failed
  Round* round = nullptr;
  storage::BatchBuilder builder;  ///< reused together with the round
  SharedBytes finished;           ///< the encoded batch, until the log has taken it
  std::size_t bytes = 0;          ///< its share of the capacity
  bool awaited = false;           ///< all appenders of the batch wait until it is on the disk; otherwise none does
  struct Waiting {
    Offset offset;
    OffsetDone done;
  };
  std::vector<Waiting> callbacks;
  std::optional<Error> error;  ///< written by the loop before the round is done
};

/// The batches that the loop takes at once.
struct Round {
  StagedBatch& fresh_batch();
  std::span<const std::unique_ptr<StagedBatch>> batches() const { return std::span(all).first(used); }

  std::vector<std::unique_ptr<StagedBatch>> all;  // never moved: topics and threads point to them
  std::size_t used = 0;
  std::size_t unfinished = 0;      ///< batches whose appenders do not know their outcome yet; loop thread
  InFlightBarrier::Mark mark = 0;  ///< loop thread
  OneShotEvent done;
};
using RoundPtr = std::shared_ptr<Round>;

/// Keeps ended rounds with the memory of their batches. So small appends allocate next to nothing under the lock of the
/// staging area, and write to memory that is in the processor's cache. Any thread; lives as long as its rounds.
class RoundPool : public std::enable_shared_from_this<RoundPool> {
 public:
  RoundPtr take();

 private:
  void give_back(std::unique_ptr<Round> round);

  std::mutex mutex_;
  std::vector<std::unique_ptr<Round>> idle_;
};

/// Keeps the whole round alive.
using StagedBatchPtr = std::shared_ptr<StagedBatch>;

/// The state of one topic in the staging area; guarded by its lock.
struct TopicStaging {
  Offset next;                                ///< offset of the next record
  std::atomic<std::uint64_t> generation = 0;  ///< read without the lock, too
  StagedBatch* filling = nullptr;
  std::size_t usual_bytes = 0;  ///< size of recent batches: memory that the next one reserves
  std::optional<Error> closed;  ///< why nothing can be added any more
  std::optional<Error> lost;    ///< of records whose appenders did not wait
  /// After the last record that nobody waited for and that is not lost; read without the lock, too.
  std::atomic<Offset> unawaited_end = Offset();
  /// After a loss of records that could already be read, offsets go on at `to` in this generation. Only entries that
  /// are lower than all later ones are kept.
  struct Rewind {
    std::uint64_t generation = 0;
    Offset to;
  };
  std::vector<Rewind> rewinds;
};

class Staging {
 public:
  explicit Staging(std::size_t capacity) : capacity_(capacity) {}

  enum class WakeLoop : std::uint8_t { kNo, kSoon, kNow };
  enum class WhenFull : std::uint8_t { kWait, kRefuse };
  struct Added {
    Offset offset;
    RoundPtr round;
    StagedBatch* batch = nullptr;
    WakeLoop wake = WakeLoop::kNo;
  };
  /// `urgent`: the caller waits for the log. Otherwise the loop may gather records for a while. At least one record.
  Result<Added> add(const std::shared_ptr<TopicLog>& topic, TopicStaging& staging, std::span<const NewRecord> records,
                    bool urgent, WhenFull when_full, OffsetDone done = {});

  /// Everything added since the last call; null when that is nothing. Loop thread.
  RoundPtr take();
  /// The log has taken these batches, or they have failed: frees their share of the capacity. Loop thread.
  void give_back(std::span<const StagedBatchPtr> batches);

  /// Staged batches of the topic fail once the loop takes them, and offsets go on at `next`. If that loses a record
  /// that nobody waits for, the next add() or take_lost() returns `error`. `readable` is how far readers may have read.
  /// Loop thread.
  void fail_topic(TopicStaging& staging, Offset next, Offset readable, const Error& error);
  std::optional<Error> take_lost(TopicStaging& staging);
  /// Where a reader goes on that was at `position` in the generation `seen`. Sets `seen` to the current generation.
  Offset rewound(const TopicStaging& staging, std::uint64_t& seen, Offset position);

  /// add() fails with `why` from now on; empty: it works again.
  void close_topic(TopicStaging& staging, std::optional<Error> why);
  void close();

 private:
  StagedBatch& batch_for(const std::shared_ptr<TopicLog>& topic, TopicStaging& staging, std::size_t bytes,
                         bool awaited);

  const std::size_t capacity_;
  std::mutex mutex_;
  std::condition_variable room_;
  const std::shared_ptr<RoundPool> pool_ = std::make_shared<RoundPool>();
  RoundPtr filling_;
  std::size_t bytes_ = 0;
  std::size_t waiting_for_room_ = 0;
  WakeLoop woken_ = WakeLoop::kNo;  // since the last take()
  bool closed_ = false;
};

}  // namespace walrus::embed
