// What a node tells the person on call: its settings, limits and last log lines, its log level, and a test of its disks
// and links. The answers are the JSON of the HTTP API. Admin loop only.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "io/disk_worker.h"
#include "server/config.h"
#include "stats/service.h"

namespace walrus::server {

class Diagnostics {
 public:
  /// The arguments outlive it.
  Diagnostics(io::Loop& loop, const Config& config, metadata::MetadataClient& metadata, stats::Service& stats,
              std::function<std::uint64_t()> reserve_bytes)
      : loop_(loop), config_(config), metadata_(metadata), stats_(stats), reserve_bytes_(std::move(reserve_bytes)) {}

  Result<std::string> answer(const stats::DiagnosticsQuery& query);

 private:
  using Json = nlohmann::ordered_json;

  Json describe() const;
  Json log_level_json() const;
  Status set_log_level(const stats::DiagnosticsQuery::LogLevel& wanted);
  io::Flow<> test();
  io::Flow<Json> test_volume(std::string directory);
  io::Flow<Json> test_link(NodeId peer);

  io::Loop& loop_;
  const Config& config_;
  metadata::MetadataClient& metadata_;
  stats::Service& stats_;
  const std::function<std::uint64_t()> reserve_bytes_;  // that writers leave free; SIGHUP may change it
  std::optional<log::Level> level_;                     // in place of the configured one
  std::optional<io::TimePoint> level_until_;
  io::Timer level_timer_;
  std::string test_result_;  // empty while a test runs
  std::unique_ptr<io::DiskWorker> worker_;
  io::RunningFlow testing_;
};

}  // namespace walrus::server
