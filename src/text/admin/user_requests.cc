// USERS, SETUSER, DELUSER, RIGHTS, GRANT and REVOKE (docs/operating/security.md).
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <utility>
#include <vector>

#include "access/authorizer.h"
#include "admin/typed_acls.h"
#include "admin/users.h"
#include "api/shared_forms.h"
#include "base/text_encoding.h"
#include "metadata/state/access/access_changes.h"
#include "protocol/name_word.h"
#include "protocol/words.h"
#include "security/base64.h"
#include "security/scram.h"
#include "text/admin/requests.h"

namespace walrus::text {

using api::user_named;
using metadata::Acl;
using metadata::Resource;
using protocol::Verb;

namespace {

/// "<iterations>:<salt>:<stored key>:<server key>", the bytes as base64.
Result<security::ScramCredential> parse_credential(security::ScramHash hash, std::string_view text) {
  std::array<std::string_view, 4> parts;
  for (std::string_view& part : parts) part = protocol::take_until(text, ':');
  const auto iterations = protocol::parse_number(parts[0]);
  const auto salt = security::from_base64(parts[1]);
  const auto stored_key = security::from_base64(parts[2]);
  const auto server_key = security::from_base64(parts[3]);
  if (text.empty() && iterations && *iterations <= limits::kMaxScramIterations && salt && stored_key && server_key) {
    security::ScramCredential credential{.salt = *salt,
                                         .iterations = static_cast<std::uint32_t>(*iterations),
                                         .stored_key = *stored_key,
                                         .server_key = *server_key};
    if (well_formed(hash, credential)) return credential;
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} is ITERATIONS:SALT:STORED_KEY:SERVER_KEY, with {} to {} iterations",
                          security::mechanism_name(hash), limits::kMinScramIterations, limits::kMaxScramIterations));
}

/// Sets the resource of the ACL.
Status parse_resource(std::string_view word, Acl& acl) {
  if (word == "cluster") {
    acl.resource = Resource::kCluster;
    acl.name = metadata::kClusterName;
    return {};
  }
  const auto equals = word.find('=');
  const std::string_view kind = word.substr(0, equals);
  acl.prefixed = kind.ends_with('s');
  const auto resource = api::resource_named(kind.substr(0, kind.size() - (acl.prefixed ? 1 : 0)));
  if (resource && resource != Resource::kCluster && equals != std::string_view::npos) {
    acl.resource = *resource;
    acl.name = protocol::name_in(word.substr(equals + 1));
    if (acl.prefixed || !acl.name.empty()) return {};
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("'{}' is none of cluster, topic=NAME, topics=BEGINNING, group=NAME, groups=BEGINNING, "
                          "transactional-id=NAME, transactional-ids=BEGINNING",
                          word));
}

/// Refuses a change whose arguments are invalid, and audits the refusal.
Result<std::string> reject(const admin::Call& call, const Error& error) {
  return call.audited<std::string>(fail(error));
}

TextFlow change_acls(const admin::Call& call, const protocol::Request& request) {
  if (request.verb == Verb::kRevoke && request.payload.empty()) {
    co_return plain_ok(co_await admin::revoke_acls_of(call, user_named(request.name)));
  }
  std::string_view rest = request.payload;
  const bool for_future_user = request.verb == Verb::kGrant && protocol::take_word(rest) == "future_user=1";
  Result<std::vector<Acl>> acls = parse_acls(request.name, for_future_user ? rest : request.payload);
  if (!acls) co_return reject(call, acls.error());
  if (request.verb == Verb::kRevoke) co_return plain_ok(co_await admin::revoke_acls(call, *std::move(acls)));
  co_return plain_ok(co_await admin::grant_acls(call, *std::move(acls), for_future_user));
}

}  // namespace

Result<metadata::SetUser> parse_user_change(std::string_view user, std::string_view text) {
  metadata::SetUser change;
  change.set_name(user_named(user));
  while (true) {
    WALRUS_ASSIGN(const auto option, protocol::take_option(text));
    if (!option) break;
    const auto* const hash = std::ranges::find_if(security::kScramHashes, [&](security::ScramHash one) {
      return lower_case(security::mechanism_name(one)) == option->name;
    });
    if (hash != std::end(security::kScramHashes)) {
      WALRUS_ASSIGN(const auto credential, parse_credential(*hash, option->value));
      metadata::write_credential(*hash, credential, *change.add_credentials());
    } else if (option->name == "new") {
      WALRUS_ASSIGN(const std::uint64_t is_new, protocol::number_of(*option, 0, 1));
      change.set_must(is_new == 1 ? metadata::SetUser::BE_NEW : metadata::SetUser::BE_KNOWN);
    } else if (option->name == "admin") {
      WALRUS_TRY(protocol::number_of(*option, 1, 1));
      change.set_administrator(true);
    } else if (option->name == "rate") {
      WALRUS_ASSIGN(const std::uint64_t rate,
                    protocol::number_of(*option, 0, std::numeric_limits<std::uint64_t>::max()));
      change.set_bytes_per_second(rate);
    } else {
      return protocol::unknown_word(option->name);
    }
  }
  return change;
}

Result<std::vector<Acl>> parse_acls(std::string_view user, std::string_view text) {
  Acl acl{.user = user_named(user)};
  std::string_view word = protocol::take_word(text);
  for (; word.starts_with("deny=") || word.starts_with("host="); word = protocol::take_word(text)) {
    const std::string_view value = word.substr(5);
    if (word.starts_with("host=") && !value.empty()) {
      acl.host = value;
    } else if (word == "deny=1" || word == "deny=0") {
      acl.deny = word == "deny=1";
    } else {
      return protocol::unknown_word(word);
    }
  }
  const std::string_view resource = protocol::take_word(text);
  if (resource.empty()) {
    return fail(ErrorCode::kIncomplete, "what may the user do, and with what? For example: read,write topic=logs");
  }
  if (!protocol::take_word(text).empty()) return fail(ErrorCode::kInvalidArgument, "one resource at a time");
  WALRUS_TRY(parse_resource(resource, acl));
  std::vector<Acl> acls;
  for (std::string_view rest = word; !rest.empty();) {
    const std::string_view operation = protocol::take_until(rest, ',');
    WALRUS_ASSIGN(acl.operation, api::parse_operation(operation));
    if (std::ranges::find(acls, acl) == acls.end()) acls.push_back(acl);
  }
  return acls;
}

TextFlow execute_user_request(const admin::Call& call, const protocol::Request& request) {
  switch (request.verb) {
    case Verb::kSetUser: {
      auto user = parse_user_change(request.name, request.payload);
      if (!user) co_return reject(call, user.error());
      co_return plain_ok(co_await admin::set_user(call, *std::move(user)));
    }
    case Verb::kDelUser:
      co_return plain_ok(co_await admin::delete_user(call, std::string(request.name)));
    case Verb::kGrant:
    case Verb::kRevoke:
      co_return co_await change_acls(call, request);
    default:
      break;
  }
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await admin::current_view(call, access::Action::kDescribeCluster));
  if (request.verb != Verb::kUsers) co_return api::json_text(api::acls_json(*view));
  const bool requires_login = call.authorizer != nullptr && call.authorizer->requires_login();
  co_return api::json_text(api::users_json(view->access(), requires_login));
}

}  // namespace walrus::text
