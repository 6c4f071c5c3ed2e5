#include "kafka/share_acknowledgements.h"

#include <cstdint>
#include <utility>

#include "base/limits.h"

namespace walrus::kafka {

using cursors::Acknowledgement;

std::optional<std::vector<Acknowledgement>> acknowledgements_in(const AcknowledgedPartition& partition, bool renews) {
  const auto max_type = std::to_underlying(renews ? Acknowledgement::Type::kRenew : Acknowledgement::Type::kReject);
  std::vector<Acknowledgement> ranges;
  std::int64_t previous = -1;
  for (const AcknowledgedPartition::Batch& batch : partition.batches) {
    if (batch.first <= std::exchange(previous, batch.last) || batch.last < batch.first) return std::nullopt;
    const Offset first(static_cast<std::uint64_t>(batch.first));
    const Offset last(static_cast<std::uint64_t>(batch.last));
    if (batch.types.size() != 1 && batch.types.size() != last - first + 1) return std::nullopt;
    for (std::size_t i = 0; i < batch.types.size(); ++i) {
      if (batch.types[i] > max_type || ranges.size() > limits::kMaxLeases) return std::nullopt;
      if (i == 0 || batch.types[i] != batch.types[i - 1]) {
        ranges.push_back({.first = first + i, .type = static_cast<Acknowledgement::Type>(batch.types[i])});
      }
      ranges.back().last = batch.types.size() == 1 ? last : first + i;
    }
  }
  return ranges;
}

}  // namespace walrus::kafka
