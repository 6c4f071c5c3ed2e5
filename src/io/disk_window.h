// Learns how many bytes a disk can have in flight without making a writer wait, as TCP learns its congestion window.
// The window grows while requests take about the disk's unloaded latency, and shrinks when they take longer.
//
// Pure; one thread at a time.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>

#include "io/loop.h"

namespace walrus::io {

enum class DiskOperation : std::uint8_t { kRead, kWrite, kSync };

/// A request whose latency was measured.
struct DiskProbe {
  DiskOperation operation = DiskOperation::kRead;
  std::uint64_t bytes = 0;
  Duration latency{};
  bool late = false;  ///< it was seen in flight after DiskWindow::deadline(); a busy loop alone does not make it late
};

class DiskWindow {
 public:
  /// The window is never smaller than one piece.
  explicit DiskWindow(std::uint64_t piece_bytes) : piece_bytes_(piece_bytes), bytes_(piece_bytes) {}

  std::uint64_t bytes() const { return bytes_; }
  /// The latency of a piece when the disk has no queue.
  Duration unloaded_latency(DiskOperation operation) const;
  /// A request that takes longer has waited in the disk's queue.
  Duration deadline(DiskOperation operation) const;

  /// `was_full`: a request has waited for the window since the last probe.
  void on_probe(const DiskProbe& probe, bool was_full);
  /// For a window that has not been used for a while: the disk may have only seemed that fast, by a credit for bursts.
  void restart() { bytes_ = piece_bytes_; }

 private:
  const std::uint64_t piece_bytes_;
  std::uint64_t bytes_;
  // Of reads and of writes. They begin as on a cloud volume.
  std::array<Duration, 2> unloaded_{std::chrono::milliseconds(1), std::chrono::milliseconds(1)};
};

}  // namespace walrus::io
