#include "cli/quota_command.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/ip_address.h"
#include "base/text_encoding.h"
#include "base/units.h"
#include "cli/console.h"
#include "cli/listed_acls.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "cli/transformed.h"
#include "cli/typed_settings.h"
#include "cli/user_command.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

constexpr const char* kEntityTypes[] = {"user", "client_id", "ip"};

ExitStatus list_quotas(client::Connection& connection, bool as_json) {
  if (as_json) {
    const auto listed = call_api(connection, "GET", "/v1/quotas");
    return listed ? print_json(listed->at("quotas")) : report(listed.error(), RequestKind::kOther, {});
  }
  const auto quotas = read_quotas(connection);
  if (!quotas) return report(quotas.error(), RequestKind::kOther, {});
  std::vector<TableRow> rows{{"USER", "CLIENT ID", "IP", "PRODUCER BYTES/S", "CONSUMER BYTES/S", "CONNECTIONS/S"}};
  for (const auto& [entity, rates] : *quotas) {
    TableRow& row = rows.emplace_back();
    for (const char* type : kEntityTypes) row.push_back(entity.contains(type) ? entity.at(type) : "-");
    for (const char* name : kQuotaRates) row.push_back(rates.contains(name) ? with_meaning(name, rates.at(name)) : "-");
  }
  return print_text(table_text(rows));
}

Result<Quota> typed_quota(const QuotaOptions& options) {
  Quota quota;
  for (std::string_view word : options.words) {
    if (!word.contains('=')) return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is not NAME=VALUE", word));
    const std::string_view name = protocol::take_until(word, '=');
    WALRUS_TRY(add_to_quota(quota, name, word));
  }
  if (quota.entity.empty()) {
    return fail(ErrorCode::kInvalidArgument, "say whose quota it is: user=NAME, client-id=ID, both, or ip=ADDRESS");
  }
  if (quota.rates.empty() != (options.action == QuotaOptions::Action::kDelete)) {
    return fail(ErrorCode::kInvalidArgument, quota.rates.empty()
                                                 ? "give a rate, as in producer_byte_rate=10MB"
                                                 : "quota set removes a single rate, as in producer_byte_rate=");
  }
  if (quota.rates.empty()) {
    for (const char* name : kQuotaRates) quota.rates[name];
  }
  return quota;
}

}  // namespace

Status add_to_quota(Quota& quota, std::string_view typed_name, std::string_view value) {
  std::string name = lower_case(typed_name);
  std::ranges::replace_if(name, [](char c) { return c == '.' || c == '-'; }, '_');
  const auto wrong = [&](std::string_view why) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("{}: {}", typed_name, why));
  };
  if (std::ranges::count(kEntityTypes, name) > 0) {
    if (value.empty()) {
      return wrong(fmt::format("it is empty; '{}' stands for all who have no quota of their own", kDefaultEntity));
    }
    if (value == "*") {
      return wrong(
          fmt::format("* is no pattern here; '{}' stands for all who have no quota of their own", kDefaultEntity));
    }
    const std::string text(value);
    const bool is_new = quota.entity
                            .emplace(name, name == "user" ? typed_user(text)
                                           : name == "ip" ? canonical_address(text).value_or(text)
                                                          : text)
                            .second;
    return is_new ? Status() : wrong("it is given twice");
  }
  if (std::ranges::count(kQuotaRates, name) == 0) {
    return wrong(
        "a quota has user, client-id, ip, producer_byte_rate, consumer_byte_rate and connection_creation_rate");
  }
  const Result<std::string> rate = as_plain_number(value, name.contains("byte") ? Unit::kBytes : Unit::kNone);
  if (!rate) return wrong(rate.error().detail);
  const auto number = protocol::parse_number(*rate);
  if (!rate->empty() && number.value_or(0) == 0) return wrong("a rate is at least 1; an empty value removes it");
  quota.rates[name] = number ? std::to_string(*number) : "";
  return {};
}

client::Result<QuotaRatesByEntity> read_quotas(client::Connection& connection) {
  const auto listed = call_api(connection, "GET", "/v1/quotas");
  if (!listed) return std::unexpected(listed.error());
  QuotaRatesByEntity quotas;
  for (const OrderedJson& row : listed->at("quotas")) {
    Quota quota;
    for (const auto& [name, value] : row.items()) {
      if (value.is_number()) quota.rates[name] = value.dump();
      if (value.is_string()) quota.entity[name] = value == "" ? std::string(kDefaultEntity) : value.get<std::string>();
    }
    quotas[quota.entity] = quota.rates;
  }
  return quotas;
}

client::Result<void> write_quota(client::Connection& connection, const Quota& quota, bool dry_run) {
  OrderedJson parameters;
  if (dry_run) parameters["dry_run"] = true;
  for (const auto& [type, name] : quota.entity) parameters[type] = name == kDefaultEntity ? "" : name;
  for (const auto& [name, rate] : quota.rates) parameters[name] = rate.empty() ? "0" : rate;
  return transformed(call_api(connection, "PATCH", "/v1/quotas", parameters), [](const OrderedJson&) {});
}

Change quota_change(const Values& entity, const Values& before, const Values& after) {
  Change change{.subject = "quota of", .values = differences(before, after)};
  for (const char* type : kEntityTypes) {
    if (entity.contains(type)) change.subject += fmt::format(" {}={}", type, entity.at(type));
  }
  if (before.empty() != after.empty()) change.kind = before.empty() ? Change::Kind::kCreated : Change::Kind::kDeleted;
  return change;
}

ExitStatus run_quota(client::Connection& connection, const QuotaOptions& options) {
  if (options.action == QuotaOptions::Action::kList) return list_quotas(connection, options.json);
  const Result<Quota> quota = typed_quota(options);
  if (!quota) return report(ExitStatus::kUsage, quota.error().detail);
  auto before = read_quotas(connection);
  if (!before) return report(before.error(), RequestKind::kOther, {});
  if (const auto written = write_quota(connection, *quota); !written) {
    return report(written.error(), RequestKind::kOther, {});
  }
  const auto user = quota->entity.find("user");
  if (options.action == QuotaOptions::Action::kSet && user != quota->entity.end() && user->second != kDefaultEntity) {
    note_unknown_users(connection, {user->second});
  }
  auto after = read_quotas(connection);
  if (!after) {
    print_error("it is done; what has changed cannot be shown: " + after.error().text);
    return options.json ? print_json({{"changes", nullptr}}) : ExitStatus::kOk;
  }
  const Change change = quota_change(quota->entity, (*before)[quota->entity], (*after)[quota->entity]);
  if (change.values.empty() && (*after)[quota->entity].empty()) {
    return print_changes({}, options.json, "there is no " + change.subject);
  }
  return print_change(change, options.json);
}

}  // namespace walrus::cli
