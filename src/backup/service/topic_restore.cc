#include "backup/service/topic_restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "backup/format/catalog.h"
#include "backup/format/choice.h"
#include "backup/format/recovery_point.h"
#include "backup/format/upload_index.h"
#include "backup/service/restore_advice.h"
#include "backup/service/restored_groups.h"
#include "backup/service/topic_checkpoints.h"
#include "backup/service/topic_content.h"
#include "base/limits.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;

/// How many checkpoints are searched for a topic that was created after the chosen one.
constexpr std::size_t kMaxSearchedForNewTopic = 4;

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

io::Flow<Result<SavedTopic>> find_at(const Context& context, const Catalog& catalog, const TopicRestore& request) {
  WALRUS_CO_ASSIGN(const ChosenCheckpoint chosen,
                   co_await read_chosen_checkpoint(context.bucket, catalog,
                                                   {.at_ms = request.at_ms, .is_name = request.names_checkpoint}));
  co_return topic_in(context, chosen.content, chosen.name, request.topic);
}

/// `existing` is the topic that has the name now, or null.
io::Flow<Result<SavedTopic>> find_deleted(const Context& context, std::span<const CheckpointName> names,
                                          std::string topic, metadata::TopicPtr existing) {
  for (const CheckpointName& name : std::views::reverse(names)) {
    if (existing && name.version > existing->id.value()) continue;
    WALRUS_CO_ASSIGN(SavedTopic found, co_await read_topic(context, name, topic));
    if (!found.content.topics().empty()) co_return found;
  }
  co_return fail(
      ErrorCode::kNotFound,
      fmt::format("no checkpoint has a deleted topic {}{}", topic,
                  existing ? ". To bring back its trimmed records, give --at a time before they were deleted" : ""));
}

bool has_settings(const TopicRestore& request) {
  return !request.settings.set.empty() || !request.settings.unset.empty();
}

using Checkpoints = std::span<const CheckpointName>;

/// The checkpoints after the Raft index `after`, up to the index `until`.
Checkpoints between(Checkpoints names, metadata::Version after, metadata::Version until = UINT64_MAX) {
  const auto begin = std::ranges::upper_bound(names, after, {}, &CheckpointName::version);
  return {begin, std::ranges::upper_bound(begin, names.end(), until, {}, &CheckpointName::version)};
}

/// The topic in the oldest checkpoint that has it, if it has lost records between that one and the `chosen` one.
io::Flow<std::optional<SavedTopic>> find_older(const Context& context, Checkpoints names, const RestoreAdvice& advice,
                                               const SavedTopic& chosen) {
  const metadata::Version from = std::max(chosen.id().value(), advice.view.backup().state.kept_from());
  const Checkpoints earlier = between(names, from - 1, chosen.checkpoint.version - 1);
  if (earlier.empty() || keeps_records_of(chosen.content, Snapshot())) co_return std::nullopt;
  Result<SavedTopic> oldest = co_await read_topic(context, earlier.front(), advice.request.topic);
  if (!oldest || oldest->id() != chosen.id() || keeps_records_of(chosen.content, oldest->content)) {
    co_return std::nullopt;
  }
  co_return *std::move(oldest);
}

/// The time that was given may be after a slip.
bool had_been_altered(const SavedTopic& saved) {
  return saved.content.topics(0).options_version() > saved.id().value();
}

/// A topic may have lost records to a slip before the chosen checkpoint. They are then in earlier ones.
io::Flow<std::string> tell_of_older(const Context& context, Checkpoints names, const RestoreAdvice& advice,
                                    const SavedTopic& chosen) {
  const std::optional<SavedTopic> oldest = co_await find_older(context, names, advice, chosen);
  if (!oldest) co_return std::string();
  co_return fmt::format("\nearlier checkpoints have more records. {}For a copy with all of them: {}",
                        advice.request.new_name.empty() ? "To get them under this name instead, delete the topic again "
                                                          "before anything is written to it, and leave out --as. "
                                                        : "",
                        advice.joining_command(oldest->content, time_text(oldest->checkpoint.time_ms)));
}

/// A time selects the checkpoint before it. What was written between that one and a slip is in a later one.
io::Flow<std::string> tell_of_newer(const Context& context, Checkpoints names, const RestoreAdvice& advice,
                                    const SavedTopic& chosen) {
  Result<SavedTopic> first = chosen;
  for (const CheckpointName& name :
       between(names, chosen.checkpoint.version) | std::views::take(kMaxSearchedForNewTopic)) {
    if (!first || first->id() != PartitionId()) break;
    first = co_await read_topic(context, name, advice.request.topic);
  }
  if (!first || first->id() == PartitionId()) co_return std::string();
  const Result<SavedTopic> newest = co_await find_newest(context, between(names, first->checkpoint.version), *first);
  if (!newest) co_return "\na later checkpoint cannot be read, and may have newer records: " + newest.error().message();
  if (count_written(newest->content) <= count_written(chosen.content)) co_return std::string();
  if (had_been_altered(*first)) {
    if (std::optional<SavedTopic> oldest = co_await find_older(context, names, advice, *first)) {
      first = *std::move(oldest);
    }
  }
  co_return fmt::format(
      "\n{} records were written after that checkpoint, and before the one of {}. For a copy with them: {}",
      count_written(newest->content) - count_written(chosen.content), time_text(newest->checkpoint.time_ms),
      advice.joining_command(first->content, time_text(first->checkpoint.time_ms)));
}

/// Adds what was written after the checkpoint, and has been trimmed since, to a topic that is restored in place.
io::Flow<Result<SavedTopic>> close_gap(const Context& context, Checkpoints names, metadata::ViewPtr view,
                                       metadata::TopicPtr topic, SavedTopic found) {
  if (topic->options.compacted) co_return found;
  if (const Checkpoints own = between(names, topic->id.value()); found.id() == PartitionId() && !own.empty()) {
    WALRUS_CO_ASSIGN(found, co_await read_topic(context, own.front(), topic->name));
  }
  if (found.id() != topic->id) co_return found;
  const Checkpoints later = between(names, found.checkpoint.version);
  WALRUS_CO_ASSIGN(JoinedTopic joined, co_await join_later(context, later, std::move(found), view));
  co_return std::move(joined.saved);
}

struct RestoredContent {
  SavedTopic found;
  std::string until = {};             ///< the word of the reply for the last checkpoint that was joined
  std::string others = {};            ///< lines about records that other checkpoints have
  OtherCopy copy = OtherCopy::kNone;  ///< the one that they offer
};

io::Flow<Result<RestoredContent>> with_later_records(const Context& context, Checkpoints names,
                                                     const RestoreAdvice& advice, SavedTopic found) {
  const metadata::Version first = found.checkpoint.version;
  std::string older;
  if (had_been_altered(found)) older = co_await tell_of_older(context, names, advice, found);
  WALRUS_CO_ASSIGN(const SavedTopic newest, co_await find_newest(context, between(names, first), found));
  WALRUS_CO_ASSIGN(JoinedTopic joined,
                   co_await join_later(context, between(names, first, newest.checkpoint.version), std::move(found)));
  RestoredContent content{.found = std::move(joined.saved), .until = " until=" + time_text(joined.until.time_ms)};
  if (!older.empty()) {
    content.others = std::move(older);
    content.copy = OtherCopy::kWithMore;
  }
  if (const std::optional<SavedTopic>& rest = joined.after_gap) {
    content.copy = OtherCopy::kWithRest;
    const std::string time = time_text(rest->checkpoint.time_ms);
    content.others =
        fmt::format("\nthe copy ends before the checkpoint of {}, since {}. For a copy with the rest: {}", time,
                    gap_between(content.found.content, rest->content), advice.joining_command(rest->content, time));
  }
  co_return content;
}

/// What the request asks for, of the topic that was `found` in its checkpoint. `existing` is the topic that is restored
/// in place, or null.
io::Flow<Result<RestoredContent>> gather_content(const Context& context, Checkpoints names, const RestoreAdvice& advice,
                                                 metadata::ViewPtr view, metadata::TopicPtr existing,
                                                 SavedTopic found) {
  const TopicRestore& request = advice.request;
  if (existing && request.names_checkpoint && found.id() == PartitionId()) {
    co_return RestoredContent{.found = std::move(found),
                              .others = "\nname a later checkpoint, or give a time in whole seconds"};
  }
  if (existing) {
    WALRUS_CO_ASSIGN(found, co_await close_gap(context, names, view, existing, std::move(found)));
    co_return RestoredContent{.found = std::move(found)};
  }
  if (request.with_later_records && found.id() != PartitionId()) {
    co_return co_await with_later_records(context, names, advice, std::move(found));
  }
  std::string others;
  if (request.at_ms == 0) {
    others = co_await tell_of_older(context, names, advice, found);
  } else if (!request.names_checkpoint) {
    others = co_await tell_of_newer(context, names, advice, found);
  }
  const OtherCopy copy = others.empty() ? OtherCopy::kNone : OtherCopy::kWithMore;
  co_return RestoredContent{.found = std::move(found), .others = std::move(others), .copy = copy};
}

Status check_restorable(const metadata::View& view, const metadata::TopicInfo& topic, const TopicRestore& request) {
  if (has_settings(request)) {
    return fail(ErrorCode::kRefused,
                "the topic exists, and a restore gives settings only to one that it creates: change them with "
                "walrus-cli topic alter, or restore it under another name");
  }
  const metadata::MirrorPtr mirror = metadata::find_mirror(view, topic.mirror);
  if (!mirror || mirror->config.keeps_deleted()) return {};
  return fail(ErrorCode::kRefused, fmt::format("mirror {} would delete the records again, as its source has: restore "
                                               "them under another name, or first give the mirror --keep-deleted",
                                               topic.mirror));
}

io::Flow<Result<std::string>> cancel_deletion(const Context& context, metadata::TopicPtr topic,
                                              const TopicRestore& request) {
  metadata::Command command;
  command.mutable_delete_topic()->set_topic_id(topic->id.value());
  command.mutable_delete_topic()->set_cancel(true);
  const auto cancelled = co_await metadata::await_proposal(context.metadata, std::move(command));
  if (cancelled && request.at_ms == 0 && !has_settings(request)) co_return "cancelled";
  if (cancelled) {
    co_return "cancelled\nonly the deletion was cancelled: no checkpoint was read, and no setting has changed. To bring back trimmed records too, repeat the restore";
  }
  if (cancelled.error().code != ErrorCode::kTopicNotFound) co_return fail(cancelled.error());
  co_return fail(ErrorCode::kConflict, "its deletion has finished just now: try again");
}

/// How many offsets come back in front of the topic's own.
std::uint64_t count_prepended(const Snapshot& content, const metadata::View& view) {
  std::uint64_t count = 0;
  for (const Snapshot::Topic& then : content.topics()) {
    const std::uint64_t start = view.find_partition(PartitionId(then.id()))->start().value();
    count += start - std::min(start, then.first_kept());
  }
  return count;
}

/// Whether a partition has dropped segments between two views, so that what was planned for the first leaves a gap.
bool has_dropped_segments(const Snapshot& content, const metadata::View& before, const metadata::View& after) {
  return std::ranges::any_of(content.topics(), [&](const Snapshot::Topic& partition) {
    const metadata::PartitionPtr then = before.find_partition(PartitionId(partition.id()));
    const metadata::PartitionPtr now = after.find_partition(PartitionId(partition.id()));
    return then && now && then->segments.front().id != now->segments.front().id;
  });
}

/// `existing` is the topic that is restored in place, or null.
io::Flow<Result<std::string>> restore_from_checkpoint(const Context& context, metadata::ViewPtr view,
                                                      metadata::TopicPtr existing, const TopicRestore& request) {
  const metadata::BackupState& state = view->backup().state;
  if (state.location() != context.options.location) {
    co_return fail(ErrorCode::kRefused, "the cluster does not use this node's bucket");
  }
  Catalog catalog;
  WALRUS_CO_ASSIGN(catalog[state.timeline()].checkpoints, co_await list_checkpoints(context.bucket, state.timeline()));
  const std::vector<CheckpointName>& names = catalog[state.timeline()].checkpoints;
  auto search = request.at_ms == 0 ? find_deleted(context, names, request.topic, view->find_topic(request.topic))
                                   : find_at(context, catalog, request);
  WALRUS_CO_ASSIGN(SavedTopic found, co_await search);
  const CheckpointName chosen = found.checkpoint;
  const std::string time = time_text(chosen.time_ms);

  const RestoreAdvice advice{.view = *view, .request = request, .now_ms = context.loop.wall_ms()};
  if (existing) WALRUS_CO_TRY(check_restorable(*view, *existing, request));
  WALRUS_CO_ASSIGN(RestoredContent gathered,
                   co_await gather_content(context, names, advice, view, existing, std::move(found)));
  found = std::move(gathered.found);
  const std::string& others = gathered.others;
  if (found.content.topics().empty()) {
    co_return fail(ErrorCode::kNotFound, fmt::format("the checkpoint of {} has no topic {}{}", time, request.topic,
                                                     others.empty() ? "" : "; " + others.substr(1)));
  }

  metadata::RestoredTopic topic;
  topic.set_timeline(chosen.timeline);
  topic.set_checkpoint(chosen.version);
  topic.set_name(request.new_name.empty() ? request.topic : request.new_name);
  topic.set_in_place(existing != nullptr);
  Snapshot& content = *topic.mutable_content() = std::move(found.content);
  WALRUS_CO_TRY(existing ? keep_trimmed(content, *view) : change_settings(content, *view, request));
  if (const auto uploads = uploads_in(content); !uploads.empty()) {
    // The sweep of a full bucket may have deleted the topic's objects.
    const auto index = co_await download_index(context.bucket, *uploads.front());
    if (!index) co_return fail(index.error().code, "the topic's records cannot be read: " + index.error().message());
  }
  const Status proposed = co_await propose_in_pieces(context, topic.SerializeAsString());
  if (!proposed && proposed.error().code == ErrorCode::kConflict && existing &&
      has_dropped_segments(content, *view, *context.metadata.view())) {
    co_return fail(ErrorCode::kConflict, "a trim or the retention has deleted more segments meanwhile: try again");
  }
  WALRUS_CO_TRY(proposed);
  std::string reply = time + gathered.until;
  if (existing) reply += fmt::format(" prepended={}", count_prepended(content, *view));
  if (!existing) reply += fmt::format(" {}={}", was_compacted(content) ? "offsets" : "records", count_offsets(content));
  if (!content.aborts().empty()) reply += " transactional";
  const bool is_partial = !existing && !found.short_partitions.empty();
  if (is_partial) reply += " partial";
  if (!exceeded_limits(content, *view, topic.in_place(), advice.now_ms).empty()) reply += " beyond-retention";
  if (is_partial) {
    reply += "\nthe checkpoint may lack the newest records of these partitions: " + short_list(found.short_partitions);
  }
  if (!existing) reply += aborted_transactions(content);
  if (!existing && !request.with_later_records) reply += advice.earlier_loss(content, gathered.copy);
  if (existing) reply += RestoreAdvice::still_missing(content);
  reply += advice.loss_warning(content, time, topic.in_place(), gathered.copy);
  co_return reply + (existing ? tell_of_groups(request.topic, content, *view, *context.metadata.view()) : others);
}

/// The way to the checkpoints of the timeline before the cluster's own; empty if the bucket has none.
io::Flow<std::string> tell_of_parent_timeline(const Context& context, const metadata::BackupState& state) {
  if (state.ancestors().empty() || state.drill()) co_return "";
  const Timeline parent = *state.ancestors().rbegin();
  if (const auto names = co_await list_checkpoints(context.bucket, parent); names && names->empty()) co_return "";
  co_return fmt::format(
      ". Only this cluster's own timeline was searched. Earlier checkpoints are in timeline {0}: start another node "
      "with --restore-from, --timeline {0}, --at and --drill, and copy the records from there",
      timeline_name(parent));
}

}  // namespace

io::Flow<Result<std::string>> restore_topic(const Context& context, TopicRestore request) {
  if (request.with_later_records && request.at_ms == 0) {
    co_return fail(ErrorCode::kInvalidArgument,
                   "a restore with later records needs the time from which they count: give --at");
  }
  WALRUS_CO_TRY(co_await context.barrier());
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::TopicPtr named = view->find_topic(request.topic);
  const metadata::TopicPtr existing = request.new_name.empty() ? named : nullptr;
  if (existing && existing->deleted_at != 0) co_return co_await cancel_deletion(context, existing, request);
  Result<std::string> reply = co_await restore_from_checkpoint(context, view, existing, request);
  if (!reply && reply.error().code == ErrorCode::kNotFound) {
    reply.error().detail += co_await tell_of_parent_timeline(context, view->backup().state);
  }
  if (!reply && reply.error().code == ErrorCode::kCorrupt) {
    reply.error().detail += ". `walrus-cli bucket check` names the newest intact checkpoint, for --at";
  }
  if (reply || !named || named->deleted_at == 0) co_return reply;
  co_return fail(reply.error().code,
                 fmt::format("{}. The deletion of {} is still pending. To cancel it: {}", reply.error().message(),
                             request.topic, topic_command("restore", request.topic)));
}

}  // namespace walrus::backup
