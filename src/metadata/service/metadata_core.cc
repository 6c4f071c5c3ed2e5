#include "metadata/service/metadata_core.h"

#include <fmt/format.h>

#include <utility>

#include "base/assert.h"
#include "base/limits.h"
#include "base/log.h"
#include "metadata/service/membership.h"

namespace walrus::metadata {
namespace {

ExitCode exit_code_of_failure(const Error& error) {
  switch (error.code) {
    case ErrorCode::kCorrupt:
      return ExitCode::kCorrupt;
    case ErrorCode::kUnsupported:
      return ExitCode::kEnvironment;
    default:
      return ExitCode::kStorage;
  }
}

}  // namespace

MetadataCore::MetadataCore(io::Loop& loop, io::Transport& transport, MetadataServiceOptions options)
    : loop_(loop),
      transport_(transport),
      options_(std::move(options)),
      state_(options_.known_level),
      feed_(loop),
      link_(std::make_shared<ServiceLink>(loop)),
      cluster_known_(options_.cluster_id.has_value()),
      message_sender_(transport),
      snapshot_sender_(transport) {
  link_->target = this;
  own_client_ = make_own_client(*link_, feed_);
}

Status MetadataCore::open(io::Disk& disk) {
  WALRUS_ASSERT(options_.node_id != NodeId() && !options_.disk_id.is_nil());
  auto member = raft::Consensus::open(loop_, disk, *this, *this, member_options(options_));
  if (!member) return fail(with_way_out(member.error()));
  member_ = *std::move(member);
  WALRUS_TRY(prepare_member(*member_, options_));
  proposer_ = std::make_unique<Proposer>(
      loop_, transport_, *member_, feed_,
      [this](std::string command, ProposeDone& done) { return accept_proposal(std::move(command), done); });
  refresh_peer_addresses();
  return {};
}

void MetadataCore::start() {
  WALRUS_ASSERT(loop_.in_thread() && !started_ && !stopped_);
  started_ = true;
  const auto found = member_->found();
  const auto known = last_known_self();
  member_->start();
  std::vector<std::string> to_call = options_.join;
  const bool moved = known && known->peer_address() != options_.peer_address;
  if (moved) {
    for (const auto& [node, address] : addresses_) to_call.push_back(address);
    if (found != raft::Consensus::Found::kJoining) std::erase(to_call, options_.peer_address);
  }
  if (is_rejoining(*member_, options_)) {
    std::erase(to_call, options_.peer_address);
    start_joining(std::move(to_call), false);  // the leader sends its address, too
  } else if ((found == raft::Consensus::Found::kJoining || moved) && !to_call.empty()) {
    start_joining(std::move(to_call), found == raft::Consensus::Found::kJoining);
  }
  housekeep();
}

void MetadataCore::stop() {
  if (stopped_) return;
  stopped_ = true;
  housekeeping_.cancel();
  joining_.reset();
  link_->target = nullptr;
  if (member_) member_->stop();
  proposals_.end_all(ErrorCode::kShuttingDown);
  if (proposer_) proposer_->stop();
  deliver();
  feed_.fail_waiting(ErrorCode::kShuttingDown);
  feeds_.clear();
  guard_.drop_all();
}

Status MetadataCore::apply(std::uint64_t index, std::uint64_t term, std::string_view bytes) {
  Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) command.Clear();
  Status outcome = state_.apply(index, command);
  if (!outcome && outcome.error().code == ErrorCode::kUnsupported) {
    return fail(ErrorCode::kUnsupported,
                fmt::format("{}: entry {}: {}", options_.directory, index, outcome.error().detail));
  }
  proposals_.applied(index, term, std::move(outcome), state_.results());
  return {};
}

void MetadataCore::skip(std::uint64_t index) {
  state_.advance(index);
  proposals_.applied(index, 0, {});
}

void MetadataCore::apply_members(std::uint64_t index, const raft::Members& members) {
  skip(index);
  for (const raft::Member& before : applied_members_) {
    if (find_member(members, before.raft_id) == nullptr) departed_[before.node_id] = loop_.now();
  }
  applied_members_ = members;
  state_.set_members(members);
  upkeep_due_ = true;
}

Status MetadataCore::restore(std::uint64_t index, std::string_view data, const raft::Members& members) {
  if (auto status = state_.restore(data); !status) {
    return fail(status.error().code, options_.directory + ": " + status.error().detail);
  }
  if (state_.version() > index) {
    return fail(ErrorCode::kCorrupt,
                options_.directory +
                    fmt::format(": the snapshot at index {} has the state of index {}", index, state_.version()));
  }
  proposals_.snapshot_installed(index);
  if (state_.version() < index) state_.advance(index);
  applied_members_ = members;
  state_.set_members(members);
  return {};
}

void MetadataCore::send(NodeId to, raft::Message message) {
  if (message.type == raft::Message::Type::kInstallSnapshot) {
    snapshot_sender_.send(to, std::move(message));
  } else {
    message_sender_.send(to, message);
  }
}

void MetadataCore::later(void (MetadataCore::*work)()) {
  loop_.post(guard_.wrap([this, work] { (this->*work)(); }));
}

void MetadataCore::state_changed() {
  snapshot_sender_.keep_only(member_->leads() ? member_->vote().term : 0);
  if (!stopped_ && !std::exchange(follow_changes_posted_, true)) later(&MetadataCore::follow_changes);
}

void MetadataCore::follow_changes() {
  follow_changes_posted_ = false;
  publish();
  deliver();
  if (stopped_) return;
  if (member_->leader() && member_->vote().term != leader_term_) {
    if (leader_term_ != 0) ++leader_changes_;
    leader_term_ = member_->vote().term;
  }
  if (member_->leader() != last_leader_) {
    last_leader_ = member_->leader();
    upkeep_due_ = true;
    proposer_->leader_changed();
  }
  if (!std::exchange(upkeep_due_, false)) return;
  refresh_peer_addresses();
  notify_removed_members();
  make_cluster();
  follow_node_table();
  announce_self();
  raise_level(state_.view()->common_level());
}

Status MetadataCore::accept_proposal(std::string command, ProposeDone& done) {
  Command parsed;
  if (!parsed.ParseFromString(command) || parsed.kind_case() == Command::KIND_NOT_SET) {
    return fail(ErrorCode::kUnsupported, "the leader does not know this command: a newer walrusd is needed there");
  }
  WALRUS_TRY(allowed_at(state_.view()->level(), parsed));
  // A new topic waits while the Raft group grows: its metadata must not be easier to lose than its records.
  const auto max_replicas = max_replicas_while_growing(state_.view()->nodes());
  const std::uint32_t replicas = std::max(parsed.create_topic().replicas(), parsed.set_partitions().replicas());
  if (max_replicas && replicas > *max_replicas) {
    return fail(ErrorCode::kUnavailable,
                fmt::format("{} replicas, but only {} nodes have a vote yet: try again soon", replicas, *max_replicas));
  }
  WALRUS_TRY(proposals_.add(std::move(command), done, loop_.now() + limits::kCallTimeout));
  if (!std::exchange(submit_posted_, true)) later(&MetadataCore::submit);
  return {};
}

void MetadataCore::submit() {
  submit_posted_ = false;
  proposals_.submit(*member_);
  if (proposals_.any_waiting() && !std::exchange(submit_posted_, true)) later(&MetadataCore::submit);
  state_changed();
}

void MetadataCore::publish() {
  if (!member_->ready()) return;
  const ViewPtr view = state_.view();
  if (view == feed_.view() || view->cluster_id().is_nil()) return;
  if (auto status = check_cluster_id(view->cluster_id()); !status) return refused(status.error());
  if (&view->nodes() != &feed_.view()->nodes() || view->level() != feed_.view()->level()) upkeep_due_ = true;
  feeds_.accept(view);
  feed_.accept(view);
}

void MetadataCore::set_contact(const Contact& contact) {
  feeds_.set_contact(contact);
  feed_.set_contact(contact);
  if (!contact.is_detached()) return;
  proposals_.end_all(ErrorCode::kUnavailable);  // from the time when this node led
  deliver();
}

void MetadataCore::deliver() {
  for (Proposals::Resolved& resolved : proposals_.take_resolved()) resolved.done(std::move(resolved.result));
}

Status MetadataCore::check_cluster_id(const Uuid& found) {
  if (options_.cluster_id && *options_.cluster_id != found) {
    return fail(
        ErrorCode::kIdentityRefused,
        fmt::format("the directory is of cluster {}, the metadata in it of cluster {}", *options_.cluster_id, found));
  }
  if (!std::exchange(cluster_known_, true) && options_.on_cluster_id) options_.on_cluster_id(found);
  return {};
}

void MetadataCore::refused(const Error& reason) {
  log::error("this node is refused: {}", reason.message());
  if (!options_.on_refused) fatal(ExitCode::kIdentity, reason.message());
  options_.on_refused(reason);
}

void MetadataCore::failed(const Error& error) {
  log::error("metadata has stopped: {}", error.message());
  if (!options_.on_failed) fatal(exit_code_of_failure(error), error.message());
  options_.on_failed(error);
}

}  // namespace walrus::metadata
