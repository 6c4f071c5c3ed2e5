#include "kafka/handlers/quotas.h"

#include <cmath>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "admin/users.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/joint_response.h"

namespace walrus::kafka {
namespace {

using Match = DescribeClientQuotasRequest::Match;

constexpr std::string_view kUserEntity = "user";
constexpr std::string_view kByteRate = "producer_byte_rate";
constexpr double kMaxByteRate = 9e18;

Status check_filter(const DescribeClientQuotasRequest& request) {
  std::set<std::string_view> types;
  for (const DescribeClientQuotasRequest::Component& part : request.components) {
    if (part.type.empty() || !types.insert(part.type).second) {
      return fail(ErrorCode::kInvalidArgument, "a type of entity is empty, or there twice");
    }
    if (part.type != kUserEntity && part.type != "client-id" && part.type != "ip") {
      return fail(ErrorCode::kUnsupported, "the types of entities are user, client-id and ip");
    }
    const bool known = part.match == Match::kExact || part.match == Match::kDefault || part.match == Match::kAny;
    if (!known || part.name.has_value() != (part.match == Match::kExact)) {
      return fail(ErrorCode::kInvalidArgument, "an exact match has a name, and no other has one");
    }
  }
  if (types.contains("ip") && types.size() > 1) return fail(ErrorCode::kInvalidArgument, "ip goes with no other type");
  return {};
}

bool matches_user(const DescribeClientQuotasRequest& request, std::string_view user) {
  if (request.components.empty()) return !request.strict;
  const DescribeClientQuotasRequest::Component& part = request.components.front();
  return request.components.size() == 1 && part.type == kUserEntity && (part.match == Match::kAny || part.name == user);
}

/// 0 when the quota is to be removed; nullopt when it is unchanged.
Result<std::optional<std::uint64_t>> rate_of(const AlterClientQuotasRequest::Entry& entry) {
  if (entry.entity.size() != 1 || entry.entity[0].type != kUserEntity || !entry.entity[0].name) {
    return fail(ErrorCode::kInvalidArgument, "only single users have quotas; see --client-bytes-per-second for all");
  }
  std::optional<std::uint64_t> rate;
  for (const AlterClientQuotasRequest::Change& change : entry.changes) {
    if (change.key != kByteRate && change.remove) continue;
    if (change.key != kByteRate) {
      return fail(ErrorCode::kInvalidArgument, "producer_byte_rate is the only quota; it bounds a user's reads, too");
    }
    const bool whole = change.value >= 1 && change.value <= kMaxByteRate && change.value == std::floor(change.value);
    if (rate || (!whole && !change.remove)) {
      return fail(ErrorCode::kInvalidArgument, "producer_byte_rate is one whole number above 0");
    }
    rate = change.remove ? 0 : static_cast<std::uint64_t>(change.value);
  }
  return rate;
}

io::Flow<> alter_quota(const Context& context, const Caller& caller, const AlterClientQuotasRequest::Entry& entry,
                       bool only_validate, AlterClientQuotasResponse::Entry& entry_response) {
  const auto rate = rate_of(entry);
  const std::string change = rate ? "change the quota of user " + *entry.entity[0].name : "change a quota";
  const admin::Call call = admin_call(context, caller, change, only_validate);
  if (!authorize_first(call, access::Action::kAlterClusterConfigs, {}, entry_response)) co_return;
  if (!rate) co_return refuse(entry_response, rate.error());
  if (*rate) note_outcome(entry_response, co_await admin::set_quota(call, *entry.entity[0].name, **rate));
}

}  // namespace

void handle_describe_quotas(const Context& context, const Caller& caller, const DescribeClientQuotasRequest& request,
                            Responder responder) {
  DescribeClientQuotasResponse response;
  if (!may_use_cluster(caller, metadata::Operation::kDescribeConfigs, response)) return responder.send(response);
  if (const Status valid = check_filter(request); !valid) {
    refuse(response, valid.error());
    return responder.send(response);
  }
  response.entries.emplace();
  if (const metadata::AccessPtr access = context.metadata.view()->access()) {
    for (const auto& [name, user] : access->users) {
      if (user.bytes_per_second == 0 || !matches_user(request, name)) continue;
      response.entries->push_back({.entity = {{std::string(kUserEntity), name}},
                                   .values = {{std::string(kByteRate), static_cast<double>(user.bytes_per_second)}}});
    }
  }
  responder.send(response);
}

io::Flow<> handle_alter_quotas(const Context& context, const Caller& caller, const AlterClientQuotasRequest& request,
                               Responder responder) {
  AlterClientQuotasResponse response;
  for (const auto& entry : request.entries) response.entries.push_back({.entity = entry.entity});
  const auto alter = [&](std::size_t i) {
    return alter_quota(context, caller, request.entries[i], request.only_validate, response.entries[i]);
  };
  if (co_await for_each_change(context, caller, request.entries.size(), Concurrency::kUserChanges, alter)) {
    responder.send(response);
  }
}

}  // namespace walrus::kafka
