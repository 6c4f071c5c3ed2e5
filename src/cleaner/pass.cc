#include "cleaner/pass.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "cleaner/batch_rewriter.h"
#include "cleaner/segment_input.h"
#include "cleaner/segment_output.h"
#include "metadata/await_proposal.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/nodes/placement.h"

namespace walrus::cleaner {
namespace {

/// Once a quorum has the segment, the pass waits for the other copies for as long as the quorum took, plus this time.
constexpr auto kLastCopyWait = std::chrono::seconds(1);
constexpr std::uint64_t kSlowestCopyBytesPerSecond = limits::kMiB;

Offset dirty_start(const metadata::PartitionInfo& partition) {
  return std::max(partition.cleaning->clean_end, partition.segments.front().base);
}

/// Lasts until there is a view after `seen`, or for `longest`.
io::Flow<Status> await_change(metadata::MetadataClient& metadata, metadata::Version seen, io::Duration longest) {
  const Status changed =
      co_await io::completion<Status>([&](auto done) { metadata.wait_for(seen + 1, longest, std::move(done)); });
  co_return changed || changed.error().code == ErrorCode::kTimedOut ? Status() : changed;
}

}  // namespace

std::size_t map_bytes_for(const CleanerContext& context, const metadata::PartitionInfo& partition) {
  const Offset from = dirty_start(partition);
  return std::min(context.map_bytes, KeyMap::bytes_for(std::max(from, partition.cleaning->pass->dirty_end) - from));
}

Pass::Pass(const CleanerContext& context, metadata::PartitionPtr partition)
    : context_(context),
      partition_(std::move(partition)),
      plan_(*partition_->cleaning->pass),
      merged_bytes_(std::min(context.merged_bytes, partition_->topic->effective.merged_bytes)),
      next_id_(partition_->cleaning->next_id) {}

void Pass::address(auto& command) const {
  command.set_topic_id(partition_->id.value());
  command.set_segment_id(next_id_.value());
}

io::Flow<> Pass::run() {
  metadata::Command command;
  metadata::EndCleaning& end = *command.mutable_end_cleaning();
  end.set_topic_id(partition_->id.value());
  end.set_began(plan_.began);
  if (!context_.shared.paused) {
    const io::TimePoint started = context_.loop.now();
    const Status outcome = co_await clean();
    report(outcome, context_.loop.now() - started);
    if (outcome) {
      end.set_clean_end(filter_->mapped_end().value());
      end.set_found_tombstones(filter_->found_tombstones());
    }
  }
  // If this command has no effect, the view still has the pass, which is run again.
  (void)co_await metadata::await_proposal(context_.metadata, std::move(command));
}

io::Flow<Status> Pass::clean() {
  metadata::Command command;
  address(*command.mutable_take_over_cleaning());
  WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(command)));
  next_id_ = SegmentId(next_id_.value() + 1);
  WALRUS_CO_TRY(co_await map_keys());
  for (std::size_t position = 0; partition_->segments[position].base < filter_->mapped_end();) {
    WALRUS_CO_ASSIGN(position, co_await clean_from(position));
  }
  co_return Status();
}

io::Flow<Status> Pass::map_keys() {
  WALRUS_CO_ASSIGN(KeyMap keys, KeyMap::make(map_bytes_for(context_, *partition_),
                                             {context_.loop.random(), context_.loop.random()}));
  const RecordFilter::Bounds bounds{.dirty_from = dirty_start(*partition_),
                                    .tombstones_before = plan_.tombstones_before,
                                    .producers_from = partition_->cleaning->producers_from.offset,
                                    .dirty_end = plan_.dirty_end};
  RecordFilter& filter = filter_.emplace(std::move(keys), bounds);
  const auto learn = [&](const SharedBytes& batch) {
    return filter.full() ? Result<std::size_t>(0) : filter.learn(batch, budget_);
  };
  const Offset from = filter.learn_from();
  for (const metadata::SegmentInfo& segment : partition_->segments) {
    if (segment.base >= plan_.dirty_end) break;
    SegmentInput input(context_, partition_, segment, std::max(from, segment.base));
    while (!input.at_end() && !filter.full() && !is_trimmed(segment)) WALRUS_CO_TRY(co_await input.step(learn));
  }
  co_return Status();
}

io::Flow<Result<std::size_t>> Pass::clean_from(std::size_t position) {
  const metadata::SegmentList& segments = partition_->segments;
  const metadata::SegmentInfo& first = segments[position];
  if (is_trimmed(first)) co_return position + 1;
  if (first.cleaned() && !merges(first.base, first.bytes, segments[position + 1])) {
    WALRUS_CO_ASSIGN(const bool changes, co_await has_obsolete_records(first));
    code_probe<"a pass leaves a cleaned segment as it is">(!changes);
    if (!changes) co_return position + 1;
  }

  SegmentOutput output(context_, {partition_->id, next_id_}, first);
  BatchRewriter rewriter(*filter_, budget_, first.base);
  storage::Batches kept;
  const auto rewrite = [&](const SharedBytes& batch) { return rewriter.add(batch, kept); };
  std::uint64_t input_bytes = 0;
  do {
    for (SegmentInput input(context_, partition_, segments[position], segments[position].base); !input.at_end();) {
      WALRUS_CO_TRY(co_await input.step(rewrite));
      WALRUS_CO_TRY(co_await output.append(std::exchange(kept, {})));
    }
    input_bytes += segments[position++].bytes;
  } while (merges(first.base, output.bytes(), segments[position]));
  const metadata::SegmentInfo& last = segments[position - 1];
  rewriter.cover_until(last.end, kept);
  WALRUS_CO_TRY(co_await output.append(std::move(kept)));
  WALRUS_CO_TRY(co_await output.complete());

  metadata::Command stage;
  metadata::StageCleaned& staged = *stage.mutable_stage_cleaned();
  address(staged);
  staged.set_incarnation(context_.metadata.view()->find_node(context_.self)->incarnation);
  staged.set_first_input(first.id.value());
  staged.set_last_input(last.id.value());
  staged.set_hash(output.hash());
  staged.set_bytes(output.bytes());
  staged.set_latest_ms(output.latest_ms());
  WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(stage)));
  WALRUS_CO_TRY(co_await await_copies(output.bytes()));
  WALRUS_CO_TRY(co_await await_uploads(last.end));
  metadata::Command swap;
  address(*swap.mutable_swap_cleaned());
  WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(swap)));

  next_id_ = SegmentId(next_id_.value() + 1);
  input_bytes_ += input_bytes;
  output_bytes_ += output.bytes();
  context_.shared.removed_records += rewriter.removed_records();
  co_return position;
}

bool Pass::merges(Offset base, std::uint64_t bytes, const metadata::SegmentInfo& next) const {
  if (next.base >= filter_->mapped_end()) return false;
  if (next.base == base) return true;  // only empty segments so far
  // Each swap frees the space of its inputs.
  const metadata::NodeInfo* const self = context_.metadata.view()->find_node(context_.self);
  if (self != nullptr && self->degradation == metadata::Degradation::kDiskFull && bytes > limits::kMiB) return false;
  if (std::ranges::binary_search(plan_.boundaries, next.base)) return false;
  // How much of an uncleaned segment remains is not known yet. Often it is little, and a small result is not worth a
  // file.
  return bytes + next.bytes <= merged_bytes_ || (!next.cleaned() && bytes < merged_bytes_ / 16);
}

io::Flow<Result<bool>> Pass::has_obsolete_records(const metadata::SegmentInfo& segment) {
  bool found = false;
  const auto search = [&](const SharedBytes& batch) -> Result<std::size_t> {
    WALRUS_ASSIGN(const SharedBytes plain, storage::plain(batch, budget_));
    for (storage::BatchReader reader(plain.view()); !found;) {
      WALRUS_ASSIGN(const auto record, reader.next());
      if (!record) break;
      found = !filter_->keeps(*record);
    }
    return plain.size();
  };
  for (SegmentInput input(context_, partition_, segment, segment.base); !input.at_end() && !found;) {
    WALRUS_CO_TRY(co_await input.step(search));
  }
  co_return found;
}

/// The swap needs a quorum. Waiting a little for the other copies keeps the partition from being under-replicated.
io::Flow<Status> Pass::await_copies(std::uint64_t bytes) {
  const io::TimePoint started = context_.loop.now();
  io::TimePoint deadline = started + 2 * limits::kRepairTurn + std::chrono::seconds(bytes / kSlowestCopyBytesPerSecond);
  const std::uint32_t wanted = partition_->topic->replicas_wanted;
  for (io::TimePoint now = started; now < deadline; now = context_.loop.now()) {
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::PartitionPtr partition = view->find_partition(partition_->id);
    const metadata::SegmentInfo* staged = partition ? partition->find(next_id_) : nullptr;
    if (staged == nullptr) co_return Status();
    if (staged->replicas.size() >= metadata::fewest_replicas(view->nodes(), wanted)) {
      const auto nodes = std::ranges::count_if(std::views::values(view->nodes()), &metadata::NodeInfo::stays);
      if (std::ssize(staged->replicas) >= std::min<std::ptrdiff_t>(wanted, nodes)) co_return Status();
      deadline = std::min(deadline, now + (now - started) + kLastCopyWait);
    }
    WALRUS_CO_TRY(co_await await_change(context_.metadata, view->version(), deadline - now));
  }
  co_return Status();
}

/// Waits only for the checkpoint in flight, which ends in time even when the bucket fails.
io::Flow<Status> Pass::await_uploads(Offset end) {
  const metadata::Version checkpoint = context_.metadata.view()->backup().state.in_flight();
  for (;;) {
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::PartitionPtr partition = view->find_partition(partition_->id);
    const bool same = view->backup().state.in_flight() == checkpoint && metadata::bucket_is_usable(*view);
    if (!same || !partition || !metadata::checkpoint_awaits(*view, *partition, end)) co_return Status();
    WALRUS_CO_TRY(co_await await_change(context_.metadata, view->version(), limits::kCallTimeout));
  }
}

bool Pass::is_trimmed(const metadata::SegmentInfo& segment) const {
  const metadata::PartitionPtr now = context_.metadata.view()->find_partition(partition_->id);
  return now && segment.number() < now->segments.front().number();
}

void Pass::report(const Status& outcome, io::Duration time) const {
  SharedState& counters = context_.shared;
  counters.input_bytes += input_bytes_;
  counters.output_bytes += output_bytes_;
  counters.microseconds += static_cast<std::uint64_t>(time / std::chrono::microseconds(1));
  ++(outcome ? counters.passes : counters.failed_passes);
  if (!outcome) {
    code_probe<"a pass fails">();
    return log::warn("topic {}: cleaning failed, and is retried later: {}", partition_->name,
                     outcome.error().message());
  }
  log::info("topic {}: cleaned up to offset {} in {} ms: {} keys mapped, {} bytes rewritten as {}{}", partition_->name,
            filter_->mapped_end(), time / std::chrono::milliseconds(1), filter_->keys(), input_bytes_, output_bytes_,
            filter_->full() ? "; the map of keys was full, so another pass follows" : "");
}

}  // namespace walrus::cleaner
