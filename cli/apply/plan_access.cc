// The steps for ACLs and quotas (plan.h).
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/ip_address.h"
#include "cli/apply/plan.h"
#include "cli/console.h"
#include "cli/transformed.h"
#include "client/answer.h"
#include "protocol/name_word.h"
#include "protocol/refusal_texts.h"

namespace walrus::cli {
namespace {

/// False if nothing was left to change.
client::Result<bool> send_acl_change(client::Connection& connection, const std::string& request, bool adds) {
  const auto reply = connection.call(request);
  if (!reply) return std::unexpected(reply.error());
  if (reply->kind != client::Reply::Kind::kError) return reply->kind == client::Reply::Kind::kOk;
  const client::Error error = client::server_error(*reply);
  if (!adds && is_not_found(error)) return false;
  return std::unexpected(error);
}

/// With GRANT and REVOKE, and with future_user only for a node that asks for it. So no revocation has to wait for a
/// rolling upgrade.
Step acl_step(const ListedAcl& acl, bool adds, bool future_user) {
  const std::string head = fmt::format("{} {}", adds ? "GRANT" : "REVOKE", protocol::name_word(exact_user(acl.user)));
  std::string rest = fmt::format("{}{} {} {}", acl.deny ? " deny=1" : "", acl.host == "*" ? "" : " host=" + acl.host,
                                 acl.operation, acl.resource);
  if (!acl.name.empty()) rest += (acl.prefixed ? "s=" : "=") + protocol::name_word(acl.name);
  const auto sender = [&](const std::string& start) {
    return [start, rest, adds, future_user](client::Connection& connection) {
      client::Result<bool> done = send_acl_change(connection, start + rest, adds);
      if (done || !future_user || !done.error().text.ends_with(protocol::kOrFutureUser)) return done;
      return send_acl_change(connection, start + " future_user=1" + rest, adds);
    };
  };
  return {.part = adds == acl.deny ? Step::Part::kRevocations : Step::Part::kGrants,
          .change = {adds ? Change::Kind::kCreated : Change::Kind::kDeleted, acl.text()},
          .run = sender(head),
          .check = sender("PREVIEW " + head),
          .acl = acl};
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
    print_error(printable(fmt::format("the absent {} still applies, through the {}", acl.text(), all.text())));
  }
}

/// Those that the file does not mention. dump leaves out the ACLs that keep a cluster open, so only an entry with
/// absent removes them.
std::set<ListedAcl> pruned_acls(std::set<ListedAcl> acls, const std::set<ListedAcl>& wanted,
                                const std::set<ListedAcl>& unwanted, const Applier& applier) {
  std::erase_if(acls, [&](const ListedAcl& acl) {
    return wanted.contains(acl) || unwanted.contains(acl) || applier.is_named_by(acl);
  });
  if (std::erase_if(acls, [](const ListedAcl& acl) { return acl.opens_cluster(); }) > 0) {
    print_error("--prune spares the ACLs that allow everything without a login; absent = true removes them");
  }
  return acls;
}

}  // namespace

std::vector<Step> plan_acls(const ClusterFile& file, const PlanOptions& options, const ListedAcls& present,
                            const Applier& applier) {
  const std::set<ListedAcl> existing(present.begin(), present.end());
  std::set<ListedAcl> wanted;
  std::set<ListedAcl> for_future_users;
  for (const ClusterFile::Acl& entry : file.acls) {
    if (!entry.absent) wanted.insert(entry.acl);
    if (entry.future_user) for_future_users.insert(entry.acl);
  }
  std::set<ListedAcl> unwanted = unwanted_acls(file, wanted);
  std::set<ListedAcl> pruned;
  if (options.pruned.contains("acls")) pruned = pruned_acls(existing, wanted, unwanted, applier);
  unwanted.insert(pruned.begin(), pruned.end());
  if (options.parts.contains(Step::Part::kRevocations)) note_covered(unwanted, existing);
  std::vector<Step> steps;
  for (const bool adds : {true, false}) {
    for (const ListedAcl& acl : adds ? wanted : unwanted) {
      Step step = acl_step(acl, adds, for_future_users.contains(acl));
      const bool revokes = step.part == Step::Part::kRevocations;
      const bool is_done = existing.contains(acl) == adds;
      if (std::string mistake = mistake_in_acl(acl); !mistake.empty()) {
        step.mistake = std::move(mistake);
      } else if (!revokes && wanted.contains(acl) && unwanted.contains(acl)) {
        step.mistake = "left out, since the file has it both with and without absent";
      } else if (is_done && (adds || !revokes)) {
        continue;
      }
      // The node knows other spellings of a certificate's subject.
      step.is_listed = !is_done || !step.mistake.empty();
      step.is_pruned = pruned.contains(acl);
      if (options.parts.contains(step.part)) steps.push_back(std::move(step));
    }
  }
  return steps;
}

void check_own_rights(std::vector<Step>& steps, OwnRights rights) {
  const auto held = [&rights](std::vector<Right> some) {
    std::erase_if(some, [&rights](const Right& right) { return !rights.has(right); });
    return some;
  };
  // Without these, the user could neither finish nor undo what the file does.
  const std::vector<Right> vital = held({{"alter"}, {"describe"}});
  // The node refuses a step whose right the user lacks anyway, and says so better.
  for (Step& step : steps) step.needs = held(std::move(step.needs));
  for (Step& step : steps) {
    if (!step.mistake.empty() || !step.is_listed) continue;
    if (held(step.needs).size() < step.needs.size()) {
      step.mistake = "left out, since the file takes the right to it from the user who applies it";
    }
    if (step.part != Step::Part::kRevocations || !step.acl) continue;
    rights.set(*step.acl, step.acl->deny);
    if (held(vital).size() == vital.size()) continue;
    rights.set(*step.acl, !step.acl->deny);
    step.mistake = "left out, since it would lock out the user who applies the file";
  }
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
    const bool is_pruned = !wanted.contains(entity);
    Change change = quota_change(entity, before, wanted[entity]);
    Quota quota{.entity = entity};
    for (const Change::Value& value : change.values) quota.rates[value.name] = value.after;
    if (quota.rates.empty()) continue;
    const auto writer = [&quota](bool dry_run) {
      return [quota, dry_run](client::Connection& to) {
        return transformed(write_quota(to, quota, dry_run), [] { return true; });
      };
    };
    steps.push_back({.part = Step::Part::kQuotas,
                     .change = std::move(change),
                     .run = writer(false),
                     .check = writer(true),
                     .is_pruned = is_pruned,
                     .needs = {{"alter_configs"}}});
  }
  return steps;
}

}  // namespace walrus::cli
