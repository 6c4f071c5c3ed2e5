// MetadataCore: the periodic work of a node, and above all of the leader, also done when nodes or members change.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "io/message.h"
#include "metadata/service/join_messages.h"
#include "metadata/service/logged_commands.h"
#include "metadata/service/membership.h"
#include "metadata/service/metadata_core.h"
#include "metadata/service/own_settings.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {
namespace {

constexpr std::chrono::milliseconds kHousekeepingInterval{100};
constexpr std::chrono::seconds kRemovalNoticePeriod{5};
constexpr std::chrono::seconds kLeaderTimeout{5};
constexpr auto kAnnouncedAddressLifetime = 2 * limits::kCallTimeout;  // a member that has moved repeats its message

}  // namespace

void MetadataCore::remember_address(NodeId node, const std::string& address) {
  if (node == options_.node_id || address.empty()) return;
  const auto announced = announced_.find(node);
  std::string& known = addresses_[node];
  known = announced == announced_.end() ? address : announced->second.address;
  transport_.set_address(node, known);  // even if unchanged: the node table may have overwritten it
}

/// Only a leader can enter a new address in the node table. If most members have moved, no leader is elected before
/// they are reached at their new addresses; so members send them to each other directly. A node that was down when a
/// member joined learns its address in the same way.
void MetadataCore::record_announced_address(const peer::Join& join) {
  const NodeId node(join.node_id());
  if (node == options_.node_id || join.peer_address().empty()) return;
  announced_[node] = {join.peer_address(), loop_.now() + kAnnouncedAddressLifetime};
  remember_address(node, join.peer_address());
  if (joining_) {
    joining_->add(join.peer_address());  // this node has moved, too, and the member may not know its address
  }
}

/// A member that lacks the entry with this node's address hears this node but cannot respond, and without a response it
/// never gets that entry. So a leader sends its address to the members that are silent, and a candidate to all.
void MetadataCore::announce_own_address() {
  if (member_->leader() && !member_->leads()) return;
  for (const raft::Member& member : member_->members()) {
    if (member.raft_id == member_->id() || (member_->leads() && is_responsive(member.raft_id))) continue;
    transport_.send(member.node_id, io::make_message(peer::JOIN, self_as_join()));
  }
}

/// A later source overrides an earlier one: the addresses at the time of joining, then the applied node table, then,
/// until a leader has announced the commit index, the Raft log.
void MetadataCore::refresh_peer_addresses() {
  std::erase_if(announced_, [&](const auto& announced) { return loop_.now() >= announced.second.until; });
  const bool from_log = !member_->ready();
  std::map<NodeId, std::string> found;
  for (const raft::Member& member : member_->members()) found[member.node_id] = member.address;
  for (const auto& [id, node] : state_.view()->nodes()) {
    if (node.state != NodeState::kRemoved || node.member) found[id] = node.peer_address;
  }
  if (from_log) {
    for (const Command& command : logged_commands(*member_, Command::kUpsertNode)) {
      found[NodeId(command.upsert_node().node_id())] = command.upsert_node().peer_address();
    }
  }
  for (const auto& [id, address] : found) remember_address(id, address);
}

/// Raft does not tell a member that it was removed. So the leader sends it REMOVED for some seconds.
void MetadataCore::notify_removed_members() {
  for (auto at = departed_.begin(); at != departed_.end();) {
    const auto& [node, left] = *at;
    const NodeInfo* info = state_.view()->find_node(node);
    const bool came_back = is_member(node) || (info != nullptr && info->state != NodeState::kRemoved);
    const bool over = came_back || loop_.now() >= left + kRemovalNoticePeriod;
    if (!over && member_->leads()) transport_.send(node, {.type = peer::REMOVED});
    if (!came_back && over && addresses_.erase(node) > 0) transport_.forget(node);
    at = over ? departed_.erase(at) : std::next(at);
  }
}

/// The last registration of this node in the state or the Raft log, if there is one.
std::optional<UpsertNode> MetadataCore::last_known_self() {
  std::optional<UpsertNode> last;
  if (const NodeInfo* self = state_.view()->find_node(options_.node_id)) {
    last.emplace();
    last->set_peer_address(self->peer_address);
    last->set_client_address(self->client_address);
  }
  for (const Command& command : logged_commands(*member_, Command::kUpsertNode)) {
    if (command.upsert_node().node_id() == options_.node_id.value()) last = command.upsert_node();
  }
  return last;
}

/// The first leader of a new cluster proposes its own registration, the level and the cluster's id together. The id
/// comes last, since the first view is published with it: no client finds a new cluster at a lower level.
void MetadataCore::make_cluster() {
  if (!member_->leads() || !member_->ready() || making_cluster_ || !state_.view()->cluster_id().is_nil()) return;
  making_cluster_ = true;
  propose_self();
  raise_level(options_.known_level);
  Command init;
  init.mutable_init_cluster()->set_cluster_id(
      uuid_bytes(options_.cluster_id.value_or(Uuid(loop_.random(), loop_.random()))));
  proposer_->propose_before_ready(init, [this](const Result<Applied>&) { making_cluster_ = false; });
}

/// Keeps this node's entry in the node table up to date: its addresses, its level and its settings.
void MetadataCore::announce_self() {
  if (joining_ && member_->leads()) end_joining();  // it has moved, and there is no other leader to tell
  const ViewPtr view = feed_.view();
  if (!member_->ready() || proposing_self_ || joining_ || view->cluster_id().is_nil()) return;
  const NodeInfo* self = view->find_node(options_.node_id);
  if (self != nullptr && self->peer_address == options_.peer_address &&
      self->client_address == options_.client_address && self->level == options_.known_level) {
    if (settings_differ(options_, *self, view->level())) propose_listener();
    return;
  }
  propose_self();
}

void MetadataCore::propose_listener() {
  proposing_self_ = true;
  Command command;
  *command.mutable_set_listener() = own_settings(options_, feed_.view()->level());
  proposer_->propose(command, [this](const Result<Applied>&) { proposing_self_ = false; });
}

void MetadataCore::propose_self() {
  proposing_self_ = true;
  Command command;
  *command.mutable_upsert_node() = upsert_of(self_as_join());
  proposer_->propose_before_ready(command, [this](Result<Applied> result) {
    proposing_self_ = false;
    if (result && !result->status && result->status.error().code == ErrorCode::kIdentityRefused) {
      refused(result->status.error());
    }
  });
}

bool MetadataCore::is_responsive(RaftId member) const {
  const auto heard = member_->heard(member);
  return heard && loop_.now() - *heard < options_.election_timeout;
}

bool MetadataCore::caught_up(RaftId member) const {
  return is_responsive(member) && member_->match_index(member).value_or(0) + kPromotionLag >= member_->last_index();
}

void MetadataCore::follow_node_table() {
  if (!member_->leads() || !member_->ready() || !member_->can_change_members()) return;
  MembershipStep step = next_membership_step(member_->members(), state_.view()->nodes(), member_->id(),
                                             [this](RaftId member) { return caught_up(member); });
  if (step.kind == MembershipStep::Kind::kHandOver) {
    (void)member_->transfer({});
  } else if (step.kind == MembershipStep::Kind::kChange) {
    log::info("raft: {} members, {} of them voters", step.members.size(), raft::count_voters(step.members));
    if (auto status = member_->change_members(step.members); !status) {
      log::warn("raft: the members were not changed: {}", status.error().message());
    }
  }
}

/// This node may run an older program than before, and not have registered its level yet.
void MetadataCore::raise_level(std::uint32_t of_nodes) {
  const std::uint32_t common = std::min(of_nodes, options_.known_level);
  if (!member_->leads() || !member_->ready() || raising_level_ || common <= state_.view()->level()) return;
  raising_level_ = true;
  code_probe<"the level of the metadata rises while there are partitions">(state_.view()->partition_count() > 0);
  log::info("metadata: raising the level to {}, which all nodes support", common);
  Command command;
  command.mutable_raise_level()->set_level(common);
  proposer_->propose_before_ready(command, [this](const Result<Applied>&) { raising_level_ = false; });
}

/// Without a majority of the voters no partition can change its leader. That is logged once, with the voters that are
/// silent.
void MetadataCore::watch_leader() {
  const io::TimePoint now = loop_.now();
  if (member_->leader() || !member_->ready()) {
    if (std::exchange(leaderless_, false)) log::info("raft: a leader is elected again");
    leader_seen_ = now;
    return;
  }
  if (leaderless_ || now - leader_seen_ < kLeaderTimeout || !member_->metrics().suspended.empty()) return;
  leaderless_ = true;
  std::vector<std::string> silent;
  for (const raft::Member& member : member_->members()) {
    const auto heard = member_->heard(member.raft_id);
    if (member.role != raft::MemberRole::kVoter || member.raft_id == member_->id()) continue;
    if (heard && now - *heard < kLeaderTimeout) continue;
    const auto address = addresses_.find(member.node_id);
    silent.push_back(fmt::format("{} at {}", member.node_id, address == addresses_.end() ? "?" : address->second));
  }
  if (silent.empty()) return log::error("raft: no leader, although all voters answer; their disks may be slow");
  log::error(
      "raft: no leader, since {} of {} voters are silent: node {}; partitions that they lead wait for a majority",
      silent.size(), raft::count_voters(member_->members()), fmt::join(silent, ", node "));
}

void MetadataCore::housekeep() {
  watch_leader();
  announce_own_address();
  proposals_.expire(loop_.now());
  upkeep_due_ = true;
  state_changed();
  housekeeping_ = loop_.after(kHousekeepingInterval, [this] { housekeep(); });
}

bool MetadataCore::is_member(NodeId node) const {
  return std::ranges::any_of(member_->members(), [&](const raft::Member& member) { return member.node_id == node; });
}

peer::Join MetadataCore::self_as_join() const {
  peer::Join self;
  self.set_node_id(options_.node_id.value());
  self.set_disk_id(uuid_bytes(options_.disk_id));
  self.set_raft_id(member_->id().value());
  self.set_peer_address(options_.peer_address);
  self.set_client_address(options_.client_address);
  self.set_metadata_level(options_.known_level);
  self.set_raft_damaged(member_->metrics().damaged);
  return self;
}

std::optional<NodeId> MetadataCore::node_of(RaftId id) const {
  return id == member_->id() ? options_.node_id : member_->node_of(id);
}

}  // namespace walrus::metadata
