#include "backup/service/topic_restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "backup/format/catalog.h"
#include "backup/format/choice.h"
#include "backup/format/recovery_point.h"
#include "backup/format/restored_state.h"
#include "backup/format/upload_index.h"
#include "backup/service/checkpoint_plan.h"
#include "backup/service/topic_content.h"
#include "base/limits.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;

io::Flow<Status> propose_in_pieces(const Context& context, std::string bytes) {
  constexpr std::size_t kPieceBytes = limits::kMaxCommandBytes / 2;
  metadata::ChangeBackup change;
  metadata::ChangeBackup::RestorePiece& piece = *change.mutable_restore();
  piece.set_id(context.loop.random());
  for (std::size_t position = 0; position < bytes.size(); position += kPieceBytes) {
    piece.set_position(position);
    piece.set_bytes(bytes.substr(position, kPieceBytes));
    piece.set_last(position + kPieceBytes >= bytes.size());
    WALRUS_CO_TRY(co_await context.propose(change));
  }
  co_return Status();
}

struct Found {
  Snapshot content;
  metadata::Version checkpoint = 0;
  bool has_unfinished_abort = false;
  bool is_partial = false;
};

Result<Found> topic_in(const Context& context, const metadata::StoredCheckpoint& checkpoint, metadata::Version version,
                       const std::string& topic) {
  WALRUS_ASSIGN(Snapshot all, restored_state(checkpoint, context.loop.wall_ms()));
  Found found{.content = only_topic(std::move(all), topic), .checkpoint = version};
  found.has_unfinished_abort = has_unfinished_abort(checkpoint.state(), found.content);
  found.is_partial = !found.content.topics().empty() && is_behind_in(checkpoint, found.content.topics(0).id());
  return found;
}

io::Flow<Result<Found>> read_topic(const Context& context, CheckpointName name, std::string topic) {
  WALRUS_CO_ASSIGN(const auto checkpoint, co_await read_checkpoint(context.bucket, name));
  co_return topic_in(context, checkpoint, name.version, topic);
}

io::Flow<Result<Found>> find_at(const Context& context, const Catalog& catalog, const TopicRestore& request) {
  WALRUS_CO_ASSIGN(const ChosenCheckpoint chosen,
                   co_await read_chosen_checkpoint(context.bucket, catalog, {.at_ms = request.at_ms}));
  co_return topic_in(context, chosen.content, chosen.name.version, request.topic);
}

/// `existing` is the topic that has the name now, or null.
io::Flow<Result<Found>> find_deleted(const Context& context, std::span<const CheckpointName> names, std::string topic,
                                     metadata::TopicPtr existing) {
  for (const CheckpointName& name : std::views::reverse(names)) {
    if (existing && name.version > existing->id.value()) continue;
    WALRUS_CO_ASSIGN(Found found, co_await read_topic(context, name, topic));
    if (!found.content.topics().empty()) co_return found;
  }
  co_return fail(
      ErrorCode::kNotFound,
      fmt::format("no checkpoint has a deleted topic {}{}", topic,
                  existing ? ". To bring back its trimmed records, give --at a time before they were deleted" : ""));
}

/// Adds what was written after a checkpoint, and has been trimmed since, from the `later` checkpoints.
io::Flow<Result<Found>> close_gap(const Context& context, std::span<const CheckpointName> later, metadata::ViewPtr view,
                                  metadata::TopicPtr topic, Found found) {
  const auto is_of_topic = [&](const Found& one) {
    return !one.content.topics().empty() && PartitionId(one.content.topics(0).id()) == topic->id;
  };
  if (topic->options.compacted || (!found.content.topics().empty() && !is_of_topic(found))) co_return found;
  for (const CheckpointName& name : later) {
    if (found.has_unfinished_abort || !needs_later_checkpoint(found.content, *view, *topic)) break;
    if (!name.complete || name.version < topic->id.value()) continue;
    WALRUS_CO_ASSIGN(const Found next, co_await read_topic(context, name, topic->name));
    if (!is_of_topic(next)) break;
    continue_with(found.content, next.content);
    found.has_unfinished_abort = next.has_unfinished_abort;
  }
  co_return found;
}

Status check_restorable(const metadata::View& view, const metadata::TopicInfo& topic) {
  if (topic.deleted_at != 0)
    return fail(ErrorCode::kRefused, "it is being deleted: first cancel that, by a restore without --at");
  const metadata::MirrorPtr mirror = metadata::find_mirror(view, topic.mirror);
  if (!mirror || mirror->config.keeps_deleted()) return {};
  return fail(ErrorCode::kRefused, fmt::format("mirror {} would delete the records again, as its source has: restore "
                                               "them under another name, or first give the mirror --keep-deleted",
                                               topic.mirror));
}

io::Flow<Result<std::string>> cancel_deletion(const Context& context, metadata::TopicPtr topic) {
  metadata::Command command;
  command.mutable_delete_topic()->set_topic_id(topic->id.value());
  command.mutable_delete_topic()->set_cancel(true);
  const auto cancelled = co_await metadata::await_proposal(context.metadata, std::move(command));
  if (cancelled) co_return "cancelled";
  if (cancelled.error().code != ErrorCode::kTopicNotFound) co_return fail(cancelled.error());
  co_return fail(ErrorCode::kConflict, "its deletion has finished just now: try again");
}

}  // namespace

io::Flow<Result<std::string>> restore_topic(const Context& context, TopicRestore request) {
  WALRUS_CO_TRY(co_await context.barrier());
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::TopicPtr existing = request.new_name.empty() ? view->find_topic(request.topic) : nullptr;
  if (existing && existing->deleted_at != 0 && request.at_ms == 0)
    co_return co_await cancel_deletion(context, existing);
  const metadata::BackupState& state = view->backup().state;
  if (state.location() != context.options.location) {
    co_return fail(ErrorCode::kRefused, "the cluster does not use this node's bucket");
  }
  Catalog catalog;
  WALRUS_CO_ASSIGN(catalog[state.timeline()].checkpoints, co_await list_checkpoints(context.bucket, state.timeline()));
  const std::vector<CheckpointName>& names = catalog[state.timeline()].checkpoints;
  WALRUS_CO_ASSIGN(Found found, co_await (request.at_ms == 0 ? find_deleted(context, names, request.topic,
                                                                            view->find_topic(request.topic))
                                                             : find_at(context, catalog, request)));
  const auto chosen = std::ranges::find(names, found.checkpoint, &CheckpointName::version);
  const CheckpointName name = *chosen;
  const std::string time = time_text(name.time_ms);

  metadata::RestoredTopic topic;
  topic.set_timeline(name.timeline);
  topic.set_checkpoint(name.version);
  topic.set_name(request.new_name.empty() ? request.topic : request.new_name);
  topic.set_in_place(existing != nullptr);
  if (existing) {
    WALRUS_CO_TRY(check_restorable(*view, *existing));
    WALRUS_CO_ASSIGN(found,
                     co_await close_gap(context, std::span(chosen + 1, names.end()), view, existing, std::move(found)));
  }
  *topic.mutable_content() = std::move(found.content);
  if (topic.content().topics().empty()) {
    co_return fail(ErrorCode::kNotFound, fmt::format("the checkpoint of {} has no topic {}", time, request.topic));
  }
  if (existing) WALRUS_CO_TRY(keep_trimmed(*topic.mutable_content(), *view));
  if (const auto uploads = uploads_in(topic.content()); !uploads.empty()) {
    // The sweep of a full bucket may have deleted the topic's objects.
    const auto index = co_await download_index(context.bucket, *uploads.front());
    if (!index) co_return fail(index.error().code, "the topic's records cannot be read: " + index.error().message());
  }
  WALRUS_CO_TRY(co_await propose_in_pieces(context, topic.SerializeAsString()));
  const bool is_due = is_beyond_retention(topic.content(), *view, topic.in_place(), context.loop.wall_ms());
  co_return time + (found.is_partial ? " partial" : "") + (is_due ? " beyond-retention" : "");
}

}  // namespace walrus::backup
