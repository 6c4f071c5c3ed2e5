// What the workloads of Kafka 4's groups share: clients that make one request at a time, on a timer, and lose some
// responses.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "io/shard_directory.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {

class PollingClients : public Workload {
 public:
  explicit PollingClients(SimRun& run) : run_(run), cluster_(run.cluster) {}

  void start() override {
    timer_ = cluster_.world().environment().after(std::chrono::milliseconds(40), [this] { PollingClients::start(); });
    if (!cluster_.up().empty()) step();
  }
  std::string violation() const override { return wrong_; }
  std::string stop() override {
    healed_ = true;
    return {};
  }

 protected:
  /// A response that comes after the next request is lost.
  struct Client {
    std::uint64_t request = 0;
    io::TimePoint next = {};
  };

  /// Called only while some node is up.
  virtual void step() = 0;
  /// From a response to the client's next request, after the faults.
  virtual io::Duration pause_when_healed() const { return std::chrono::milliseconds(500); }

  io::TimePoint now() { return cluster_.world().now(); }
  std::uint64_t below(std::uint64_t bound) { return cluster_.world().random().below(bound); }
  SimNode& any_node() {
    const std::vector<NodeId> up = cluster_.up();
    return *cluster_.node(up[below(up.size())]);
  }
  bool mishap(std::uint64_t one_in) { return !healed_ && below(one_in) == 0; }
  void found(std::string what) {
    if (wrong_.empty()) wrong_ = std::move(what);
  }
  auto on_response(Client& client, io::Duration timeout, auto take) {
    client.next = now() + timeout;
    return io::on_loop(cluster_.world().environment(),
                       [this, &client, request = ++client.request, take](const auto& response) {
                         if (request != client.request) return;
                         client.next = now() + (healed_ ? pause_when_healed() : io::Duration(0));
                         if (!mishap(10)) take(response);
                       });
  }
  /// The last step of a workload: `otherwise` is its violation unless the goal is reached in time.
  std::string await_goal(const std::function<bool()>& reached, std::string otherwise) {
    const auto is_over = [&] { return !wrong_.empty() || reached(); };
    if (!cluster_.world().run_until(is_over, std::chrono::seconds(120))) found(std::move(otherwise));
    timer_.cancel();
    return wrong_;
  }

  SimRun& run_;
  SimCluster& cluster_;
  bool healed_ = false;

 private:
  std::string wrong_;
  io::Timer timer_;
};

}  // namespace walrus::sim
