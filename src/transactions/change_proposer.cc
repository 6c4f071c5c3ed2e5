#include "transactions/change_proposer.h"

#include <utility>

#include "base/limits.h"
#include "metadata/state/change_results.h"

namespace walrus::transactions {
namespace {

constexpr std::size_t kMaxQueuedBytes = 16 * limits::kMiB;
constexpr std::size_t kCommandBytes = limits::kMaxCommandBytes / 2;  // a single change may have more
constexpr std::size_t kCommandsInFlight = 2;
constexpr auto kLaterDelay = std::chrono::milliseconds(5);

}  // namespace

void ChangeProposer::propose(Change change, Done done) {
  enqueue(std::move(change), std::move(done));
  send_soon();
}

void ChangeProposer::propose_later(Change change, Done done) {
  enqueue(std::move(change), std::move(done));
  if (!later_.armed()) later_ = loop_.after(kLaterDelay, [this] { send_soon(); });
}

void ChangeProposer::enqueue(Change change, Done done) {
  const std::size_t bytes = change.ByteSizeLong();
  if (queued_bytes_ + bytes > kMaxQueuedBytes) {
    return loop_.post(guard_.wrap([done = std::move(done)]() mutable {
      done(fail(ErrorCode::kUnavailable, "too many changes of transactions wait for Raft"));
    }));
  }
  queued_bytes_ += bytes;
  queue_.push_back({.change = std::move(change), .bytes = bytes, .done = std::move(done)});
}

/// At the end of this turn of the loop, so that changes that arrive together share a command.
void ChangeProposer::send_soon() {
  if (!std::exchange(due_, true)) loop_.post(guard_.wrap([this] { send(); }));
}

void ChangeProposer::send() {
  while (due_ && !queue_.empty() && in_flight_ < kCommandsInFlight) {
    metadata::Command command;
    std::vector<Done> waiting;
    std::size_t bytes = 0;
    do {
      Queued& next = queue_.front();
      bytes += next.bytes;
      *command.mutable_change_transactions()->add_changes() = std::move(next.change);
      waiting.push_back(std::move(next.done));
      queue_.pop_front();
    } while (!queue_.empty() && waiting.size() < kIdsOfACommand && bytes + queue_.front().bytes <= kCommandBytes);
    queued_bytes_ -= bytes;
    ++in_flight_;
    metadata_.propose(
        std::move(command),
        guard_.wrap([this, waiting = std::move(waiting)](const Result<metadata::Applied>& applied) mutable {
          on_applied(std::move(waiting), applied);
        }));
  }
  if (!queue_.empty()) return;
  due_ = false;
  later_.cancel();
}

void ChangeProposer::on_applied(std::vector<Done> waiting, const Result<metadata::Applied>& applied) {
  --in_flight_;
  send();
  metadata::ChangeResults results;
  Status outcome = metadata::outcome_of(applied);
  if (outcome &&
      (!results.ParseFromString(applied->results) || std::cmp_not_equal(results.results_size(), waiting.size()))) {
    outcome = fail(ErrorCode::kOutcomeUnknown, "malformed results from the Raft leader");
  }
  const auto result_of = [&](int i) -> Result<metadata::ProducerEpoch> {
    WALRUS_TRY(outcome);
    const metadata::ChangeResults::Result& result = results.results(i);
    WALRUS_TRY(metadata::status_of(result));
    return metadata::ProducerEpoch{ProducerId(result.producer_id()), static_cast<std::uint16_t>(result.epoch())};
  };
  for (int i = 0; Done & done : waiting) done(result_of(i++));
}

}  // namespace walrus::transactions
