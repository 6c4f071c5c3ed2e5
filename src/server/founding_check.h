// Whether a node without data may begin a new cluster. A first start looks like one after the loss of a disk, unless
// the old cluster's data is in sight: as another node of the data directory, or as a backup in the bucket.
//
// Failure: while the bucket cannot be read, no cluster begins. One thread; the bucket is read on another.
#pragma once

#include <chrono>
#include <future>
#include <optional>
#include <string>

#include "base/result.h"
#include "server/config.h"

namespace walrus::server {

class FoundingCheck {
 public:
  /// `config` outlives the object.
  explicit FoundingCheck(const Config& config) : config_(config) {}

  /// kIdentityRefused if old data is in sight. It waits a while for a bucket whose server is just starting.
  Status await();
  /// As in metadata::JoinHooks. It does not block, and looks again while there is an obstacle.
  std::optional<std::string> obstacle();

 private:
  const Config& config_;
  std::optional<Status> last_;
  std::chrono::steady_clock::time_point next_look_;
  std::future<Status> looking_;
};

}  // namespace walrus::server
