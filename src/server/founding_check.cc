#include "server/founding_check.h"

#include <fmt/core.h>

#include <filesystem>
#include <functional>
#include <string_view>
#include <system_error>
#include <thread>

#include "backup/format/catalog.h"
#include "base/log.h"
#include "object_store/open.h"
#include "server/early_signal.h"
#include "server/identity.h"

namespace walrus::server {
namespace {

constexpr auto kFoundingRetry = std::chrono::seconds(2);
constexpr auto kBucketStartTime = std::chrono::seconds(30);

Status look_for_other_node(const Config& config) {
  constexpr std::string_view kNodePrefix = "node_";
  if (was_in_a_cluster(config.data_dir)) {
    return fail(ErrorCode::kIdentityRefused,
                fmt::format("{} is the directory of a node. --data-dir names the one above it", config.data_dir));
  }
  std::error_code error;
  for (std::filesystem::directory_iterator at(config.data_dir, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (!name.starts_with(kNodePrefix) || name.find_first_not_of("0123456789", kNodePrefix.size()) != name.npos) {
      continue;
    }
    if (name == fmt::format("{}{}", kNodePrefix, config.node_id) || !was_in_a_cluster(at->path())) continue;
    return fail(
        ErrorCode::kIdentityRefused,
        fmt::format("it is node {0}, and {1} has the data of node {2}. To go on with that data, give --node-id {2}. "
                    "To add a node to that cluster, give --join. For a second cluster, give another --data-dir, "
                    "or --start-empty",
                    config.node_id, config.data_dir, name.substr(kNodePrefix.size())));
  }
  return {};
}

Status look_for_backup(const Config& config) {
  WALRUS_ASSIGN(const auto backend, object_store::open_backend(config.bucket));
  object_store::BlockingBucket bucket(*backend);
  const Result<backup::Catalog> catalog = object_store::BlockingBucket::run(backup::read_catalog(bucket));
  if (!catalog) {
    return fail(catalog.error().code == ErrorCode::kUnavailable ? ErrorCode::kUnavailable : ErrorCode::kIo,
                fmt::format("{} cannot be read, and may have the backup of an earlier one: {}. --start-empty begins "
                            "without that check",
                            config.bucket.location, catalog.error().detail));
  }
  for (const auto& [timeline, listing] : *catalog) {
    if (listing.checkpoints.empty()) continue;
    return fail(ErrorCode::kIdentityRefused,
                fmt::format("{} has the backup of a cluster, in timeline {}. If that cluster runs, give --join. If its "
                            "disks are lost, start one node with --restore-from. Otherwise check --data-dir and its "
                            "mount. For a new cluster, give another --bucket, or --start-empty",
                            config.bucket.location, backup::timeline_name(timeline)));
  }
  return {};
}

Status look_for_old_data(const Config& config) {
  WALRUS_TRY(look_for_other_node(config));
  return config.bucket.location.empty() ? Status() : look_for_backup(config);
}

}  // namespace

Status FoundingCheck::await() {
  const auto deadline = std::chrono::steady_clock::now() + kBucketStartTime;
  for (bool is_first = true;; is_first = false) {
    Status looked = look_for_old_data(config_);
    if (looked || looked.error().code != ErrorCode::kUnavailable || std::chrono::steady_clock::now() >= deadline ||
        early_signal() != 0) {
      return looked;
    }
    if (is_first) log::warn("not part of a cluster yet: {}", looked.error().detail);
    std::this_thread::sleep_for(kFoundingRetry);
  }
}

std::optional<std::string> FoundingCheck::obstacle() {
  const auto now = std::chrono::steady_clock::now();
  if (looking_.valid() && looking_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
    last_ = looking_.get();
  }
  if (!looking_.valid() && now >= next_look_ && (!last_ || !*last_)) {
    next_look_ = now + kFoundingRetry;
    if (config_.bucket.location.empty()) {
      last_ = look_for_old_data(config_);
    } else {
      looking_ = std::async(std::launch::async, look_for_old_data, std::cref(config_));
    }
  }
  if (!last_) return std::nullopt;
  return *last_ ? "" : last_->error().detail;
}

}  // namespace walrus::server
