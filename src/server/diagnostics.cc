#include "server/diagnostics.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/shared_forms.h"
#include "base/limits.h"
#include "base/log_control.h"
#include "server/disk_test.h"
#include "server/file_budget.h"
#include "server/process_limits.h"

namespace walrus::server {
namespace {

constexpr int kRoundTrips = 5;
// A link's test shares the connection with Raft's heartbeats, so its messages grow only while they are quick.
constexpr auto kSlowMessage = std::chrono::milliseconds(25);
constexpr std::size_t kMinPaddingBytes = 8 * limits::kKiB;
constexpr std::size_t kMaxPaddingBytes = limits::kMiB;

api::Json limits_json(const Config& config) {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  const ProcessLimits granted = own_limits();
  return {{"open_files", files.rlim_cur},
          {"max_connections", config.max_connections},
          {"connections_by_open_files", divide_files(files.rlim_cur, config.shards).clients},
          {"processors", granted.processors},
          {"shards", config.shards},
          {"granted_memory_bytes", granted.memory_bytes},
          {"memory_bytes", config.memory_bytes}};
}

}  // namespace

Result<std::string> Diagnostics::answer(const stats::DiagnosticsQuery& query) {
  switch (query.kind_case()) {
    case stats::DiagnosticsQuery::kDescribe:
      return api::json_text(describe());
    case stats::DiagnosticsQuery::kSetLogLevel:
      WALRUS_TRY(set_log_level(query.set_log_level()));
      [[fallthrough]];
    case stats::DiagnosticsQuery::kGetLogLevel:
      return api::json_text(log_level_json());
    case stats::DiagnosticsQuery::kStartSelfTest:
      if (!testing_.in_flight()) testing_.start(test());
      return std::string();
    case stats::DiagnosticsQuery::kGetSelfTest:
      if (!test_result_.empty() || testing_.in_flight()) return test_result_;
      return fail(ErrorCode::kUnavailable, "the node has restarted during its test");
    case stats::DiagnosticsQuery::kPadding:
      return std::string();
    case stats::DiagnosticsQuery::KIND_NOT_SET:
      break;
  }
  return fail(ErrorCode::kUnsupported, "this kind of diagnostics");
}

/// No setting has a secret as its value: those are in files.
Diagnostics::Json Diagnostics::describe() const {
  Json settings = Json::array();
  for (const Origin& origin : config_.origins) {
    settings.push_back({{"name", origin.name}, {"value", origin.value}, {"source", origin.source}});
  }
  return {{"node", config_.node_id.value()},
          {"settings", std::move(settings)},
          {"warnings", config_.warnings},
          {"limits", limits_json(config_)},
          {"log", log::recent_lines()}};
}

// The log level.

Diagnostics::Json Diagnostics::log_level_json() const {
  return {{"node", config_.node_id.value()},
          {"level", log::name_of(level_.value_or(log::configured_level()))},
          {"configured", log::name_of(log::configured_level())},
          {"remaining_ms",
           level_until_ ? Json(std::max<std::int64_t>((*level_until_ - loop_.now()) / std::chrono::milliseconds(1), 0))
                        : Json()}};
}

Status Diagnostics::set_log_level(const stats::DiagnosticsQuery::LogLevel& wanted) {
  if (wanted.level().empty()) {
    level_.reset();
  } else {
    WALRUS_ASSIGN(level_, log::parse_level(wanted.level()));
  }
  log::override_level(level_);
  log::write(log::Level::kInfo,
             fmt::format("the log level is {} now", log::name_of(level_.value_or(log::configured_level()))));
  level_timer_.cancel();
  level_until_.reset();
  if (!level_ || wanted.for_ms() == 0) return {};
  const std::chrono::milliseconds duration(std::min<std::uint64_t>(wanted.for_ms(), UINT32_MAX));
  level_until_ = loop_.now() + duration;
  level_timer_ = loop_.after(duration, [this] { (void)set_log_level({}); });
  return {};
}

// The self-test.

io::Flow<> Diagnostics::test() {
  test_result_.clear();
  Json result{{"node", config_.node_id.value()},
              {"disks", Json::array()},
              {"links", Json::array()},
              {"limits", limits_json(config_)}};
  for (const std::string& directory : {config_.data_dir, config_.wal_dir}) {
    if (directory.empty()) continue;
    const std::string tested = directory == config_.data_dir ? config_.node_directory() : directory;
    Json disk = co_await test_volume(tested);
    result["disks"].push_back(std::move(disk));
  }
  const metadata::ViewPtr view = metadata_.view();
  for (const auto& [id, node] : view->nodes()) {
    if (id == config_.node_id || node.state == metadata::NodeState::kRemoved) continue;
    Json link = co_await test_link(id);
    result["links"].push_back(std::move(link));
  }
  test_result_ = api::json_text(result);
}

io::Flow<Diagnostics::Json> Diagnostics::test_volume(std::string directory) {
  if (!worker_) worker_ = io::make_thread_worker(loop_);
  const auto found = std::make_shared<DiskTest>();
  const auto work = [found, directory, reserve_bytes = reserve_bytes_()]() -> Status {
    WALRUS_ASSIGN(*found, test_disk(directory, reserve_bytes));
    return {};
  };
  const Status tested = co_await io::completion<Status>([&](auto done) { worker_->start(work, done); });
  if (!tested) co_return Json{{"directory", directory}, {"error", tested.error().detail}};
  co_return Json{{"directory", directory},
                 {"file_system", found->file_system},
                 {"median_sync_us", found->median_sync_us},
                 {"slowest_sync_us", found->slowest_sync_us},
                 {"bytes_per_second", found->bytes_per_second ? Json(*found->bytes_per_second) : Json()}};
}

io::Flow<Diagnostics::Json> Diagnostics::test_link(NodeId peer) {
  io::Duration round_trip = io::Duration::max();
  double best_rate = 0;
  for (std::size_t bytes = 0; bytes <= kMaxPaddingBytes; bytes = std::max(2 * bytes, kMinPaddingBytes)) {
    stats::Query query;
    query.mutable_diagnostics()->mutable_padding()->resize(bytes);
    io::Duration fastest = io::Duration::max();
    for (int trip = 0; trip < kRoundTrips; ++trip) {
      const io::TimePoint sent = loop_.now();
      const Result<stats::Answer> answered = co_await stats_.ask(peer, query);
      if (!answered) co_return Json{{"node", peer.value()}, {"error", answered.error().message()}};
      fastest = std::min(fastest, std::max(loop_.now() - sent, io::Duration(1)));
    }
    round_trip = std::min(round_trip, fastest);
    // An idle link would carry the bytes without the wait for the reply, but a rate from a tiny difference is noise.
    const io::Duration sending = std::max(fastest - round_trip, fastest / 4);
    best_rate = std::max(best_rate, static_cast<double>(bytes) / std::chrono::duration<double>(sending).count());
    if (fastest - round_trip > kSlowMessage) break;
  }
  co_return Json{{"node", peer.value()},
                 {"round_trip_us", round_trip / std::chrono::microseconds(1)},
                 {"bytes_per_second", static_cast<std::uint64_t>(best_rate)}};
}

}  // namespace walrus::server
