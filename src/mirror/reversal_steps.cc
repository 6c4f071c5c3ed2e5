#include "mirror/reversal_steps.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/log.h"
#include "metadata/await_proposal.h"
#include "metadata/state/partitions/sealing.h"
#include "metadata/state/transactions/transactions.h"
#include "mirror/record_reads.h"
#include "sealed/abort_index.h"
#include "storage/transaction_batch.h"

namespace walrus::mirror {
namespace {

using ReverseStep = metadata::ChangeMirror::Reverse;

constexpr auto kReversalStepInterval = std::chrono::milliseconds(200);

/// The next step of one topic. Success also if that step has to wait.
class ReversalStep {
 public:
  ReversalStep(Context& context, metadata::ViewPtr view, metadata::MirrorPtr mirror, const metadata::Reversal& reversal)
      : context_(context),
        view_(std::move(view)),
        mirror_(std::move(mirror)),
        reversal_(reversal),
        topic_(view_->find_topic(PartitionId(reversal.topic_id()))) {
    for (std::uint32_t i = 0; std::cmp_less(i, reversal.partitions_size()); ++i) {
      partitions_.push_back(view_->find_partition(*topic_, i));
    }
  }

  io::Flow<> run() {
    const metadata::MirrorProgressPtr first = mirror_->partitions.get(topic_->id);
    if (first->halted()) co_return;
    const metadata::TopicPtr set_aside = metadata::find_set_aside(*view_, *mirror_, reversal_);
    Status outcome;
    if (!reversal_.has_ends() || (reversal_.set_aside_id() != 0 && !set_aside)) {
      outcome = co_await create_set_aside();
    } else if (!set_aside || metadata::is_set_aside_complete(*view_, *mirror_, *set_aside)) {
      outcome = co_await truncate();
    }
    std::string problem(metadata::kReversingProblem);
    if (!outcome && outcome.error().code == ErrorCode::kConflict) co_return;  // the next view will tell
    if (!outcome) problem = sanitized(fmt::format("{}: {}", problem, reason_of(outcome.error())));
    if (problem == first->problem()) co_return;
    if (!outcome) log::warn("mirror {}, topic {}: {}", topic_->mirror, topic_->name, problem);
    ReverseStep step;
    step.set_problem(std::move(problem));
    (void)co_await propose(std::move(step));  // else the next turn tries again
  }

 private:
  const metadata::Reversal::Partition& plan_of(const metadata::PartitionInfo& partition) const {
    return reversal_.partitions(static_cast<int>(partition.index));
  }

  io::Flow<Status> propose(ReverseStep step) {
    step.set_topic_id(topic_->id.value());
    metadata::Command command = command_for(topic_->mirror);
    *command.mutable_change_mirror()->mutable_reverse() = std::move(step);
    WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(command)));
    co_return Status();
  }

  /// Reads at least one batch. The batches are as stored, so aborted ones keep their records.
  io::Flow<Result<storage::Batches>> read_batches(const metadata::PartitionInfo& partition, Offset from,
                                                  std::size_t max_bytes = 1) {
    std::vector<CopyRead> reads{
        {.partition = partition.name, .from = from, .max_bytes = max_bytes, .id = partition.id}};
    auto parts = co_await read_copies(context_, std::move(reads), Isolation::kReadUncommitted);
    if (parts.front() && !parts.front()->batches.empty()) co_return std::move(parts.front()->batches);
    co_return fail(ErrorCode::kUnavailable,
                   fmt::format("offset {} of partition {} cannot be read{}", from, partition.index,
                               parts.front() ? "" : ": " + parts.front().error().message()));
  }

  struct SegmentRest {
    Offset first;
    std::uint64_t bytes = 0;
  };
  /// Measures the segment that contains `cut`, from the batch with the cut to its end. Retention needs the size of the
  /// batches that remain.
  io::Flow<Result<SegmentRest>> measure_rest(const metadata::PartitionInfo& partition, Offset cut) {
    const Offset end = partition.segment_at(cut)->end;
    SegmentRest rest{.first = cut};
    for (Offset next = cut; next < end;) {
      WALRUS_CO_ASSIGN(const storage::Batches batches, co_await read_batches(partition, next, limits::kMiB));
      for (std::size_t i = 0; i < batches.size() && next < end; ++i) {
        WALRUS_CO_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batches[i].view()));
        rest.first = std::min(rest.first, header.base_offset);
        rest.bytes += header.size;
        next = header.end_offset();
      }
    }
    co_return rest;
  }

  io::Flow<Result<std::vector<Offset>>> find_ends() {
    std::vector<Offset> ends;
    for (std::span rest(partitions_); !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), kEndsAtOnce));
      rest = rest.subspan(some.size());
      for (const std::optional<Offset>& end : co_await await_ends(context_, some, reversal_.began())) {
        if (!end) co_return fail(ErrorCode::kUnavailable, fmt::format("partition {} has no leader", ends.size()));
        ends.push_back(*end);
      }
    }
    co_return ends;
  }

  /// True if all extra records are in sealed segments already.
  io::Flow<Result<bool>> seal_extra_records(const std::vector<Offset>& ends) {
    bool are_sealed = true;
    for (const metadata::PartitionPtr& partition : partitions_) {
      const Offset end = ends[partition->index];
      const metadata::SegmentInfo& last = partition->last();
      if (end <= Offset(plan_of(*partition).cut()) || metadata::has_sealed_end(*partition, reversal_, end)) {
        continue;
      }
      are_sealed = false;
      if (last.state != metadata::SegmentState::kOpen) continue;
      WALRUS_CO_TRY(
          co_await metadata::await_proposal(context_.metadata, metadata::begin_seal(*partition, last.leader)));
    }
    co_return are_sealed;
  }

  io::Flow<Status> create_set_aside() {
    WALRUS_CO_ASSIGN(const std::vector<Offset> ends, co_await find_ends());
    WALRUS_CO_ASSIGN(const bool are_sealed, co_await seal_extra_records(ends));
    if (!are_sealed) co_return Status();
    ReverseStep step;
    for (const metadata::PartitionPtr& partition : partitions_) {
      SegmentRest rest{.first = Offset(plan_of(*partition).cut())};
      if (rest.first > partition->start() && rest.first < ends[partition->index] &&
          !plan_of(*partition).copied_anew()) {
        WALRUS_CO_ASSIGN(rest, co_await measure_rest(*partition, rest.first));
      }
      step.mutable_set_aside()->add_cuts(rest.first.value());
      step.mutable_set_aside()->add_bytes_past_cuts(rest.bytes);
      step.mutable_set_aside()->add_ends(ends[partition->index].value());
    }
    co_return co_await propose(std::move(step));
  }

  /// Markers past the cut may store the index of transactions that were aborted before it. Without those entries,
  /// readers would get their records.
  io::Flow<Status> rescue_aborts(const metadata::PartitionInfo& partition, ReverseStep::Finish& finish) {
    const Offset cut(plan_of(partition).cut());
    const auto transactions = view_->transactions().partitions.find(partition.id);
    if (!transactions || cut <= partition.start()) co_return Status();
    const auto is_lost_pointer = [cut](const metadata::AbortEntry& entry) {
      return entry.depth > 0 && entry.marker >= cut && entry.first < cut;
    };
    metadata::AbortEntries pointers;
    std::ranges::copy_if(*transactions->aborts, std::back_inserter(pointers), is_lost_pointer);
    if (pointers.empty()) co_return Status();
    ReverseStep::Finish::Aborts& rescued = *finish.add_aborts();
    rescued.set_partition(partition.index);
    while (!pointers.empty()) {
      const Offset offset = pointers.back().marker;
      pointers.pop_back();
      WALRUS_CO_ASSIGN(const storage::Batches batches, co_await read_batches(partition, offset));
      WALRUS_CO_ASSIGN(const storage::Marker marker, storage::parse_marker(batches.front().view()));
      WALRUS_CO_ASSIGN(const metadata::AbortEntries stored, sealed::decode_abort_entries(marker.appendix));
      for (const metadata::AbortEntry& entry : stored) {
        if (entry.marker >= offset) co_return fail(ErrorCode::kCorrupt, "a marker lists a later transaction");
        if (is_lost_pointer(entry)) {
          pointers.push_back(entry);
        } else if (entry.first < cut && entry.marker >= partition.segments.first_uncleaned().base) {
          entry.write(*rescued.add_entries());
        }
      }
    }
    co_return Status();
  }

  io::Flow<Status> truncate() {
    ReverseStep step;
    step.mutable_finish()->set_set_aside_id(reversal_.set_aside_id());
    step.mutable_finish()->set_time_ms(context_.loop.wall_ms());
    for (const metadata::PartitionPtr& partition : partitions_) {
      const metadata::Reversal::Partition& plan = plan_of(*partition);
      if (!metadata::has_extra_records(plan) || plan.copied_anew()) continue;
      WALRUS_CO_TRY(co_await rescue_aborts(*partition, *step.mutable_finish()));
    }
    WALRUS_CO_TRY(co_await propose(std::move(step)));
    log::info("mirror {}: topic {} is a copy now{}", topic_->mirror, topic_->name,
              reversal_.set_aside_id() == 0 ? "" : "; its extra records are in topic " + reversal_.set_aside_name());
    co_return Status();
  }

  Context& context_;
  const metadata::ViewPtr view_;
  const metadata::MirrorPtr mirror_;
  const metadata::Reversal& reversal_;  // points into mirror_
  const metadata::TopicPtr topic_;
  std::vector<metadata::PartitionPtr> partitions_;
};

}  // namespace

io::Flow<> finish_reversals(Context& context, std::string mirror) {
  for (PartitionId last;;) {
    const metadata::ViewPtr view = context.metadata.view();
    const metadata::MirrorPtr now = metadata::find_mirror(*view, mirror);
    if (!now || now->reversals.empty()) co_return;
    const auto next = now->reversals.upper_bound(last);
    if (next == now->reversals.end()) {
      last = PartitionId();
      co_await io::delay(context.loop, kReversalStepInterval);
      continue;
    }
    last = next->first;
    ReversalStep step(context, view, now, *next->second);
    co_await step.run();
    co_await io::delay(context.loop, io::Duration());
  }
}

}  // namespace walrus::mirror
