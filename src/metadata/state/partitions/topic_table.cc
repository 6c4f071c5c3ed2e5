#include "metadata/state/partitions/topic_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/partition_id.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_group_table.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/mirrors/mirror_table.h"
#include "metadata/state/partitions/cleaning_table.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/partitions/topic_settings.h"
#include "metadata/state/transactions/transaction_index.h"

namespace walrus::metadata {
namespace {

/// kRefused for the name or id of a partition other than 0. Null when there is no such partition.
Result<TopicPtr> whole_topic(const PartitionPtr& named) {
  if (named != nullptr && named->index != 0) return fail(ErrorCode::kRefused, not_a_topic(*named));
  return named ? named->topic : nullptr;
}

Status check_topic_name(const std::string& name) {
  if (name.empty() || name.size() > limits::kMaxTopicNameBytes) return fail(ErrorCode::kInvalidTopicName);
  return {};
}

/// A topic without partitions, from CreateTopic or SetPartitions.
Result<TopicInfo> empty_topic(Version index, const auto& command) {
  TopicInfo topic{.id = PartitionId(index),
                  .name = command.name(),
                  .partitions = 0,
                  .segment_entries = command.segment_entries(),
                  .replicas_wanted = std::max(1U, command.replicas()),
                  .options_version = index};
  WALRUS_TRY(apply_settings(command.settings(), topic.options));
  WALRUS_ASSIGN(topic.configs, read_configs(command.configs()));
  if (command.has_at_creation()) WALRUS_TRY(apply_settings(command.at_creation(), topic.at_creation.emplace()));
  return topic;
}

Status check_count(const Draft& draft, const TopicInfo& topic, std::uint32_t count) {
  if (count == 0 || count > limits::kMaxPartitions) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("a topic has 1 to {} partitions", limits::kMaxPartitions));
  }
  if (count < topic.partitions) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} has {} partitions: a topic never gets fewer", topic.name, topic.partitions));
  }
  const std::size_t total = draft.partition_count() + count - topic.partitions;
  if (count > topic.partitions && total > max_cluster_partitions(draft)) {
    return fail(ErrorCode::kRefused, fmt::format("the cluster would have {} partitions; it can have {}", total,
                                                 max_cluster_partitions(draft)));
  }
  for (std::uint32_t number = std::max(1U, topic.partitions); number < count; ++number) {
    const std::string name = partition_name(topic.name, number);
    if (draft.find_partition(name) == nullptr) continue;
    return fail(ErrorCode::kExists,
                fmt::format("there is a topic {} already, which is the name of partition {}", name, number));
  }
  return {};
}

/// Null unless a mirror creates the partition, and its source has records.
std::shared_ptr<const Backlog> backlog_of(const Draft& draft, Version index, const MirroredPartitions& mirrored,
                                          int position) {
  if (!draft.has(Feature::kBacklogAges) || position >= mirrored.ends_size()) return nullptr;
  const MirrorPtr mirror = find_mirror(draft, mirrored.mirror());
  if (!mirror || mirrored.ends(position) <= mirrored.starts(position)) return nullptr;
  return std::make_shared<const Backlog>(
      Backlog{.end = Offset(mirrored.ends(position)),
              .version = index,
              .time_ms = mirrored.time_ms(),
              .of_walrus = Uuid::parse(mirror->config.source_cluster()).has_value()});
}

/// Stores the topic with `count` partitions, and creates those that it lacks.
Status put_topic(Draft& draft, Version index, TopicInfo changed, std::uint32_t count,
                 const MirroredPartitions& mirrored = {}) {
  const std::uint32_t before = std::exchange(changed.partitions, count);
  WALRUS_TRY(check_growth(draft, (count - before) * cost_of_new_partition(draft, changed.name)));
  inherit_defaults(changed, draft.cluster_defaults());
  const auto topic = std::make_shared<const TopicInfo>(std::move(changed));
  const std::uint64_t first_epoch = first_epoch_of(draft, topic->name);
  SegmentsLed led;
  for (std::uint32_t number = 0; before < count && number < before; ++number) {
    ++led[draft.find_partition(*topic, number)->last().leader];
  }
  // The nodes stay the same meanwhile, so only the first new partition can be refused, before anything has changed.
  for (std::uint32_t number = before; number < count; ++number) {
    WALRUS_ASSIGN(SegmentInfo first, first_segment(draft, index, topic->replicas_wanted, led));
    const auto position = static_cast<int>(number - before);
    if (!topic->mirror.empty()) first.base = first.end = Offset(mirrored.starts(position));
    draft.put_partition(
        std::make_shared<const PartitionInfo>(PartitionInfo{.id = make_partition_id(index, number),
                                                            .name = partition_name(topic->name, number),
                                                            .topic = topic,
                                                            .index = number,
                                                            .segments = SegmentList({std::move(first)}),
                                                            .backlog = backlog_of(draft, index, mirrored, position),
                                                            .epoch_shift = first_epoch}));
    if (!topic->mirror.empty()) add_mirrored(draft, *draft.find_partition(*topic, number), mirrored, position);
  }
  replace_topic(draft, topic, before);
  return {};
}

void delete_partition(Draft& draft, const PartitionInfo& partition) {
  std::set<NodeId> may_have_files;
  for (const auto& [id, node] : draft.nodes()) {
    if (node.state != NodeState::kRemoved) may_have_files.insert(id);
  }
  if (!may_have_files.empty()) {
    draft.deleted_for_writing()[partition.id] = {.name = partition.name, .nodes = std::move(may_have_files)};
  }
  draft.lost_segments_for_writing() -=
      static_cast<std::uint64_t>(std::ranges::count_if(partition.segments.local(), &SegmentInfo::lost));
  forget_cursors(draft, partition);
  forget_mirrored(draft, partition);
  draft.erase_partition(partition);
  forget_partition_transactions(draft, partition.id);
}

/// The record of partition 0 comes before the others, and stands for the topic.
Result<TopicPtr> topic_of(const Draft& draft, const Snapshot::Topic& from) {
  TopicInfo topic{.id = PartitionId(from.id()),
                  .name = from.name(),
                  .partitions = std::max(1U, from.partitions()),
                  .segment_entries = from.segment_entries(),
                  .replicas_wanted = std::max(1U, from.replicas_wanted()),
                  .options_version = from.options_version(),
                  .rotates_leader = !from.keeps_leader(),
                  .mirror = from.mirror(),
                  .deleted_at = from.deleted_at()};
  if (from.has_at_creation()) WALRUS_TRY(apply_settings(from.at_creation(), topic.at_creation.emplace()));
  WALRUS_TRY(apply_settings(from.settings(), topic.options));
  // The state machine itself adds configs (cluster_defaults.h), so a topic can have more than a command may carry.
  WALRUS_ASSIGN(topic.configs, read_configs(from.configs(), SIZE_MAX));
  if (from.head() == 0) {
    inherit_keeping_options(topic, draft.cluster_defaults());
    return std::make_shared<const TopicInfo>(std::move(topic));
  }
  const PartitionPtr first = draft.find_partition(PartitionId(from.head()));
  if (first == nullptr || first->index != 0 || !split_partition_name(from.name())) {
    return fail(ErrorCode::kCorrupt, fmt::format("snapshot: {} is a partition of no topic", from.name()));
  }
  if (topic.options != first->topic->options) {
    return fail(ErrorCode::kCorrupt, fmt::format("snapshot: {} has other options than {}", from.name(), first->name));
  }
  return first->topic;
}

Status restore_partition(Draft& draft, const Snapshot::Topic& from) {
  if (draft.find_partition(PartitionId(from.id())) != nullptr || draft.find_partition(from.name()) != nullptr) {
    return fail(ErrorCode::kCorrupt, fmt::format("snapshot: topic {} is there twice", from.name()));
  }
  PartitionInfo partition{.id = PartitionId(from.id()),
                          .name = from.name(),
                          .token = from.token(),
                          .first_kept = Offset(from.first_kept()),
                          .last_eviction = from.last_eviction()};
  restore_truncations(partition, from);
  if (const Snapshot::Backlog& read = from.backlog(); from.has_backlog()) {
    partition.backlog =
        std::make_shared<const Backlog>(Backlog{Offset(read.end()), read.version(), read.time_ms(), read.of_walrus()});
  }
  WALRUS_ASSIGN(partition.topic, topic_of(draft, from));
  if (from.head() != 0) partition.index = split_partition_name(from.name())->index;
  WALRUS_ASSIGN(partition.segments, restore_segments(draft, from));
  WALRUS_TRY(restore_cleaning(partition, from));
  WALRUS_TRY(restore_cursors(draft, partition, from));
  draft.put_partition(std::make_shared<const PartitionInfo>(std::move(partition)));
  return {};
}

}  // namespace

std::size_t max_cluster_partitions(const View& view) {
  return view.has(Feature::kMorePartitions) ? limits::kMaxClusterPartitions : 20'000;
}

Status create_topic(Draft& draft, Version index, const CreateTopic& command) {
  WALRUS_TRY(check_topic_name(command.name()));
  if (draft.find_partition(command.name()) != nullptr) return {};
  WALRUS_ASSIGN(TopicInfo topic, empty_topic(index, command));
  return put_topic(draft, index, std::move(topic), 1);
}

Status set_partitions(Draft& draft, Version index, const SetPartitions& command) {
  const PartitionPtr named = draft.find_partition(command.name());
  if (command.topic_id() == 0 && named != nullptr) return fail(ErrorCode::kExists, "there is such a topic");
  if (command.topic_id() != 0 && (named == nullptr || named->id != PartitionId(command.topic_id()))) {
    return fail(ErrorCode::kTopicNotFound);
  }
  WALRUS_TRY(check_topic_name(command.name()));
  WALRUS_ASSIGN(const TopicPtr before, whole_topic(named));
  TopicInfo topic = before ? *before : TopicInfo{.name = command.name(), .partitions = 0};
  WALRUS_TRY(check_count(draft, topic, command.count()));
  if (before == nullptr) {
    WALRUS_ASSIGN(topic, empty_topic(index, command));
    topic.mirror = command.mirrored().mirror();
  }
  WALRUS_TRY(check_mirrored(draft, topic, command));
  topic.rotates_leader = false;
  return put_topic(draft, index, std::move(topic), command.count(), command.mirrored());
}

Result<TopicInfo> after_topic_options(TopicInfo topic, const SetTopicOptions& command) {
  WALRUS_TRY(apply_settings(command.settings(), topic.options));
  if (command.has_segment_entries()) topic.segment_entries = command.segment_entries();
  if (command.has_replicas()) topic.replicas_wanted = command.replicas();
  if (command.has_configs()) {
    WALRUS_ASSIGN(topic.configs, read_configs(command.configs()));
  }
  // Such a command was planned before the topic was migrated.
  if (topic.at_creation && (command.has_settings() || command.has_segment_entries())) resolve_keeping_options(topic);
  inherit_defaults(topic, topic.inherited);
  return topic;
}

Status set_topic_options(Draft& draft, Version index, const SetTopicOptions& command) {
  WALRUS_ASSIGN(const TopicPtr before, whole_topic(draft.find_partition(PartitionId(command.topic_id()))));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  if (before->options_version != command.expected_version()) {
    return fail(ErrorCode::kConflict,
                fmt::format("the options of {} were changed meanwhile: look at them again", before->name));
  }
  if (command.has_replicas() && command.replicas() == 0) {
    return fail(ErrorCode::kInvalidArgument, "a topic needs at least 1 replica");
  }
  WALRUS_ASSIGN(TopicInfo topic, after_topic_options(*before, command));
  topic.options_version = index;
  return put_topic(draft, index, std::move(topic), before->partitions);
}

void replace_topic(Draft& draft, const TopicPtr& topic, std::uint32_t count) {
  for (std::uint32_t number = 0; number < count; ++number) {
    auto partition = std::make_shared<PartitionInfo>(*draft.find_partition(*topic, number));
    if (partition->topic->options_version != topic->options_version) cancel_cleaning(*partition);
    partition->topic = topic;
    draft.put_partition(std::move(partition));
  }
}

Status delete_topic(Draft& draft, Version index, const DeleteTopic& command) {
  WALRUS_ASSIGN(const TopicPtr topic, whole_topic(draft.find_partition(PartitionId(command.topic_id()))));
  if (topic == nullptr) return command.cancel() ? fail(ErrorCode::kTopicNotFound) : Status();
  if (command.waiting_since() != 0 && command.waiting_since() != topic->deleted_at) {
    return fail(ErrorCode::kConflict, "the deletion was cancelled");
  }
  if (command.after_checkpoint() || command.cancel()) {
    const auto changed = std::make_shared<TopicInfo>(*topic);
    changed->deleted_at = command.cancel() ? 0 : topic->deleted_at != 0 ? topic->deleted_at : index;
    replace_topic(draft, changed, changed->partitions);
    if (!command.cancel()) draft.backup_for_writing().state.set_last_requested(index);
    return {};
  }
  remember_epochs(draft, *topic);
  forget_consumer_positions(draft, *topic);
  for (std::uint32_t number = 0; number < topic->partitions; ++number) {
    delete_partition(draft, *draft.find_partition(*topic, number));
  }
  return {};
}

Status confirm_deletions(Draft& draft, const ConfirmDeletions& command) {
  const NodeInfo* node = draft.find_node(NodeId(command.node_id()));
  if (node == nullptr || node->incarnation != command.incarnation()) {
    return fail(ErrorCode::kConflict, "another disk by now");
  }
  for (const std::uint64_t number : command.topic_ids()) {
    const auto known = draft.deleted_partitions().find(PartitionId(number));
    if (known == draft.deleted_partitions().end() || !known->second.nodes.contains(node->id)) continue;
    auto& deleted = draft.deleted_for_writing();
    auto& waiting = deleted.at(PartitionId(number)).nodes;
    waiting.erase(node->id);
    if (waiting.empty()) deleted.erase(PartitionId(number));
  }
  return {};
}

void forget_deletions_of(Draft& draft, NodeId node) {
  const auto concerned = [node](const auto& deleted) { return deleted.second.nodes.contains(node); };
  if (std::ranges::none_of(draft.deleted_partitions(), concerned)) return;
  auto& deleted = draft.deleted_for_writing();
  for (auto& [id, partition] : deleted) partition.nodes.erase(node);
  std::erase_if(deleted, [](const auto& partition) { return partition.second.nodes.empty(); });
}

void write_partition_head(const PartitionInfo& from, Snapshot::Topic& to) {
  const TopicInfo& topic = *from.topic;
  to.set_id(from.id.value());
  to.set_name(from.name);
  to.set_token(from.token);
  to.set_first_kept(from.first_kept.value());
  to.set_last_eviction(from.last_eviction);
  write_truncations(from, to);
  write_cleaning(from, to);
  if (from.backlog) {
    to.mutable_backlog()->set_end(from.backlog->end.value());
    to.mutable_backlog()->set_version(from.backlog->version);
    to.mutable_backlog()->set_time_ms(from.backlog->time_ms);
    to.mutable_backlog()->set_of_walrus(from.backlog->of_walrus);
  }
  // Each partition repeats the options of its topic, because released versions read them there.
  to.set_segment_entries(topic.segment_entries);
  to.set_replicas_wanted(topic.replicas_wanted);
  *to.mutable_settings() = to_settings(topic.options);
  to.set_options_version(topic.options_version);
  to.set_keeps_leader(!topic.rotates_leader);
  if (from.index != 0) return to.set_head(topic.id.value());
  to.set_mirror(topic.mirror);
  to.set_deleted_at(topic.deleted_at);
  if (topic.at_creation) *to.mutable_at_creation() = to_settings(*topic.at_creation);
  if (topic.partitions > 1) to.set_partitions(topic.partitions);
  if (!topic.configs.empty()) write_configs(topic.configs, *to.mutable_configs());
}

void write_deleted_partitions(const Draft& draft, Snapshot& to) {
  for (const auto& [id, partition] : draft.deleted_partitions()) {
    Snapshot::DeletedTopic& deleted = *to.add_deleted_topics();
    deleted.set_id(id.value());
    deleted.set_name(partition.name);
    for (const NodeId node : partition.nodes) deleted.add_nodes(node.value());
  }
}

Status restore_topics(Draft& draft, const Snapshot& from) {
  for (const Snapshot::Topic& read : from.topics()) WALRUS_TRY(restore_partition(draft, read));
  for (const Snapshot::DeletedTopic& read : from.deleted_topics()) {
    if (draft.find_partition(PartitionId(read.id())) != nullptr || read.nodes().empty()) {
      return fail(ErrorCode::kCorrupt,
                  fmt::format("snapshot: deleted topic {} still exists, or waits for no node", read.id()));
    }
    DeletedPartition& partition = draft.deleted_for_writing()[PartitionId(read.id())];
    partition.name = read.name();
    for (const std::uint64_t node : read.nodes()) partition.nodes.insert(NodeId(node));
  }
  return {};
}

std::string broken_topic(const Draft& draft, const PartitionInfo& partition) {
  const TopicInfo& topic = *partition.topic;
  if (draft.find_partition(partition.id).get() != &partition) {
    return fmt::format("{} is not found by id", partition.name);
  }
  if (draft.find_partition(topic, partition.index).get() != &partition) {
    return fmt::format("{} is a partition of no topic", partition.name);
  }
  if (partition.index != 0) return {};
  for (std::uint32_t number = 1; number < topic.partitions; ++number) {
    const PartitionPtr other = draft.find_partition(topic, number);
    if (other == nullptr || other->topic != partition.topic) {
      return fmt::format("{} lacks partition {}", topic.name, number);
    }
  }
  return {};
}

}  // namespace walrus::metadata
