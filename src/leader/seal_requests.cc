#include "leader/seal_requests.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "metadata/state/partitions/sealing.h"

namespace walrus::leader {
namespace {

constexpr auto kLimitFallsBackAfter = std::chrono::seconds(10);

}  // namespace

void SealRequests::ask_for_lack_of_quorum(PartitionId partition, Epoch epoch, io::TimePoint now) {
  count_ended_failovers(now);
  if (without_quorum_.size() >= limit_ && !without_quorum_.contains(partition)) return;
  if (!ask(partition, epoch, Recoverer::kAnother, "too few replicas respond to its leader")) return;
  without_quorum_[partition] = epoch;
}

/// Each failover that ends allows two more, so that a leader which is cut off loses thousands of partitions in a few
/// rounds.
void SealRequests::count_ended_failovers(io::TimePoint now) {
  if (now - last_ended_ > kLimitFallsBackAfter) limit_ = kFirstLimit;
  const metadata::ViewPtr view = metadata_.view();
  if (std::exchange(counted_version_, view->version()) == view->version()) return;
  const std::size_t ended = std::erase_if(without_quorum_, [&view](const auto& asked) {
    const metadata::PartitionPtr partition = view->find_partition(asked.first);
    return !partition || partition->last().epoch != asked.second;
  });
  limit_ += ended;
  if (ended > 0) last_ended_ = now;
}

bool SealRequests::ask(PartitionId partition, Epoch epoch, Recoverer recoverer, std::string_view why) {
  const metadata::ViewPtr view = metadata_.view();
  const metadata::PartitionPtr info = view->find_partition(partition);
  if (!info || info->last().epoch != epoch || info->last().state != metadata::SegmentState::kOpen) return true;
  const std::optional<NodeId> named =
      recoverer == Recoverer::kSelf ? self_ : metadata::choose_recoverer(*view, info->last());
  if (!named) return false;
  if (!in_flight_.insert(partition).second) return true;
  std::string event =
      fmt::format("topic {} segment {}: {}; node {} finds its end", info->name, info->last().id, why, *named);
  metadata_.propose(metadata::begin_seal(*info, *named),
                    guard_.wrap([this, partition, event = std::move(event)](const Result<metadata::Applied>& applied) {
                      // Failures are not logged: without a Raft leader the caller asks again many times a second.
                      if (metadata::outcome_of(applied)) log::info("{}", event);
                      in_flight_.erase(partition);
                    }));
  return true;
}

}  // namespace walrus::leader
