#include "metadata/state/consumer_groups/consumer_group_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "metadata/state/change_results.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/transactions/transaction_table.h"

namespace walrus::metadata {
namespace {

Result<std::vector<ConsumerPositions::Change>> positions_from(const CommitOffsets::Change& change, const View& view) {
  std::vector<ConsumerPositions::Change> positions;
  positions.reserve(static_cast<std::size_t>(change.positions_size()));
  for (const CommitOffsets::Position& read : change.positions()) {
    const PartitionId partition(read.log());
    if (view.find_partition(partition) == nullptr) continue;  // deleted meanwhile, with the positions in it
    if (read.metadata().size() > kMaxPositionMetadataBytes) return fail(ErrorCode::kTooLarge);
    positions.push_back({.position = {.partition = partition,
                                      .offset = Offset(read.offset()),
                                      .leader_epoch = read.leader_epoch(),
                                      .metadata = read.metadata(),
                                      .committed_ms = change.time_ms()},
                         .forget = read.forget()});
  }
  const auto partition_of = [](const ConsumerPositions::Change& one) { return one.position.partition; };
  std::ranges::sort(positions, {}, partition_of);
  if (std::ranges::adjacent_find(positions, {}, partition_of) != positions.end()) {
    return fail(ErrorCode::kInvalidArgument, "two positions of a group in the same partition");
  }
  return positions;
}

Result<GroupType> group_type_from(std::uint32_t number) {
  if (number > std::to_underlying(GroupType::kShare)) return fail(ErrorCode::kCorrupt, "unknown type of group");
  return static_cast<GroupType>(number);
}

/// `budget`: the bytes that the group's stored members may occupy.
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

/// The bytes that the members of `group` may occupy, if they have `size`.
std::size_t space_for_members(const Draft& draft, const ConsumerGroup& group, std::size_t size) {
  const bool has_reserve = draft.level() >= kStoredReserveLevel && size <= kSmallStoredGroupBytes;
  const std::size_t limit = kMaxStoredMembersBytes + (has_reserve ? kStoredReserveBytes : 0);
  return limit - std::min(limit, draft.stored_members_bytes - group.stored_bytes());
}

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
using PositionChanges = std::vector<ConsumerPositions::Change>;

void write_positions(const ConsumerPositions& from, PositionMessages& to) {
  from.each([&](const ConsumerPosition& position) {
    Snapshot::ConsumerPosition& one = *to.Add();
    one.set_log(position.partition.value());
    one.set_offset(position.offset.value());
    one.set_leader_epoch(position.leader_epoch);
    one.set_metadata(position.metadata);
    one.set_committed_ms(position.committed_ms);
  });
}

Status restore_positions(const std::string& group, const PositionMessages& from, ConsumerPositions& to) {
  PositionChanges positions;
  for (const Snapshot::ConsumerPosition& one : from) {
    if (!positions.empty() && positions.back().position.partition >= PartitionId(one.log())) {
      return fail(ErrorCode::kCorrupt, fmt::format("snapshot: positions of group {} are out of order", group));
    }
    positions.push_back({.position = {.partition = PartitionId(one.log()),
                                      .offset = Offset(one.offset()),
                                      .leader_epoch = one.leader_epoch(),
                                      .metadata = one.metadata(),
                                      .committed_ms = one.committed_ms()}});
  }
  to.apply(positions);
  return {};
}

/// Removes the pending offsets of these partitions; with `producer`, only its own.
void drop_pending(const PositionChanges& newer, std::optional<ProducerId> producer, ConsumerGroup& group) {
  for (PendingPositions& pending : group.pending) {
    if (producer && pending.producer != *producer) continue;
    PositionChanges dropped;
    for (const ConsumerPositions::Change& change : newer) {
      if (pending.positions.find(change.position.partition) == nullptr) continue;
      dropped.push_back({.position = {.partition = change.position.partition}, .forget = true});
    }
    if (!dropped.empty()) pending.positions.apply(dropped);
  }
  std::erase_if(group.pending, [](const PendingPositions& pending) { return pending.positions.size() == 0; });
}

void set_positions(const PositionChanges& positions, ConsumerGroup& group) {
  group.positions.apply(positions);
  drop_pending(positions, std::nullopt, group);
}

void add_pending(const PositionChanges& positions, ProducerId producer, ConsumerGroup& group) {
  drop_pending(positions, producer, group);
  PendingPositions pending{.producer = producer};
  pending.positions.apply(positions);
  if (pending.positions.size() > 0) group.pending.push_back(std::move(pending));
}

void forget_subscription(PartitionId topic, ConsumerGroup& group) {
  if (!group.subscribes_to(topic)) return;
  SubscribedTopics topics = *group.subscribed;
  topics.erase(topic);
  group.subscribed = std::make_shared<const SubscribedTopics>(std::move(topics));
}

/// A full table keeps no member from joining: the group's queues then tell since when it has a topic.
void add_subscriptions(const Draft& draft, Version index, const CommitOffsets::Change& change, ConsumerGroup& group) {
  if (change.subscribed_topics().empty()) return;
  SubscribedTopics topics = group.subscribed ? *group.subscribed : SubscribedTopics();
  std::size_t weight = draft.consumer_weight;
  for (const std::uint64_t id : change.subscribed_topics()) {
    if (weight >= limits::kMaxConsumerPositions) break;
    if (draft.find_topic(PartitionId(id)) && topics.emplace(PartitionId(id), index).second) ++weight;
  }
  group.subscribed = std::make_shared<const SubscribedTopics>(std::move(topics));
}

/// The weight of all groups once `after` has replaced `before`. kOverloaded when the cluster would keep too many
/// offsets.
Result<std::size_t> weight_after(const Draft& draft, const ConsumerGroup* before, const ConsumerGroup* after) {
  const std::size_t old_weight = before == nullptr ? 0 : before->weight();
  const std::size_t new_weight = after == nullptr ? 0 : after->weight();
  const std::size_t weight = draft.consumer_weight - old_weight + new_weight;
  if (weight <= limits::kMaxConsumerPositions || new_weight <= old_weight) return weight;
  return fail(ErrorCode::kOverloaded,
              fmt::format("the cluster keeps {} positions of consumer groups", limits::kMaxConsumerPositions));
}

/// Fails as weight_after(). A null `after` deletes the group.
Status put_consumer_group(Draft& draft, const std::string& name, ConsumerGroupPtr after) {
  const ConsumerGroupPtr before = find_consumer_group(draft, name);
  WALRUS_ASSIGN(draft.consumer_weight, weight_after(draft, before.get(), after.get()));
  draft.stored_members_bytes += (after ? after->stored_bytes() : 0) - (before ? before->stored_bytes() : 0);
  auto& groups = draft.bucket_for_writing(name).consumer_groups;
  if (after == nullptr) {
    groups.erase(name);
  } else {
    groups[name] = std::move(after);
  }
  return {};
}

Status change_consumer_group(Draft& draft, Version index, const CommitOffsets::Change& change) {
  const ConsumerGroupPtr before = find_consumer_group(draft, change.group());
  if (before == nullptr || before->epoch != Epoch(change.epoch())) {
    return fail(ErrorCode::kConflict, fmt::format("group {} has another coordinator", change.group()));
  }
  if (change.revision() != 0 && change.revision() <= before->revision) return {};  // a newer one came first
  if (change.if_empty() && before->members > 0) {
    return fail(ErrorCode::kRefused, fmt::format("group {} has {} members", change.group(), before->members));
  }
  if (change.has_generation() && change.generation() < before->generation) {
    return fail(ErrorCode::kConflict, fmt::format("group {} has generation {}", change.group(), before->generation));
  }
  if (change.forget() && !before->pending.empty()) {
    return fail(ErrorCode::kRefused, fmt::format("group {} has offsets in an open transaction", change.group()));
  }
  if (change.forget()) return put_consumer_group(draft, change.group(), nullptr);
  WALRUS_ASSIGN(const GroupType type, group_type_from(change.group_type()));
  WALRUS_ASSIGN(const auto positions, positions_from(change, draft));
  auto after = std::make_shared<ConsumerGroup>(*before);
  if (change.has_transaction()) {
    add_pending(positions, ProducerId(change.transaction().id()), *after);
    WALRUS_TRY(weight_after(draft, before.get(), after.get()));
    WALRUS_TRY(join_transaction(draft, index, change));
  } else {
    set_positions(positions, *after);
  }
  add_subscriptions(draft, index, change, *after);
  for (const std::uint64_t topic : change.forgotten_topics()) forget_subscription(PartitionId(topic), *after);
  after->revision = std::max(before->revision, change.revision());
  after->changed = index;
  if (change.has_generation()) {
    after->generation = change.generation();
    after->members = change.members();
    after->type = type;
    after->stored = nullptr;
    if (!change.protocol_type().empty()) after->protocol_type = change.protocol_type();
  }
  if (change.has_members_piece()) {
    const MembersPiece& piece = change.members_piece();
    add_piece(piece, space_for_members(draft, *before, piece.total_bytes()), *after);
  }
  return put_consumer_group(draft, change.group(), std::move(after));
}

}  // namespace

Status open_consumer_group(Draft& draft, Version index, const OpenConsumerGroup& command) {
  if (command.group().empty() || command.group().size() > kMaxConsumerGroupBytes) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the name of a consumer group has 1 to {} bytes", kMaxConsumerGroupBytes));
  }
  const NodeId node(command.node_id());
  if (draft.find_node(node) == nullptr) return fail(ErrorCode::kInvalidArgument, fmt::format("no node {}", node));
  const ConsumerGroupPtr before = find_consumer_group(draft, command.group());
  const Epoch epoch = before == nullptr ? Epoch() : before->epoch;
  if (epoch != Epoch(command.expected_epoch())) {
    return fail(ErrorCode::kConflict, fmt::format("group {} has epoch {} now", command.group(), epoch));
  }
  auto after = before == nullptr ? std::make_shared<ConsumerGroup>() : std::make_shared<ConsumerGroup>(*before);
  after->epoch = Epoch(index);
  after->coordinator = node;
  if (!after->has_stored_members()) {
    after->members = 0;
    after->stored = nullptr;
  }
  after->revision = 0;
  after->changed = index;
  return put_consumer_group(draft, command.group(), std::move(after));
}

Status commit_offsets(Draft& draft, Version index, const CommitOffsets& command, ChangeResults& results) {
  // Groups are independent: each change is checked separately, and the first refusal is reported.
  Status result;
  for (const CommitOffsets::Change& change : command.changes()) {
    Status one = change_consumer_group(draft, index, change);
    add_result(one, results);
    if (!one && result) result = std::move(one);
  }
  return result;
}

void end_pending_positions(Draft& draft, Version index, const std::string& group, ProducerId producer,
                           Outcome outcome) {
  const ConsumerGroupPtr before = find_consumer_group(draft, group);
  if (!before) return;
  auto after = std::make_shared<ConsumerGroup>(*before);
  after->changed = index;
  after->pending.clear();
  for (const PendingPositions& pending : before->pending) {
    if (pending.producer != producer) {
      after->pending.push_back(pending);
    } else if (outcome == Outcome::kCommit) {
      PositionChanges positions;
      pending.positions.each([&](const ConsumerPosition& position) { positions.push_back({.position = position}); });
      set_positions(positions, *after);
    }
  }
  (void)put_consumer_group(draft, group, std::move(after));  // pending offsets were counted, so it is not refused
}

void forget_consumer_positions(Draft& draft, PartitionId partition) {
  const std::vector<ConsumerPositions::Change> forget{{.position = {.partition = partition}, .forget = true}};
  for (std::size_t i = 0; i < View::kBuckets; ++i) {
    std::vector<std::string> concerned;
    for (const auto& [name, group] : draft.bucket(i).consumer_groups) {
      const bool has_offset = group->positions.find(partition) != nullptr || group->is_pending(partition);
      if (has_offset || group->subscribes_to(partition)) concerned.push_back(name);
    }
    for (const std::string& name : concerned) {
      auto after = std::make_shared<ConsumerGroup>(*find_consumer_group(draft, name));
      set_positions(forget, *after);
      forget_subscription(partition, *after);
      (void)put_consumer_group(draft, name, std::move(after));  // smaller than before, so it is not refused
    }
  }
}

void write_consumer_groups(const Draft& draft, Snapshot& to) {
  for (const View::Bucket& bucket : draft.buckets()) {
    for (const auto& [name, group] : bucket.consumer_groups) {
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
    WALRUS_TRY(put_consumer_group(draft, read.name(), std::move(group)));
  }
  return {};
}

std::string broken_consumer_groups(const Draft& draft) {
  std::size_t weight = 0;
  std::size_t stored_bytes = 0;
  for (const View::Bucket& bucket : draft.buckets()) {
    for (const auto& [name, group] : bucket.consumer_groups) {
      weight += group->weight();
      stored_bytes += group->stored_bytes();
      if (group->epoch.value() > group->changed || group->changed > draft.version()) {
        return fmt::format("consumer group {} has an epoch or a change from the future", name);
      }
      std::string unknown;
      group->positions.each([&](const ConsumerPosition& position) {
        if (draft.find_partition(position.partition) == nullptr) unknown = fmt::format("{}", position.partition);
      });
      if (!unknown.empty()) return fmt::format("consumer group {} has a position in the unknown log {}", name, unknown);
    }
  }
  if (weight != draft.consumer_weight) return "the positions of consumer groups are counted wrongly";
  if (stored_bytes != draft.stored_members_bytes) return "the members of consumer groups are counted wrongly";
  return {};
}

}  // namespace walrus::metadata
