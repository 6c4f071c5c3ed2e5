#include "mirror/set_aside.h"

#include <fmt/core.h>

#include <chrono>
#include <memory>
#include <vector>

#include "metadata/await_proposal.h"
#include "mirror/batch_converter.h"
#include "mirror/pacer.h"
#include "mirror/record_reads.h"

namespace walrus::mirror {
namespace {

constexpr std::size_t kSetAsideReadBytes = limits::kMiB;
constexpr auto kSetAsideRetryDelay = std::chrono::milliseconds(50);
/// A failure is reported only once it has lasted this long, because rolls and failovers are normal.
constexpr auto kSetAsideQuietTime = std::chrono::seconds(5);

/// The batches of `from` from `next` on, as a mirror would store them.
io::Flow<Result<std::vector<ConvertedBatch>>> read_extra_records(Context& context, const metadata::PartitionInfo& from,
                                                                 Offset next, Offset end) {
  std::vector<CopyRead> reads{{.partition = from.name, .from = next, .max_bytes = kSetAsideReadBytes, .id = from.id}};
  auto parts = co_await read_copies(context, std::move(reads));
  WALRUS_CO_ASSIGN(const auto part, std::move(parts.front()));
  std::string joined;
  for (const SharedBytes& batch : part.batches) joined += batch.view();
  kafka::FetchResponse::Partition fetched;
  fetched.last_stable_offset = static_cast<std::int64_t>(end.value());
  fetched.records.batches.emplace_back(std::move(joined));
  BatchConverter converter(fetched, next);
  Pacer pacer(context.loop);
  while (const std::uint64_t bytes = converter.step()) {
    if (pacer.should_yield(bytes)) co_await pacer.next_turn();
  }
  if (converter.end() > next) co_return converter.take_batches();
  co_return fail(ErrorCode::kUnavailable, converter.error().value_or(fmt::format("offset {} cannot be read", next)));
}

}  // namespace

void SetAsideCopier::add(PartitionId partition) {
  failing_since_.try_emplace(partition);
  if (!running_.in_flight()) running_.start(run());
}

metadata::MirrorProgressPtr SetAsideCopier::unfinished(PartitionId id) const {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(id);
  if (!partition || partition->last().leader != context_.self) return nullptr;
  const metadata::MirrorProgressPtr progress = metadata::find_progress(*view, *partition);
  return progress && !progress->caught_up() ? progress : nullptr;
}

io::Flow<> SetAsideCopier::run() {
  for (PartitionId id; !failing_since_.empty();) {
    const auto entry = failing_since_.upper_bound(id);
    id = (entry == failing_since_.end() ? failing_since_.begin() : entry)->first;
    const metadata::MirrorProgressPtr before = unfinished(id);
    if (!before) {
      failing_since_.erase(id);
      continue;
    }
    metadata::MirrorProgress progress = *before;
    progress.clear_problem();
    const Result<Offset> end = co_await copy_some(before);
    std::optional<io::TimePoint>& failing_since = failing_since_[id];
    if (end) {
      failing_since.reset();
      progress.set_end(end->value());
      progress.set_caught_up(progress.end() >= progress.source_end());
    } else {
      if (!failing_since) failing_since = context_.loop.now();
      if (context_.loop.now() > *failing_since + kSetAsideQuietTime) {
        progress.set_problem(sanitized("the extra records cannot be set aside: " + reason_of(end.error())));
      }
    }
    const bool has_news = progress.caught_up() || progress.problem() != before->problem();
    if (has_news && !before->stopped()) co_await report(std::move(progress));
    const io::Duration pause = end && !has_news ? io::Duration() : kSetAsideRetryDelay;
    co_await io::delay(context_.loop, pause);
  }
}

io::Flow<Result<Offset>> SetAsideCopier::copy_some(metadata::MirrorProgressPtr progress) {
  const PartitionId id(progress->partition());
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr from = view->find_partition(PartitionId(progress->set_aside_from()));
  if (!from) co_return fail(ErrorCode::kTopicNotFound);
  WALRUS_CO_ASSIGN(const Offset next, co_await io::completion<Result<Offset>>([&](auto done) {
                     context_.leaders.await_appended(*view->find_partition(id), done);
                   }));
  if (next >= Offset(progress->source_end())) co_return next;
  WALRUS_CO_ASSIGN(auto batches, co_await read_extra_records(context_, *from, next, Offset(progress->source_end())));
  const metadata::MirrorProgressPtr now = unfinished(id);
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(id);
  if (!now || now->stopped() || !context_.leaders.local(*partition)) co_return fail(ErrorCode::kNotLeader);
  // If a batch fails, the later ones fail too, since they expect its end. The next call finds how many were appended.
  const auto failure = std::make_shared<std::optional<Error>>();
  for (ConvertedBatch& batch : batches) {
    context_.leaders.append(
        *partition, std::make_shared<std::string>(std::move(batch.bytes)),
        {.records = static_cast<std::uint32_t>(batch.end - batch.base), .mirrored = true, .expected_end = batch.base},
        {}, [failure](const Result<Offset>& first) {
          if (!first && !*failure) *failure = first.error();
        });
    if (*failure && batch.base == next) co_return fail(**failure);
    if (*failure) break;
  }
  co_return next;
}

io::Flow<> SetAsideCopier::report(metadata::MirrorProgress progress) {
  progress.set_revision(progress.revision() + 1);
  progress.set_reported_ms(context_.loop.wall_ms());
  metadata::Command command = command_for(mirror_);
  metadata::ChangeMirror::Report& report = *command.mutable_change_mirror()->mutable_report();
  report.set_node_id(context_.self.value());
  *report.add_partitions() = std::move(progress);
  (void)co_await metadata::await_proposal(context_.metadata, std::move(command));  // else the next turn reports again
}

}  // namespace walrus::mirror
