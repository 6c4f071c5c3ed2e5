#include "broker/deletion_preview.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>

#include "base/limits.h"
#include "broker/broker.h"
#include "cursors/kafka_groups.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/nodes/health.h"

namespace walrus::broker {
namespace {

constexpr std::size_t kPartitionsAtOnce = 256;

/// 0 if this node has no replica of it.
io::Flow<std::uint64_t> measure_open_segment(PartitionReader& reader, io::Loop& loop,
                                             metadata::PartitionPtr partition) {
  const auto measure = [partition](Broker& broker, auto done) {
    const metadata::PartitionInfo open{.id = partition->id, .segments = metadata::SegmentList({partition->last()})};
    done(broker.sealed_reader().bytes_here(open));
  };
  co_return co_await reader.brokers().call_owner<std::uint64_t>(loop, partition->name, measure);
}

/// The first offset of the newest `limit` bytes. Nothing if the size of the open segment is not known.
io::Flow<std::optional<Offset>> start_by_size(PartitionReader& reader, io::Loop& loop, metadata::PartitionPtr partition,
                                              Offset end, std::uint64_t limit) {
  const auto open_bytes = static_cast<double>(co_await measure_open_segment(reader, loop, partition));
  if (open_bytes == 0 && end > partition->last().base) co_return std::nullopt;
  auto left = static_cast<double>(limit);
  for (std::size_t position = partition->segments.size(); position-- > 0;) {
    const metadata::SegmentInfo& segment = partition->segments[position];
    const double bytes = segment.sealed() ? static_cast<double>(segment.bytes) : open_bytes;
    if (bytes > left) {
      const std::uint64_t records = (segment.sealed() ? segment.end : end) - std::min(segment.base, end);
      co_return segment.base + (records - static_cast<std::uint64_t>(static_cast<double>(records) * left / bytes));
    }
    left -= bytes;
  }
  co_return Offset();
}

/// No later record was written before `time_ms`. A timestamp may be ahead of its record's write.
io::Flow<std::optional<Offset>> start_by_time(PartitionReader& reader, metadata::PartitionPtr partition, Offset end,
                                              std::int64_t time_ms, std::int64_t now_ms) {
  const metadata::TopicInfo& topic = *partition->topic;
  const std::int64_t allowed_ms = topic.options.log_append_time ? 0 : topic.effective.timestamp_after_ms;
  const std::int64_t ahead_ms = std::min<std::int64_t>(allowed_ms, limits::kTimestampAheadMs);
  if (time_ms + ahead_ms >= now_ms) co_return end;
  const auto found = co_await reader.find_time(partition->name, time_ms + ahead_ms);
  if (!found) co_return std::nullopt;
  co_return found->timestamp_ms > now_ms ? end : found->offset;
}

/// The offsets that would be deleted, and the partition's end.
struct Loss {
  Offset start;
  Offset before;
  Offset end;
};

io::Flow<std::optional<Loss>> find_loss(PartitionReader& reader, metadata::PartitionPtr partition,
                                        const admin::PlannedDeletion& deletion, io::Loop& loop) {
  const std::int64_t now_ms = loop.wall_ms();
  const auto found = co_await reader.find_end(partition->name);
  if (!found) co_return std::nullopt;
  const Offset end = found->offset;
  const metadata::TopicOptions& limits = deletion.limits;
  Offset before = deletion.before;
  if (limits.retention_records != 0 && end.value() > limits.retention_records) {
    before = std::max(before, Offset(end.value() - limits.retention_records));
  }
  if (limits.retention_ms != 0 && std::cmp_less(limits.retention_ms, now_ms) && end > partition->start()) {
    const auto kept =
        co_await start_by_time(reader, partition, end, now_ms - static_cast<std::int64_t>(limits.retention_ms), now_ms);
    if (!kept) co_return std::nullopt;
    before = std::max(before, *kept);
  }
  if (limits.retention_bytes != 0) {
    const std::optional<Offset> kept = co_await start_by_size(reader, loop, partition, end, limits.retention_bytes);
    if (!kept) co_return std::nullopt;
    before = std::max(before, *kept);
  }
  const Offset start = std::min(partition->start(), end);
  co_return Loss{.start = start, .before = std::clamp(before, start, end), .end = end};
}

/// A cursor arises in a partition at its first use there, so it has yet to read the partitions that lack it.
void add_cursor_names(const admin::Call& call, const metadata::Groups& groups, std::set<std::string>& names) {
  for (const auto& [name, cursor] : groups) {
    if (name != metadata::kSharedGroup && !cursor.of_share_group() && call.may_see_group(name)) names.insert(name);
  }
}

/// The same holds for a Kafka group that has committed in only some partitions.
void add_kafka_names(const admin::Call& call, const metadata::View& view, PartitionId topic,
                     std::set<std::string>& names) {
  for (const std::string& name : metadata::groups_in_topic(view, topic)) {
    const bool is_share = metadata::find_consumer_group(view, name)->type == metadata::GroupType::kShare;
    if (!is_share && call.may_see_group(name)) names.insert(name);
  }
}

void add_loss(const admin::Call& call, const metadata::View& view, const metadata::PartitionInfo& partition,
              const Loss& loss, const std::set<std::string>& groups_of_topic, DeletionPreview::Topic& to) {
  to.records += loss.before - loss.start;
  to.of_records += loss.end - loss.start;
  std::map<std::string, Offset> offsets;  // twins count once
  const auto add_group = [&](const std::string& name, Offset offset) {
    Offset& lowest = offsets.try_emplace(name, offset).first->second;
    lowest = std::max(std::min(lowest, offset), loss.start);
  };
  for (const auto& [name, cursor] : *view.groups(partition)) {
    if (name != metadata::kSharedGroup || cursor.offset > loss.start) add_group(name, cursor.offset);
  }
  cursors::GroupList of_kafka;
  cursors::add_kafka_groups(view, partition.id, loss.end, of_kafka);
  for (const cursors::GroupRow& group : of_kafka) add_group(group.name, group.offset);
  std::size_t absent = 0;
  for (const std::string& name : groups_of_topic) {
    if (offsets.try_emplace(name, loss.start).second && ++absent > DeletionPreview::kMaxListedGroups) break;
  }
  for (const auto& [name, offset] : offsets) {
    if (offset >= loss.before || !call.may_see_group(name)) continue;
    to.unread[name] += loss.before - offset;
    if (to.unread.size() <= DeletionPreview::kMaxListedGroups) continue;
    to.unread.erase(std::prev(to.unread.end()));
    to.has_more_groups = true;
  }
}

}  // namespace

io::Flow<DeletionPreview> preview_deletions(PartitionReader& reader, admin::Call call,
                                            std::vector<admin::PlannedDeletion> deletions, io::Loop& loop) {
  const metadata::ViewPtr view = call.metadata.view();
  std::vector<DeletionPreview::Topic> topics;
  std::vector<std::pair<std::size_t, metadata::PartitionPtr>> partitions;  // with the index of their deletion
  std::vector<std::set<std::string>> group_names;                          // of each topic
  for (const admin::PlannedDeletion& deletion : deletions) {
    add_kafka_names(call, *view, deletion.topic->id, group_names.emplace_back());
    DeletionPreview::Topic& topic = topics.emplace_back(
        DeletionPreview::Topic{.name = deletion.topic->name, .begins_compaction = deletion.begins_compaction});
    for (std::uint32_t index = 0; index < deletion.topic->partitions; ++index) {
      metadata::PartitionPtr partition = view->find_partition(*deletion.topic, index);
      if (partition) add_cursor_names(call, *view->groups(*partition), group_names.back());
      if (!partition || deletion.partition.value_or(index) != index) continue;
      if (metadata::is_available(*view, *partition)) {
        partitions.emplace_back(topics.size() - 1, std::move(partition));
      } else {
        ++topic.uncounted_partitions;
      }
    }
  }
  for (std::size_t first = 0; first < partitions.size(); first += kPartitionsAtOnce) {
    const auto some = std::span(partitions).subspan(first, std::min(kPartitionsAtOnce, partitions.size() - first));
    const auto find = [&](std::size_t i) { return find_loss(reader, some[i].second, deletions[some[i].first], loop); };
    const auto losses = co_await io::when_all<std::optional<Loss>>(some.size(), find);
    for (std::size_t i = 0; i < some.size(); ++i) {
      if (losses[i]) {
        add_loss(call, *view, *some[i].second, *losses[i], group_names[some[i].first], topics[some[i].first]);
      }
      if (!losses[i]) ++topics[some[i].first].uncounted_partitions;
    }
  }
  std::ranges::sort(
      topics, [](const auto& a, const auto& b) { return std::tie(b.records, a.name) < std::tie(a.records, b.name); });
  DeletionPreview preview{.has_bucket = metadata::has_bucket(*view),
                          .backup_warning = admin::backup_warning(*view, deletions)};
  for (DeletionPreview::Topic& topic : topics) {
    topic.begins_compaction = topic.begins_compaction && topic.of_records > 0;
    if (topic.records == 0 && topic.uncounted_partitions == 0 && !topic.begins_compaction) continue;
    if (preview.topics.size() < DeletionPreview::kMaxListedTopics &&
        call.may_describe(metadata::Resource::kTopic, topic.name)) {
      preview.topics.push_back(std::move(topic));
    } else {
      ++preview.unlisted_topics;
    }
  }
  co_return preview;
}

admin::Call dry_run_of(admin::Call call) {
  call.validate_only = true;
  call.planned = std::make_shared<std::vector<metadata::Command>>();
  return call;
}

io::Flow<Result<DeletionPreview>> preview_planned(PartitionReader& reader, admin::Call call, io::Loop& loop) {
  WALRUS_CO_ASSIGN(const auto deletions, admin::deletions_by(*call.metadata.view(), *call.planned));
  DeletionPreview preview = co_await preview_deletions(reader, call, deletions, loop);
  for (const admin::PlannedDeletion& deletion : deletions) {
    if (deletion.partition) preview.before = deletion.before;
    if (deletion.before == Offset(UINT64_MAX)) preview.role = admin::role_of(*call.metadata.view(), *deletion.topic);
  }
  co_return preview;
}

}  // namespace walrus::broker
