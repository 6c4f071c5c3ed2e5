// Proposes the changes that come from one shard, many in one command, and gives each its own outcome. Changes wait
// while commands are in flight, so the speed of Raft decides how many share a command. `Kind` provides:
//
//   Change, Outcome       the types
//   kCommandsInFlight     with 1, changes take effect in the order of the calls
//   kChangesInCommand     the most changes in one command
//   kMaxQueuedBytes       the limit for changes that wait or are in flight; further changes fail with kUnavailable
//   kResultsOfSuccess     false: the results of a command that has succeeded are not needed
//   add(command, change)  it may move from the change what outcome() does not need
//   outcome(view, change, applied, result)    `result` is null if the Raft leader has sent none that can be used
//
// Loop thread only; `done` never runs before the call returns.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "io/callback_guard.h"
#include "metadata/metadata_client.h"

namespace walrus::metadata {

template <class Kind>
class BatchingProposer {
 public:
  using Change = typename Kind::Change;
  using Done = std::move_only_function<void(typename Kind::Outcome)>;

  BatchingProposer(io::Loop& loop, MetadataClient& metadata) : loop_(loop), metadata_(metadata) {}

  void propose(Change change, Done done) {
    enqueue(std::move(change), std::move(done));
    send_soon();
  }
  /// For a change that nobody waits for: it joins the next command, and causes one only after a few milliseconds.
  void propose_later(Change change, Done done) {
    enqueue(std::move(change), std::move(done));
    if (!later_.armed()) later_ = loop_.after(kLaterDelay, [this] { send_soon(); });
  }
  std::size_t queued_bytes() const { return queued_bytes_; }

 private:
  static constexpr auto kLaterDelay = std::chrono::milliseconds(5);
  static constexpr std::size_t kCommandBytes = limits::kMaxCommandBytes / 4 * 3;  // a single change may have more
  static constexpr std::size_t kFieldBytes = 4;                                   // a change's tag and length

  struct Queued {
    Change change;
    std::size_t bytes = 0;
    Done done;
  };

  void enqueue(Change change, Done done) {
    const std::size_t bytes = change.ByteSizeLong() + kFieldBytes;
    if (queued_bytes_ + bytes > Kind::kMaxQueuedBytes) {
      return loop_.post(guard_.wrap([this, change = std::move(change), done = std::move(done)]() mutable {
        const auto full = fail(ErrorCode::kUnavailable, "too many changes wait for Raft");
        done(Kind::outcome(*metadata_.view(), change, full, nullptr));
      }));
    }
    queued_bytes_ += bytes;
    queue_.push_back({.change = std::move(change), .bytes = bytes, .done = std::move(done)});
  }

  /// At the end of this turn of the loop, so that changes that arrive together share a command.
  void send_soon() {
    if (!std::exchange(due_, true)) loop_.post(guard_.wrap([this] { send(); }));
  }

  void send() {
    while (due_ && !queue_.empty() && in_flight_ < Kind::kCommandsInFlight) {
      Command command;
      std::vector<Queued> batch;
      std::size_t bytes = 0;
      do {
        bytes += batch.emplace_back(std::move(queue_.front())).bytes;
        queue_.pop_front();
        Kind::add(command, batch.back().change);
      } while (!queue_.empty() && batch.size() < Kind::kChangesInCommand &&
               bytes + queue_.front().bytes <= kCommandBytes);
      ++in_flight_;
      metadata_.propose(std::move(command),
                        guard_.wrap([this, batch = std::move(batch)](const Result<Applied>& applied) mutable {
                          on_applied(std::move(batch), applied);
                        }));
    }
    if (!queue_.empty()) return;
    due_ = false;
    later_.cancel();
  }

  void on_applied(std::vector<Queued> batch, const Result<Applied>& applied) {
    for (const Queued& one : batch) queued_bytes_ -= one.bytes;
    --in_flight_;
    send();
    ChangeResults results;
    const bool usable = applied && (Kind::kResultsOfSuccess || !applied->status) &&
                        results.ParseFromString(applied->results) &&
                        std::cmp_equal(results.results_size(), batch.size());
    const ViewPtr view = metadata_.view();
    for (int i = 0; Queued& one : batch) {
      one.done(Kind::outcome(*view, one.change, applied, usable ? &results.results(i++) : nullptr));
    }
  }

  io::Loop& loop_;
  MetadataClient& metadata_;
  std::deque<Queued> queue_;
  std::size_t queued_bytes_ = 0;
  std::size_t in_flight_ = 0;  // commands
  bool due_ = false;           // the queue is sent as soon as possible
  io::Timer later_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::metadata
