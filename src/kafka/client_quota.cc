#include "kafka/client_quota.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "base/refusal_log.h"

namespace walrus::kafka {

using metadata::QuotaKind;

static_assert(metadata::kQuotaKeys.size() == net::QuotaUsage::kKinds);

Status ClientQuota::admit() {
  const std::optional<metadata::Quota> quota = access_->authorizer.quotas()->for_address(caller_.address);
  const net::QuotaUsage::Key key{.kind = std::to_underlying(QuotaKind::kConnect),
                                 .client = std::hash<std::string>()(caller_.address)};
  if (!quota || usage_->admit(key, quota->rate, now())) return {};
  log_refusal(fmt::format("Kafka client {} is disconnected: it exceeds connection_creation_rate={} of {}",
                          caller_.address, quota->rate, quota->entity.text()));
  return fail(ErrorCode::kOverloaded, "too many new connections");
}

ClientQuota::Limit& ClientQuota::limit_of(QuotaKind kind) {
  if (quotas_ != access_->authorizer.quotas() || user_ != caller_.user->user || client_id_ != caller_.client_id) {
    quotas_ = access_->authorizer.quotas();
    user_ = caller_.user->user;
    client_id_ = caller_.client_id;
    for (const QuotaKind each : {QuotaKind::kProduce, QuotaKind::kFetch}) {
      Limit& limit = limits_[std::to_underlying(each)];
      limit.quota = quotas_->for_client(each, caller_.user->name_in_acls(), caller_.user->subject, client_id_);
      if (!limit.quota) continue;
      const std::hash<std::string> hash;
      limit.key = {.kind = std::to_underlying(each),
                   .user = limit.quota->entity.user ? hash(user_) : 0,
                   .client = limit.quota->entity.client_id ? hash(client_id_) : 0};
    }
  }
  return limits_[std::to_underlying(kind)];
}

std::uint64_t ClientQuota::rate(QuotaKind kind) {
  const Limit& limit = limit_of(kind);
  return limit.quota ? limit.quota->rate : 0;
}

void ClientQuota::charge(QuotaKind kind, std::size_t bytes) {
  Limit& limit = limit_of(kind);
  if (!limit.quota) return;
  const io::TimePoint time = now();
  limit.throttled_until = time + usage_->charge(limit.key, limit.quota->rate, bytes, time);
  if (limit.throttled_until == time || std::exchange(limit.is_logged, true)) return;
  // The line leaves out the client id: many applications have a new one for each instance, and would crowd out others.
  log_refusal(fmt::format("Kafka client {} (user {}) is throttled by {}={} of {}", caller_.address, user_,
                          quota_key(kind), limit.quota->rate, limit.quota->entity.text()));
}

io::Duration ClientQuota::throttle_time(QuotaKind kind) {
  Limit& limit = limit_of(kind);
  if (!limit.quota) return {};
  const io::TimePoint time = now();
  // A new connection waits, too. Otherwise a client could evade its quota by connecting again.
  const io::TimePoint latest = limit.throttled_until.value_or(time + kMaxUntoldPause);
  if (latest <= time) return {};
  limit.throttled_until = std::min(latest, time + usage_->charge(limit.key, limit.quota->rate, 0, time));
  return *limit.throttled_until - time;
}

}  // namespace walrus::kafka
