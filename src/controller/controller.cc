#include "controller/controller.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "controller/cleaning_plan.h"
#include "controller/deletion/expired_transactions.h"
#include "controller/deletion/expiry.h"
#include "controller/deletion/retention.h"
#include "controller/heartbeat_fields.h"
#include "controller/planner.h"
#include "controller/repair/repair_plan.h"
#include "io/message.h"
#include "metadata/scan.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/saved_deletions.h"
#include "metadata/state/partitions/topic_settings.h"
#include "peer.pb.h"

namespace walrus::controller {

namespace {
/// More failovers at once would keep the recoverers from their clients until their own partitions fail over, too.
constexpr std::size_t kFailoversInFlight = 2'000;
constexpr std::size_t kDropsPerTick = 100;
constexpr std::size_t kTrimsAtATime = 500;
constexpr auto kElectionTime = std::chrono::milliseconds(500);
constexpr auto kRetentionInterval = std::chrono::seconds(1);
constexpr auto kFutureLogInterval = std::chrono::hours(1);

std::string describe(const metadata::View& view, const metadata::SetNodeState& change) {
  const NodeId id(change.node_id());
  if (change.state() == static_cast<std::uint32_t>(metadata::NodeState::kDown)) {
    return fmt::format("node {} is silent: it gets no new segments", id);
  }
  const std::string_view reason = metadata::reason_of(static_cast<metadata::Degradation>(change.trouble()));
  if (!reason.empty()) return fmt::format("node {} leads no topics for now, where another node can: {}", id, reason);
  const metadata::NodeInfo* before = view.find_node(id);
  const bool was_up = before != nullptr && before->state == metadata::NodeState::kUp;
  return fmt::format("node {} {}", id, was_up ? "leads topics again" : "is up again");
}

}  // namespace

Controller::Controller(io::Loop& loop, io::Transport& transport, metadata::MetadataClient& metadata, NodeId self,
                       FindLeader find_leader, io::Duration repair_grace)
    : loop_(loop),
      transport_(transport),
      metadata_(metadata),
      self_(self),
      find_leader_(std::move(find_leader)),
      repair_grace_(repair_grace),
      liveness_(limits::kSuspectAfter),
      departed_(repair_grace),
      time_(loop),
      health_check_(loop) {}

void Controller::start() {
  liveness_.reset(loop_.now());
  tick();
}

void Controller::announce_stop() {
  health_check_.announce_stop();
  tick();
}

void Controller::stop() {
  timer_.cancel();
  for (io::RunningFlow* flow : {&retention_, &expiry_}) flow->cancel();
  evictor_.reset();
  time_.save();
}

bool Controller::handle(NodeId from, const io::Message& message) {
  if (message.type != peer::HEARTBEAT) return false;
  const auto heartbeat = io::parse_header<peer::Heartbeat>(message, peer::HEARTBEAT);
  if (!heartbeat || heartbeat->version() == 0) return true;
  heard_at_ = loop_.now();
  if (is_unreachable(from)) return true;
  paces_[from] = {std::chrono::milliseconds(heartbeat->lateness_ms()),
                  std::chrono::milliseconds(heartbeat->processor_ms())};
  link_pace_.heard(from, pace_report_in(*heartbeat), loop_.now());
  liveness_.heard(from, loop_.now(), known_degradation(heartbeat->trouble()), nodes_in(heartbeat->unheard()),
                  {nodes_in(heartbeat->unstable()), nodes_in(heartbeat->crashing()), heartbeat->reached()});
  return true;
}

bool Controller::is_unreachable(NodeId node) const {
  return links_ != nullptr && links_->contains(node) && links_->at(node).is_broken();
}

/// The medians of the other nodes that are alive. Of two middle values, the slower one counts.
MachinePace Controller::usual_pace() const {
  std::vector<MachinePace> all;
  for (const auto& [node, pace] : paces_) {
    if (liveness_.alive(node, loop_.now())) all.push_back(pace);
  }
  if (all.empty()) return {};
  std::ranges::sort(all, std::less(), &MachinePace::lateness);
  const io::Duration lateness = all[all.size() / 2].lateness;
  std::ranges::sort(all, std::greater(), &MachinePace::processor_time);
  return {lateness, all[all.size() / 2].processor_time};
}

/// At a lower metadata level, the nearest that older nodes know.
metadata::Degradation Controller::own_degradation(const metadata::View& view) {
  using enum metadata::Degradation;
  if (link_meter_ != nullptr && link_pace_.evaluate(link_meter_->sum(), loop_.now())) health_check_.note_slow_link();
  const metadata::Degradation found = health_check_.evaluate(view.version(), usual_pace());
  if (found == kDiskFailing && !view.has(metadata::Feature::kDiskStates)) return kDiskSlow;
  return found == kLinkSlow && !view.has(metadata::Feature::kUnstableNodes) ? kStarved : found;
}

void Controller::tick() {
  timer_ = loop_.after(limits::kHeartbeatInterval, [this] { tick(); });
  const metadata::ViewPtr view = metadata_.view();
  const io::TimePoint now = loop_.now();
  time_.observe(view->version());
  metadata_.set_inactive_up_to(time_.passed().last_older_than(limits::kInactiveGroupTime));
  time_.ask_others(transport_, *view, self_);
  const std::optional<NodeId> leader = find_leader_();
  const bool leads = leader == self_;
  const bool elected = leads && !leading_;
  // Missing heartbeats mean nothing to a node that was paused or cut off itself. At a lower metadata level heartbeats
  // go to the Raft leader alone, so a new one has heard none.
  const bool stood_still = 2 * (now - std::exchange(last_tick_, now)) > limits::kSuspectAfter;
  const bool was_alone = leader && now - std::exchange(led_at_, now) > limits::kSuspectAfter;
  if (stood_still || was_alone || (elected && !view->has(metadata::Feature::kDegradation))) liveness_.reset(now);
  if (stood_still || elected) departed_ = DepartedNodes(repair_grace_);
  if (elected) overdue_ = OverdueHandovers();
  leading_ = leads;
  const metadata::Degradation degradation = own_degradation(*view);
  const LinkReport links = links_ != nullptr ? report_of(*links_, now) : LinkReport();
  for (const NodeId node : std::views::keys(view->nodes())) {
    liveness_.expect(node, now);
    if (is_unreachable(node)) liveness_.forget(node);
  }
  liveness_.heard(self_, now, degradation, {}, links);
  send_heartbeats(*view, leader, degradation, links);
  if (leader && !leads) handover_ = RaftHandover();  // no leader is known while a handover is tried
  if (leads) plan();
  if (!leads) expiry_.cancel();
  if (evictor_ && proposals_in_flight_ == 0) evictor_->tick(view, leads);
  follow_own_degradation(*view);
  if (leads) hand_raft_over(*view);
}

void Controller::send_heartbeats(const metadata::View& view, std::optional<NodeId> leader,
                                 metadata::Degradation degradation, const LinkReport& links) {
  // A node without a Raft leader cannot serve, and stops its heartbeats: after the time of an election, or at once when
  // it hears no other node either.
  const bool electing =
      loop_.now() - led_at_ <= kElectionTime && loop_.now() - heard_at_ <= 2 * limits::kHeartbeatInterval;
  if (!leader && !electing) return;
  const bool to_all = view.has(metadata::Feature::kDegradation);
  peer::Heartbeat heartbeat;
  heartbeat.set_node_id(self_.value());
  heartbeat.set_version(view.version());
  heartbeat.set_trouble(static_cast<std::uint32_t>(degradation));
  const MachinePace pace = health_check_.pace();
  heartbeat.set_lateness_ms(static_cast<std::uint32_t>(pace.lateness / std::chrono::milliseconds(1)));
  heartbeat.set_processor_ms(static_cast<std::uint32_t>(pace.processor_time / std::chrono::milliseconds(1)));
  write_pace_report(link_pace_.report(), heartbeat);
  for (const NodeId node : links.unstable) heartbeat.add_unstable(node.value());
  for (const NodeId node : links.crashing) heartbeat.add_crashing(node.value());
  heartbeat.set_reached(static_cast<std::uint32_t>(links.reached));
  for (const auto& [id, node] : view.nodes()) {
    const bool is_unheard = liveness_.lost(id, loop_.now()) || is_unreachable(id);
    if (to_all && view.is_up(id) && is_unheard) heartbeat.add_unheard(id.value());
  }
  for (const auto& [id, node] : view.nodes()) {
    const bool listens = id == leader || (to_all && node.state != metadata::NodeState::kRemoved);
    if (listens && id != self_) transport_.send(id, io::urgent(io::make_message(peer::HEARTBEAT, heartbeat)));
  }
}

/// Logs what the cluster has decided about this node. A node that is slow or full would delay Raft, too.
void Controller::follow_own_degradation(const metadata::View& view) {
  const metadata::NodeInfo* self = view.find_node(self_);
  if (self == nullptr || !view.is_up(self_) || self->degradation == metadata::Degradation::kStopping) return;
  if (self->degradation != std::exchange(logged_degradation_, self->degradation)) {
    if (self->serves()) return log::info("this node leads topics again");
    code_probe<"a node is unstable">(self->degradation == metadata::Degradation::kUnstable);
    log::warn("other nodes lead the topics of this one, where they can: {}", metadata::reason_of(self->degradation));
  }
  if (self->serves() || !leading_) return;
  const bool is_cut_off = self->degradation == metadata::Degradation::kCutOff;
  const std::size_t least_reached = is_cut_off ? liveness_.reached_by(self_, loop_.now()) : 0;
  for (const auto& [id, node] : view.nodes()) {
    if (!node.voter || !node.serves() || is_unreachable(id)) continue;
    if (liveness_.reached_by(id, loop_.now()) < least_reached) continue;
    ask_to_lead(id);
    return;
  }
}

/// A handover stops proposals for a moment, so one that has failed is not repeated soon. Another node is asked sooner:
/// the link to the first may have been broken already.
bool Controller::ask_to_lead(NodeId node) {
  const io::Duration pause = node == asked_to_lead_ ? limits::kDegradedPause : limits::kSuspectAfter;
  if (!step_down_ || (asked_to_lead_ != NodeId() && loop_.now() - asked_at_ < pause)) return false;
  asked_to_lead_ = node;
  asked_at_ = loop_.now();
  step_down_(node);
  return true;
}

void Controller::hand_raft_over(const metadata::View& view) {
  const std::optional<NodeId> next = handover_.next_leader(view, liveness_, self_, loop_.now());
  if (!next || !ask_to_lead(*next)) return;
  log::info("raft: node {} reaches more nodes than this one, and is asked to lead", *next);
}

void Controller::plan() {
  if (proposals_in_flight_ > 0) return;  // plans again when the view shows the outcome of the proposals
  const metadata::ViewPtr view = metadata_.view();
  for (metadata::Command& command : plan_node_states(*view, liveness_, self_, loop_.now())) {
    log::info("{}", describe(*view, command.set_node_state()));
    propose(std::move(command));
  }
  begin_failovers(view);
  plan_drops(view);
  if (loop_.now() >= next_retention_ && !retention_.in_flight()) retention_.start(retain(view));
  abort_timed_out(*view);
  if (!expiry_.in_flight()) {
    expiry_.start(expire_abandoned(loop_, metadata_, time_.passed(), retention_times_, deleted_groups_));
  }
  log_losses(*view);
}

void Controller::begin_failovers(const metadata::ViewPtr& view) {
  const io::TimePoint now = loop_.now();
  std::erase_if(failovers_, [&](const auto& failover) {
    const metadata::PartitionPtr partition = view->find_partition(failover.first);
    return !partition || partition->last().state != metadata::SegmentState::kSealing || now >= failover.second;
  });
  if (failovers_.size() > kFailoversInFlight / 2) return;
  auto seals = plan_seals(*view, kFailoversInFlight - failovers_.size(), needs_no_seal_.get());
  const bool are_lost = !seals.empty();
  if (!are_lost) {
    needs_no_seal_ = view;
    seals = overdue_.plan(*view, kFailoversInFlight - failovers_.size(), now);
  }
  for (metadata::Command& command : seals) {
    log::info("topic {} segment {}: its leader is {}, node {} finds the end",
              view->find_partition(PartitionId(command.begin_seal().topic_id()))->name,
              command.begin_seal().segment_id(), are_lost ? "lost" : "too slow to hand it over",
              command.begin_seal().recoverer());
    failovers_[PartitionId(command.begin_seal().topic_id())] = now + limits::kQuorumTimeout;
    propose(std::move(command));
  }
}

void Controller::plan_drops(const metadata::ViewPtr& view) {
  if (departed_.observe(*view, loop_.now())) walk_.wake();
  if (held_ && (loop_.now() >= held_->until || &held_->view->nodes() != &view->nodes())) held_.reset();
  const auto visit = [&](const metadata::PartitionPtr& partition, const metadata::SegmentInfo& segment) {
    std::optional<NodeId> surplus = plan_repair(*view, *partition, segment, departed_).surplus;
    if (!surplus || proposals_in_flight_ >= kDropsPerTick) return surplus.has_value();
    if (!departed_.has_departed(*surplus)) {
      if (!held_) held_.emplace(view, HeldBytes::of_all(*view), loop_.now() + view->scan_interval());
      surplus = held_->bytes.relieve_fullest(segment).value_or(*surplus);
    }
    log::debug("topic {} segment {}: node {} is a surplus holder and is dropped", partition->name, segment.id,
               *surplus);
    propose(drop_holder(*view, *partition, segment, *surplus));
    return true;
  };
  walk_.step(*view, limits::kRepairSegmentsPerTick, visit);
}

io::Flow<> Controller::retain(metadata::ViewPtr view) {
  next_retention_ = loop_.now() + std::max<io::Duration>(kRetentionInterval, view->scan_interval());
  std::size_t trims_left = std::max(kTrimsAtATime, view->partition_count() / 40);
  const std::int64_t now_ms = loop_.wall_ms();
  if (topic_defaults_ && view->has(metadata::Feature::kChosenSettings) && view->has_unmigrated_topics()) {
    metadata::Command migration;
    *migration.mutable_migrate_topic_settings()->mutable_node_defaults() = metadata::to_settings(*topic_defaults_);
    propose(std::move(migration));
  }
  CleaningPlanner cleaning(*view, time_.passed());
  bool needs_checkpoint = false;
  co_await metadata::scan_partitions(loop_, view, [&](const metadata::PartitionInfo& partition) {
    if (auto trim = trims_left > 0 ? plan_trim(*view, partition, time_.passed()) : std::nullopt) {
      --trims_left;
      // Its retention may have been raised during the scan.
      const metadata::PartitionPtr now = metadata_.view()->find_partition(partition.id);
      if (now && now->topic == partition.topic) propose(*trim, trim_text(partition, trim->trim_topic()));
    }
    if (auto deletion = plan_deletion(*view, partition)) {
      propose(*std::move(deletion), metadata::deletion_text(partition.name));
    }
    needs_checkpoint = needs_checkpoint || needs_checkpoint_request(*view, partition, time_.passed());
    if (!cleaning_paused_) cleaning.add(partition);
    log_future_records(partition, now_ms);
  });
  for (metadata::Command& command : cleaning.take_commands()) propose(std::move(command));
  if (!needs_checkpoint) co_return;
  metadata::Command request;
  request.mutable_change_backup()->set_request_checkpoint(true);
  propose(std::move(request));
}

void Controller::abort_timed_out(const metadata::View& view) {
  if (loop_.now() < next_timeouts_) return;
  next_timeouts_ = loop_.now() + kRetentionInterval;
  for (metadata::Command& command : plan_timeouts(view, time_.passed())) {
    for (const auto& change : command.change_transactions().changes()) {
      code_probe<"a transaction times out">();
      log::info("transactional id {}: its transaction has timed out", change.producer().transactional_id());
    }
    propose(std::move(command));
  }
}

void Controller::log_future_records(const metadata::PartitionInfo& partition, std::int64_t now_ms) {
  const auto found = find_future(partition, now_ms);
  if (!found || loop_.now() < next_future_log_) return;
  log::warn(
      "topic {} segment {} has records with times {} s ahead of this node's clock. Either this clock is wrong, or "
      "that of the node that accepted the records was. Retention goes by the time since the segment was sealed",
      found->partition, found->segment, found->ahead_ms / 1000);
  next_future_log_ = loop_.now() + kFutureLogInterval;
}

/// The Raft leader logs a loss when it happens; STATE and METRICS show it from then on.
void Controller::log_losses(const metadata::View& view) {
  if (view.lost_segments() > logged_losses_) {
    log::error("data is lost: the disks of all holders of {} segments are gone", view.lost_segments());
  }
  logged_losses_ = view.lost_segments();
}

void Controller::propose(metadata::Command command, std::string log_line) {
  ++proposals_in_flight_;
  metadata_.propose(std::move(command),
                    guard_.wrap([this, line = std::move(log_line)](const Result<metadata::Applied>& applied) {
                      --proposals_in_flight_;
                      if (!line.empty() && metadata::outcome_of(applied)) log::info("{}", line);
                    }));
}

}  // namespace walrus::controller
