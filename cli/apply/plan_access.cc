// The steps for ACLs and quotas (plan.h).
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/ip_address.h"
#include "cli/apply/plan.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/transformed.h"
#include "client/answer.h"
#include "protocol/name_word.h"

namespace walrus::cli {
namespace {

/// With GRANT and REVOKE, which nodes of version 0.3 know, too: no revocation has to wait for a rolling upgrade.
Step acl_step(const ListedAcl& acl, bool adds) {
  std::string request =
      fmt::format("{} {}{}{} {} {}", adds ? "GRANT" : "REVOKE",
                  protocol::name_word(acl.user.starts_with("User:") ? "User:" + acl.user : acl.user),
                  acl.deny ? " deny=1" : "", acl.host == "*" ? "" : " host=" + acl.host, acl.operation, acl.resource);
  if (!acl.name.empty()) request += (acl.prefixed ? "s=" : "=") + protocol::name_word(acl.name);
  return {.part = adds == acl.deny ? Step::Part::kRevocations : Step::Part::kGrants,
          .change = {adds ? Change::Kind::kCreated : Change::Kind::kDeleted, acl.text()},
          .run = [request, adds](client::Connection& connection) -> client::Result<bool> {
            const auto reply = connection.call(request);
            if (!reply) return std::unexpected(reply.error());
            if (reply->kind != client::Reply::Kind::kError) return reply->kind == client::Reply::Kind::kOk;
            const client::Error error = client::server_error(*reply);
            if (!adds && is_not_found(error)) return false;
            return std::unexpected(error);
          }};
}

/// These are no errors of the file, so that they stop no other revocation.
std::string mistake_in_acl(const ListedAcl& acl) {
  if (std::ranges::count(kOperations, acl.operation) == 0) {
    return fmt::format("invalid argument: the operation '{}' is none of {}", acl.operation,
                       fmt::join(kOperations, ", "));
  }
  if (acl.host != "*" && !canonical_address(acl.host)) {
    return fmt::format("invalid argument: the host '{}' is no IP address", acl.host);
  }
  return {};
}

/// Only the node knows the user of a certificate or a token.
client::Result<std::string> own_user(client::Connection& connection, const std::string& password_user) {
  if (!password_user.empty()) return password_user;
  return transformed(call_api(connection, "GET", "/v1/login"),
                     [](const OrderedJson& login) { return login.value("user", std::string()); });
}

/// Without these ACLs, the user could neither finish nor undo what the file does.
bool locks_out(const ListedAcl& acl, const std::string& user) {
  const bool is_needed = acl.operation == "all" || acl.operation == "alter" || acl.operation == "describe";
  return is_needed && acl.resource == "cluster" && acl.host == "*" &&
         (acl.user == user || (acl.user == "*" && acl.deny));
}

/// An absent "all" stands also for each operation that no entry asks for.
std::set<ListedAcl> unwanted_acls(const ClusterFile& file, const std::set<ListedAcl>& wanted) {
  std::set<ListedAcl> unwanted;
  for (ClusterFile::Acl entry : file.acls) {
    if (!entry.absent) continue;
    unwanted.insert(entry.acl);
    if (entry.acl.operation != "all") continue;
    for (const std::string_view operation : kOperations) {
      entry.acl.operation = operation;
      if (!wanted.contains(entry.acl)) unwanted.insert(entry.acl);
    }
  }
  return unwanted;
}

/// Taking one operation away changes nothing while the user has "all".
void note_covered(const std::set<ListedAcl>& unwanted, const std::set<ListedAcl>& present) {
  for (const ListedAcl& acl : unwanted) {
    ListedAcl all = acl;
    all.operation = "all";
    if (!present.contains(all) || unwanted.contains(all)) continue;
    print_error(fmt::format("the absent {} still applies, through the {}", acl.text(), all.text()));
  }
}

}  // namespace

client::Result<std::vector<Step>> plan_acls(client::Connection& connection, const ClusterFile& file,
                                            const PlanOptions& options) {
  std::vector<Step> steps;
  const bool prunes = options.pruned.contains("acls");
  const bool is_asked = options.parts.contains(Step::Part::kRevocations) || options.parts.contains(Step::Part::kGrants);
  if (!is_asked || (file.acls.empty() && !prunes)) return steps;
  const auto login = own_user(connection, options.password_user);
  const auto reply = login ? ask(connection, "RIGHTS") : std::unexpected(login.error());
  if (!reply) return std::unexpected(reply.error());
  const std::string& user = *login;
  const auto listed = parse_listed_acls(*reply);
  if (!listed) {
    return std::unexpected(
        client::Error{.kind = client::ErrorKind::kProtocol, .text = "the reply has no list of ACLs"});
  }
  const std::set<ListedAcl> present(listed->begin(), listed->end());
  std::set<ListedAcl> wanted;
  for (const ClusterFile::Acl& entry : file.acls) {
    if (!entry.absent) wanted.insert(entry.acl);
  }
  std::set<ListedAcl> unwanted = unwanted_acls(file, wanted);
  for (const ListedAcl& acl : present) {
    if (prunes && !wanted.contains(acl) && acl.user != user) unwanted.insert(acl);
  }
  if (options.parts.contains(Step::Part::kRevocations)) note_covered(unwanted, present);
  for (const bool adds : {true, false}) {
    for (const ListedAcl& acl : adds ? wanted : unwanted) {
      Step step = acl_step(acl, adds);
      const bool revokes = step.part == Step::Part::kRevocations;
      const bool is_done = present.contains(acl) == adds;
      if (std::string mistake = mistake_in_acl(acl); !mistake.empty()) {
        step.mistake = std::move(mistake);
      } else if (!revokes && wanted.contains(acl) && unwanted.contains(acl)) {
        step.mistake = "left out, since the file has it both with and without absent";
      } else if (is_done && (adds || !revokes || locks_out(acl, user))) {
        continue;
      } else if (revokes && locks_out(acl, user)) {
        step.mistake = "left out, since it would lock out the user who applies the file";
      }
      // The node knows other spellings of a certificate's subject.
      step.is_listed = !is_done || !step.mistake.empty();
      if (options.parts.contains(step.part)) steps.push_back(std::move(step));
    }
  }
  return steps;
}

client::Result<std::vector<Step>> plan_quotas(client::Connection& connection, const ClusterFile& file,
                                              const PlanOptions& options) {
  std::vector<Step> steps;
  const bool prunes = options.pruned.contains("quotas");
  if (!options.parts.contains(Step::Part::kQuotas) || (file.quotas.empty() && !prunes)) return steps;
  auto present = read_quotas(connection);
  if (!present) return std::unexpected(present.error());
  QuotaRatesByEntity wanted = prunes ? QuotaRatesByEntity() : *present;
  for (const auto& [quota, absent] : file.quotas) {
    Values& rates = wanted[quota.entity];
    for (const auto& [name, rate] : quota.rates) rates[name] = rate;
    std::erase_if(rates, [absent](const auto& rate) { return absent || rate.second.empty(); });
    present->try_emplace(quota.entity);
  }
  for (const auto& [entity, before] : *present) {
    Change change = quota_change(entity, before, wanted[entity]);
    Quota quota{.entity = entity};
    for (const Change::Value& value : change.values) quota.rates[value.name] = value.after;
    if (quota.rates.empty()) continue;
    steps.push_back({.part = Step::Part::kQuotas, .change = std::move(change), .run = [quota](client::Connection& to) {
                       return transformed(write_quota(to, quota), [] { return true; });
                     }});
  }
  return steps;
}

}  // namespace walrus::cli
