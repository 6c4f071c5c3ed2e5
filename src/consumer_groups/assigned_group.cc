#include "consumer_groups/assigned_group.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

namespace walrus::consumer_groups {
namespace {

constexpr std::size_t kMemberOverheadBytes = 768;

std::size_t bytes_of_text(const std::optional<std::string>& text) { return text ? text->size() : 0; }

AssignedGroup::Topic topic_in(const metadata::View& view, std::string_view name) {
  const metadata::TopicPtr topic = view.find_topic(name);
  return topic ? AssignedGroup::Topic{topic->id, topic->partitions} : AssignedGroup::Topic();
}

/// Sets the group's topics. Their subscribers are indexes into `order`.
std::vector<SubscribedTopic> look_up_topics(const metadata::View& view, const std::vector<AssignedMember*>& order,
                                            AssignedGroup& group) {
  std::map<std::string, std::vector<std::size_t>> subscribers;
  for (std::size_t i = 0; i < order.size(); ++i) {
    for (std::string& name : order[i]->subscription.all_topics()) subscribers[std::move(name)].push_back(i);
  }
  group.topics.clear();
  std::vector<SubscribedTopic> existing;
  for (auto& [name, indexes] : subscribers) {
    const AssignedGroup::Topic topic = group.topics[name] = topic_in(view, name);
    if (topic.partitions > 0) existing.push_back({topic.id, topic.partitions, std::move(indexes)});
  }
  return existing;
}

}  // namespace

std::size_t bytes_of_names(const TopicNames& names) {
  std::size_t bytes = 0;
  for (const std::string& name : names) bytes += sizeof(std::string) + name.size();
  return bytes;
}

TopicNames Subscription::all_topics() const {
  TopicNames all;
  std::ranges::set_union(topics, matched, std::back_inserter(all));
  return all;
}

TopicPartitions AssignedMember::assignment() const {
  const auto partitions = std::views::keys(assigned);
  return {partitions.begin(), partitions.end()};
}

std::size_t AssignedMember::bytes() const {
  return kMemberOverheadBytes + client_id.size() + bytes_of_text(instance) + bytes_of_text(rack) +
         subscription.pattern.size() + bytes_of_names(subscription.topics) + bytes_of_names(subscription.matched) +
         bytes_of(protocols);
}

bool MemberHeartbeat::is_full() const {
  return type == GroupType::kShare ? topics.has_value() : rebalance_timeout && (topics || pattern) && owned;
}

std::size_t MemberHeartbeat::bytes() const {
  const std::size_t of_new = kMemberOverheadBytes + client_id.size() + bytes_of_text(member.instance);
  return (epoch == kJoinEpoch ? of_new : 0) + bytes_of_text(rack) + bytes_of_text(pattern) +
         (topics ? bytes_of_names(*topics) : 0) + (matched ? bytes_of_names(*matched) : 0) + bytes_of(protocols);
}

std::size_t MemberHeartbeat::growth_of(const AssignedMember& known) const {
  std::size_t before = 0;
  std::size_t after = 0;
  const auto replace = [&](const auto& from, const auto& to, const auto& size) {
    before += size(from);
    after += size(to);
    return from != to;
  };
  const auto length = [](const std::string& text) { return text.size(); };
  bool subscribes = false;
  if (topics) subscribes |= replace(known.subscription.topics, *topics, bytes_of_names);
  if (matched) subscribes |= replace(known.subscription.matched, *matched, bytes_of_names);
  if (pattern) replace(known.subscription.pattern, *pattern, length);
  if (rack) replace(known.rack, rack, bytes_of_text);
  if (epoch == kJoinEpoch) {
    replace(known.client_id, client_id, length);
    replace(known.protocols, protocols, bytes_of);
  }
  return std::max<std::size_t>(after - std::min(after, before), subscribes ? 1 : 0);
}

bool AssignedGroup::is_settled(const AssignedMember& member) const {
  return member.epoch == assignment_epoch && member.revoking.empty() && member.assigned.size() == member.target.size();
}

const char* AssignedGroup::state_name() const {
  if (members.empty()) return "Empty";
  if (type == GroupType::kShare) return "Stable";
  if (assignment_epoch < epoch) return "Assigning";
  const bool stable = std::ranges::all_of(members, [this](const auto& one) { return is_settled(one.second); });
  return stable ? "Stable" : "Reconciling";
}

std::string_view AssignedGroup::assignor() const {
  if (type == GroupType::kShare) return kShareAssignor;
  const auto votes = [this](std::string_view name) {
    return std::ranges::count_if(members, [name](const auto& one) { return one.second.subscription.assignor == name; });
  };
  return votes(kRangeAssignor) > votes(kUniformAssignor) ? kRangeAssignor : kUniformAssignor;
}

const std::string* AssignedGroup::id_of(const std::string& instance) const {
  const auto found = std::ranges::find_if(members, [&](const auto& one) { return one.second.instance == instance; });
  return found == members.end() ? nullptr : &found->first;
}

const AssignedMember* AssignedGroup::find(const MemberName& member) const {
  if (const auto found = members.find(member.id); found != members.end()) return &found->second;
  const std::string* const id = member.instance ? id_of(*member.instance) : nullptr;
  return id != nullptr ? &members.at(*id) : nullptr;
}

GroupError AssignedGroup::check(const MemberName& member) const {
  const auto found = members.find(member.id);
  if (found != members.end() && (!member.instance || member.instance == found->second.instance)) {
    return GroupError::kNone;
  }
  const bool replaced = member.instance && id_of(*member.instance) != nullptr;
  return replaced ? GroupError::kFencedInstanceId : GroupError::kUnknownMemberId;
}

bool AssignedGroup::topics_differ_in(const metadata::View& view) const {
  return std::ranges::any_of(topics, [&](const auto& one) { return one.second != topic_in(view, one.first); });
}

std::size_t AssignedGroup::partitions_added_in(const metadata::View& view) const {
  std::size_t added = 0;
  for (const auto& [name, topic] : topics) {
    added += std::max(topic_in(view, name).partitions, topic.partitions) - topic.partitions;
  }
  return added;
}

std::size_t AssignedGroup::assign(const metadata::View& view) {
  // Static members come first, by instance id: they keep their ranges when they restart with other member ids.
  std::vector<AssignedMember*> order;
  for (auto& [id, member] : members) {
    if (member.instance) order.push_back(&member);
  }
  std::ranges::sort(order, {}, &AssignedMember::instance);
  for (auto& [id, member] : members) {
    if (!member.instance) order.push_back(&member);
  }
  const std::vector<SubscribedTopic> subscribed = look_up_topics(view, order, *this);
  Assignments targets;
  for (AssignedMember* member : order) targets.push_back(std::move(member->target));
  targets = type == GroupType::kShare      ? assign_shared(subscribed, targets)
            : assignor() == kRangeAssignor ? assign_ranges(subscribed, order.size())
                                           : assign_uniformly(subscribed, targets);
  std::size_t work = 0;
  for (std::size_t i = 0; i < order.size(); ++i) {
    work += targets[i].size() + order[i]->subscription.topics.size() + order[i]->subscription.matched.size();
    order[i]->target = std::move(targets[i]);
  }
  assignment_epoch = epoch;
  return work;
}

}  // namespace walrus::consumer_groups
