#include "server/try_bucket.h"

#include <fmt/core.h>

#include <random>
#include <string>

#include "backup/format/layout.h"
#include "object_store/open.h"

namespace walrus::server {
namespace {

io::Flow<Status> try_requests(object_store::Bucket& bucket, bool writes) {
  WALRUS_CO_TRY(co_await bucket.list(backup::kMarkers));
  if (!writes) co_return Status();
  const std::string key = fmt::format("check-config-{:08x}", std::random_device()());
  WALRUS_CO_TRY(co_await bucket.put(key, key));
  const auto read = co_await bucket.get(key);
  WALRUS_CO_TRY(co_await bucket.remove({key}));
  if (!read) co_return fail(read.error());
  co_return read->view() == key ? Status() : fail(ErrorCode::kCorrupt, "it returns other bytes than were written");
}

}  // namespace

Status try_bucket(const Config& config) {
  if (config.bucket.location.empty()) return {};
  WALRUS_ASSIGN(const auto backend, object_store::open_backend(config.bucket));
  object_store::BlockingBucket bucket(*backend);
  const Status tried =
      object_store::BlockingBucket::run(try_requests(bucket, !config.restore || !config.restore->drill));
  if (tried) return {};
  return fail(tried.error().code, fmt::format("--bucket {}: {}", config.bucket.location, tried.error().detail));
}

}  // namespace walrus::server
