#include "admin/call.h"

#include <nlohmann/json.hpp>

#include <utility>

#include "base/log.h"

namespace walrus::admin {
namespace {

constexpr unsigned kMaxChangeAttempts = 5;

void write_audit_line(const access::Caller& caller, std::string_view change, std::string_view outcome) {
  if (change.empty()) return;
  // The line is JSON, so that no name in it can end the line or a field.
  const nlohmann::ordered_json line = {
      {"user", caller.user}, {"address", caller.address}, {"change", change}, {"outcome", outcome}};
  log::audit(line.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

void attempt(const Call& call, Plan plan, unsigned attempts_left, io::Done done) {
  auto command = plan(*call.metadata.view());
  if (!command) return done(fail(command.error()));
  if (call.validate_only || command->kind_case() == metadata::Command::KIND_NOT_SET) return done({});
  call.metadata.propose(*std::move(command), [call, plan = std::move(plan), attempts_left, done = std::move(done)](
                                                 const Result<metadata::Applied>& applied) mutable {
    const Status outcome = metadata::outcome_of(applied);
    if (outcome || outcome.error().code != ErrorCode::kConflict || attempts_left == 1) return done(outcome);
    attempt(call, std::move(plan), attempts_left - 1, std::move(done));
  });
}

}  // namespace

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
  if (caller && !validate_only) write_audit_line(*caller, what, outcome ? "OK" : outcome.error().message());
}

void audit_refusal(const access::Caller& caller, std::string_view change, const Error& refusal) {
  if (caller.logged_in()) write_audit_line(caller, change, refusal.message());
}

void current_view(const Call& call, access::Action action, std::string topic, ViewDone done) {
  if (const Status allowed = call.authorize(action, topic); !allowed) return done(fail(allowed.error()));
  if (call.metadata.view()->version() == 0) return done(fail(ErrorCode::kRaftNotInitialized));
  call.metadata.barrier([call, action, topic = std::move(topic), done = std::move(done)](Status status) mutable {
    if (!status) call.audit(status);
    if (status) status = call.authorize(action, topic);
    if (!status) return done(fail(status.error()));
    done(call.metadata.view());
  });
}

void propose(const Call& call, Plan plan, io::Done done, OnConflict on_conflict) {
  attempt(call, std::move(plan), on_conflict == OnConflict::kPlanAgain ? kMaxChangeAttempts : 1, std::move(done));
}

io::Done audited(const Call& call, io::Done done) {
  return [call, done = std::move(done)](const Status& outcome) mutable {
    call.audit(outcome);
    done(outcome);
  };
}

void change_cluster(const Call& call, access::Action action, std::string topic, Plan plan, io::Done done,
                    OnConflict on_conflict) {
  current_view(call, action, std::move(topic),
               [call, plan = std::move(plan), on_conflict, done = std::move(done)](const auto& view) mutable {
                 if (!view) return done(fail(view.error()));
                 propose(call, std::move(plan), audited(call, std::move(done)), on_conflict);
               });
}

}  // namespace walrus::admin
