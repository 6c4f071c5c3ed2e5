// Kafka's client quotas (docs/operating/quotas.md).
#include "admin/quotas.h"

#include <array>
#include <string>
#include <utility>

#include "admin/users.h"
#include "base/ip_address.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "metadata/state/access/quota_table.h"

namespace walrus::http {
namespace {

Result<metadata::QuotaEntity> quota_entity_in(const Parameters& parameters, const metadata::View& view) {
  metadata::QuotaEntity entity{
      .user = parameters.text("user"), .client_id = parameters.text("client_id"), .address = parameters.text("ip")};
  if (entity.user) entity.user = admin::user_meant_by(view, api::user_named(*entity.user));
  if (!entity.address || entity.address->empty()) return entity;
  entity.address = canonical_address(*entity.address);
  if (entity.address) return entity;
  return fail(ErrorCode::kInvalidArgument, "ip is an IP address; host names and networks match no client");
}

}  // namespace

Handled list_quotas(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view,
                   co_await admin::current_view(exchange.call(), access::Action::kListTopics));
  WALRUS_CO_TRY(exchange.authorizer().check(*exchange.caller, metadata::Operation::kDescribeConfigs,
                                            metadata::Resource::kCluster, metadata::kClusterName));
  Json rows = Json::array();
  for (const auto& [entity, rates] : admin::quotas_of(*view)) {
    Json& row = rows.emplace_back();
    if (entity.user) row["user"] = *entity.user;
    if (entity.client_id) row["client_id"] = *entity.client_id;
    if (entity.address) row["ip"] = *entity.address;
    for (std::size_t kind = 0; kind < rates.size(); ++kind) {
      if (rates.at(kind) != 0) row[std::string(metadata::kQuotaKeys.at(kind))] = rates.at(kind);
    }
  }
  co_return json_response({{"quotas", std::move(rows)}});
}

Handled set_quota(Exchange& exchange) {
  const Parameters& parameters = exchange.parameters;
  WALRUS_CO_ASSIGN(const metadata::QuotaEntity entity, quota_entity_in(parameters, *exchange.context.metadata.view()));
  metadata::SetQuota change = metadata::quota_command(entity);
  using Change = metadata::SetQuota;
  constexpr std::array kSetters{&Change::set_producer_byte_rate, &Change::set_consumer_byte_rate,
                                &Change::set_connection_creation_rate};
  bool has_rate = false;
  for (std::size_t kind = 0; kind < kSetters.size(); ++kind) {
    const std::string_view key = metadata::kQuotaKeys.at(kind);
    WALRUS_CO_ASSIGN(const std::uint64_t rate, parameters.number(key, 0, INT64_MAX, 0));
    if (parameters.has(key)) (change.*kSetters.at(kind))(rate);
    has_rate = has_rate || parameters.has(key);
  }
  if (!has_rate) {
    co_return fail(ErrorCode::kIncomplete, "give producer_byte_rate, consumer_byte_rate or connection_creation_rate");
  }
  WALRUS_CO_ASSIGN(const admin::Call call, call_or_dry_run(exchange));
  co_return co_await changed_by(exchange, admin::alter_quota(call, std::move(change)));
}

}  // namespace walrus::http
