// Workers of a share group, on a topic of the workload "records" (Q1 to Q3).
#include <fmt/core.h>

#include <array>
#include <map>
#include <set>

#include "metadata/state/consumer_groups/group_configs.h"
#include "tests/sim/workloads/polling_clients.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class ShareGroupsWorkload : public PollingClients {
 public:
  using PollingClients::PollingClients;

  std::string check() override {
    drained_ = false;
    return await_goal([this] { return drained_; }, "Q2: records are not done");
  }
  void count(ChaosReport& report) const override { report.delivered += accepted_.size(); }

 private:
  using Type = cursors::Acknowledgement::Type;

  static constexpr const char* kQueue = "queue";
  static constexpr const char* kJobs = "topic-0";

  struct Worker : Client {
    std::vector<cursors::AcquiredRange> leased;
  };

  void step() override {
    for (std::size_t i = 0; i < workers_.size(); ++i) {
      if (workers_[i].next <= now()) work(workers_[i], i + 1, any_node());
    }
    check_done_records();
  }

  io::Duration pause_when_healed() const override { return drained_ ? 500ms : 100ms; }

  cursors::GroupVerb next_verb(Worker& worker, std::uint64_t member) {
    namespace verbs = cursors::verbs;
    // Without a limit of attempts, only an acknowledgement makes a record done.
    if (!has_queue_) return verbs::ConfigureQueue{{.visible_ms = 2'000}};
    const metadata::LeaseHolder holder{member, 1};
    const bool whole_batches = below(2) == 0;
    const std::vector<cursors::AcquiredRange> leased = std::exchange(worker.leased, {});
    if (leased.empty()) return verbs::Acquire{holder, healed_ ? 50U : 4U, 10'000, whole_batches};
    if (mishap(10)) return verbs::Release{holder};
    verbs::Acknowledge verb{holder};
    for (const cursors::AcquiredRange& range : leased) {
      for (Offset record = range.first; record <= range.last; record += 1) {
        const Type type = mishap(5) ? Type::kRelease : mishap(8) ? Type::kRenew : Type::kAccept;
        verb.acknowledgements.push_back({record, record, type});
        if (type == Type::kAccept) accepted_.insert(record);
      }
    }
    return verb;
  }

  void work(Worker& worker, std::uint64_t member, SimNode& node) {
    const cursors::GroupCall call{.verb = next_verb(worker, member), .group = kQueue};
    const auto take = [this, &worker, call, sent = now()](const Result<cursors::GroupResponse>& response) {
      if (!response) return;
      has_queue_ = true;
      if (const auto* verb = call.as<cursors::verbs::Acknowledge>()) {
        for (const cursors::Acknowledgement& one : verb->acknowledgements) {
          if (one.type == Type::kAccept) confirmed_.emplace(one.first, now());
        }
      }
      worker.leased = response->acquired;
      drained_ = worker.leased.empty() && response->end > Offset(0) && response->first == response->end;
      for (const cursors::AcquiredRange& range : worker.leased) {
        for (auto done = confirmed_.lower_bound(range.first); done != confirmed_.upper_bound(range.last); ++done) {
          if (done->second < sent) found(fmt::format("Q1: {} is done and was given again", done->first));
        }
      }
    };
    node.broker_of(kJobs).group(kJobs, {.call = call, .done = on_response(worker, 3s, take)});
    node.broker_of(kJobs).flush();
  }

  void check_done_records() {
    const metadata::ViewPtr view = cluster_.newest_view();
    const metadata::PartitionPtr jobs = view->find_partition(kJobs);
    const metadata::GroupInfo* const state = jobs ? metadata::find_queue(*view, *jobs, kQueue) : nullptr;
    if (state == nullptr) return;
    std::vector<metadata::OffsetRange> done = state->queue->done;
    done.push_back({std::exchange(checked_, state->offset), state->offset});
    for (const auto& [begin, end] : done) {
      for (Offset record = begin; record < end; record += 1) {
        if (!accepted_.contains(record)) found(fmt::format("Q3: {} is done without an acknowledgement", record));
      }
    }
  }

  std::array<Worker, 3> workers_{};
  std::set<Offset> accepted_;                  // a worker has sent an acknowledgement
  std::map<Offset, io::TimePoint> confirmed_;  // the worker has also got the response
  Offset checked_;
  bool has_queue_ = false;
  bool drained_ = false;
};

}  // namespace

std::unique_ptr<Workload> share_groups_workload(SimRun& run) { return std::make_unique<ShareGroupsWorkload>(run); }

}  // namespace walrus::sim
