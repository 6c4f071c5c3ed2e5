#include "metadata/state/consumer_groups/consumer_group_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "metadata/state/budget.h"
#include "metadata/state/change_results.h"
#include "metadata/state/consumer_groups/consumer_group_store.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/consumer_groups/group_names.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/mirrors/copied_offsets.h"
#include "metadata/state/transactions/transaction_table.h"

namespace walrus::metadata {
namespace {

Result<std::vector<ConsumerPositions::Change>> positions_from(const CommitOffsets::Change& change, const View& view) {
  std::vector<ConsumerPositions::Change> positions;
  positions.reserve(static_cast<std::size_t>(change.positions_size()));
  for (const CommitOffsets::Position& read : change.positions()) {
    const PartitionPtr partition = view.find_partition(PartitionId(read.log()));
    if (partition == nullptr) continue;  // deleted meanwhile, with the positions in it
    if (read.metadata().size() > kMaxPositionMetadataBytes) return fail(ErrorCode::kTooLarge);
    positions.push_back({.position = {.partition = partition->id,
                                      .offset = Offset(read.offset()),
                                      .leader_epoch = read.leader_epoch(),
                                      .metadata = read.metadata(),
                                      .committed_ms = change.time_ms()},
                         .forget = read.forget()});
    lower_to_cut(view, *partition, positions.back().position);
  }
  const auto partition_of = [](const ConsumerPositions::Change& one) { return one.position.partition; };
  std::ranges::sort(positions, {}, partition_of);
  if (std::ranges::adjacent_find(positions, {}, partition_of) != positions.end()) {
    return fail(ErrorCode::kInvalidArgument, "two positions of a group in the same partition");
  }
  return positions;
}

/// The bytes that the members of `group` may occupy. `size` is their encoded size.
std::size_t space_for_members(const Draft& draft, const ConsumerGroup& group, std::size_t size) {
  const bool has_reserve = draft.has(Feature::kStoredReserve) && size <= kSmallStoredGroupBytes;
  const std::size_t limit = kMaxStoredMembersBytes + (has_reserve ? kStoredReserveBytes : 0);
  return limit - std::min(limit, draft.stored_members_bytes - group.stored_bytes());
}

using PositionChanges = std::vector<ConsumerPositions::Change>;

/// Removes the pending offsets of these partitions; with `producer`, only that producer's offsets.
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

/// One name is one group: in each topic where the accepted `positions` are new, the cursors of the group's name become
/// its offsets. Its members have started from them.
void take_over_cursors(Draft& draft, const std::string& name, const ConsumerGroup& before,
                       const PositionChanges& positions, ConsumerGroup& after) {
  if (!draft.has(Feature::kOneGroupName) || name == kSharedGroup) return;
  std::map<PartitionId, std::pair<TopicPtr, std::int64_t>> topics;  // with the time of the commit
  for (const ConsumerPositions::Change& change : positions) {
    if (change.forget || before.positions.find(change.position.partition) != nullptr) continue;
    const PartitionPtr found = draft.find_partition(change.position.partition);
    if (found) topics[found->topic->id] = {found->topic, change.position.committed_ms};
  }
  for (const auto& [topic, time_ms] : std::views::values(topics)) {
    for (std::uint32_t index = 0; index < topic->partitions; ++index) {
      const PartitionPtr partition = draft.find_partition(*topic, index);
      const GroupInfo* const cursor = draft.groups(*partition)->find(name);
      if (cursor == nullptr || cursor->of_share_group() || before.positions.find(partition->id) != nullptr) continue;
      const ConsumerPositions::Change first{
          {.partition = partition->id, .offset = cursor->offset, .committed_ms = time_ms}};
      if (after.positions.find(partition->id) == nullptr) after.positions.apply({&first, 1});
      erase_cursor(draft, *partition, name);
    }
  }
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

/// A new generation lists all its topics, unless it continues a share group. True if the group has lost a topic.
bool end_subscriptions(const CommitOffsets::Change& change, GroupType type, ConsumerGroup& group) {
  if (!change.has_generation() || !group.subscribed) return false;
  if (type == GroupType::kShare && group.type == GroupType::kShare) return false;
  SubscribedTopics kept;
  for (const std::uint64_t id : change.subscribed_topics()) {
    const auto found = group.subscribed->find(PartitionId(id));
    if (found != group.subscribed->end() && type != GroupType::kShare) kept.insert(*found);
  }
  if (kept.size() == group.subscribed->size()) return false;
  group.subscribed = kept.empty() ? nullptr : std::make_shared<const SubscribedTopics>(std::move(kept));
  return true;
}

/// At the limit, a subscription is not recorded, but the member still joins. The group's queues then tell since when it
/// has the topic.
void add_subscriptions(const Draft& draft, Version index, const CommitOffsets::Change& change, ConsumerGroup& group) {
  if (change.subscribed_topics().empty()) return;
  SubscribedTopics topics = group.subscribed ? *group.subscribed : SubscribedTopics();
  std::size_t weight = draft.consumer_weight;
  for (const std::uint64_t id : change.subscribed_topics()) {
    if (topics.contains(PartitionId(id))) continue;
    if (!draft.has(Feature::kBudget) && weight >= kFormerMaxPositions) break;
    if (!check_budget(draft, (weight + 1 - draft.consumer_weight) * cost_of_group_in_topic(change.group()))) break;
    if (!draft.find_topic(PartitionId(id))) continue;
    topics.emplace(PartitionId(id), index);
    ++weight;
    add_topic_of(draft, PartitionId(id), group);
  }
  group.subscribed = std::make_shared<const SubscribedTopics>(std::move(topics));
}

/// Without Feature::kBudget: kOverloaded when the cluster would keep too many offsets once `after` has replaced
/// `before`.
Status check_former_limit(const Draft& draft, const ConsumerGroup* before, const ConsumerGroup& after) {
  const std::size_t old_weight = before == nullptr ? 0 : before->weight();
  if (draft.has(Feature::kBudget) || after.weight() <= old_weight) return {};
  if (draft.consumer_weight - old_weight + after.weight() <= kFormerMaxPositions) return {};
  return fail(ErrorCode::kOverloaded,
              fmt::format("the cluster keeps {} positions of consumer groups", kFormerMaxPositions));
}

/// Pending offsets last as long as their transaction. They have a limit of their own, so that transactions still work
/// when the budget is used up.
Status admit_pending(const Draft& draft, const ConsumerGroup& before, const ConsumerGroup& after) {
  constexpr std::uint64_t kPendingShares = 8;
  const std::size_t weight = draft.pending_weight - before.pending_weight() + after.pending_weight();
  if (!draft.has(Feature::kBudget) || weight <= draft.pending_weight) return check_former_limit(draft, &before, after);
  if (weight * kPositionCost <= budget_of(draft) / kPendingShares) return {};
  return fail(ErrorCode::kMetadataFull, "offsets in open transactions may take an eighth of it");
}

Status change_consumer_group(Draft& draft, Version index, const CommitOffsets::Change& change) {
  const ConsumerGroupPtr before = find_consumer_group(draft, change.group());
  if (before == nullptr || before->epoch != Epoch(change.epoch())) {
    return fail(ErrorCode::kConflict, fmt::format("group {} has another coordinator", change.group()));
  }
  if (change.revision() != 0 && change.revision() <= before->revision) return {};  // a newer change came first
  if (change.if_empty() && before->members > 0) {
    return fail(ErrorCode::kRefused, fmt::format("group {} has {} members", change.group(), before->members));
  }
  if (change.has_generation() && change.generation() < before->generation) {
    return fail(ErrorCode::kConflict, fmt::format("group {} has generation {}", change.group(), before->generation));
  }
  if (change.forget() && !before->pending.empty()) {
    return fail(ErrorCode::kRefused, fmt::format("group {} has offsets in an open transaction", change.group()));
  }
  if (change.forget()) {
    delete_consumer_group(draft, change.group());
    return {};
  }
  WALRUS_ASSIGN(const GroupType type, group_type_from(change.group_type()));
  WALRUS_ASSIGN(const auto positions, positions_from(change, draft));
  auto after = std::make_shared<ConsumerGroup>(*before);
  WALRUS_TRY(admit_positions(draft, change.group(), positions, *after));
  if (change.has_transaction()) {
    add_pending(positions, ProducerId(change.transaction().id()), *after);
    WALRUS_TRY(admit_pending(draft, *before, *after));
    WALRUS_TRY(join_transaction(draft, index, change));
  } else {
    set_positions(positions, *after);
  }
  const bool unsubscribes = draft.has(Feature::kSubscriptions) && end_subscriptions(change, type, *after);
  add_subscriptions(draft, index, change, *after);
  for (const std::uint64_t topic : change.forgotten_topics()) forget_subscription(PartitionId(topic), *after);
  if (unsubscribes || !change.forgotten_topics().empty() ||
      std::ranges::any_of(positions, &ConsumerPositions::Change::forget)) {
    find_topics(draft, *after);
  }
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
  WALRUS_TRY(check_former_limit(draft, before.get(), *after));
  if (after->positions.size() > before->positions.size()) {
    take_over_cursors(draft, change.group(), *before, positions, *after);
  }
  put_consumer_group(draft, change.group(), std::move(after));
  return {};
}

}  // namespace

Status admit_positions(const Draft& draft, const std::string& name, const PositionChanges& positions,
                       ConsumerGroup& group) {
  const std::size_t topics = group.topics->size();
  std::size_t more_weight = 0;
  for (const ConsumerPositions::Change& change : positions) {
    if (change.forget) continue;
    const ConsumerPosition* const known = group.positions.find(change.position.partition);
    if (known == nullptr) add_topic_of(draft, change.position.partition, group);
    more_weight += change.position.weight() - std::min(change.position.weight(), known ? known->weight() : 0);
  }
  return check_budget(draft,
                      more_weight * kPositionCost + (group.topics->size() - topics) * cost_of_group_in_topic(name));
}

Status open_consumer_group(Draft& draft, Version index, const OpenConsumerGroup& command) {
  if (!valid_consumer_group(command.group(), draft.level())) {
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
  WALRUS_TRY(check_former_limit(draft, before.get(), *after));
  if (before == nullptr) WALRUS_TRY(check_group_growth(draft, cost_of(command.group(), *after).bytes));
  put_consumer_group(draft, command.group(), std::move(after));
  return {};
}

void delete_consumer_group(Draft& draft, const std::string& name) {
  put_consumer_group(draft, name, nullptr);
  renew_group_configs(draft, name);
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
  bool may_lose_topic = false;
  for (const PendingPositions& pending : before->pending) {
    if (pending.producer != producer) {
      after->pending.push_back(pending);
    } else if (outcome == Outcome::kCommit) {
      PositionChanges positions;
      pending.positions.each([&](const ConsumerPosition& position) { positions.push_back({.position = position}); });
      set_positions(positions, *after);
      take_over_cursors(draft, group, *before, positions, *after);
    } else {
      pending.positions.each([&](const ConsumerPosition& position) {
        may_lose_topic = may_lose_topic || after->positions.find(position.partition) == nullptr;
      });
    }
  }
  if (may_lose_topic) find_topics(draft, *after);
  put_consumer_group(draft, group, std::move(after));
}

void forget_consumer_positions(Draft& draft, const TopicInfo& topic) {
  std::vector<PartitionId> partitions;
  partitions.reserve(topic.partitions);
  for (std::uint32_t i = 0; i < topic.partitions; ++i) partitions.push_back(draft.find_partition(topic, i)->id);
  std::ranges::sort(partitions);
  for (const std::string& name : groups_in_topic(draft, topic.id)) {
    auto after = std::make_shared<ConsumerGroup>(*find_consumer_group(draft, name));
    PositionChanges forget;
    const auto consider = [&](PartitionId partition) { forget.push_back({{.partition = partition}, true}); };
    if (after->pending.empty() && after->positions.size() < partitions.size()) {
      after->positions.each([&](const ConsumerPosition& position) {
        if (std::ranges::binary_search(partitions, position.partition)) consider(position.partition);
      });
    } else {
      std::ranges::for_each(partitions, consider);
    }
    set_positions(forget, *after);
    forget_subscription(topic.id, *after);
    std::vector<PartitionId> topics = *after->topics;
    std::erase(topics, topic.id);
    after->topics = std::make_shared<const std::vector<PartitionId>>(std::move(topics));
    put_consumer_group(draft, name, std::move(after));
  }
}

}  // namespace walrus::metadata
