#include "backup/service/topic_content.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <set>
#include <utility>

#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/transactions/transactions.h"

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

std::unexpected<Error> needs_new_name(const std::string& why, const std::string& more_flags = {}) {
  return fail(ErrorCode::kRefused, why + ": restore it under another name, with --as" + more_flags);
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

bool is_cleaned(const Snapshot::Segment& segment) { return SegmentId(segment.id()) >= metadata::kFirstCleanedId; }

/// As SegmentInfo::number().
std::uint64_t number_of(const Snapshot::Segment& segment) {
  return is_cleaned(segment) ? segment.last_input() : segment.id();
}

/// There is one, since the last segment is open.
auto first_uncleaned(const Snapshot::Topic& partition) {
  return std::ranges::find_if_not(partition.segments(), is_cleaned);
}

/// Leaves the sealed segments before `id`. A checkpoint lacks the empty ones at its ends, so they are made anew.
void end_before(Snapshot::Topic& partition, std::uint64_t id) {
  partition.mutable_segments()->RemoveLast();
  keep_if(*partition.mutable_segments(), [&](const auto& segment) { return number_of(segment) < id; });
  while (!partition.segments().empty() && number_of(*partition.segments().rbegin()) + 1 < id) {
    const Snapshot::Segment last = *partition.segments().rbegin();
    Snapshot::Segment& empty = *partition.add_segments();
    empty.set_id(number_of(last) + 1);
    empty.set_base(last.end());
    empty.set_end(last.end());
    empty.set_epoch(last.epoch() + 1);  // each seal had an index of its own
    empty.set_state(last.state());
    empty.set_leader(last.leader());
    empty.set_evicted(true);
  }
}

Snapshot::Topic* find_partition(Snapshot& content, std::uint64_t id) {
  auto& all = *content.mutable_topics();
  const auto found = std::find_if(all.begin(), all.end(), [&](const Snapshot::Topic& one) { return one.id() == id; });
  return found == all.end() ? nullptr : &*found;
}

/// Takes the newer offsets of the cursors. One at the start of `later` may have been moved there by a trim.
void add_later_cursors(Snapshot::Topic& then, const Snapshot::Topic& later) {
  auto& all = *then.mutable_groups();
  for (const Snapshot::Group& group : later.groups()) {
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name() == group.name(); });
    if (found == all.end()) {
      if (group.offset() > later.first_kept() || later.first_kept() <= then.first_kept()) *all.Add() = group;
    } else if (group.offset() > later.first_kept() || group.generation() > found->generation()) {
      *found = group;
    }
  }
}

}  // namespace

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

bool needs_later_checkpoint(const Snapshot& content, const metadata::View& view, const metadata::TopicInfo& topic) {
  for (std::uint32_t index = 0; index < topic.partitions; ++index) {
    const metadata::PartitionPtr partition = view.find_partition(topic, index);
    const metadata::SegmentInfo& front = partition->segments.front();
    if (std::cmp_greater_equal(index, content.topics_size())) {
      if (partition->start() > Offset()) return true;
      continue;
    }
    const Snapshot::Topic& then = content.topics(static_cast<int>(index));
    if (Offset(then.restored_end()) < front.base || has_unfinished_before(content, then.id(), front.id)) return true;
  }
  return false;
}

bool has_unfinished_abort(const Snapshot& state, const Snapshot& content) {
  std::set<std::uint64_t> ids;
  for (const Snapshot::Topic& partition : content.topics()) ids.insert(partition.id());
  for (const Snapshot::TransactionalId& id : state.transactional_ids()) {
    for (const Snapshot::Transaction& each : id.unfinished()) {
      if (each.outcome() != std::to_underlying(metadata::Outcome::kAbort)) continue;
      if (std::ranges::any_of(each.partitions(), [&](std::uint64_t partition) { return ids.contains(partition); })) {
        return true;
      }
    }
  }
  return false;
}

void add_later_aborts(Snapshot& content, const Snapshot::PartitionAborts& later) {
  auto& all = *content.mutable_aborts();
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.partition() == later.partition(); });
  if (found == all.end()) return content.add_aborts()->CopyFrom(later);
  std::set<std::uint64_t> markers;
  for (const auto& entry : found->entries()) markers.insert(entry.marker());
  for (const auto& entry : later.entries()) {
    if (!markers.contains(entry.marker())) *found->add_entries() = entry;
  }
}

bool continues(const Snapshot& content, const Snapshot& later) {
  for (int i = 0; i < later.topics_size(); ++i) {
    const Snapshot::Topic& next = later.topics(i);
    const Snapshot::Segment& from = *first_uncleaned(next);
    const std::uint64_t end = i < content.topics_size() ? content.topics(i).restored_end() : 0;
    if (from.base() > end || next.restored_end() < end) return false;
  }
  return true;
}

void continue_with(Snapshot& content, const Snapshot& later) {
  for (const Snapshot::Topic& next : later.topics()) {
    Snapshot::Topic* const then = find_partition(content, next.id());
    if (then == nullptr) {
      Snapshot::Topic& added = *content.add_topics() = next;
      *added.mutable_settings() = content.topics(0).settings();
      content.mutable_topics(0)->set_partitions(static_cast<std::uint32_t>(content.topics_size()));
      continue;
    }
    const auto from = first_uncleaned(next);
    end_before(*then, from->id());
    then->mutable_segments()->Add(from, next.segments().end());
    then->set_restored_end(next.restored_end());
    then->set_epoch_shift(std::max(then->epoch_shift(), next.epoch_shift()));
    add_later_cursors(*then, next);
  }
  for (const Snapshot::PartitionAborts& aborts : later.aborts()) add_later_aborts(content, aborts);
  *content.mutable_transactional_ids() = later.transactional_ids();
}

Status keep_trimmed(Snapshot& content, const metadata::View& view) {
  bool any = false;
  for (Snapshot::Topic& then : *content.mutable_topics()) {
    const metadata::PartitionPtr now = view.find_partition(PartitionId(then.id()));
    if (!now) {
      return needs_new_name("another topic has its name now",
                            ". To bring back trimmed records of the present topic, give --at a time after it was "
                            "created or restored, and before they were deleted");
    }
    if (now->cleaning != metadata::never_cleaned()) {
      return needs_new_name("it is compacted, and deleted keys could come back", " and --with-later-records");
    }
    const metadata::SegmentInfo& front = now->segments.front();
    any = any || Offset(then.first_kept()) < now->start();
    if (Offset(then.restored_end()) < front.base) {
      return needs_new_name(
          fmt::format("the checkpoints from that one on have partition {} up to offset {}, and it begins at {} now",
                      now->index, then.restored_end(), now->start()),
          " and --with-later-records");
    }
    if (has_unfinished_before(content, then.id(), front.id)) {
      return needs_new_name(
          "a transaction was unfinished at the checkpoint; try again after walrus-cli bucket checkpoint. If that does "
          "not help");
    }
    end_before(then, front.id.value());
  }
  if (any) return {};
  return fail(ErrorCode::kRefused,
              "nothing was trimmed since the checkpoint, so the topic has all that it had then. To undo an earlier "
              "deletion, give a time before it with --at. For a copy, restore it under another name, with --as");
}

std::set<std::string> exceeded_limits(const Snapshot& content, const metadata::View& view, bool in_place,
                                      std::int64_t now_ms) {
  std::set<std::string> names;
  for (const Snapshot::Topic& then : content.topics()) {
    const auto oldest = std::ranges::find_if(then.segments(), [](const auto& one) { return one.end() > one.base(); });
    if (oldest == then.segments().end()) continue;
    std::uint64_t later_bytes = 0;
    for (auto later = std::next(oldest); later != then.segments().end(); ++later) later_bytes += later->bytes();
    std::uint64_t end = then.restored_end();
    metadata::TopicOptions limits{.retention_ms = then.settings().retention_ms(),
                                  .retention_bytes = then.settings().retention_bytes(),
                                  .retention_records = then.settings().retention_records()};
    if (const auto now = in_place ? view.find_partition(PartitionId(then.id())) : nullptr) {
      for (const metadata::SegmentInfo& segment : now->segments) later_bytes += segment.bytes;
      end = now->last().base.value();
      limits = now->topic->options;
    }
    const bool is_too_old =
        oldest->latest_ms() > 0 && std::cmp_greater(now_ms - oldest->latest_ms(), limits.retention_ms);
    if (limits.retention_ms != 0 && is_too_old) names.emplace("retention.ms");
    if (limits.retention_bytes != 0 && later_bytes >= limits.retention_bytes) names.emplace("retention.bytes");
    if (limits.retention_records != 0 && end - oldest->end() >= limits.retention_records) {
      names.emplace(metadata::kRetentionRecordsConfig);
    }
  }
  return names;
}

std::uint64_t count_offsets(const Snapshot& content) {
  std::uint64_t count = 0;
  for (const Snapshot::Topic& partition : content.topics()) {
    count += partition.restored_end() - std::min(partition.first_kept(), partition.restored_end());
  }
  return count;
}

std::uint64_t count_written(const Snapshot& content) {
  std::uint64_t count = 0;
  for (const Snapshot::Topic& partition : content.topics()) count += partition.restored_end();
  return count;
}

std::uint64_t first_intact_offset(const Snapshot::Topic& partition) { return first_uncleaned(partition)->base(); }

bool was_compacted(const Snapshot& content) {
  return std::ranges::any_of(content.topics(), [](const auto& one) { return one.cleaning().clean_end() > 0; });
}

bool keeps_records_of(const Snapshot& later, const Snapshot& earlier) {
  for (int i = 0; i < later.topics_size(); ++i) {
    const Snapshot::Topic& then = i < earlier.topics_size() ? earlier.topics(i) : Snapshot::Topic::default_instance();
    if (later.topics(i).first_kept() > then.first_kept()) return false;
    if (later.topics(i).cleaning().clean_end() > then.cleaning().clean_end()) return false;
  }
  return true;
}

}  // namespace walrus::backup
