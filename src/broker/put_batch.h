// Records of one partition that go to its leader together, and the requests that wait for them.
//
// A completed batch returns to the pool of its shard and keeps the memory of its lists, so that in a steady flow only
// the bytes of the records are allocated. The pool is bounded. Loop thread only.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/compressor.h"
#include "broker/partition_queue.h"
#include "leader/append_conditions.h"

namespace walrus::broker {

struct PutBatch {
  /// Never null. A local leader moves the string (or copies a short one); a message to a remote leader shares it.
  std::shared_ptr<std::string> bytes = std::make_shared<std::string>();
  leader::AppendConditions conditions = {};
  std::vector<Waiter> waiters;                         ///< one for each record, or one for all; empty if `done` is set
  std::move_only_function<void(Result<Offset>)> done;  ///< of a finished batch
  std::optional<std::weak_ptr<const ClientHandle>> client;
  io::Duration timeout = {};
  io::TimePoint deadline = {};
  std::uint64_t number = 0;  ///< in the order of arrival at its queue
  bool sent = false;         ///< was sent at least once
  bool in_doubt = false;     ///< an earlier attempt may have been executed
  bool needs_min_insync = true;
  PartitionId partition = {};                        ///< a re-created partition of that name must not get it; none: any
  std::optional<FrontEnd> source = FrontEnd::kText;  ///< only that protocol appends single records
  std::size_t sent_bytes = 0;
  /// Set while a batch with an outcome_wait is at a remote leader whose outcome has not been requested yet.
  std::optional<leader::SentTo> sent_to;
  io::TimePoint outcome_deadline = {};
  std::shared_ptr<CompressionJob> compression;  ///< null if the batch is stored as it came

  bool has_waited_long(io::TimePoint now) const { return deadline - timeout + limits::kLeaderWaitTimeout <= now; }
  bool compressing() const { return compression && !compression->outcome(); }
  /// The size before compression, which is what rate limits and metrics count.
  std::size_t received_bytes() const { return compression ? compression->original_bytes() : bytes->size(); }
  void complete(const Result<Offset>& first) {
    if (done) return std::exchange(done, {})(first);
    for (std::size_t i = 0; i < waiters.size(); ++i) {
      RecordSink& sink = *waiters[i].sink;
      if (first) {
        sink.on_appended(waiters[i].ticket, *first + i);
      } else {
        sink.on_appended(waiters[i].ticket, first);
      }
      if (i + 1 == waiters.size() || waiters[i + 1].sink != waiters[i].sink) sink.flush();
    }
  }
  /// Tells its senders that it waits for a leader or a rate limit.
  void report_delay() const {
    if (const auto sender = client ? client->lock() : nullptr) sender->is_delayed = true;
    for (std::size_t i = 0; i < waiters.size(); ++i) {
      if (i == 0 || waiters[i].sink != waiters[i - 1].sink) waiters[i].sink->on_delayed();
    }
  }
  /// Nobody waits for the result any more.
  bool abandoned() const {
    if (done) return client && client->expired();
    return std::ranges::all_of(waiters, [](const Waiter& waiter) { return waiter.sink->gone(); });
  }
};

using PutBatchPtr = std::unique_ptr<PutBatch>;

class PutBatchPool {
 public:
  /// Returns an empty batch.
  PutBatchPtr take() {
    if (idle_.empty()) return std::make_unique<PutBatch>();
    PutBatchPtr batch = std::move(idle_.back());
    idle_.pop_back();
    return batch;
  }

  void release(PutBatchPtr batch) {
    if (idle_.size() == kMaxIdle || batch->waiters.capacity() > kMaxKeptWaiters) return;
    batch->waiters.clear();
    if (batch->bytes.use_count() > 1) {
      batch->bytes = std::make_shared<std::string>();  // a message may still be on its way
    } else if (batch->bytes->capacity() > limits::kCopiedBatchBytes) {
      std::string().swap(*batch->bytes);
    }
    batch->conditions = {};
    batch->client.reset();
    if (batch->compression) batch->compression.reset();
    batch->sent = batch->in_doubt = false;
    batch->needs_min_insync = true;
    batch->partition = {};
    batch->source = FrontEnd::kText;
    idle_.push_back(std::move(batch));
  }

 private:
  static constexpr std::size_t kMaxIdle = 1024;
  static constexpr std::size_t kMaxKeptWaiters = 2048;
  std::vector<PutBatchPtr> idle_;
};

}  // namespace walrus::broker
