#include "consumer_groups/coordinator.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/refusal_log.h"
#include "consumer_groups/subscriptions.h"
#include "io/message.h"
#include "metadata/state/consumer_groups/group_names.h"

namespace walrus::consumer_groups {
namespace {

constexpr auto kSweepInterval = 60s;
constexpr int kSweepSteps = 60;
constexpr auto kIdleTime = 10min;
constexpr auto kIdleTimeWhenFull = 1s;
constexpr const char* kNoMemoryForMembers =
    "this client has its share of the coordinator's memory for groups: close members, or subscribe to less";

struct DelayedResponse {
  std::uint64_t revision;  // of the members that must be recorded first
  Membership::PendingResponse send;
};

}  // namespace

struct Coordinator::Group {
  Group(std::string group_name, GroupBudget& budget) : name(std::move(group_name)), charge(budget) {}

  std::string name;
  GroupBudget::Charge charge;
  Epoch epoch;  // none while it is being opened
  Membership members;
  std::optional<peer::GroupHandover> handed_over;  // kept until the group is open
  std::vector<Work> waiting;                       // requests that wait until the group is open
  std::optional<std::uint64_t> recorded;           // revision of the members stored in the metadata
  bool recorded_too_early = false;                 // at a metadata level that stores no members
  bool recording = false;
  std::vector<DelayedResponse> responses;
  io::Duration silence{};  // of its members, when it was opened
  io::TimePoint used;
  io::Timer timer;
  io::TimePoint timer_at;
};

Coordinator::Coordinator(io::Loop& loop, metadata::MetadataClient& metadata, io::Transport& transport, NodeId self,
                         Owns owns, std::size_t max_bytes)
    : loop_(loop),
      metadata_(metadata),
      transport_(transport),
      self_(self),
      owns_(std::move(owns)),
      budget_(max_bytes),
      writer_(loop, metadata),
      scan_(loop, metadata, std::bind_front(&Coordinator::open_or_unload, this)),
      sweep_(loop.after(kSweepInterval / kSweepSteps, [this] { sweep(); })) {}
Coordinator::~Coordinator() = default;

// Opening and unloading groups.

GroupError Coordinator::check_coordinator(std::string_view name) const {
  if (stopping_ || !metadata_.in_contact()) return GroupError::kNotCoordinator;
  const metadata::ViewPtr view = metadata_.view();
  if (!view->has(metadata::Feature::kConsumerGroups)) return GroupError::kCoordinatorNotAvailable;
  if (!metadata::valid_consumer_group(name, view->level())) return GroupError::kInvalidGroupId;
  return metadata::coordinator_of(*view, name) == self_ ? GroupError::kNone : GroupError::kNotCoordinator;
}

bool Coordinator::is_unknown(const std::string& name) {
  return check_coordinator(name) == GroupError::kNone && find(name) == nullptr &&
         metadata::find_consumer_group(*metadata_.view(), name) == nullptr;
}

Coordinator::Group* Coordinator::find(const std::string& name) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return nullptr;
  Group& group = *found->second;
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*metadata_.view(), name);
  const bool opening = group.epoch == Epoch();
  if (opening || (known != nullptr && known->epoch == group.epoch)) return &group;
  unload(name);  // the group was deleted, or another node has opened it
  return nullptr;
}

void Coordinator::with_active_group(const std::string& name, Work work) {
  Group* group = find(name);
  if (group == nullptr && check_coordinator(name) == GroupError::kNone) {
    const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*metadata_.view(), name);
    if (known != nullptr && known->has_stored_members()) {
      group = open(name);
      if (group == nullptr) return work(nullptr, GroupError::kCoordinatorNotAvailable);
    }
  }
  if (group != nullptr && group->epoch == Epoch()) {
    if (group->waiting.size() >= kMaxWaitingForOpen) return work(nullptr, GroupError::kCoordinatorNotAvailable);
    group->waiting.push_back(std::move(work));
    return;
  }
  if (const GroupError error = check_coordinator(name); error != GroupError::kNone) {
    if (error == GroupError::kNotCoordinator) unload(name);
    return work(nullptr, error);
  }
  if (group != nullptr) group->used = loop_.now();
  work(group, GroupError::kNone);
}

void Coordinator::open_and_run(const std::string& name, Work work) {
  const bool missing = check_coordinator(name) == GroupError::kNone && find(name) == nullptr;
  if (missing && open(name) == nullptr) return work(nullptr, GroupError::kCoordinatorNotAvailable);
  with_active_group(name, [work = std::move(work)](Group* group, GroupError error) mutable {
    work(group, group == nullptr && error == GroupError::kNone ? GroupError::kNotCoordinator : error);
  });
}

Coordinator::Group* Coordinator::open(const std::string& name) {
  if (groups_.size() >= max_open_groups_ && loop_.now() >= next_unloading_) {
    next_unloading_ = loop_.now() + kIdleTimeWhenFull;
    unload_idle(kIdleTimeWhenFull);
  }
  if (groups_.size() >= max_open_groups_) return nullptr;
  Group& group = *groups_.emplace(name, std::make_unique<Group>(name, budget_)).first->second;
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*metadata_.view(), group.name);
  const Epoch before = known == nullptr ? Epoch() : known->epoch;
  metadata::Command command;
  metadata::OpenConsumerGroup& open = *command.mutable_open_consumer_group();
  open.set_group(group.name);
  open.set_node_id(self_.value());
  open.set_expected_epoch(before.value());
  if (known != nullptr) group.silence = scan_.silence_of(*known);
  metadata_.propose(std::move(command), guard_.wrap(std::bind_front(&Coordinator::on_opened, this, name)));
  return &group;
}

void Coordinator::on_opened(const std::string& name, const Result<metadata::Applied>& applied) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return;
  Group& group = *found->second;
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*metadata_.view(), name);
  std::vector<Work> waiting = std::exchange(group.waiting, {});
  // Only the epoch that this proposal has made will do. Another epoch of this node may be from before a restart: its
  // revisions would be ahead of the writer's, whose changes would then be dropped as outdated.
  if (!applied || known == nullptr || known->epoch != Epoch(applied->version)) {
    groups_.erase(found);
    const GroupError error = error_of_opening(applied);
    for (Work& work : waiting) work(nullptr, error);
    return;
  }
  group.epoch = known->epoch;
  group.used = loop_.now();
  if (group.handed_over) {
    group.members = Membership(*std::exchange(group.handed_over, {}), loop_.now());
  } else {
    group.members = Membership(*known, loop_.now(), group.silence);
    if (group.members.size() == known->members) group.recorded = group.members.revision();
  }
  flush_responses(group);
  for (Work& work : waiting) with_active_group(name, std::move(work));
}

void Coordinator::unload(const std::string& name) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return;
  const std::unique_ptr<Group> group = std::move(found->second);
  groups_.erase(found);
  group->members.fail_waiting(GroupError::kNotCoordinator);
  for (DelayedResponse& response : group->responses) response.send(GroupError::kNotCoordinator);
  for (Membership::PendingResponse& send : group->members.take_responses()) send(GroupError::kNotCoordinator);
  for (Work& work : group->waiting) work(nullptr, GroupError::kNotCoordinator);
}

// Responses to members.

void Coordinator::flush_responses(Group& group) {
  group.charge.resize(group.members.bytes() > 0 ? kOpenGroupBytes + group.members.bytes() : 0);
  for (auto& send : group.members.take_responses()) {
    group.responses.push_back({group.members.revision(), std::move(send)});
  }
  set_timer(group);
  // A response waits only for its own revision: a large group may always have a later change that is not recorded.
  const auto first_waiting =
      std::ranges::find_if(group.responses, [&](const auto& one) { return one.revision > group.recorded; });
  std::vector<DelayedResponse> ready(std::move_iterator(group.responses.begin()), std::move_iterator{first_waiting});
  group.responses.erase(group.responses.begin(), first_waiting);
  const bool can_store_now = group.recorded_too_early && metadata_.view()->has(metadata::Feature::kStoredMembers);
  if (!group.recording && (group.recorded != group.members.revision() || can_store_now)) record(group);
  for (DelayedResponse& response : ready) response.send(GroupError::kNone);
}

void Coordinator::record(Group& group) {
  group.recording = true;
  group.recorded_too_early = !metadata_.view()->has(metadata::Feature::kStoredMembers);
  const std::uint64_t revision = group.members.revision();
  ChangeWriter::Change change;
  change.set_group(group.name);
  change.set_epoch(group.epoch.value());
  change.set_generation(static_cast<std::uint32_t>(group.members.generation()));
  change.set_members(static_cast<std::uint32_t>(group.members.size()));
  change.set_group_type(std::to_underlying(group.members.type()));
  change.set_protocol_type(group.members.protocol_type());
  add_subscriptions(*metadata_.view(), group.members, change);
  auto done = [this, name = group.name, epoch = group.epoch, revision](GroupError error) {
    const auto found = groups_.find(name);
    if (found == groups_.end() || found->second->epoch != epoch) return;
    if (error == GroupError::kNotCoordinator) return unload(name);
    Group& recorded = *found->second;
    recorded.recording = false;
    if (error == GroupError::kNone) {
      recorded.recorded = revision;
      return flush_responses(recorded);
    }
    // The members retry, which records the group again.
    for (DelayedResponse& response : std::exchange(recorded.responses, {})) response.send(error);
  };
  const bool stores = !group.recorded_too_early && group.members.size() > 0;
  const std::string members = stores ? group.members.to_message().SerializeAsString() : std::string();
  if (!stores || members.size() > metadata::kMaxStoredGroupBytes) return writer_.write(std::move(change), done);
  writer_.write_with_members(std::move(change), members, done);
}

void Coordinator::set_timer(Group& group) {
  const auto next = group.members.next_deadline();
  if (!next) return group.timer.cancel();
  if (group.timer.armed() && group.timer_at <= *next) return;
  group.timer_at = *next;
  const io::Duration delay = std::max<io::Duration>(*next - loop_.now(), io::Duration(0));
  group.timer = loop_.after(delay, [this, name = group.name] { on_timer(name); });
}

void Coordinator::on_timer(const std::string& name) {
  with_active_group(name, [this](Group* group, GroupError) {
    if (group == nullptr) return;
    group->members.tick(*metadata_.view(), loop_.now());
    flush_responses(*group);
  });
}

// Requests.

GroupError Coordinator::admit(Group* group, const Sender& sender, std::size_t growth) {
  if (group != nullptr) growth += group->members.growth_in(*metadata_.view());
  if (growth == 0) return GroupError::kNone;
  if (group == nullptr || group->members.bytes() == 0) growth += kOpenGroupBytes;
  if (budget_.fits(sender, growth)) {
    if (group != nullptr) group->charge.transfer_to(sender);
    return GroupError::kNone;
  }
  log_refusal(fmt::format("client {}: a member of a group is refused: {}, or raise --memory-bytes", sender.source,
                          kNoMemoryForMembers));
  // Clients silently retry kCoordinatorLoadInProgress, which is right only if other clients may free space.
  return budget_.is_own_excess(sender, growth, group != nullptr ? &group->charge : nullptr)
             ? GroupError::kGroupMaxSizeReached
             : GroupError::kCoordinatorLoadInProgress;
}

template <class Request>
GroupError Coordinator::admit(Group* group, const Request& request) {
  return admit(group, request.sender,
               group != nullptr ? group->members.growth_by(request) : Membership().growth_by(request));
}

void Coordinator::join(const std::string& group, JoinRequest request, JoinDone done) {
  if (is_unknown(group)) {  // a rejected member must not create a group
    GroupError error = GroupMembers(0).validate_join(request);
    if (error != GroupError::kInvalidSessionTimeout && !request.member.id.empty()) error = GroupError::kUnknownMemberId;
    if (error == GroupError::kNone) error = admit(nullptr, request);
    if (error != GroupError::kNone) return done({.error = error, .member = std::move(request.member.id)});
  }
  open_and_run(group,
               [this, request = std::move(request), done = std::move(done)](Group* open, GroupError error) mutable {
                 if (open != nullptr) error = admit(open, request);
                 if (open == nullptr || error != GroupError::kNone) {
                   return done({.error = error, .member = std::move(request.member.id)});
                 }
                 open->members.join(std::move(request), metadata_.view(), loop_.now(), std::move(done));
                 flush_responses(*open);
               });
}

void Coordinator::sync(const std::string& group, SyncRequest request, SyncDone done) {
  with_active_group(
      group, [this, request = std::move(request), done = std::move(done)](Group* open, GroupError error) mutable {
        if (open == nullptr) return done({.error = error == GroupError::kNone ? GroupError::kUnknownMemberId : error});
        error = admit(open, request);
        // The Java client would give up at kCoordinatorLoadInProgress in a sync.
        if (error == GroupError::kCoordinatorLoadInProgress) error = GroupError::kRebalanceInProgress;
        if (error != GroupError::kNone) return done({.error = error});
        open->members.sync(std::move(request), *metadata_.view(), loop_.now(), std::move(done));
        flush_responses(*open);
      });
}

void Coordinator::heartbeat(const std::string& group, const MemberName& member, std::int32_t generation, Done done) {
  with_active_group(group, [this, member, generation, done = std::move(done)](Group* open, GroupError error) mutable {
    if (open == nullptr) return done(error == GroupError::kNone ? GroupError::kUnknownMemberId : error);
    // In a mixed group this heartbeat may assign added partitions. Either error of admit() would be fatal to a client.
    if (admit(open, open->charge.sender(), 0) != GroupError::kNone) return done(GroupError::kRebalanceInProgress);
    error = open->members.heartbeat(member, generation, metadata_.view(), loop_.now());
    if (open->members.type() != GroupType::kClassic) flush_responses(*open);
    done(error);
  });
}

void Coordinator::assigned_heartbeat(const std::string& group, MemberHeartbeat request, HeartbeatDone done) {
  if (!metadata_.view()->has(metadata::Feature::kAssignedGroups)) {
    return done({.error = GroupError::kCoordinatorNotAvailable, .message = "this needs the upgrade of all nodes"});
  }
  const bool joins = request.epoch == kJoinEpoch;
  const GroupError refusal = joins && is_unknown(group) ? admit(nullptr, request) : GroupError::kNone;
  if (refusal != GroupError::kNone) return done({.error = refusal, .message = kNoMemoryForMembers});
  const auto execute = [this, group, joins,
                        request = std::make_shared<MemberHeartbeat>(std::move(request))](HeartbeatDone respond) {
    Work work = [this, request, respond = std::move(respond)](Group* open, GroupError error) mutable {
      if (open == nullptr) return respond({.error = error == GroupError::kNone ? GroupError::kUnknownMemberId : error});
      if (request->epoch >= kJoinEpoch) error = admit(open, *request);  // a member can always leave
      if (error != GroupError::kNone) return respond({.error = error, .message = kNoMemoryForMembers});
      open->members.heartbeat(*request, metadata_.view(), loop_.now(), std::move(respond));
      flush_responses(*open);
    };
    if (joins) return open_and_run(group, std::move(work));
    with_active_group(group, std::move(work));
  };
  execute([this, execute, done = std::move(done)](HeartbeatResult result) mutable {
    if (!expels_member(result.error)) return done(std::move(result));
    // This node may have been replaced without knowing it, so it catches up and judges again.
    metadata_.barrier(guard_.wrap([execute, done = std::move(done)](const Status& caught_up) mutable {
      if (!caught_up) return done({.error = GroupError::kCoordinatorNotAvailable});
      execute(std::move(done));
    }));
  });
}

void Coordinator::ensure_empty_share_group(const std::string& group, Done done) {
  if (!metadata_.view()->has(metadata::Feature::kAssignedGroups)) return done(GroupError::kCoordinatorNotAvailable);
  open_and_run(group, [this, done = std::move(done)](Group* open, GroupError error) mutable {
    if (open == nullptr) return done(error);
    if (open->members.make_share_group(loop_.now()) != GroupError::kNone) return done(GroupError::kGroupIdNotFound);
    if (open->members.size() > 0) return done(GroupError::kNonEmptyGroup);
    open->responses.push_back({open->members.revision(), std::move(done)});
    flush_responses(*open);
  });
}

void Coordinator::leave(const std::string& group, std::vector<MemberName> members, LeaveDone done) {
  with_active_group(
      group, [this, members = std::move(members), done = std::move(done)](Group* open, GroupError error) mutable {
        if (error != GroupError::kNone) return done(error, {});
        std::vector<GroupError> errors(members.size(), GroupError::kUnknownMemberId);
        for (std::size_t i = 0; open != nullptr && i < members.size(); ++i) {
          errors[i] = open->members.leave(members[i], *metadata_.view(), loop_.now());
        }
        if (open != nullptr) flush_responses(*open);
        done(GroupError::kNone, std::move(errors));
      });
}

void Coordinator::commit(const std::string& group, MemberName member, std::int32_t generation,
                         ChangeWriter::Change change, Done done, bool classic_only) {
  Work commit = [this, member = std::move(member), generation, classic_only, change = std::move(change),
                 done = std::move(done)](Group* open, GroupError error) mutable {
    if (open != nullptr && classic_only && open->members.has_member_epoch(member.id)) {
      return done(GroupError::kUnsupportedVersion);
    }
    if (open != nullptr) error = open->members.may_commit(member, generation, change, *metadata_.view(), loop_.now());
    if (error != GroupError::kNone) return done(error);
    change.set_group(open->name);
    change.set_epoch(open->epoch.value());
    change.set_time_ms(loop_.wall_ms());
    writer_.write(std::move(change), std::move(done));
  };
  if (generation >= 0 && is_unknown(group)) return commit(nullptr, GroupError::kGroupIdNotFound);
  open_and_run(group, std::move(commit));
}

void Coordinator::read(const std::string& group, ReadDone done, bool confirmed) {
  with_active_group(group, [this, group, confirmed, done = std::move(done)](Group* open, GroupError error) mutable {
    // Offsets of transactions take effect through any node. All other offsets were committed through this node.
    const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*metadata_.view(), group);
    const bool is_current = !confirmed && open != nullptr && known != nullptr && known->pending.empty();
    if (is_current || error != GroupError::kNone) return done(error, metadata_.view());
    metadata_.barrier(guard_.wrap([this, group, done = std::move(done)](const Status& status) mutable {
      done(status ? check_coordinator(group) : GroupError::kCoordinatorNotAvailable, metadata_.view());
    }));
  });
}

void Coordinator::change(const std::string& group, Plan plan, Done done) {
  read(group, [this, group, plan = std::move(plan), done = std::move(done)](GroupError error,
                                                                            const metadata::ViewPtr& view) mutable {
    if (error != GroupError::kNone) return done(error);
    if (metadata::find_consumer_group(*view, group) == nullptr) return done(GroupError::kGroupIdNotFound);
    open_and_run(group, [this, plan = std::move(plan), done = std::move(done)](Group* open, GroupError error) mutable {
      ChangeWriter::Change change;
      if (open != nullptr) error = plan(open->members, change);
      if (error != GroupError::kNone) return done(error);
      change.set_group(open->name);
      change.set_epoch(open->epoch.value());
      writer_.write(std::move(change), std::move(done));
    });
  });
}

void Coordinator::list(std::size_t stripe, std::vector<GroupSummary>& groups) {
  const metadata::ViewPtr view = metadata_.view();
  for (const auto& [name, known] : view->stripe(stripe).consumer_groups) {
    if (!owns_(name) || metadata::coordinator_of(*view, name) != self_) continue;
    const auto add = [&](const Membership& members) {
      groups.push_back({name, members.protocol_type(), members.state_name(), name_of(members.type())});
    };
    const Group* const open = find(name);
    if (open != nullptr && open->epoch != Epoch()) {
      add(open->members);
    } else {
      add(Membership(*known, loop_.now()));
    }
  }
}

void Coordinator::inspect(const std::string& group, InspectDone done, bool confirmed) {
  auto with_members = [this, group, done = std::move(done)](GroupError error, const metadata::ViewPtr& view) mutable {
    const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*view, group);
    if (error != GroupError::kNone || !known) return done(error, nullptr, view);
    const Group* const open = find(group);
    if (open != nullptr && open->epoch != Epoch()) return done(error, &open->members, view);
    const Membership stored(*known, loop_.now());
    done(error, &stored, view);
  };
  read(group, std::move(with_members), confirmed);
}

void Coordinator::describe(const std::string& group, std::move_only_function<void(GroupError, GroupDescription)> done) {
  inspect(group, [done = std::move(done)](GroupError error, const Membership* members, const auto&) mutable {
    const GroupMembers* const classic = members != nullptr ? members->classic() : nullptr;
    done(error, classic != nullptr ? classic->describe() : GroupDescription());
  });
}

// Handover between coordinators.

void Coordinator::unload_idle(io::Duration unused_for) {
  const metadata::ViewPtr view = metadata_.view();
  std::vector<std::string> idle;
  for (const auto& [name, group] : groups_) {
    const bool empty = group->members.bytes() == 0 && group->waiting.empty() && group->responses.empty();
    if (!empty || group->epoch == Epoch()) continue;
    if (group->used + unused_for < loop_.now() || !metadata::find_consumer_group(*view, name)) idle.push_back(name);
  }
  for (const std::string& name : idle) unload(name);
}

void Coordinator::sweep() {
  sweep_ = loop_.after(kSweepInterval / kSweepSteps, [this] { sweep(); });
  if (++sweep_steps_ % kSweepSteps == 0) unload_idle(kIdleTime);
  scan_.tick();
}

void Coordinator::open_or_unload(const std::string& name, const std::shared_ptr<void>& until_open) {
  // Without contact this unloads an open group, so that the outage does not count against its sessions.
  if (owns_(name)) open_and_run(name, [until_open](Group*, GroupError) {});
}

void Coordinator::take_over(const peer::GroupHandover& handover, Done done) {
  const std::string& name = handover.group();
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*metadata_.view(), name);
  const bool in_time = known != nullptr && known->epoch == Epoch(handover.epoch()) && !stopping_;
  const std::size_t bytes = kOpenGroupBytes + handover.ByteSizeLong();
  if (!in_time || !budget_.fits(Sender(), bytes)) return done(GroupError::kNotCoordinator);
  Group* group = find(name);
  if (group == nullptr) group = open(name);
  if (group == nullptr) return done(GroupError::kNotCoordinator);
  if (group->epoch == Epoch()) group->charge.resize(bytes);
  code_probe<"a consumer group is handed over at a clean stop">();
  group->handed_over = handover;
  group->waiting.emplace_back([done = std::move(done)](Group*, GroupError error) mutable { done(error); });
}

void Coordinator::hand_over(const Group& group, std::shared_ptr<void> until_done) {
  const NodeId next = metadata::next_coordinator(*metadata_.view(), group.name, self_);
  if (next == NodeId()) return;
  peer::GroupHandover message = group.members.to_message();
  message.set_group(group.name);
  message.set_epoch(group.epoch.value());
  transport_.call(next, io::make_message(peer::GROUP_HANDOVER, message), limits::kCallTimeout,
                  [until_done = std::move(until_done)](const Result<io::Message>&) {});
}

void Coordinator::stop(std::move_only_function<void()> done) {
  stopping_ = true;
  sweep_.cancel();
  // Calls `done` when the last handover call has released it.
  const std::shared_ptr<void> until_done(
      nullptr, [done = std::make_shared<decltype(done)>(std::move(done))](void*) { (*done)(); });
  std::vector<std::string> names;
  for (const auto& [name, group] : groups_) {
    const bool stable = group->members.can_hand_over() && !group->recording;
    if (stable && group->recorded == group->members.revision()) hand_over(*group, until_done);
    names.push_back(name);
  }
  for (const std::string& name : names) unload(name);
}

}  // namespace walrus::consumer_groups
