// H1: the cluster does not say that all is well while a partition refuses its writers.
#include <fmt/core.h>

#include <map>

#include "tests/sim/health_checks.h"
#include "tests/sim/text_client.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

const std::string kCanaryTopic = "canary";

class HealthWorkload : public Workload {
 public:
  explicit HealthWorkload(SimRun& run) : cluster_(run.cluster) {}

  std::string setup() override {
    return ask(cluster_, NodeId(1), "REGISTER " + kCanaryTopic) == "OK" ? "" : "the canary could not be registered";
  }
  void start() override { watch_.start(watch()); }
  std::string violation() const override { return violation_; }
  std::string stop() override {
    watch_.cancel();
    return {};
  }

 private:
  /// Whether a write has succeeded through any node since the last call. Sends the next ones.
  bool write() {
    bool written = false;
    for (const NodeId id : cluster_.up()) {
      auto& [reply, sent] = writes_[id];
      if (reply && !reply->text && cluster_.world().now() - sent < 2s) continue;
      written = written || (reply && reply->text == "OK");
      reply = submit(cluster_, id, fmt::format("PUT {} {}", kCanaryTopic, ++writes_sent_));
      sent = cluster_.world().now();
    }
    return written;
  }

  /// A failover may take kProblemAfter unnoticed. After the end of a fault a write takes a moment, too.
  io::Flow<> watch() {
    for (io::TimePoint explained = cluster_.world().now(); violation_.empty();) {
      const bool written = write();
      Health health;
      if (written) co_await io::delay(cluster_.world().environment(), 500ms);
      if (!written) health = co_await ask_for_health(cluster_);
      if (written || !health.well()) explained = cluster_.world().now();
      if (cluster_.world().now() - explained <= kProblemAfter + 2s) continue;
      violation_ = "H1: all is well, and no write succeeds" + cluster_.open_segments();
    }
  }

  SimCluster& cluster_;
  std::map<NodeId, std::pair<std::shared_ptr<Sink>, io::TimePoint>> writes_;
  std::uint64_t writes_sent_ = 0;
  std::string violation_;
  io::RunningFlow watch_;
};

}  // namespace

std::unique_ptr<Workload> health_workload(SimRun& run) { return std::make_unique<HealthWorkload>(run); }

}  // namespace walrus::sim
