#include "backup/service/topic_restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "backup/format/catalog.h"
#include "backup/format/choice.h"
#include "backup/format/recovery_point.h"
#include "backup/format/restored_state.h"
#include "backup/format/upload_index.h"
#include "backup/service/restore_advice.h"
#include "backup/service/topic_content.h"
#include "base/limits.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;

/// How many checkpoints beside the chosen one are downloaded, to tell of records that it lacks.
constexpr std::size_t kMaxNeighbours = 4;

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
  std::vector<std::string> short_partitions = {};  ///< the numbers of those whose newest records the checkpoint lacks
};

std::vector<std::string> partitions_behind(const metadata::StoredCheckpoint& checkpoint, const Snapshot& content) {
  std::set<std::uint64_t> behind;
  // A checkpoint's ranges are in the order of its partitions.
  for (int i = 0; i < std::min(checkpoint.ranges_size(), checkpoint.state().topics_size()); ++i) {
    if (checkpoint.ranges(i).behind()) behind.insert(checkpoint.state().topics(i).id());
  }
  std::vector<std::string> numbers;
  for (int i = 0; i < content.topics_size(); ++i) {
    if (behind.contains(content.topics(i).id())) numbers.push_back(std::to_string(i));
  }
  return numbers;
}

Result<Found> topic_in(const Context& context, const metadata::StoredCheckpoint& checkpoint, metadata::Version version,
                       const std::string& topic) {
  WALRUS_ASSIGN(Snapshot all, restored_state(checkpoint, context.loop.wall_ms()));
  Found found{.content = only_topic(std::move(all), topic), .checkpoint = version};
  found.has_unfinished_abort = has_unfinished_abort(checkpoint.state(), found.content);
  found.short_partitions = partitions_behind(checkpoint, found.content);
  return found;
}

io::Flow<Result<Found>> read_topic(const Context& context, CheckpointName name, std::string topic) {
  WALRUS_CO_ASSIGN(const auto checkpoint, co_await read_checkpoint(context.bucket, name));
  co_return topic_in(context, checkpoint, name.version, topic);
}

io::Flow<Result<Found>> find_at(const Context& context, const Catalog& catalog, const TopicRestore& request) {
  WALRUS_CO_ASSIGN(const ChosenCheckpoint chosen,
                   co_await read_chosen_checkpoint(context.bucket, catalog,
                                                   {.at_ms = request.at_ms, .is_name = request.names_checkpoint}));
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

bool has_settings(const TopicRestore& request) {
  return !request.settings.set.empty() || !request.settings.unset.empty();
}

/// A time selects the checkpoint before it. What was written between that one and a slip is in a `later` one.
io::Flow<std::string> tell_of_newer(const Context& context, std::span<const CheckpointName> later,
                                    const RestoreAdvice& advice, const Snapshot& chosen) {
  std::string text;
  Snapshot best = chosen;
  for (const CheckpointName& name : later | std::views::take(kMaxNeighbours)) {
    Result<Found> next = co_await read_topic(context, name, advice.request.topic);
    if (!next || next->content.topics().empty()) continue;
    if (!best.topics().empty() && next->content.topics(0).id() != best.topics(0).id()) break;
    if (!text.empty() && !keeps_records_of(next->content, best)) break;
    const std::uint64_t newer = count_offsets(next->content, chosen);
    if (newer <= count_offsets(best, chosen)) continue;
    best = std::move(next->content);
    const std::string time = time_text(name.time_ms);
    text = fmt::format(
        "\n{} records were written after that checkpoint, and are in the one of {}. For a copy with them: {}", newer,
        time, advice.copy_command(best, time));
  }
  co_return text;
}

/// A topic may have lost its records to a slip before it was deleted. They are then in an `earlier` checkpoint.
io::Flow<std::string> tell_of_older(const Context& context, std::span<const CheckpointName> earlier,
                                    const RestoreAdvice& advice, const Snapshot& chosen) {
  std::string text;
  const Snapshot::Topic& topic = chosen.topics(0);
  const std::uint64_t restored = count_offsets(chosen);
  std::uint64_t most = restored;
  if (restored > 0 && topic.options_version() <= topic.id()) co_return text;
  for (const CheckpointName& name : earlier | std::views::reverse | std::views::take(kMaxNeighbours)) {
    const Result<Found> one = co_await read_topic(context, name, advice.request.topic);
    if (!one || one->content.topics().empty() || one->content.topics(0).id() != topic.id()) break;
    if (count_offsets(one->content) <= most) continue;
    most = count_offsets(one->content);
    const std::string time = time_text(name.time_ms);
    text = fmt::format(
        "\nthe topic had {} records when it was deleted, but {} at the checkpoint of {}. {}For a copy with those: {}",
        restored, most, time, gap_between(one->content, chosen), advice.copy_command(one->content, time));
  }
  co_return text;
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
  WALRUS_CO_ASSIGN(Found found, co_await (request.at_ms == 0 ? find_deleted(context, names, request.topic,
                                                                            view->find_topic(request.topic))
                                                             : find_at(context, catalog, request)));
  const auto chosen = std::ranges::find(names, found.checkpoint, &CheckpointName::version);
  const std::span<const CheckpointName> later(chosen + 1, names.end());
  const std::string time = time_text(chosen->time_ms);

  const RestoreAdvice advice{.view = *view, .request = request, .now_ms = context.loop.wall_ms()};
  std::string others;
  if (existing) {
    WALRUS_CO_TRY(check_restorable(*view, *existing, request));
    WALRUS_CO_ASSIGN(found, co_await close_gap(context, later, view, existing, std::move(found)));
  } else if (request.at_ms == 0) {
    others = co_await tell_of_older(context, std::span(names.begin(), chosen), advice, found.content);
  } else if (!request.names_checkpoint) {
    others = co_await tell_of_newer(context, later, advice, found.content);
  }
  if (found.content.topics().empty()) {
    co_return fail(ErrorCode::kNotFound, fmt::format("the checkpoint of {} has no topic {}{}", time, request.topic,
                                                     others.empty() ? "" : "; " + others.substr(1)));
  }

  metadata::RestoredTopic topic;
  topic.set_timeline(chosen->timeline);
  topic.set_checkpoint(chosen->version);
  topic.set_name(request.new_name.empty() ? request.topic : request.new_name);
  topic.set_in_place(existing != nullptr);
  Snapshot& content = *topic.mutable_content() = std::move(found.content);
  WALRUS_CO_TRY(existing ? keep_trimmed(content, *view) : change_settings(content, *view, request));
  if (const auto uploads = uploads_in(content); !uploads.empty()) {
    // The sweep of a full bucket may have deleted the topic's objects.
    const auto index = co_await download_index(context.bucket, *uploads.front());
    if (!index) co_return fail(index.error().code, "the topic's records cannot be read: " + index.error().message());
  }
  WALRUS_CO_TRY(co_await propose_in_pieces(context, topic.SerializeAsString()));
  std::string reply = time;
  if (existing) reply += fmt::format(" prepended={}", count_prepended(content, *view));
  if (!existing) reply += fmt::format(" {}={}", was_compacted(content) ? "offsets" : "records", count_offsets(content));
  const bool is_partial = !existing && !found.short_partitions.empty();
  if (is_partial) reply += " partial";
  if (!exceeded_limits(content, *view, topic.in_place(), advice.now_ms).empty()) reply += " beyond-retention";
  if (is_partial) {
    reply += "\nthe checkpoint may lack the newest records of these partitions: " + short_list(found.short_partitions);
  }
  reply += existing ? advice.group_warnings(content, *context.metadata.view()) : advice.earlier_loss(content);
  co_return reply + advice.loss_warning(content, time, topic.in_place(), !others.empty()) + others;
}

}  // namespace

io::Flow<Result<std::string>> restore_topic(const Context& context, TopicRestore request) {
  WALRUS_CO_TRY(co_await context.barrier());
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::TopicPtr named = view->find_topic(request.topic);
  const metadata::TopicPtr existing = request.new_name.empty() ? named : nullptr;
  if (existing && existing->deleted_at != 0) co_return co_await cancel_deletion(context, existing, request);
  Result<std::string> reply = co_await restore_from_checkpoint(context, view, existing, request);
  if (reply || !named || named->deleted_at == 0) co_return reply;
  co_return fail(reply.error().code,
                 fmt::format("{}. The deletion of {} is still pending. To cancel it: {}", reply.error().message(),
                             request.topic, topic_command("restore", request.topic)));
}

}  // namespace walrus::backup
