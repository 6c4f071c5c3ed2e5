#include "admin/call.h"

#include <nlohmann/json.hpp>

#include <utility>

#include "base/log.h"
#include "metadata/await_barrier.h"
#include "metadata/await_proposal.h"

namespace walrus::admin {
namespace {

constexpr unsigned kMaxChangeAttempts = 5;

void write_audit_line(const access::Caller& caller, std::string_view change, std::string_view outcome,
                      const std::vector<ChangedValue>& values = {}) {
  if (change.empty()) return;
  // The line is JSON, so that no name in it can end the line or a field.
  nlohmann::ordered_json line = {
      {"user", caller.user}, {"address", caller.address}, {"change", change}, {"outcome", outcome}};
  const auto shown = [](const std::string& value) { return value.empty() ? nullptr : nlohmann::ordered_json(value); };
  for (const ChangedValue& each : values) {
    line["values"][each.name] = {{"old", shown(each.before)}, {"new", shown(each.after)}};
  }
  log::audit(line.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

}  // namespace

std::vector<ChangedValue> changed_values(const metadata::TopicConfigs& before, const metadata::TopicConfigs& after) {
  std::vector<ChangedValue> changed;
  for (const auto& [name, value] : before) {
    if (!after.contains(name)) changed.push_back({name, value, ""});
  }
  for (const auto& [name, value] : after) {
    const auto old = before.find(name);
    if (old == before.end() || old->second != value) {
      changed.push_back({name, old == before.end() ? "" : old->second, value});
    }
  }
  return changed;
}

Status Call::authorize(access::Action action, std::string_view topic) const {
  if (authorizer == nullptr) return {};
  const Status allowed = authorizer->check(*caller, action, topic, group);
  if (!allowed) audit_refusal(*caller, change, allowed.error());
  return allowed;
}

bool Call::may_describe(metadata::Resource resource, std::string_view name) const {
  return authorizer == nullptr || authorizer->may(*caller, metadata::Operation::kDescribe, resource, name);
}

bool Call::may_see_group(std::string_view name) const {
  return authorizer == nullptr || name == metadata::kSharedGroup || authorizer->may_see_group(*caller, name);
}

void Call::audit(std::string_view what, const Status& outcome) const {
  if (caller && !validate_only) write_audit_line(*caller, what, outcome ? "OK" : outcome.error().message(), values);
}

void audit_refusal(const access::Caller& caller, std::string_view change, const Error& refusal) {
  if (caller.logged_in()) write_audit_line(caller, change, refusal.message());
}

io::Flow<Result<metadata::ViewPtr>> current_view(Call call, access::Action action, std::string topic) {
  WALRUS_CO_TRY(call.authorize(action, topic));
  if (call.metadata.view()->version() == 0) co_return fail(ErrorCode::kRaftNotInitialized);
  const Status caught_up = co_await metadata::await_barrier(call.metadata);
  if (!caught_up) call.audit(caught_up);
  WALRUS_CO_TRY(caught_up);
  WALRUS_CO_TRY(call.authorize(action, topic));
  co_return call.metadata.view();
}

io::Flow<Status> propose(const Call& call, Plan plan, OnConflict on_conflict) {
  for (unsigned attempt = 1;; ++attempt) {
    WALRUS_CO_ASSIGN(metadata::Command command, plan(*call.metadata.view()));
    if (call.planned) call.planned->push_back(command);
    if (call.validate_only || command.kind_case() == metadata::Command::KIND_NOT_SET) co_return Status();
    const Result<metadata::Version> applied = co_await metadata::await_proposal(call.metadata, std::move(command));
    if (applied) co_return Status();
    const bool plans_again = on_conflict == OnConflict::kPlanAgain && applied.error().code == ErrorCode::kConflict;
    if (!plans_again || attempt == kMaxChangeAttempts) co_return fail(applied.error());
  }
}

Plan fixed_plan(metadata::Command command) {
  return [command = std::move(command)](const metadata::View&) { return command; };
}

io::Flow<Status> change_cluster(Call call, access::Action action, std::string topic, Plan plan,
                                OnConflict on_conflict) {
  WALRUS_CO_TRY(co_await current_view(call, action, std::move(topic)));
  co_return call.audited(co_await propose(call, std::move(plan), on_conflict));
}

}  // namespace walrus::admin
