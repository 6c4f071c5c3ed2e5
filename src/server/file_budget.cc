#include "server/file_budget.h"

#include <algorithm>

#include "base/limits.h"
#include "base/log.h"

namespace walrus::server {
namespace {

/// For Raft, small files, the event loops, the bucket, and the node loop's connections to other nodes.
constexpr std::size_t kNodeFiles = 64;
/// For a shard's write-ahead log, the segments that it writes beyond its share, and its connections to other nodes.
constexpr std::size_t kShardFiles = 96;
/// More of the same, for clusters of many nodes and for mirrors.
constexpr std::size_t kSpareFilesDivisor = 32;
constexpr std::size_t kMaxRefusedConnections = 256;

}  // namespace

FileBudget divide_files(std::size_t files, std::uint32_t shards) {
  const std::size_t http_clients =
      std::clamp(files / 16, limits::kMonitoringConnections * 3 / 2, limits::kMaxHttpConnections);
  const std::size_t refused = std::min(files / 64, kMaxRefusedConnections);
  const std::size_t segments = files / 4 + files / 16;  // with their second handles
  const std::size_t others =
      kNodeFiles + shards * kShardFiles + files / kSpareFilesDivisor + segments + http_clients + 2 * refused;
  return {std::max(files - std::min(files, others), files / 8), http_clients, refused};
}

std::size_t max_clients(std::size_t wanted, std::size_t files, std::uint32_t shards) {
  const std::size_t limit = divide_files(files, shards).clients;
  if (wanted <= limit) return wanted;
  log::info("{} client connections at a time instead of {}: the process may have {} files open", limit, wanted, files);
  return limit;
}

}  // namespace walrus::server
