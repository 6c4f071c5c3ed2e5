#include "net/client/quota_usage.h"

#include <chrono>
#include <utility>

namespace walrus::net {
namespace {

constexpr auto kFullAccount = kQuotaBurst + kMaxThrottleTime;

}  // namespace

QuotaUsage::Account& QuotaUsage::account_of(Key key, std::uint64_t rate, io::TimePoint now) {
  if (now >= next_sweep_) {
    std::erase_if(accounts_, [now](const auto& entry) { return entry.second.bucket.level(now) == io::Duration(0); });
    next_sweep_ = now + kQuotaBurst;
  }
  // The clients that find no room share one account for each rate.
  if (accounts_.size() >= kMaxQuotaAccounts && !accounts_.contains(key)) key.client = rate;
  Account& account = accounts_[key];
  // A raised quota drains the account sooner. A lowered one does not punish what was allowed before.
  if (rate > account.rate) {
    const std::chrono::duration<double> left = std::exchange(account.bucket, {}).level(now);
    account.bucket.add(left.count() * static_cast<double>(account.rate), rate, now, kFullAccount);
  }
  account.rate = rate;
  return account;
}

io::Duration QuotaUsage::charge(const Key& key, std::uint64_t rate, std::size_t amount, io::TimePoint now) {
  const std::lock_guard lock(mutex_);
  const io::Duration level =
      account_of(key, rate, now).bucket.add(static_cast<double>(amount), rate, now, kFullAccount);
  if (level <= kQuotaBurst) return {};
  if (amount > 0) ++violations_[key.kind];
  return level - kQuotaBurst;
}

bool QuotaUsage::admit(const Key& key, std::uint64_t rate, io::TimePoint now) {
  const std::lock_guard lock(mutex_);
  Account& account = account_of(key, rate, now);
  if (account.bucket.level(now) + io::LeakyBucket::time_for(1, rate) > kQuotaBurst) {
    ++violations_[key.kind];
    return false;
  }
  account.bucket.add(1, rate, now);
  return true;
}

std::array<std::uint64_t, QuotaUsage::kKinds> QuotaUsage::violations() const {
  const std::lock_guard lock(mutex_);
  return violations_;
}

std::size_t QuotaUsage::accounts() const {
  const std::lock_guard lock(mutex_);
  return accounts_.size();
}

}  // namespace walrus::net
