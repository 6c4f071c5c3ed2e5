// How much of their quotas the clients of this node have used. Each set of clients that shares a quota has an account,
// which its traffic fills and which drains at the quota's rate. The clients are throttled while the account has more
// than kQuotaBurst of that rate. An account outlives its connections, and is dropped once it is empty.
//
// Any thread.
#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>

#include "io/leaky_bucket.h"
#include "io/loop.h"

namespace walrus::net {

/// Kafka measures a rate over at least this time, so its clients may use so much of their quota at once.
inline constexpr std::chrono::seconds kQuotaBurst{10};
/// Clients obey a throttle time even if their quota is raised meanwhile. Usage beyond this time is forgiven.
inline constexpr std::chrono::seconds kMaxThrottleTime{600};
/// Past this number of accounts, further client ids of a user share one account, and so do further addresses.
inline constexpr std::size_t kMaxQuotaAccounts = 65'536;

class QuotaUsage {
 public:
  static constexpr std::size_t kKinds = 3;
  /// Names are hashed, since clients choose their length.
  struct Key {
    std::uint8_t kind = 0;   ///< below kKinds
    std::size_t user = 0;    ///< 0: all users share the quota
    std::size_t client = 0;  ///< the client id or address; 0: all of them share the quota
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  /// Adds `amount`, which may be 0, and returns the throttle time. `rate` is above 0.
  io::Duration charge(const Key& key, std::uint64_t rate, std::size_t amount, io::TimePoint now);
  /// Adds 1 and returns true, unless that would exceed the quota.
  bool admit(const Key& key, std::uint64_t rate, io::TimePoint now);

  /// How often each kind of quota was exceeded.
  std::array<std::uint64_t, kKinds> violations() const;
  std::size_t accounts() const;

 private:
  struct Account {
    io::LeakyBucket bucket = {};
    std::uint64_t rate = 0;
  };
  Account& account_of(Key key, std::uint64_t rate, io::TimePoint now);

  mutable std::mutex mutex_;
  std::map<Key, Account> accounts_;
  io::TimePoint next_sweep_ = {};
  std::array<std::uint64_t, kKinds> violations_ = {};
};

}  // namespace walrus::net
