#include "metadata/state/consumer_groups/consumer_group_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "metadata/state/budget.h"

namespace walrus::metadata {
namespace {

void write_pieces(const StoredMembers& stored, Snapshot::ConsumerGroup& to) {
  std::size_t offset = 0;
  for (const SharedBytes& bytes : stored.pieces) {
    MembersPiece& piece = *to.add_members_pieces();
    piece.set_total_bytes(static_cast<std::uint32_t>(stored.total_bytes));
    piece.set_checksum(stored.checksum);
    piece.set_offset(static_cast<std::uint32_t>(offset));
    piece.set_bytes(std::string(bytes.view()));
    offset += bytes.size();
  }
}

void write_subscriptions(const SubscribedTopics& topics, Snapshot::ConsumerGroup& to) {
  for (const auto& [topic, since] : topics) {
    Snapshot::SubscribedTopic& one = *to.add_subscribed();
    one.set_topic_id(topic.value());
    one.set_since(since);
  }
}

void restore_subscriptions(const Snapshot::ConsumerGroup& from, ConsumerGroup& to) {
  SubscribedTopics topics;
  for (const Snapshot::SubscribedTopic& one : from.subscribed()) topics[PartitionId(one.topic_id())] = one.since();
  if (!topics.empty()) to.subscribed = std::make_shared<const SubscribedTopics>(std::move(topics));
}

using PositionMessages = google::protobuf::RepeatedPtrField<Snapshot::ConsumerPosition>;

void write_positions(const ConsumerPositions& from, PositionMessages& to) {
  from.each([&](const ConsumerPosition& position) {
    Snapshot::ConsumerPosition& one = *to.Add();
    one.set_log(position.partition.value());
    one.set_offset(position.offset.value());
    one.set_leader_epoch(position.leader_epoch);
    one.set_mirrored(position.mirrored);
    one.set_metadata(position.metadata);
    one.set_committed_ms(position.committed_ms);
  });
}

Status restore_positions(const std::string& group, const PositionMessages& from, ConsumerPositions& to) {
  std::vector<ConsumerPositions::Change> positions;
  for (const Snapshot::ConsumerPosition& one : from) {
    if (!positions.empty() && positions.back().position.partition >= PartitionId(one.log())) {
      return fail(ErrorCode::kCorrupt, fmt::format("snapshot: positions of group {} are out of order", group));
    }
    positions.push_back({.position = {.partition = PartitionId(one.log()),
                                      .offset = Offset(one.offset()),
                                      .leader_epoch = one.leader_epoch(),
                                      .mirrored = one.mirrored(),
                                      .metadata = one.metadata(),
                                      .committed_ms = one.committed_ms()}});
  }
  to.apply(positions);
  return {};
}

void index_topics(const std::string& name, const std::vector<PartitionId>& before,
                  const std::vector<PartitionId>& after, View::Stripe& stripe) {
  for (const PartitionId topic : before) {
    if (!std::ranges::binary_search(after, topic)) stripe.groups_by_topic.erase({topic, name});
  }
  for (const PartitionId topic : after) {
    if (!std::ranges::binary_search(before, topic)) stripe.groups_by_topic[{topic, name}];
  }
}

}  // namespace

void put_consumer_group(Draft& draft, const std::string& name, ConsumerGroupPtr after) {
  const ConsumerGroupPtr before = find_consumer_group(draft, name);
  if (before) {
    draft.consumer_weight -= before->weight();
    draft.pending_weight -= before->pending_weight();
    draft.stored_members_bytes -= before->stored_bytes();
    draft.count(Table::kConsumerGroups, cost_of(name, *before), {});
    draft.count(Table::kOffsets, cost_of_offsets(*before), {});
  }
  if (after) {
    draft.consumer_weight += after->weight();
    draft.pending_weight += after->pending_weight();
    draft.stored_members_bytes += after->stored_bytes();
    draft.count(Table::kConsumerGroups, {}, cost_of(name, *after));
    draft.count(Table::kOffsets, {}, cost_of_offsets(*after));
  }
  View::Stripe& stripe = draft.stripe_for_writing(name);
  const auto& old_topics = before ? before->topics : no_topics();
  const auto& new_topics = after ? after->topics : no_topics();
  if (old_topics != new_topics) index_topics(name, *old_topics, *new_topics, stripe);
  if (after == nullptr) return stripe.consumer_groups.erase(name);
  stripe.consumer_groups[name] = std::move(after);
}

void add_topic_of(const View& view, PartitionId partition, ConsumerGroup& group) {
  const PartitionPtr found = view.find_partition(partition);
  if (!found || std::ranges::binary_search(*group.topics, found->topic->id)) return;
  std::vector<PartitionId> topics = *group.topics;
  topics.insert(std::ranges::lower_bound(topics, found->topic->id), found->topic->id);
  group.topics = std::make_shared<const std::vector<PartitionId>>(std::move(topics));
}

void find_topics(const View& view, ConsumerGroup& group) {
  std::vector<PartitionId> topics;
  const auto add = [&](const ConsumerPosition& position) {
    if (const PartitionPtr found = view.find_partition(position.partition)) topics.push_back(found->topic->id);
  };
  group.positions.each(add);
  for (const PendingPositions& pending : group.pending) pending.positions.each(add);
  if (group.subscribed) {
    for (const auto& [topic, since] : *group.subscribed) add({.partition = topic});
  }
  std::ranges::sort(topics);
  const auto end = std::ranges::unique(topics).begin();
  group.topics = topics.empty() ? no_topics() : std::make_shared<const std::vector<PartitionId>>(topics.begin(), end);
}

Result<GroupType> group_type_from(std::uint32_t number) {
  if (number > std::to_underlying(GroupType::kShare)) return fail(ErrorCode::kCorrupt, "unknown type of group");
  return static_cast<GroupType>(number);
}

void add_piece(const MembersPiece& piece, std::size_t budget, ConsumerGroup& group) {
  StoredMembers stored{.total_bytes = piece.total_bytes(), .checksum = piece.checksum()};
  if (group.stored) stored = *group.stored;
  const bool continues = piece.total_bytes() == stored.total_bytes && piece.checksum() == stored.checksum &&
                         piece.offset() == stored.bytes;
  stored.bytes += piece.bytes().size();
  const bool fits = stored.bytes <= stored.total_bytes && stored.total_bytes <= std::min(budget, kMaxStoredGroupBytes);
  if (!continues || !fits || piece.bytes().empty()) return;
  stored.pieces.push_back(SharedBytes::copy_of(piece.bytes()));
  group.stored = std::make_shared<const StoredMembers>(std::move(stored));
}

void write_consumer_groups(const View::Stripe& stripe, Snapshot& to) {
  for (const auto& [name, group] : stripe.consumer_groups) {
    Snapshot::ConsumerGroup& written = *to.add_consumer_groups();
    written.set_name(name);
    written.set_epoch(group->epoch.value());
    written.set_coordinator(group->coordinator.value());
    written.set_generation(group->generation);
    written.set_members(group->members);
    written.set_protocol_type(group->protocol_type);
    written.set_revision(group->revision);
    written.set_changed(group->changed);
    written.set_group_type(std::to_underlying(group->type));
    if (group->stored) write_pieces(*group->stored, written);
    if (group->subscribed) write_subscriptions(*group->subscribed, written);
    write_positions(group->positions, *written.mutable_positions());
    for (const PendingPositions& pending : group->pending) {
      Snapshot::PendingPositions& one = *written.add_pending();
      one.set_producer_id(pending.producer.value());
      write_positions(pending.positions, *one.mutable_positions());
    }
  }
}

Status restore_consumer_groups(Draft& draft, const Snapshot& from) {
  for (const Snapshot::ConsumerGroup& read : from.consumer_groups()) {
    auto group = std::make_shared<ConsumerGroup>(ConsumerGroup{.epoch = Epoch(read.epoch()),
                                                               .coordinator = NodeId(read.coordinator()),
                                                               .generation = read.generation(),
                                                               .members = read.members(),
                                                               .protocol_type = read.protocol_type(),
                                                               .revision = read.revision(),
                                                               .changed = read.changed()});
    WALRUS_ASSIGN(group->type, group_type_from(read.group_type()));
    WALRUS_TRY(restore_positions(read.name(), read.positions(), group->positions));
    restore_subscriptions(read, *group);
    for (const Snapshot::PendingPositions& one : read.pending()) {
      group->pending.push_back({.producer = ProducerId(one.producer_id())});
      WALRUS_TRY(restore_positions(read.name(), one.positions(), group->pending.back().positions));
    }
    for (const MembersPiece& piece : read.members_pieces()) {
      add_piece(piece, kMaxStoredMembersBytes + kStoredReserveBytes - draft.stored_members_bytes, *group);
    }
    if (find_consumer_group(draft, read.name()) != nullptr) {
      return fail(ErrorCode::kCorrupt, fmt::format("snapshot: consumer group {} is there twice", read.name()));
    }
    find_topics(draft, *group);
    put_consumer_group(draft, read.name(), std::move(group));
  }
  return {};
}

std::string broken_consumer_group(const Draft& draft, const std::string& name, const ConsumerGroup& group) {
  if (group.epoch.value() > group.changed || group.changed > draft.version()) {
    return fmt::format("consumer group {} has an epoch or a change from the future", name);
  }
  std::string broken;
  group.positions.each([&](const ConsumerPosition& position) {
    const PartitionPtr partition = draft.find_partition(position.partition);
    if (partition == nullptr) {
      broken = fmt::format("consumer group {} has a position in the unknown log {}", name, position.partition);
    } else if (!std::ranges::binary_search(*group.topics, partition->topic->id)) {
      broken = fmt::format("consumer group {} does not list its topic {}", name, partition->topic->name);
    }
  });
  return broken;
}

std::string broken_consumer_group_sums(const Draft& draft) {
  std::size_t weight = 0;
  std::size_t stored_bytes = 0;
  for (const View::Stripe& stripe : draft.stripes()) {
    std::size_t topics = 0;
    for (const auto& [name, group] : stripe.consumer_groups) {
      weight += group->weight();
      stored_bytes += group->stored_bytes();
      topics += group->topics->size();
    }
    if (topics != stripe.groups_by_topic.size()) return "the index of consumer groups by topic is wrong";
  }
  if (weight != draft.consumer_weight) return "the positions of consumer groups are counted wrongly";
  if (stored_bytes != draft.stored_members_bytes) return "the members of consumer groups are counted wrongly";
  return {};
}

}  // namespace walrus::metadata
