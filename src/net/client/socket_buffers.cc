#include "net/client/socket_buffers.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace walrus::net {
namespace {

constexpr std::size_t kMinSocketShare = 16 * limits::kKiB;

}  // namespace

bool SocketBuffers::divide_among(std::size_t connections) {
  const auto share_of = [this](std::size_t count) {
    return std::clamp(std::bit_floor(budget_ / (2 * std::max<std::size_t>(count, 1))), kMinSocketShare, kUnlimited);
  };
  const std::size_t share = std::clamp(share_, share_of(connections + connections / 2), share_of(connections));
  return std::exchange(share_, share) != share;
}

}  // namespace walrus::net
