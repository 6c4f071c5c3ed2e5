#include "cleaner/cleaner.h"

#include <chrono>
#include <utility>

#include "cleaner/pass.h"
#include "metadata/state/partitions/changed_partitions.h"

namespace walrus::cleaner {
namespace {

/// The interval of polling for events that no view announces: another shard has freed the large map, the pause began, a
/// pass's last command failed.
constexpr auto kRecheckInterval = std::chrono::milliseconds(250);

io::Flow<> run_pass(const CleanerContext& context, metadata::PartitionPtr partition) {
  Pass pass(context, std::move(partition));
  co_await pass.run();
}

}  // namespace

struct Cleaner::Running {
  ~Running() {
    flow.cancel();
    if (large_map_bytes != nullptr) *large_map_bytes = 0;
  }

  std::atomic<std::size_t>* large_map_bytes = nullptr;  // null unless this pass has the large map
  io::RunningFlow flow;
};

Cleaner::Cleaner(CleanerContext context) : context_(std::move(context)) {}

Cleaner::~Cleaner() = default;

void Cleaner::start() {
  subscription_ = context_.metadata.subscribe(
      [this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) { follow(before.get(), *now); });
  follow(nullptr, *context_.metadata.view());
}

void Cleaner::stop() {
  subscription_.reset();
  timer_.cancel();
  assigned_.clear();
}

void Cleaner::follow(const metadata::View* before, const metadata::View& now) {
  if (before != nullptr && now.same_partitions(*before)) return;
  const auto has_ended = [&](const auto& each) {
    const metadata::PartitionPtr partition = now.find_partition(each.second.partition);
    return !partition || !partition->cleaning->pass || partition->cleaning->pass->began != each.first;
  };
  bool changed = std::erase_if(assigned_, has_ended) > 0;
  metadata::each_changed_partition(before, now, [&](const auto*, const metadata::PartitionInfo& partition) {
    const std::optional<metadata::CleaningPass>& pass = partition.cleaning->pass;
    if (!pass || pass->cleaner != context_.self || !context_.owns(partition.name)) return;
    changed |= assigned_.try_emplace(pass->began, partition.id, nullptr).second;
  });
  if (changed) timer_ = context_.loop.after(io::Duration(0), [this] { start_passes(); });
}

void Cleaner::start_passes() {
  if (assigned_.empty()) return;
  timer_ = context_.loop.after(kRecheckInterval, [this] { start_passes(); });
  const bool pause_begins = !std::exchange(paused_, context_.shared.paused) && paused_;
  std::size_t in_flight = 0;
  for (auto& [began, each] : assigned_) {
    if (each.running && (pause_begins || !each.running->flow.in_flight())) each.running.reset();
    if (each.running) ++in_flight;
  }
  if (!context_.metadata.in_contact()) return;
  for (auto& [began, each] : assigned_) {
    if (each.running || in_flight == context_.max_passes) continue;
    metadata::PartitionPtr partition = context_.metadata.view()->find_partition(each.partition);
    const std::size_t bytes = map_bytes_for(context_, *partition);
    const bool large = bytes > limits::kSmallKeyMapBytes;
    if (std::size_t none = 0; large && !context_.shared.large_map_bytes.compare_exchange_strong(none, bytes)) continue;
    ++in_flight;
    each.running = std::make_unique<Running>(large ? &context_.shared.large_map_bytes : nullptr);
    each.running->flow.start(run_pass(context_, std::move(partition)));
  }
}

}  // namespace walrus::cleaner
