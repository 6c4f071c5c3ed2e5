#include "node/disk_report.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "metadata/await_proposal.h"
#include "metadata/state/feature_level.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::node {
namespace {

constexpr auto kDiskReportInterval = std::chrono::seconds(1);

std::optional<metadata::Command> due_disk_report(const metadata::View& view, const storage::Volume& volume,
                                                 NodeId self) {
  if (!view.has(metadata::Feature::kDiskUse) || view.nodes().size() < 2 || !view.is_up(self)) return std::nullopt;
  const std::uint64_t size = volume.space().size_bytes;
  if (size == 0) return std::nullopt;
  const std::uint64_t used = size - std::min(size, volume.available().bytes);
  const auto is_close = [size](std::uint64_t one, std::uint64_t other) {
    return std::max(one, other) - std::min(one, other) <= size / 100;
  };
  const auto known = view.disk_uses().find(self);
  if (known != view.disk_uses().end() && is_close(known->second.size_bytes, size) &&
      is_close(known->second.used_bytes, used)) {
    return std::nullopt;
  }
  metadata::Command command;
  metadata::SetDiskUse& report = *command.mutable_set_disk_use();
  report.set_node_id(self.value());
  report.set_disk_id(metadata::uuid_bytes(view.find_node(self)->disk_id));
  report.set_size_bytes(size);
  report.set_used_bytes(used);
  return command;
}

}  // namespace

io::Flow<> report_disk_use(io::Loop& loop, metadata::MetadataClient& metadata, const storage::Volume& volume,
                           NodeId self) {
  for (;;) {
    co_await io::delay(loop, kDiskReportInterval);
    std::optional<metadata::Command> report = due_disk_report(*metadata.view(), volume, self);
    if (report) (void)co_await metadata::await_proposal(metadata, *std::move(report));  // a failed one is due again
  }
}

}  // namespace walrus::node
