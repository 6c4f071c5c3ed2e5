// Makes the next write of a WAL wait for its turn among the logs of the disk (io/wal_pacer.h). Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "io/disk_scheduler.h"
#include "io/loop.h"
#include "io/wal_pacer.h"
#include "storage/options.h"

namespace walrus::storage {

class WriteTurn {
 public:
  /// With a weaker policy than `always` no write waits: it goes to the page cache, and costs the disk no operation.
  WriteTurn(io::Loop& loop, const EngineOptions& options, std::function<void()> on_turn)
      : loop_(loop),
        pacer_(options.wal_scheduler && options.sync.always() ? &options.wal_scheduler->wal_pacer() : nullptr),
        on_turn_(std::move(on_turn)) {}

  /// True if a write of this size may start now, which uses the turn up. Otherwise `on_turn` follows.
  bool take(std::uint64_t bytes) {
    if (pacer_ != nullptr && pacer_->paces(bytes)) {
      const io::TimePoint now = loop_.now();
      if (!turn_) turn_ = pacer_->take_turn(this, now);
      if (now < *turn_) {
        if (!timer_.armed()) timer_ = loop_.after(*turn_ - now, [this] { on_turn_(); });
        return false;
      }
    }
    if (std::exchange(turn_, std::nullopt)) timer_.cancel();
    return true;
  }

 private:
  io::Loop& loop_;
  io::WalPacer* const pacer_;
  const std::function<void()> on_turn_;
  std::optional<io::TimePoint> turn_;
  io::Timer timer_;
};

}  // namespace walrus::storage
