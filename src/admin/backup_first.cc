#include "admin/backup_first.h"

#include <fmt/core.h>

#include <chrono>
#include <string>
#include <utility>

#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/saved_deletions.h"
#include "metadata/state/nodes/health.h"

namespace walrus::admin {
namespace {

constexpr auto kCheckpointPoll = std::chrono::milliseconds(20);
constexpr auto kCheckpointWait = std::chrono::seconds(12);  // clients give up after 15 s or more

std::string why_checkpoint_is_late(const metadata::View& view, const metadata::TopicInfo& topic) {
  for (std::uint32_t index = 0; index < topic.partitions; ++index) {
    if (!metadata::is_available(view, *view.find_partition(topic, index))) {
      return fmt::format("its partition {} is unavailable", index);
    }
  }
  if (const auto id = metadata::hold_on_deletion(view, topic).open_transaction) {
    return fmt::format("the transaction of {} is still open, and may commit records", *id);
  }
  const std::string error = metadata::bucket_error(view);
  return error.empty() ? "the checkpoint is not complete yet" : error;
}

}  // namespace

io::Flow<Result<metadata::Command>> await_backup(const Call& call, PartitionId id, io::Loop& loop) {
  for (const io::TimePoint until = loop.now() + kCheckpointWait;; co_await io::delay(loop, kCheckpointPoll)) {
    const metadata::ViewPtr view = call.metadata.view();
    const metadata::TopicPtr topic = view->find_topic(id);
    if (!topic) co_return metadata::Command();
    if (topic->deleted_at == 0) co_return fail(ErrorCode::kConflict, "the deletion was cancelled");
    if (!metadata::deletion_awaits_checkpoint(*view, *topic)) {
      co_return metadata::completed_deletion(*view, id, topic->deleted_at);
    }
    if (loop.now() < until) continue;
    co_return fail(
        ErrorCode::kOutcomeUnknown,
        fmt::format("{} takes no more writes, and is deleted as soon as the bucket has its records ({}). "
                    "walrus-cli topic delete --no-backup does not wait for that, and topic restore cancels it",
                    topic->name, why_checkpoint_is_late(*view, *topic)));
  }
}

bool trim_awaits_checkpoint(const metadata::View& view, const RecordDeletion& deletion) {
  const metadata::PartitionPtr partition = view.find_partition(deletion.partition);
  // delete_records() refuses to trim a topic that is only compacted, and past the end.
  return partition && !partition->topic->effective.compact_only &&
         deletion.before <= deletion.high_watermark.value_or(deletion.before) &&
         metadata::why_nothing_waits(view).empty() &&
         !metadata::checkpoint_has_records(view, *partition, deletion.before);
}

io::Flow<Status> back_up_before_trim(const Call& call, std::string partition_name, io::Loop& loop) {
  metadata::Command request;
  request.mutable_change_backup()->set_request_checkpoint(true);
  WALRUS_CO_TRY(co_await propose(call, fixed_plan(std::move(request))));
  if (call.validate_only) co_return Status();
  const metadata::Version requested = call.metadata.view()->backup().state.last_requested();
  for (const io::TimePoint until = loop.now() + kCheckpointWait;; co_await io::delay(loop, kCheckpointPoll)) {
    const metadata::ViewPtr view = call.metadata.view();
    if (view->backup().state.last_complete() > requested) co_return Status();
    if (loop.now() < until) continue;
    const metadata::PartitionPtr partition = view->find_partition(partition_name);
    if (!partition) co_return fail(ErrorCode::kTopicNotFound);
    co_return fail(ErrorCode::kUnavailable,
                   fmt::format("{} was not trimmed, since the bucket lacks its records ({}). "
                               "walrus-cli topic trim --no-backup does not wait for that",
                               partition->name, why_checkpoint_is_late(*view, *partition->topic)));
  }
}

io::Flow<Result<Offset>> delete_records_after_backup(Call call, RecordDeletion deletion, io::Loop& loop) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view,
                   co_await current_view(call, access::Action::kDeleteRecords, deletion.partition));
  if (trim_awaits_checkpoint(*view, deletion)) {
    const Status saved = co_await back_up_before_trim(call, deletion.partition, loop);
    if (!saved) co_return call.audited<Offset>(fail(saved.error()));
  }
  co_return co_await delete_records(std::move(call), std::move(deletion));
}

}  // namespace walrus::admin
