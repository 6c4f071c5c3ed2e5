#include "server/sized_settings.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <numeric>
#include <vector>

#include "base/limits.h"
#include "base/memory_pools.h"

namespace walrus::server {
namespace {

/// With less for each shard, more shards would only make their queues too short.
constexpr std::uint64_t kMemoryPerShard = 384 * limits::kMiB;

double mebibytes(std::uint64_t bytes) { return static_cast<double>(bytes) / limits::kMiB; }

std::uint64_t sum_of_pools(const Config& config) {
  const PoolBytes sizes = bytes_by_pool(config.memory, config.shards);
  return std::reduce(sizes.begin(), sizes.end());
}

/// The other half of the processors is left to the kernel, for the network and synced writes (docs/internals/adr/0011).
std::uint64_t shards_within(std::uint32_t processors, std::uint64_t memory_bytes) {
  return std::clamp<std::uint64_t>(std::min<std::uint64_t>(processors / 2, memory_bytes / kMemoryPerShard), 1,
                                   limits::kMaxShards);
}

void warn_of_too_little(Config& config, const ProcessLimits& granted, const std::vector<std::string>& raised) {
  const std::uint64_t least = min_memory_bytes(config.shards);
  const std::uint64_t needed = sum_of_pools(config) + reserved_memory_bytes(config.memory_bytes);
  if (config.memory_bytes < least) {
    config.warnings.push_back(
        fmt::format("{:.0f} MiB of memory are too little: with --shards {} the minimum is {:.0f} MiB, and the node may "
                    "use that much",
                    mebibytes(config.memory_bytes), config.shards, mebibytes(least)));
  } else if (!raised.empty() && needed > config.memory_bytes) {
    config.warnings.push_back(fmt::format("with {}, the node may use {:.0f} MiB of memory instead of {:.0f}",
                                          fmt::join(raised, " and "), mebibytes(needed),
                                          mebibytes(config.memory_bytes)));
  }
  if (config.memory_bytes > granted.memory_bytes) {
    config.warnings.push_back(
        fmt::format("--memory-bytes is {:.0f} MiB, but the process may have only {:.0f}: it may be killed under load",
                    mebibytes(config.memory_bytes), mebibytes(granted.memory_bytes)));
  }
}

}  // namespace

void size_settings(Config& config, const ProcessLimits& granted, const std::function<bool(const char*)>& is_given) {
  std::vector<std::string> raised;
  const auto size = [&]<class Value>(const char* name, Value& value, std::uint64_t fitting) {
    if (is_given(name)) {
      if (value > fitting) raised.push_back(fmt::format("--{} {}", name, value));
      return;
    }
    value = static_cast<Value>(fitting);
    const auto origin = std::ranges::find(config.origins, name, &Origin::name);
    if (origin != config.origins.end() && origin->source == "default") origin->value = std::to_string(value);
  };
  size("memory-bytes", config.memory_bytes, granted.memory_bytes);
  size("shards", config.shards, shards_within(granted.processors, config.memory_bytes));
  raised.clear();
  MemoryAmounts& memory = config.memory = divide_memory(config.memory_bytes, config.shards);
  size("metadata-bytes", config.metadata_bytes, memory.metadata / limits::kMiB * limits::kMiB);
  size("cleaner-map-bytes", config.cleaner_map_bytes, memory.key_map);
  size("bucket-cache-bytes", config.bucket_cache_bytes, memory.bucket_cache);
  size("max-connections", config.max_connections,
       std::min(memory.connections / connection_bytes(config), limits::kMaxConnections));
  memory.metadata = config.metadata_bytes;
  memory.key_map = config.cleaner_map_bytes;
  memory.bucket_cache = config.bucket_cache_bytes;
  memory.connections = config.max_connections * connection_bytes(config);
  warn_of_too_little(config, granted, raised);
}

const Config& sized_defaults() {
  static const Config defaults = [] {
    Config config;
    size_settings(config, own_limits(), [](const char*) { return false; });
    return config;
  }();
  return defaults;
}

std::size_t connection_bytes(const Config& config) {
  return config.tls_certificate.empty() ? limits::kConnectionBytes : limits::kTlsConnectionBytes;
}

std::string describe_memory(const Config& config) {
  const PoolBytes sizes = bytes_by_pool(config.memory, config.shards);
  std::vector<std::string> parts;
  parts.reserve(sizes.size());
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    parts.push_back(fmt::format("{} {:.0f}", kMemoryPools[i].name, mebibytes(sizes[i])));
  }
  return fmt::format("memory: {:.0f} MiB, with pools of at most: {}", mebibytes(config.memory_bytes),
                     fmt::join(parts, ", "));
}

}  // namespace walrus::server
