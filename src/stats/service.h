// The figures of the whole cluster. It asks every node that is up for its share, this one in the same way, and adds
// them up; and it answers such questions. Nodes are asked only while somebody looks.
//
// Failure: a node that does not answer in time is missing from the result. Loop thread only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "io/flow.h"
#include "io/transport.h"
#include "stats.pb.h"
#include "stats/collector.h"
#include "stats/connections.h"

namespace walrus::stats {

/// Calls a node, which may be this one. The reply comes on the caller's loop, within a short time.
using CallNode = std::function<void(NodeId, io::Message, io::Reply)>;

struct ClusterFigures {
  struct Topic {
    std::uint64_t bytes = 0;
    std::uint64_t records = 0;
    std::vector<float> rates = std::vector<float>(kTrafficColumns);
    std::vector<float> recent = {};
    std::uint64_t groups = 0;
    std::uint64_t lag_records = 0;              ///< of the worst active group
    double lag_seconds = 0;                     ///< of the worst active group
    std::vector<std::size_t> group_ranks = {};  ///< indexes into ClusterFigures::groups

    void add_group(const GroupFigures& group) {
      ++groups;
      if (group.inactive()) return;
      lag_records = std::max(lag_records, group.lag_records());
      lag_seconds = std::max(lag_seconds, group.lag_seconds());
    }
  };
  std::map<NodeId, Report> reports = {};  ///< of the nodes that have answered, without their topics and groups
  std::map<NodeId, Report> reports_of_down =
      {};  ///< only for health: their figures are those of partitions they once led
  std::int64_t asked_ms = 0;
  std::int64_t answered_ms = 0;
  std::vector<float> rates = std::vector<float>(kNodeColumns);
  std::unordered_map<std::string, Topic> topics = {};  ///< only those with records, traffic or groups
  std::vector<GroupFigures> groups = {};               ///< the worst lag first
};
using ClusterFiguresPtr = std::shared_ptr<const ClusterFigures>;

ClusterFigures add_up(std::map<NodeId, Answer> answers);

class Service {
 public:
  /// `sessions` outlives the service.
  Service(const Collector::Sources& sources, const SessionDirectory& sessions, CallNode call);

  Collector& collector() { return collector_; }
  void start();
  /// Without it, such queries are refused.
  void on_diagnostics(std::function<Result<std::string>(const DiagnosticsQuery&)> answer) {
    diagnose_ = std::move(answer);
  }

  /// Answers a STATS message.
  void handle(const io::Message& message, io::Reply reply);

  /// Calls `done` with figures that are at most a second old.
  void figures(std::move_only_function<void(ClusterFiguresPtr)> done);
  io::Flow<Result<Answer>> ask(NodeId node, Query query);
  io::Flow<std::map<NodeId, Answer>> ask_all(Query query);
  /// The sum of the nodes' histories, row after row; for lags in seconds, the maximum. NaN where no node has figures.
  io::Flow<std::vector<float>> history(HistoryQuery query);

 private:
  io::Flow<Result<Answer>> answer(Query query);
  io::Flow<> respond(Query query, io::Reply reply);
  io::Flow<std::map<NodeId, Answer>> ask_each(std::vector<NodeId> nodes, Query query);
  std::vector<NodeId> down_but_reachable() const;
  io::Flow<> gather_figures();
  io::Flow<> log_clients();

  io::Loop& loop_;
  const NodeId self_;
  metadata::MetadataClient& metadata_;
  const SessionDirectory& sessions_;
  const CallNode call_;
  Collector collector_;
  ConnectionRates rates_;
  std::function<Result<std::string>(const DiagnosticsQuery&)> diagnose_;
  ClusterFiguresPtr figures_;
  io::Timer forget_figures_;
  std::vector<std::move_only_function<void(ClusterFiguresPtr)>> waiting_;
  io::RunningFlow gathering_;
  io::RunningFlow logging_;
  std::list<io::RunningFlow> responding_;
};

}  // namespace walrus::stats
