// walrus-cli quota list|set|delete: Kafka's client quotas. Main thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/changes.h"

namespace walrus::cli {

inline constexpr std::string_view kDefaultEntity = "<default>";
inline constexpr const char* kQuotaRates[] = {"producer_byte_rate", "consumer_byte_rate", "connection_creation_rate"};

struct Quota {
  Values entity = {};  ///< "user", "client_id" or "ip"; each is a name or kDefaultEntity
  Values rates = {};   ///< by the names of kQuotaRates; an empty one is to be removed
};
using QuotaRatesByEntity = std::map<Values, Values>;

/// Takes a part of the entity, or a rate, as people type them.
Status add_to_quota(Quota& quota, std::string_view name, std::string_view value);
client::Result<QuotaRatesByEntity> read_quotas(client::Connection& connection);
client::Result<void> write_quota(client::Connection& connection, const Quota& quota, bool dry_run = false);
Change quota_change(const Values& entity, const Values& before, const Values& after);

struct QuotaOptions {
  enum class Action : std::uint8_t { kList, kSet, kDelete };
  Action action = Action::kList;
  std::vector<std::string> words{};  ///< NAME=VALUE
  bool json = false;
};
ExitStatus run_quota(client::Connection& connection, const QuotaOptions& options);

}  // namespace walrus::cli
