#include "io/disk_window.h"

#include <algorithm>

namespace walrus::io {
namespace {

/// How long requests may wait in the disk's own queue, where a writer cannot pass them.
constexpr Duration kQueueTarget = std::chrono::microseconds(500);
/// A sync is several writes in a row: the data, the file system's journal, and its commit.
constexpr int kWritesOfASync = 4;
constexpr std::uint64_t kMaxWindowPieces = 64;
constexpr Duration kMinUnloadedLatency = std::chrono::microseconds(20);
constexpr Duration kMaxUnloadedLatency = std::chrono::milliseconds(20);

/// One step of an estimate that settles near the 10th percentile: it can fall nine times as fast as it can rise. Unlike
/// a minimum, it is not misled by a few requests that a cache has served.
Duration toward_low_percentile(Duration estimate, Duration sample) {
  const Duration next = std::clamp(sample, estimate * 83 / 100, estimate * 102 / 100);
  return std::clamp(next, kMinUnloadedLatency, kMaxUnloadedLatency);
}

}  // namespace

Duration DiskWindow::unloaded_latency(DiskOperation operation) const {
  return unloaded_[operation == DiskOperation::kRead ? 0 : 1];
}

Duration DiskWindow::deadline(DiskOperation operation) const {
  const Duration of_one = unloaded_latency(operation) + kQueueTarget;
  return operation == DiskOperation::kSync ? kWritesOfASync * of_one : of_one;
}

void DiskWindow::on_probe(const DiskProbe& probe, bool was_full) {
  const bool was_alone = bytes_ < 2 * piece_bytes_;
  if (probe.late) {
    // By two fifths at least, so that the queue empties now and then, and the unloaded latency can be seen.
    const auto fitting =
        static_cast<std::uint64_t>(deadline(probe.operation) * 100 / std::max(probe.latency, Duration(1)));
    bytes_ = bytes_ * std::clamp<std::uint64_t>(fitting, 50, 60) / 100;
  } else if (was_full) {
    bytes_ += bytes_ / 16;
  }
  bytes_ = std::clamp(bytes_, piece_bytes_, kMaxWindowPieces * piece_bytes_);
  if (probe.operation == DiskOperation::kSync || probe.bytes < piece_bytes_) return;
  Duration& unloaded = unloaded_[probe.operation == DiskOperation::kRead ? 0 : 1];
  // A piece that may have waited behind others must not raise the estimate: the window would then grow with its own
  // queue.
  if (was_alone || probe.latency < unloaded) unloaded = toward_low_percentile(unloaded, probe.latency);
}

}  // namespace walrus::io
