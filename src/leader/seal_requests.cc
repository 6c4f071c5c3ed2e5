#include "leader/seal_requests.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "metadata/state/partitions/sealing.h"

namespace walrus::leader {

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
