#include "node/overload_watch.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <string>
#include <utility>

namespace walrus::node {
namespace {

/// The time between two samples is random. A late sample comes at the start of a period of the container's processor
/// quota, so with a fixed time the next one would always fall into the same part of a period.
constexpr auto kMinSampleInterval = std::chrono::milliseconds(10);
constexpr std::uint64_t kSampleSpreadMicroseconds = 60'000;
constexpr double kSampleWeight = 0.02;
/// A loop that has idle time runs its timers sooner.
constexpr auto kLateTimer = std::chrono::milliseconds(5);
/// A disk without a queue completes a write sooner.
constexpr auto kQueuedWrite = std::chrono::milliseconds(20);
constexpr double kFullShare = 0.25;
/// Writers that wait for their responses let a long queue end now and then. The overload goes on.
constexpr auto kLongestBreak = std::chrono::seconds(2);

}  // namespace

OverloadWatch::OverloadWatch(Parts parts) : parts_(parts) {
  parts_.admission.on_queue([this] {
    if (!overloaded_at_ || parts_.loop.now() - *overloaded_at_ > kLongestBreak) {
      full_ = {};
      overloaded_since_ = parts_.loop.now();
    }
    sample_later();
  });
}

OverloadWatch::~OverloadWatch() {
  parts_.admission.on_queue([] {});
}

void OverloadWatch::sample_later() {
  const io::Duration interval =
      kMinSampleInterval + std::chrono::microseconds(parts_.loop.random() % kSampleSpreadMicroseconds);
  timer_ = parts_.loop.after(interval, [this, due = parts_.loop.now() + interval] {
    sample(parts_.loop.now() - due);
    if (parts_.admission.queue_since()) sample_later();
  });
}

/// A late loop has not seen what the disk and the links have done meanwhile, so its sample blames neither.
void OverloadWatch::sample(io::Duration lateness) {
  const auto note = [](double& share, bool is_full) { share += kSampleWeight * ((is_full ? 1 : 0) - share); };
  const bool is_late = lateness >= kLateTimer;
  const metadata::ViewPtr view = parts_.metadata.view();
  const auto has_queue = [this](NodeId node) { return parts_.transport.has_queue(node); };
  note(full_.processor, is_late);
  const io::TimePoint now = parts_.loop.now();
  if (parts_.admission.is_overloaded()) overloaded_at_ = now;
  const bool log_has_queue = now - parts_.store.writing_since().value_or(now) >= kQueuedWrite;
  note(full_.disk, !is_late && (log_has_queue || parts_.store.awaits_segment_writes()));
  note(full_.network, !is_late && std::ranges::any_of(std::views::keys(view->nodes()), has_queue));
}

void OverloadWatch::report(Problems& problems) const {
  if (!parts_.admission.queue_since() || parts_.loop.now() - overloaded_since_ < kProblemAfter) return;
  std::pair<std::string, std::string> told{"other nodes", "look at those nodes' disks, processors and links"};
  const double fullest = std::max({full_.processor, full_.disk, full_.network, kFullShare});
  if (fullest == full_.network) told = {"its links to other nodes", "give the nodes more bandwidth"};
  if (fullest == full_.disk) told = {"its disk", "give the nodes faster disks"};
  if (fullest == full_.processor) told = {"its processors", "give the nodes more cores, or send larger batches"};
  Problem problem{
      .kind = ProblemKind::kOverloaded,
      .cause = "it is overloaded, and writers wait for " + told.first,
      .advice = "Overload loses no record. Let the load pass, set a quota for these clients, add nodes, or " +
                told.second + "."};
  problem.fullness = fullest;
  problem.writers = parts_.admission.rates();
  problems.add(problem);
}

}  // namespace walrus::node
