#include "node/overload_watch.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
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
constexpr double kFullShare = 0.25;

Problem overload_of(std::string_view resource, std::string_view remedy, double fullness) {
  return {.kind = ProblemKind::kOverloaded,
          .cause = fmt::format("it is overloaded, and writers wait for {}", resource),
          .advice = fmt::format(
              "Overload loses no record. Let the load pass, set a quota for these clients, add nodes, or {}.", remedy),
          .fullness = fullness};
}

}  // namespace

OverloadWatch::OverloadWatch(Parts parts) : parts_(std::move(parts)) {
  parts_.admission.on_queue([this] { begin_sampling(); });
}

OverloadWatch::~OverloadWatch() {
  parts_.admission.on_queue([] {});
}

void OverloadWatch::tick(bool is_late) {
  parts_.admission.fade_rates();
  is_late_ = is_late;
  if (waits_outside_admission()) begin_sampling();
}

bool OverloadWatch::is_in_overload() const {
  return overloaded_at_ && loop_.now() - *overloaded_at_ <= io::NodeOverload::kLongestBreak;
}

void OverloadWatch::begin_sampling() {
  if (timer_.armed()) return;
  if (!is_in_overload()) {
    full_ = {};
    overloaded_since_ = loop_.now();
  }
  sample_later();
}

void OverloadWatch::sample_later() {
  const io::Duration interval =
      kMinSampleInterval + std::chrono::microseconds(loop_.random() % kSampleSpreadMicroseconds);
  timer_ = loop_.after(interval, [this, due = loop_.now() + interval] {
    sample(loop_.now() - due);
    if (parts_.admission.queue_since() || waits_outside_admission()) sample_later();
  });
}

/// A late loop has not seen what the disk and the links have done meanwhile, so its sample blames neither.
void OverloadWatch::sample(io::Duration lateness) {
  const auto note = [](double& share, bool is_full) { share += kSampleWeight * ((is_full ? 1 : 0) - share); };
  const bool is_late = lateness >= kLateTimer;
  if (parts_.admission.is_overloaded() || waits_outside_admission()) {
    overloaded_at_ = loop_.now();
    parts_.node->note(loop_.now());
  }
  note(full_.processor, is_late);
  note(full_.memory, parts_.admission.lacks_memory());
  note(full_.disk, !is_late && parts_.disk_has_queue());
  note(full_.network, !is_late && (parts_.admission.has_senders_behind_link() || parts_.link_has_queue()));
}

void OverloadWatch::report(Problems& problems) const {
  if (parts_.node->lasts(loop_.now())) problems.add_writers(parts_.admission.rates());
  if (!is_in_overload() || *overloaded_at_ - overloaded_since_ < kProblemAfter) return;
  const double fullest = std::max({full_.processor, full_.disk, full_.network, full_.memory, kFullShare});
  const auto add = [&](std::string_view resource, std::string_view remedy) {
    problems.add(overload_of(resource, remedy, fullest));
  };
  if (fullest == full_.processor) return add("its processors", "give the nodes more cores, or send larger batches");
  if (fullest == full_.disk) return add("its disk", "give the nodes faster disks");
  if (fullest == full_.network) return add("its links to other nodes", "give the nodes more bandwidth");
  if (fullest == full_.memory) return add("its memory", "raise --memory-bytes");
  add("other nodes", "look at those nodes' disks, processors and links");
}

}  // namespace walrus::node
