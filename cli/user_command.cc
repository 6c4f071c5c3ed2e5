#include "cli/user_command.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "base/limits.h"
#include "cli/changes.h"
#include "cli/console.h"
#include "cli/listed_acls.h"
#include "cli/one_off.h"
#include "cli/password.h"
#include "cli/table.h"
#include "client/answer.h"
#include "protocol/name_word.h"
#include "security/base64.h"
#include "security/scram.h"

namespace walrus::cli {
namespace {

using Json = nlohmann::json;

/// The SCRAM credentials that the server stores. The password itself never leaves this program.
std::string credentials_of(const std::string& password) {
  std::string words;
  for (const security::ScramHash hash : security::kScramHashes) {
    const security::ScramCredential made = security::new_credential(hash, password);
    words += fmt::format(" scram-sha-{}={}:{}:{}:{}", hash == security::ScramHash::kSha256 ? 256 : 512, made.iterations,
                         security::to_base64(made.salt), security::to_base64(made.stored_key),
                         security::to_base64(made.server_key));
  }
  return words;
}

ExitStatus execute(client::Connection& connection, const std::string& request, const Change& change, bool as_json) {
  const auto done = ask(connection, request);
  return done ? print_change(change, as_json, "OK") : report(done.error(), RequestKind::kOther, {});
}

std::string rate_of(client::Connection& connection, const std::string& name) {
  const OrderedJson listed = ask_json(connection, "USERS").value_or(OrderedJson::object());
  for (const OrderedJson& user : listed.value("users", OrderedJson::array())) {
    if (user.at("user") == name) return cell_of(user, "bytes_per_second");
  }
  return "unknown";
}

ExitStatus list_users(client::Connection& connection, bool as_json) {
  const auto reply = ask(connection, "USERS");
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json json = Json::parse(*reply, nullptr, false);
  if (as_json || !json.is_object()) return print_text(*reply + "\n");
  std::vector<TableRow> rows{{"USER", "ADMINISTRATOR", "BYTES PER SECOND"}};
  for (const Json& user : json.value("users", Json::array())) {
    const auto rate = user.value("bytes_per_second", std::uint64_t{0});
    rows.push_back({user.value("user", std::string()), user.value("administrator", false) ? "yes" : "no",
                    rate == 0 ? "no limit" : fmt::format("{}", rate)});
  }
  if (json.value("open_to_all", false)) {
    print_error("clients without a login have ACLs, too; to take them away: walrus-cli acl remove ANONYMOUS");
    print_error("an ALLOW for the user * also applies to them; walrus-cli acl list shows whether there is one");
  }
  return print_text(table_text(rows));
}

/// A certificate that has used these ACLs loses them to the new user.
void note_existing_acls(client::Connection& connection, const std::string& name) {
  const ListedAcls acls = parse_listed_acls(ask(connection, "RIGHTS").value_or("")).value_or(ListedAcls());
  if (std::ranges::none_of(acls, [&name](const ListedAcl& acl) { return acl.user == name && !acl.deny; })) return;
  print_error(
      fmt::format("ACLs for {} exist already. While a user with a password has that name, they allow no "
                  "certificate anything",
                  printable(name)));
}

}  // namespace

void note_unknown_users(client::Connection& connection, std::set<std::string> names) {
  std::erase_if(names, [](const std::string& name) {
    const std::string meant = typed_user(name);
    // A colon or an equals sign marks a token's user or group, or a certificate's subject.
    return meant == "*" || meant == "ANONYMOUS" || meant.find_first_of(":=") != std::string::npos;
  });
  if (names.empty()) return;
  const auto listed = ask_json(connection, "USERS");
  if (!listed || !listed->contains("users")) return;
  std::set<std::string> users;
  for (const OrderedJson& user : listed->at("users")) users.insert(cell_of(user, "user"));
  for (const std::string& name : names) {
    if (users.contains(name) || users.contains(typed_user(name))) continue;
    print_error(
        fmt::format("`user list` has no user {}. Check the spelling, unless a certificate or token has that "
                    "name. A common name stands for every certificate with it, and a subject for one",
                    printable(typed_user(name))));
  }
}

ExitStatus run_user(client::Connection& connection, const UserCommandOptions& options) {
  using Action = UserCommandOptions::Action;
  if (options.action == Action::kList) return list_users(connection, options.json);
  if (options.action == Action::kDelete) {
    return execute(connection, "DELUSER " + protocol::name_word(options.user),
                   {Change::Kind::kDeleted, "user " + options.user}, options.json);
  }
  Change change{options.action == Action::kAdd ? Change::Kind::kCreated : Change::Kind::kChanged,
                "user " + options.user};
  if (options.action == Action::kPassword) change.values = {{"password", "the old one", "the new one"}};
  if (options.action == Action::kRate) {
    change.values = differences({{"bytes_per_second", rate_of(connection, options.user)}},
                                {{"bytes_per_second", std::to_string(*options.rate)}});
  }
  if (options.action == Action::kAdd && !options.administrator) note_existing_acls(connection, options.user);
  std::string request =
      fmt::format("SETUSER {} new={}", protocol::name_word(options.user), options.action == Action::kAdd ? 1 : 0);
  if (options.administrator) request += " admin=1";
  if (options.rate) request += fmt::format(" rate={}", *options.rate);
  if (options.action != Action::kRate) {
    const auto password = new_password(options.user);
    if (!password) return report(password.error(), RequestKind::kOther, {});
    request += credentials_of(*password);
  }
  return execute(connection, request, change, options.json);
}

}  // namespace walrus::cli
