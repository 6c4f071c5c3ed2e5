#include "controller/links/link_pace.h"

#include <algorithm>
#include <chrono>
#include <ranges>

#include "base/limits.h"

namespace walrus::controller {
namespace {

constexpr auto kRateInterval = std::chrono::seconds(1);
/// Longer than kRateInterval: at first a rate includes the time before the link was full, here and on other nodes.
constexpr auto kSlowAfter = std::chrono::milliseconds(1'500);
constexpr std::uint64_t kFasterBy = 2;
/// For a node with queues for third nodes. TCP shares full links unevenly, for seconds at a time.
constexpr std::uint64_t kFasterInCongestionBy = 5;
/// A queue between two nodes does not tell which of them has the full link.
constexpr std::ptrdiff_t kFewestQueues = 2;

}  // namespace

bool LinkPace::evaluate(const LinkLoad& load, io::TimePoint now) {
  std::erase_if(others_, [&](const auto& other) { return now - other.second.at > limits::kSuspectAfter; });
  own_.is_late = load.is_late;
  own_.queued_for = load.queued_for;
  // A node that is frozen or too busy to read has a queue on any link.
  std::erase_if(own_.queued_for,
                [this](NodeId node) { return !others_.contains(node) || others_.at(node).report.is_late; });
  counts_.push_back({load.traffic, now});
  while (counts_.size() > 2 && now - counts_[1].at >= kRateInterval) counts_.pop_front();
  if (now - counts_.front().at < kRateInterval) return false;

  const auto queues_only_for_this = [this](const Heard& other) {
    return other.report.queued_for.size() == 1 && other.report.queued_for.front() == self_;
  };
  const auto senders_that_wait = std::ranges::count_if(std::views::values(others_), queues_only_for_this);
  const bool sends_slowly = is_slow(&io::LinkBytes::sent, std::ssize(own_.queued_for) >= kFewestQueues);
  const bool receives_slowly = is_slow(&io::LinkBytes::received, senders_that_wait >= kFewestQueues);
  if (load.is_late || !(sends_slowly || receives_slowly)) {
    slow_since_.reset();
    return false;
  }
  if (!slow_since_) slow_since_ = now;
  return now - *slow_since_ >= kSlowAfter;
}

/// Clients may fill this link, so their bytes count against the finding. They prove nothing about another link, since
/// they may be on that node's machine, or only in its socket buffers.
bool LinkPace::is_slow(Direction direction, bool is_full) {
  const io::LinkTraffic moved = counts_.back().traffic - counts_.front().traffic;
  const double seconds = std::chrono::duration<double>(counts_.back().at - counts_.front().at).count();
  const auto rate_of = [&](io::LinkBytes bytes) {
    return static_cast<std::uint64_t>(static_cast<double>(bytes.*direction) / seconds);
  };
  std::uint64_t& proven = own_.proven_rate.*direction;
  proven = std::max(is_full ? 0 : proven, rate_of(moved.with_nodes));
  const auto faster = std::ranges::count_if(std::views::values(others_), [&](const Heard& other) {
    const bool is_congested =
        std::ranges::any_of(other.report.queued_for, [this](NodeId node) { return node != self_; });
    return other.report.proven_rate.*direction >
           (is_congested ? kFasterInCongestionBy : kFasterBy) * rate_of(moved.in_all);
  });
  return is_full && 2 * faster > std::ssize(others_);
}

}  // namespace walrus::controller
