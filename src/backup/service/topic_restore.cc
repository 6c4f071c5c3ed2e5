#include "backup/service/topic_restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "backup/format/catalog.h"
#include "backup/format/choice.h"
#include "backup/format/recovery_point.h"
#include "backup/format/restored_state.h"
#include "backup/format/upload_index.h"
#include "base/limits.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;

void keep_if(auto& list, auto keeps) {
  list.erase(std::remove_if(list.begin(), list.end(), std::not_fn(keeps)), list.end());
}

void keep_partitions(Snapshot::Transaction& transaction, const std::set<std::uint64_t>& ids) {
  for (int i = transaction.partitions_size(); i-- > 0;) {
    if (ids.contains(transaction.partitions(i))) continue;
    transaction.mutable_partitions()->ExtractSubrange(i, 1, nullptr);
    transaction.mutable_from_segments()->ExtractSubrange(i, 1, nullptr);
  }
}

/// The topic's partitions in their order, and what refers to them.
Snapshot only_topic(Snapshot all, const std::string& name) {
  Snapshot content;
  std::set<std::uint64_t> ids;
  for (const Snapshot::Topic& partition : all.topics()) {
    if (partition.head() == 0 ? partition.name() != name : !ids.contains(partition.head())) continue;
    ids.insert(partition.id());
    *content.add_topics() = partition;
  }
  for (const Snapshot::PartitionAborts& aborts : all.aborts()) {
    if (ids.contains(aborts.partition())) *content.add_aborts() = aborts;
  }
  for (Snapshot::ConsumerGroup& group : *all.mutable_consumer_groups()) {
    keep_if(*group.mutable_positions(), [&](const auto& position) { return ids.contains(position.log()); });
    if (!group.positions().empty()) *content.add_consumer_groups() = group;
  }
  for (Snapshot::TransactionalId& id : *all.mutable_transactional_ids()) {
    for (Snapshot::Transaction& transaction : *id.mutable_unfinished()) keep_partitions(transaction, ids);
    keep_if(*id.mutable_unfinished(), [](const auto& transaction) { return !transaction.partitions().empty(); });
    if (!id.unfinished().empty()) *content.add_transactional_ids() = id;
  }
  return content;
}

std::unexpected<Error> needs_new_name(const std::string& why) {
  return fail(ErrorCode::kRefused, why + ": restore it under another name");
}

/// Whether a transaction that began before `segment` was unfinished. The checkpoint does not know how it has ended.
bool has_unfinished_before(const Snapshot& content, std::uint64_t partition, SegmentId segment) {
  for (const Snapshot::TransactionalId& id : content.transactional_ids()) {
    for (const Snapshot::Transaction& each : id.unfinished()) {
      for (int i = 0; i < each.partitions_size(); ++i) {
        if (each.partitions(i) == partition && SegmentId(each.from_segments(i)) < segment) return true;
      }
    }
  }
  return false;
}

/// Keeps only the segments that come before those of the view.
Status keep_trimmed(Snapshot& content, const metadata::View& view) {
  bool any = false;
  for (Snapshot::Topic& then : *content.mutable_topics()) {
    const metadata::PartitionPtr now = view.find_partition(PartitionId(then.id()));
    if (!now) return needs_new_name("another topic has its name now");
    if (now->cleaning != metadata::never_cleaned()) {
      return needs_new_name("it is compacted, and deleted keys could come back");
    }
    const metadata::SegmentInfo& front = now->segments.front();
    any = any || Offset(then.first_kept()) < now->start();
    if (Offset(then.restored_end()) < front.base) {
      return needs_new_name(fmt::format("the checkpoint has {} up to offset {}, and it begins at {} now", then.name(),
                                        then.restored_end(), front.base));
    }
    if (has_unfinished_before(content, then.id(), front.id)) {
      return needs_new_name("a transaction was unfinished at the checkpoint");
    }
    keep_if(*then.mutable_segments(), [&](const auto& segment) { return SegmentId(segment.id()) < front.id; });
  }
  return any ? Status() : needs_new_name("nothing was trimmed since the checkpoint");
}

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

Status check_not_trimmed_by_mirror(const metadata::View& view, const metadata::TopicInfo& topic) {
  const metadata::MirrorPtr mirror = metadata::find_mirror(view, topic.mirror);
  if (!mirror || mirror->config.keeps_deleted()) return {};
  return fail(ErrorCode::kRefused, fmt::format("mirror {} would delete the records again, as its source has: restore "
                                               "them under another name, or first give the mirror --keep-deleted",
                                               topic.mirror));
}

}  // namespace

io::Flow<Result<std::string>> restore_topic(const Context& context, TopicRestore request) {
  WALRUS_CO_TRY(co_await context.barrier());
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::BackupState& state = view->backup().state;
  if (state.location() != context.options.location) {
    co_return fail(ErrorCode::kRefused, "the cluster does not use this node's bucket");
  }
  Catalog catalog;
  WALRUS_CO_ASSIGN(catalog[state.timeline()].checkpoints, co_await list_checkpoints(context.bucket, state.timeline()));
  WALRUS_CO_ASSIGN(const Choice choice,
                   co_await resolve_recovery_point(context.bucket, catalog, {.at_ms = request.at_ms}));
  WALRUS_CO_ASSIGN(const auto name, choose_checkpoint(catalog, choice));
  WALRUS_CO_ASSIGN(const auto checkpoint, co_await read_checkpoint(context.bucket, name));
  WALRUS_CO_ASSIGN(Snapshot all, restored_state(checkpoint, context.loop.wall_ms()));
  const std::string time = time_text(checkpoint.began_ms());

  metadata::RestoredTopic topic;
  topic.set_timeline(name.timeline);
  topic.set_checkpoint(name.version);
  topic.set_name(request.new_name.empty() ? request.topic : request.new_name);
  topic.set_in_place(request.new_name.empty() && view->find_topic(request.topic));
  *topic.mutable_content() = only_topic(std::move(all), request.topic);
  if (topic.content().topics().empty()) {
    co_return fail(ErrorCode::kNotFound, fmt::format("the checkpoint of {} has no topic {}", time, request.topic));
  }
  if (topic.in_place()) WALRUS_CO_TRY(check_not_trimmed_by_mirror(*view, *view->find_topic(request.topic)));
  if (topic.in_place()) WALRUS_CO_TRY(keep_trimmed(*topic.mutable_content(), *view));
  if (const auto uploads = uploads_in(topic.content()); !uploads.empty()) {
    // The sweep of a full bucket may have deleted the topic's objects.
    const auto index = co_await download_index(context.bucket, *uploads.front());
    if (!index) co_return fail(index.error().code, "the topic's records cannot be read: " + index.error().message());
  }
  WALRUS_CO_TRY(co_await propose_in_pieces(context, topic.SerializeAsString()));
  co_return name.complete ? time : time + " partial";
}

}  // namespace walrus::backup
