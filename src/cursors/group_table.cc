#include "cursors/group_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cursors/kafka_groups.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/consumer_groups/inherited_cursors.h"
#include "metadata/state/cursors/cursor_table.h"

namespace walrus::cursors {

namespace {

constexpr auto kIdleShareQueueTime = std::chrono::minutes(1);

/// The offset to which the call moves or creates its group; 0 if it has none.
Offset target_of(const GroupCall& call) {
  if (const auto* const share = call.as<verbs::Share>()) return share->offset;
  if (const auto* const commit = call.as<verbs::Commit>()) return commit->offset;
  const auto* const seek = call.as<verbs::Seek>();
  return seek != nullptr ? seek->offset : Offset();
}

}  // namespace

GroupTable::GroupTable(GroupContext context, metadata::MetadataClient& metadata)
    : context_(completed(std::move(context))), metadata_(metadata) {
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(context_->partition);
  const std::string name(metadata::kSharedGroup);
  shared_ = open(name, partition ? metadata_.view()->groups(*partition)->get(name) : metadata::GroupInfo{});
  if (!partition) return;
  // Dead letters must move even if no worker comes.
  const metadata::ViewPtr view = metadata_.view();
  for (const auto& [group, stored] : *view->groups(*partition)) {
    if (!stored.queue || stored.queue->failures.empty()) continue;
    const auto settings = metadata::effective_settings(*view, partition->topic->name, group, stored.queue->settings);
    const auto is_dead = [&](const metadata::QueueFailure& failure) { return settings.gives_up(failure); };
    if (std::ranges::any_of(stored.queue->failures, is_dead)) open(group, stored);
  }
}

std::shared_ptr<const GroupContext> GroupTable::completed(GroupContext context) {
  context.call_at = [this](io::TimePoint at) {
    if (!frozen_) arm(at);
  };
  context.parked_until = [this](io::TimePoint until) {
    if (frozen_) return;
    any_parked_ = true;
    arm(until);
  };
  context.view = [this] { return metadata_.view(); };
  return std::make_shared<const GroupContext>(std::move(context));
}

std::shared_ptr<Group> GroupTable::open(const std::string& name, const metadata::GroupInfo& stored) {
  // A disk that lost its unsynced tail may end before the position that Raft has: never continue past the end.
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(context_->partition);
  const Offset start = partition ? partition->start() : Offset(0);
  auto group =
      Group::make(context_, name, stored, std::min(std::max(stored.offset, start), context_->records.high_watermark()));
  if (frozen_) group->freeze();
  return groups_[name] = std::move(group);
}

bool GroupTable::exists(const std::string& name) const {
  if (const auto known = groups_.find(name); known != groups_.end()) return !known->second->record().deleted();
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(context_->partition);
  return partition && metadata_.view()->groups(*partition)->contains(name);
}

Result<std::shared_ptr<Group>> GroupTable::find_or_open(const GroupCall& call) {
  const std::string& name = call.group;
  if (const auto known = groups_.find(name); known != groups_.end() && !known->second->record().deleted()) {
    return known->second;
  }
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(context_->partition);
  if (!partition) return fail(ErrorCode::kTopicNotFound);
  const std::shared_ptr<const metadata::Groups> stored = metadata_.view()->groups(*partition);
  const bool is_new = !stored->contains(name);
  const verbs::Share* const share = call.as<verbs::Share>();
  if (is_new) WALRUS_TRY(admit(name, share != nullptr, *stored));
  metadata::GroupInfo known = stored->get(name);
  // A group of this name may have been deleted, with proposals that are still on their way to Raft: the new group gets
  // a higher generation than they have.
  if (is_new) {
    known = {.offset = share != nullptr ? share->offset : Offset(), .generation = metadata_.view()->version()};
  }
  return open(name, known);
}

Status GroupTable::admit(const std::string& name, bool is_shared, const metadata::Groups& stored) {
  const metadata::ViewPtr view = metadata_.view();
  const std::uint64_t cost = metadata::cost_of(name, metadata::GroupInfo()).bytes;
  // The work queues of a share group are made one by one, and that group exists already.
  WALRUS_TRY(is_shared ? metadata::check_budget(*view, cost) : metadata::check_growth(*view, cost));
  if (is_shared && view->has(metadata::Feature::kBudget)) return {};
  if (groups_.size() > limits::kMaxGroups) {
    std::erase_if(groups_, [](const auto& known) { return known.second->record().deleted(); });
  }
  const auto only_here = std::ranges::count_if(
      groups_, [&](const auto& group) { return !group.second->record().deleted() && !stored.contains(group.first); });
  if (metadata::count_limited_groups(*view, stored) + static_cast<std::size_t>(only_here) <= limits::kMaxGroups) {
    return {};
  }
  return fail(ErrorCode::kInvalidArgument, fmt::format("a topic has at most {} groups", limits::kMaxGroups));
}

void GroupTable::execute(const GroupCall& call, GroupDone done) {
  if (call.is<verbs::List>()) return done(GroupResponse{.groups = list()});
  const metadata::ViewPtr view = metadata_.view();
  const metadata::PartitionPtr partition = view->find_partition(context_->partition);
  if (!partition) return done(fail(ErrorCode::kTopicNotFound));
  if (const Status status = check_no_heirs(*view, *partition, call); !status) return done(fail(status.error()));
  if (const Status status = check_no_share_members(*view, *partition, call); !status) return done(fail(status.error()));
  if (call.group == metadata::kSharedGroup) {
    if (call.is<verbs::Forget>()) return shared_->reset(partition->start(), std::move(done));
    if (!call.is<verbs::Read, verbs::Commit, verbs::Seek>()) {
      return done(fail(ErrorCode::kInvalidArgument, "the group _shared cannot be a work queue"));
    }
  } else if (means_kafka_group(*view, *partition, call)) {
    return change_kafka_group(metadata_, context_->loop, *partition, context_->records.high_watermark(), call,
                              std::move(done));
  }
  if (const auto kept = offset_needed_by_twin(*view, *partition, call)) {
    return change_kafka_group(metadata_, context_->loop, *partition, *kept,
                              {.verb = verbs::Seek{*kept}, .group = call.group}, std::move(done));
  }
  if (call.is_of_share_member() && !exists(call.group)) return done(fail(ErrorCode::kNotFound, "no such work queue"));
  if (const Offset end = context_->records.high_watermark(); target_of(call) > end) {
    return done(fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", end)));
  }
  if (call.of_kafka && !exists(call.group)) {
    if (call.is<verbs::Forget>()) return done(GroupResponse());
    return done(fail(ErrorCode::kNotFound, "no cursor has this name"));
  }
  const auto group = find_or_open(call);
  if (!group) return done(fail(group.error()));
  const verbs::Seek* const seek = call.as<verbs::Seek>();
  if (seek == nullptr) return (*group)->execute(call, std::move(done));
  // A group is told of a trim once, so it must not move back into deleted records later.
  (*group)->execute({.verb = verbs::Seek{std::max(seek->offset, partition->start())}, .group = call.group},
                    std::move(done));
}

bool GroupTable::means_kafka_group(const metadata::View& view, const metadata::PartitionInfo& partition,
                                   const GroupCall& call) {
  if (!is_for_kafka_group(view, partition.id, call)) return call.of_kafka.value_or(false);
  const auto open = groups_.find(call.group);
  if (open != groups_.end() && metadata::is_taken_over(view, partition, call.group)) {
    groups_.extract(open).mapped()->end();
    return call.of_kafka.value_or(true);
  }
  // An inherited cursor is all that there is to delete, and one that has readers stays theirs.
  const metadata::GroupInfo* const inherited =
      call.is<verbs::Seek, verbs::Forget>() ? metadata::inherited_cursor(view, partition, call.group) : nullptr;
  if (inherited != nullptr) return call.is<verbs::Seek>() && inherited->is_unread();
  if (call.of_kafka) return *call.of_kafka;
  if (!exists(call.group)) return true;
  const metadata::GroupInfo* const stored = view.groups(partition)->find(call.group);
  return call.is<verbs::Seek>() && stored != nullptr && stored->is_unread();
}

GroupList GroupTable::list() const {
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(context_->partition);
  const std::shared_ptr<const metadata::Groups> stored = partition ? metadata_.view()->groups(*partition) : nullptr;
  std::map<std::string, std::pair<Offset, Offset>> rows;  // position, and the one that Raft has
  const Offset start = partition ? partition->start() : Offset(0);
  if (stored) {
    for (const auto& [name, group] : *stored) rows[name] = {std::max(group.offset, start), group.offset};
  }
  for (const auto& [name, group] : groups_) {
    if (group->record().deleted() || (partition && metadata::is_taken_over(*metadata_.view(), *partition, name))) {
      continue;
    }
    rows[name] = {group->position(), group->record().stored().offset};
  }
  const Offset end = context_->records.high_watermark();
  const metadata::Inactivity inactivity{metadata_.inactive_up_to(), context_->loop.wall_ms()};
  GroupList list;
  for (const auto& [name, row] : rows) {
    list.push_back({.name = name, .offset = row.first, .committed = row.second, .end = end});
    if (partition) add_queue_type(*metadata_.view(), *partition, inactivity, list.back());
  }
  add_kafka_groups(*metadata_.view(), context_->partition, end, list, inactivity);
  return list;
}

std::map<std::string, std::uint64_t> GroupTable::leases() const {
  std::map<std::string, std::uint64_t> counts;
  for (const auto& [name, group] : groups_) {
    if (group->on_lease() > 0) counts[name] = group->on_lease();
  }
  return counts;
}

bool GroupTable::holds_dead_letters() const {
  return std::ranges::any_of(groups_, [](const auto& group) { return group.second->holds_dead_letters(); });
}

void GroupTable::wake() {
  if (!any_parked_) return;
  any_parked_ = false;
  for (auto& [name, group] : groups_) {
    group->wake();
    any_parked_ = any_parked_ || group->has_parked_reads();
  }
}

void GroupTable::arm(io::TimePoint first) {
  // A little late, so that many deadlines are handled in few turns of the loop.
  const io::TimePoint at = first + std::chrono::milliseconds(5);
  if (expiry_.armed() && expiry_at_ <= at) return;
  expiry_at_ = at;
  expiry_ = context_->loop.after(at - context_->loop.now(), [this] { expire(); });
}

void GroupTable::expire() {
  std::optional<io::TimePoint> first;
  for (auto& [name, group] : groups_) {
    const auto next = group->expire(context_->loop.now());
    if (next && (!first || *next < *first)) first = next;
  }
  if (first) arm(*first);
}

void GroupTable::on_trim(Offset start) {
  for (auto& [name, group] : groups_) group->trim(start);
}

void GroupTable::drop_idle() {
  for (auto& [name, group] : groups_) group->cursor().drop_idle();
  if (groups_.size() == 1 || frozen_) return;
  const metadata::ViewPtr view = metadata_.view();
  const metadata::PartitionPtr partition = view->find_partition(context_->partition);
  if (!partition) return;
  const io::TimePoint used_before = context_->loop.now() - kIdleShareQueueTime;
  std::erase_if(groups_, [&](const auto& entry) {
    Group& group = *entry.second;
    const metadata::GroupInfo& stored = group.record().stored();
    if (!stored.of_share_group() || !group.is_at_rest()) return false;
    // Failed records may wait for a redelivery, or for their dead-letter topic.
    const bool unused = group.used_at() <= used_before && stored.queue->failures.empty();
    if (!unused && view->groups(*partition)->contains(entry.first)) return false;
    group.freeze();
    group.end();
    return true;
  });
}

void GroupTable::drop_mirrored() {
  const metadata::ViewPtr view = metadata_.view();
  const metadata::PartitionPtr partition = view->find_partition(context_->partition);
  if (!partition || frozen_) return;
  for (const auto& [name, stored] : *view->groups(*partition)) {
    if (!stored.mirrored) continue;
    if (const auto entry = groups_.extract(name)) {
      entry.mapped()->freeze();
      entry.mapped()->end();
    }
  }
}

void GroupTable::freeze() {
  frozen_ = true;
  expiry_.cancel();
  for (auto& [name, group] : groups_) {
    group->freeze();
    if (metadata_.view()->has(metadata::Feature::kAssignedGroups)) group->hand_over_leases();
  }
}

void GroupTable::fail_waiters() {
  for (auto& [name, group] : groups_) group->fail_waiters();
}

void GroupTable::end() {
  frozen_ = true;
  expiry_.cancel();
  for (auto& [name, group] : groups_) group->end();
}

bool GroupTable::unwritten() const {
  return std::ranges::any_of(groups_, [this](const auto& entry) {
    const GroupRecord& group = entry.second->record();
    return group.unwritten() && (entry.second != shared_ || !group.only_moved());
  });
}

}  // namespace walrus::cursors
