// Makes the cluster follow its metadata, and the metadata follow the cluster. Every node runs a controller; the one on
// the Raft leader acts.
//
// Each limits::kHeartbeatInterval a node sends a heartbeat to all others, saying whether it is degraded
// (health_check.h), which nodes it does not hear, and which links are unstable (links/link.h). At the Raft leader, the
// planner compares the heartbeats with the node table and proposes changes: a node that was silent for
// limits::kSuspectAfter is marked down (it gets no new segments), one that sends heartbeats again is marked up. A node
// counts as silent while it does not know the metadata yet, or the link to it is broken.
// Once a second the Raft leader trims the records that retention (retention.h) does not keep, by its own count of
// passed time, and deletes abandoned groups and ids (expiry.h). It drops surplus holders of sealed segments; the
// missing replicas are made by repair.h, on every node.
//
// Failure: a heartbeat or proposal that is lost is sent again with the next tick. Node loop only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "controller/deletion/evictor.h"
#include "controller/deletion/expiry.h"
#include "controller/deletion/time_keeper.h"
#include "controller/departed_nodes.h"
#include "controller/health_check.h"
#include "controller/links/link.h"
#include "controller/links/link_pace.h"
#include "controller/liveness.h"
#include "controller/overdue_handovers.h"
#include "controller/raft_handover.h"
#include "controller/repair/held_bytes.h"
#include "controller/repair/segment_walk.h"
#include "io/callback_guard.h"
#include "io/flow.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "metadata/retention_times.h"

namespace walrus::controller {

class Controller {
 public:
  /// The Raft leader, as far as this node knows.
  using FindLeader = std::function<std::optional<NodeId>()>;

  /// Everything passed in outlives the controller. A node that is down for `repair_grace` no longer counts as a holder.
  Controller(io::Loop& loop, io::Transport& transport, metadata::MetadataClient& metadata, NodeId self,
             FindLeader find_leader, io::Duration repair_grace = limits::kRepairGrace);

  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  /// Before start(): the file in which the count of passed time survives restarts (time_keeper.h). Blocking.
  void keep_time_in(io::Disk& disk, std::string path) { time_.keep_in(disk, std::move(path)); }
  /// Before start(). `step_down` hands the leadership of Raft to a node, when this one is degraded or reaches fewer
  /// nodes.
  void watch(DiskSigns disk, std::function<void(NodeId to)> step_down) {
    health_check_.watch(std::move(disk));
    step_down_ = std::move(step_down);
  }
  /// Before start(). As HealthCheck::watch_processor().
  void watch_processor(ProcessorSigns signs) { health_check_.watch_processor(std::move(signs)); }
  /// Before start(). Both outlive the controller.
  void watch_links(const Links& links, const LinkMeter& meter) {
    links_ = &links;
    link_meter_ = &meter;
  }
  /// Before start(), on a node with a bucket.
  void use_bucket(Evictor::Bucket bucket) {
    evictor_.emplace(loop_, metadata_, time_.passed(), self_, std::move(bucket));
  }
  /// Before start().
  void set_retention_times(metadata::RetentionTimes times) { retention_times_ = times; }
  /// Before start(). With the node's defaults, the controller migrates the settings of older topics.
  void set_topic_defaults(const metadata::TopicOptions& defaults) { topic_defaults_ = defaults; }
  void start();
  /// While paused, the controller begins no pass of compaction (cleaning_plan.h).
  void pause_cleaning(bool paused) { cleaning_paused_ = paused; }
  /// This node is about to stop: other nodes are to lead its partitions.
  void announce_stop();
  void stop();

  /// Handles HEARTBEAT messages; false for any other type.
  bool handle(NodeId from, const io::Message& message);
  /// The reply to PASSED_TIME.
  Result<io::Message> tell_passed_time() const { return time_.tell(); }
  const PassedTime& passed_time() const { return time_.passed(); }
  const DeletedGroups& deleted_groups() const { return deleted_groups_; }

 private:
  void follow_own_degradation(const metadata::View& view);
  MachinePace usual_pace() const;
  metadata::Degradation own_degradation(const metadata::View& view);
  void tick();
  bool is_unreachable(NodeId node) const;
  void send_heartbeats(const metadata::View& view, std::optional<NodeId> leader, metadata::Degradation degradation,
                       const LinkReport& links);
  bool ask_to_lead(NodeId node);
  void hand_raft_over(const metadata::View& view);
  void plan();
  void begin_failovers(const metadata::ViewPtr& view);
  void plan_drops(const metadata::ViewPtr& view);
  io::Flow<> retain(metadata::ViewPtr view);
  void abort_timed_out(const metadata::View& view);
  void log_losses(const metadata::View& view);
  void log_future_records(const metadata::PartitionInfo& partition, std::int64_t now_ms);
  /// `log_line` is logged if the command takes effect.
  void propose(metadata::Command command, std::string log_line = {});

  io::Loop& loop_;
  io::Transport& transport_;
  metadata::MetadataClient& metadata_;
  const NodeId self_;
  FindLeader find_leader_;
  const io::Duration repair_grace_;
  const Links* links_ = nullptr;
  const LinkMeter* link_meter_ = nullptr;
  LinkPace link_pace_{self_};
  Liveness liveness_;
  RaftHandover handover_;
  OverdueHandovers overdue_;
  DepartedNodes departed_;
  SegmentWalk walk_;
  struct Held {
    metadata::ViewPtr view;
    HeldBytes bytes;  // without the replicas that were dropped since `view`
    io::TimePoint until;
  };
  std::optional<Held> held_;
  std::uint64_t logged_losses_ = 0;
  bool leading_ = false;
  bool cleaning_paused_ = false;
  io::TimePoint last_tick_;
  TimeKeeper time_;
  HealthCheck health_check_;
  std::map<NodeId, MachinePace> paces_;  // of the other nodes
  std::function<void(NodeId)> step_down_;
  NodeId asked_to_lead_;
  io::TimePoint asked_at_{};
  io::TimePoint led_at_{};    // when a Raft leader was last known
  io::TimePoint heard_at_{};  // the last heartbeat of any other node
  metadata::Degradation logged_degradation_{};
  io::TimePoint next_retention_{};
  io::TimePoint next_timeouts_{};
  metadata::RetentionTimes retention_times_;
  DeletedGroups deleted_groups_;
  std::optional<metadata::TopicOptions> topic_defaults_;
  io::TimePoint next_future_log_{};
  metadata::ViewPtr needs_no_seal_ = metadata::View::empty();  // the last view in which no segment was stuck
  std::map<PartitionId, io::TimePoint> failovers_;             // in flight, and when each stops counting as such
  std::size_t proposals_in_flight_ = 0;
  io::Timer timer_;
  io::RunningFlow retention_;
  io::RunningFlow expiry_;
  std::optional<Evictor> evictor_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::controller
