#include "admin/quotas.h"

#include <fmt/core.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "metadata/state/access/quota_table.h"
#include "metadata/state/feature_level.h"

namespace walrus::admin {
namespace {

/// Whether the `producer_byte_rate` of the change's entity stands for a user rate.
bool means_user_rate(const metadata::View& view, const metadata::SetQuota& change) {
  if (!view.access() || change.has_client_id()) return false;
  const auto user = view.access()->users.find(change.user());
  if (user == view.access()->users.end()) return false;
  if (!view.has(metadata::Feature::kQuotas)) return true;
  return user->second.bytes_per_second != 0 &&
         (!view.quotas() || view.quotas()->rate_of(entity_of(change), metadata::QuotaKind::kProduce) == 0);
}

Result<std::vector<metadata::Command>> plan_quota(const metadata::View& view, metadata::SetQuota change) {
  WALRUS_TRY(metadata::check_quota(change));
  std::vector<metadata::Command> commands;
  const bool has_user_rate = means_user_rate(view, change);
  if (has_user_rate && change.has_producer_byte_rate()) {
    metadata::SetUser& user = *commands.emplace_back().mutable_set_user();
    user.set_name(change.user());
    user.set_must(metadata::SetUser::BE_KNOWN);
    user.set_bytes_per_second(change.producer_byte_rate());
    change.clear_producer_byte_rate();
  }
  const bool only_removes =
      change.producer_byte_rate() == 0 && change.consumer_byte_rate() == 0 && change.connection_creation_rate() == 0;
  if (only_removes && !view.quotas()) return commands;
  *commands.emplace_back().mutable_set_quota() = change;
  WALRUS_TRY(metadata::allowed_at(view.level(), commands.back()));
  if (!has_user_rate || only_removes) return commands;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("the producer_byte_rate of {} is a user rate, which limits reads and writes together. Delete "
                          "it first, and then set both quotas",
                          change.user()));
}

io::Flow<Status> propose_quota(const Call& call, const metadata::SetQuota& change) {
  WALRUS_CO_ASSIGN(std::vector<metadata::Command> commands, plan_quota(*call.metadata.view(), change));
  for (metadata::Command& command : commands) WALRUS_CO_TRY(co_await propose(call, fixed_plan(std::move(command))));
  co_return Status();
}

}  // namespace

std::map<metadata::QuotaEntity, metadata::QuotaRates> quotas_of(const metadata::View& view) {
  std::map<metadata::QuotaEntity, metadata::QuotaRates> all;
  if (view.quotas()) {
    for (const auto& [entity, rates] : view.quotas()->entities) all.emplace_hint(all.end(), entity, rates);
  }
  if (!view.access()) return all;
  for (const auto& [name, user] : view.access()->users) {
    if (user.bytes_per_second == 0) continue;
    std::uint64_t& shown = all[{.user = name}][std::to_underlying(metadata::QuotaKind::kProduce)];
    if (shown == 0) shown = user.bytes_per_second;
  }
  return all;
}

io::Flow<Status> alter_quota(Call call, metadata::SetQuota change) {
  WALRUS_CO_TRY(co_await current_view(call, access::Action::kAlterClusterConfigs));
  co_return call.audited(co_await propose_quota(call, change));
}

}  // namespace walrus::admin
