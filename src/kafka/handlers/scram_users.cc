#include "kafka/handlers/scram_users.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "admin/users.h"
#include "base/text_encoding.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/joint_response.h"
#include "metadata/state/access/access_changes.h"
#include "security/scram.h"

namespace walrus::kafka {
namespace {

using metadata::Operation;
using security::ScramHash;

DescribeUserScramCredentialsResponse::User describe(const std::string& name, const metadata::UserInfo& user) {
  DescribeUserScramCredentialsResponse::User described{.name = name};
  for (const auto& [hash, credential] : user.credentials) {
    described.credentials.push_back(
        {.mechanism = static_cast<std::int8_t>(hash), .iterations = static_cast<std::int32_t>(credential.iterations)});
  }
  return described;
}

bool known_mechanism(std::int8_t mechanism) {
  return std::ranges::find(security::kScramHashes, static_cast<ScramHash>(mechanism)) !=
         std::end(security::kScramHashes);
}

/// All changes that a request makes to one user. They are executed together.
struct UserChange {
  metadata::SetUser command;
  KafkaError error = KafkaError::kNone;
  std::set<std::int8_t> mechanisms;

  void name(std::int8_t mechanism) {
    if (!mechanisms.insert(mechanism).second && error == KafkaError::kNone) error = KafkaError::kDuplicateResource;
  }
};

void add(UserChange& change, const AlterUserScramCredentialsRequest::Deletion& deletion) {
  change.command.set_must(metadata::SetUser::BE_KNOWN);
  change.command.add_forget(static_cast<std::uint32_t>(deletion.mechanism));
  if (!known_mechanism(deletion.mechanism)) change.error = KafkaError::kUnsupportedSaslMechanism;
  change.name(deletion.mechanism);
}

void add(UserChange& change, const AlterUserScramCredentialsRequest::Upsertion& upsertion) {
  if (!known_mechanism(upsertion.mechanism)) {
    change.error = KafkaError::kUnsupportedSaslMechanism;
    return;
  }
  const auto hash = static_cast<ScramHash>(upsertion.mechanism);
  const auto credential = security::credential_of(hash, upsertion.salted_password.view, upsertion.salt.view,
                                                  static_cast<std::uint32_t>(std::max(upsertion.iterations, 0)));
  if (!well_formed(hash, credential)) change.error = KafkaError::kUnacceptableCredential;
  metadata::write_credential(hash, credential, *change.command.add_credentials());
  change.name(upsertion.mechanism);
}

io::Flow<> alter_user(const Context& context, const Caller& caller, metadata::SetUser change,
                      AlterUserScramCredentialsResponse::Result& user_response) {
  const admin::Call call = admin_call(context, caller, "change passwords of user " + user_response.user);
  if (!authorize_first(call, access::Action::kAlterCluster, {}, user_response)) co_return;
  if (user_response.user.empty() || !is_utf8(user_response.user)) {
    user_response.error = KafkaError::kUnacceptableCredential;
  }
  if (user_response.error != KafkaError::kNone) co_return;
  change.set_name(user_response.user);
  const Status outcome = co_await admin::set_user(call, std::move(change));
  note_outcome(user_response, outcome);
  if (!outcome && outcome.error().code == ErrorCode::kNotFound) user_response.error = KafkaError::kResourceNotFound;
}

}  // namespace

void handle_describe_scram_users(const Context& context, const Caller& caller,
                                 const DescribeUserScramCredentialsRequest& request, Responder responder) {
  DescribeUserScramCredentialsResponse response;
  if (!may_use_cluster(caller, Operation::kDescribe, response)) {
    response.users.resize(request.users ? request.users->size() : 0, {.error = response.error});
    return responder.send(response);
  }
  const metadata::AccessPtr access = context.metadata.view()->access();
  if (request.users && !request.users->empty()) {
    for (const auto& user_request : *request.users) {
      const std::string name(user_request.name);
      const auto user = access ? access->users.find(name) : decltype(access->users.find(name)){};
      if (access && user != access->users.end()) {
        response.users.push_back(describe(name, user->second));
      } else {
        response.users.push_back({.name = name, .error = KafkaError::kResourceNotFound, .message = "no such user"});
      }
    }
  } else if (access) {
    for (const auto& [name, user] : access->users) response.users.push_back(describe(name, user));
  }
  responder.send(response);
}

io::Flow<> handle_alter_scram_users(const Context& context, const Caller& caller,
                                    const AlterUserScramCredentialsRequest& request, Responder responder) {
  std::map<std::string, UserChange> changes;
  for (const auto& deletion : request.deletions) add(changes[std::string(deletion.name)], deletion);
  for (const auto& upsertion : request.upsertions) add(changes[std::string(upsertion.name)], upsertion);
  AlterUserScramCredentialsResponse response;
  for (const auto& [name, change] : changes) response.results.push_back({.user = name, .error = change.error});
  const auto alter = [&](std::size_t i) {
    return alter_user(context, caller, std::move(changes[response.results[i].user].command), response.results[i]);
  };
  if (co_await for_each_change(context, caller, response.results.size(), Concurrency::kUserChanges, alter)) {
    responder.send(response);
  }
}

}  // namespace walrus::kafka
