// The implementation of MetadataService: ties together the Raft member, the state machine that it drives, proposals,
// views, the addresses of the other nodes and the membership of the cluster. Internal to the module; metadata_service.h
// has the guarantees.
//
// Three parts: metadata_core.cc, start, stop, state machine and views · metadata_messages.cc, messages of other nodes ·
// metadata_upkeep.cc, periodic work: addresses, the cluster's first commands, members.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/callback_guard.h"
#include "metadata/service/joining.h"
#include "metadata/service/member_start.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/proposals.h"
#include "metadata/service/proposer.h"
#include "metadata/service/remote_feeds.h"
#include "metadata/service/service_link.h"
#include "metadata/state/cluster_state.h"
#include "raft/consensus.h"
#include "raft/message_sender.h"
#include "raft/snapshot_transfer.h"

namespace walrus::metadata {

class MetadataCore final : public MetadataService, public raft::StateMachine, public raft::Host, public ProposalTarget {
 public:
  MetadataCore(io::Loop& loop, io::Transport& transport, MetadataServiceOptions options);
  Status open(io::Disk& disk);
  ~MetadataCore() override { stop(); }

  // MetadataService.
  void start() override;
  void stop() override;
  bool handle(NodeId from, io::Message& message, io::Reply& reply) override;
  MetadataClient& client() override { return *own_client_; }
  std::unique_ptr<MetadataClient> client_for(io::Loop& loop) override { return make_remote_client(link_, loop); }
  Result<ViewPtr> stored_view(io::Disk& disk) override {
    return stored_view_of(*member_, options_, disk, *state_.copy());
  }
  void stop_waiting_for(NodeId node) override { member_->restart_wait().skip(node); }
  Status rewrite_files() override { return member_->rewrite_files(); }
  void finish_writes() override { member_->finish_writes(); }
  void flush_witness() override { member_->flush_witness(); }
  bool ready() const override { return feed_.view()->version() > 0; }
  bool is_leader() const override { return member_->leads(); }
  raft::Metrics status() const override;
  void set_contact(const Contact& contact) override;
  void step_down(NodeId to) override {
    const NodeInfo* next = feed_.view()->find_node(to);
    (void)member_->transfer(next != nullptr ? std::optional(next->raft_id) : std::nullopt);
  }
  void on_member_calls(const std::string& address, const Uuid& cluster) override {
    if (joining_) joining_->on_member(address, cluster);
  }

  // raft::StateMachine.
  Status apply(std::uint64_t index, std::uint64_t term, std::string_view command) override;
  void skip(std::uint64_t index) override;
  void apply_members(std::uint64_t index, const raft::Members& members) override;
  raft::SnapshotSteps begin_snapshot() override { return state_.begin_snapshot(); }
  Status restore(std::uint64_t index, std::string_view data, const raft::Members& members) override;

  // raft::Host.
  void send(NodeId to, raft::Message message) override;
  bool sending_snapshot(NodeId to) override { return snapshot_sender_.sending(to); }
  void state_changed() override;
  void failed(const Error& error) override;

  // ProposalTarget.
  void propose(const Command& command, ProposeDone done) override { proposer_->propose(command, std::move(done)); }
  void barrier(io::Done done) override { proposer_->barrier(std::move(done)); }
  void attach(std::shared_ptr<RemoteFeed> feed) override { feeds_.add(feed, feed_); }
  void detach(const std::shared_ptr<RemoteFeed>& feed) override { feeds_.remove(feed); }

 private:
  Status check_cluster_id(const Uuid& found);
  void refresh_peer_addresses();
  void notify_removed_members();
  void remember_address(NodeId node, const std::string& address);
  void record_announced_address(const peer::Join& join);
  void announce_own_address();
  std::optional<UpsertNode> last_known_self();

  void later(void (MetadataCore::*work)());
  void follow_changes();
  Status accept_proposal(std::string command, ProposeDone& done);
  void submit();
  void publish();
  void deliver();
  void make_cluster();
  void announce_self();
  void propose_self();
  void propose_listener();
  void follow_node_table();
  void raise_level(std::uint32_t of_nodes);
  bool is_responsive(RaftId member) const;
  bool caught_up(RaftId member) const;
  void watch_leader();
  void housekeep();

  void on_raft(NodeId from, const io::Message& message, io::Reply& reply);
  void on_propose(io::Message message, io::Reply reply);
  void on_join(const io::Message& message, io::Reply reply);
  void on_address(NodeId from, const io::Message& message);
  void start_joining(std::vector<std::string> addresses, bool may_begin);
  void begin_cluster();
  void end_joining();
  void on_joined(const peer::JoinReply& reply);
  void rejoin_as(RaftId id);
  void on_removed();
  void refused(const Error& reason);
  bool is_member(NodeId node) const;
  peer::Join self_as_join() const;
  std::optional<NodeId> node_of(RaftId id) const;

  struct AnnouncedAddress {
    std::string address;
    io::TimePoint until;
  };

  io::Loop& loop_;
  io::Transport& transport_;
  const MetadataServiceOptions options_;
  bool started_ = false;
  bool stopped_ = false;

  ClusterState state_;
  std::unique_ptr<raft::Consensus> member_;
  Proposals proposals_;
  ViewFeed feed_;
  std::unique_ptr<Proposer> proposer_;
  std::unique_ptr<MetadataClient> own_client_;
  RemoteFeeds feeds_;
  std::shared_ptr<ServiceLink> link_;

  raft::Members applied_members_;
  std::map<NodeId, std::string> addresses_;
  std::map<NodeId, AnnouncedAddress> announced_;  // addresses sent by members that moved; override other sources
  std::map<NodeId, io::TimePoint> departed_;      // members that were removed, and when
  std::optional<RaftId> last_leader_;
  std::uint64_t leader_term_ = 0;  // the last term in which a leader was known
  std::uint64_t leader_changes_ = 0;
  bool follow_changes_posted_ = false;
  bool submit_posted_ = false;
  bool proposing_self_ = false;
  bool making_cluster_ = false;
  bool raising_level_ = false;
  io::TimePoint leader_seen_{};
  bool leaderless_ = false;     // there has been no leader for a while, and that was logged
  bool upkeep_due_ = false;     // set periodically, and when nodes, members or the level change
  bool cluster_known_ = false;  // the cluster id was given, or on_cluster_id was called
  raft::MessageSender message_sender_;
  raft::SnapshotSender snapshot_sender_;
  raft::SnapshotReceiver snapshot_receiver_;
  std::unique_ptr<Joining> joining_;
  io::Timer housekeeping_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::metadata
