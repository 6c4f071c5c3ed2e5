// Keeps the kernel's buffers for a shard's client connections within one budget: a container is charged for them.
//
// Each connection gets an equal share. While that is large, the kernel sizes the buffers by itself. Loop thread only.
#pragma once

#include <cstddef>

#include "base/limits.h"

namespace walrus::net {

class SocketBuffers {
 public:
  /// Linux lets no buffer grow much beyond this.
  static constexpr std::size_t kUnlimited = 8 * limits::kMiB;

  explicit SocketBuffers(std::size_t budget) : budget_(budget) {}

  /// For each direction of a connection: a power of two, up to kUnlimited.
  std::size_t share() const { return share_; }
  /// True if share() has changed. It rises later than it falls, so that connections that come and go do not make all
  /// sockets change each time.
  bool divide_among(std::size_t connections);

 private:
  const std::size_t budget_;
  std::size_t share_ = kUnlimited;
};

}  // namespace walrus::net
