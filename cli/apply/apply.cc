// walrus-cli apply (commands.h): shows the differences, asks, and runs the steps. One that fails stops only those that
// would be unsafe without it.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <thread>
#include <utility>

#include "base/limits.h"
#include "base/standard_streams.h"
#include "base/text_file.h"
#include "cli/apply/commands.h"
#include "cli/apply/plan.h"
#include "cli/console.h"
#include "cli/missing_acl.h"
#include "cli/one_off.h"
#include "cli/question.h"
#include "cli/user_command.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kMaxClusterFileBytes = 16 * limits::kMiB;
constexpr auto kStepTime = std::chrono::seconds(15);
constexpr auto kStepPause = std::chrono::milliseconds(300);

Result<std::string> read_stdin_file() {
  std::string bytes(kMaxClusterFileBytes + 1, '\0');
  std::cin.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<std::size_t>(std::cin.gcount()));
  if (bytes.size() > kMaxClusterFileBytes) return fail(ErrorCode::kInvalidArgument, "stdin is longer than 16 MiB");
  return bytes;
}

/// The cluster's ACLs, and whose they are; nothing if the run has nothing to do with ACLs.
struct PresentAccess {
  Applier applier = {};
  ListedAcls acls = {};
};

client::Result<PresentAccess> read_access(client::Connection& connection, const ClusterFile& file,
                                          const PlanOptions& plan, const std::string& password_user) {
  const bool is_asked = plan.parts.contains(Step::Part::kRevocations) || plan.parts.contains(Step::Part::kGrants);
  if (!is_asked || (file.acls.empty() && !plan.pruned.contains("acls"))) return PresentAccess();
  const auto applier = read_applier(connection, password_user);
  const auto reply = applier ? ask(connection, "RIGHTS") : std::unexpected(applier.error());
  if (!reply) return std::unexpected(reply.error());
  if (auto listed = parse_listed_acls(*reply)) return PresentAccess{*applier, *std::move(listed)};
  return std::unexpected(client::Error{.kind = client::ErrorKind::kProtocol, .text = "the reply has no list of ACLs"});
}

client::Result<std::vector<Step>> plan_all(client::Connection& connection, const ClusterFile& file,
                                           const ApplyOptions& options, const client::Security& login) {
  PlanOptions plan{.pruned = {options.prune.begin(), options.prune.end()}};
  for (std::size_t part = 0; part < std::size(kApplyParts); ++part) {
    if (options.only.empty() || std::ranges::count(options.only, kApplyParts[part]) > 0) {
      plan.parts.insert(static_cast<Step::Part>(part));
    }
  }
  const auto access = read_access(connection, file, plan, login.user);
  if (!access) return std::unexpected(access.error());
  std::multimap<Step::Part, Step> by_part;
  for (const Step& step : plan_acls(file, plan, access->acls, access->applier)) by_part.emplace(step.part, step);
  for (const auto plan_part : {plan_topics, plan_quotas}) {
    auto more = plan_part(connection, file, plan);
    if (!more) return more;
    for (const Step& step : *more) by_part.emplace(step.part, step);
  }
  std::vector<Step> steps;
  for (auto& [part, step] : by_part) {
    // The Helm chart waits for the upgrade of a node that replies so.
    if (step.mistake.starts_with("unknown command")) step.mistake += ": this needs nodes of version 0.4 or later";
    steps.push_back(std::move(step));
  }
  check_own_rights(steps, OwnRights(access->applier, access->acls));
  return steps;
}

/// The part of the file that lists nothing although it is pruned, if that would delete something. It is more likely the
/// wrong file than the wish to have none.
std::string_view missing_part(const ClusterFile& file, const std::vector<Step>& steps) {
  const auto lists_none = [](const auto& entries) {
    return std::ranges::all_of(entries, [](const auto& entry) { return entry.absent; });
  };
  for (const Step& step : steps) {
    if (!step.is_pruned) continue;
    if (step.acl && lists_none(file.acls)) return "acls";
    if (step.part == Step::Part::kTopics && lists_none(file.topics)) return "topics";
    if (step.part == Step::Part::kQuotas && lists_none(file.quotas)) return "quotas";
  }
  return {};
}

/// A node that accepts certificates cannot tell a misspelt name from that of a certificate.
void note_unknown_denied(client::Connection& connection, const ClusterFile& file, const std::vector<Step>& steps) {
  std::set<std::string> names;
  for (const Step& step : steps) {
    const bool is_added = step.change.kind == Change::Kind::kCreated && step.mistake.empty();
    if (is_added && step.acl && step.acl->deny) names.insert(step.acl->user);
  }
  for (const ClusterFile::Acl& entry : file.acls) {
    if (entry.future_user) names.erase(entry.acl.user);
  }
  note_unknown_users(connection, std::move(names));
}

client::Result<bool> run_step(client::Connection& connection, const Step& step, bool dry_run) {
  if (dry_run && !step.check) return false;
  for (const auto deadline = std::chrono::steady_clock::now() + kStepTime;; std::this_thread::sleep_for(kStepPause)) {
    client::Result<bool> done = dry_run ? step.check(connection) : step.run(connection);
    const bool may_pass =
        !done && (done.error().may_retry() || done.error().kind == client::ErrorKind::kOutcomeUnknown);
    if (!may_pass || std::chrono::steady_clock::now() > deadline) return done;
  }
}

/// A step that fails gets its cause as its mistake. A dry run takes the same course, with checks in place of changes.
void run_steps(client::Connection& connection, std::vector<Step>& steps, bool dry_run) {
  std::set<Step::Part> failed;
  for (Step& step : steps) {
    if (step.part == Step::Part::kGrants && failed.contains(Step::Part::kRevocations)) {
      step.mistake = "left out, since a revocation has failed";
    }
    if (step.part == Step::Part::kDefaults && failed.contains(Step::Part::kTopics)) {
      step.mistake = "left out, since a topic has failed";
    }
    if (step.mistake.empty()) {
      const client::Result<bool> changed = run_step(connection, step, dry_run);
      if (!changed) step.mistake = changed.error().text;
      step.is_listed = step.is_listed || changed.value_or(true);
    }
    if (!step.mistake.empty()) failed.insert(step.part);
  }
}

ExitStatus print_outcome(const std::vector<Step>& steps, const ApplyOptions& options) {
  OrderedJson changes = OrderedJson::array();
  std::size_t failures = 0;
  for (const Step& step : steps) {
    if (!step.is_listed) continue;
    OrderedJson& json = changes.emplace_back(change_json(step.change));
    json["outcome"] = !step.mistake.empty() ? "failed" : options.dry_run ? "planned" : "done";
    if (!step.losses.empty()) json["deletes_records"] = true;
    if (step.mistake.empty()) continue;
    json["error"] = step.mistake;
    ++failures;
    print_error(printable(fmt::format("{}: {}", step.change.subject, step.mistake)));
    if (const std::string advice = missing_acl_advice(step.mistake); !advice.empty()) print_error(advice);
  }
  const ExitStatus printed =
      options.json      ? print_json({{"changes", changes}})
      : changes.empty() ? print_reply("nothing was changed: the cluster is as the file says")
      : options.dry_run ? print_reply(fmt::format("This was a dry run. Changes: {}. Would fail: {}.",
                                                  changes.size() - failures, failures))
                        : print_reply(fmt::format("Applied: {}. Failed: {}.", changes.size() - failures, failures));
  return failures > 0 ? ExitStatus::kRefused : printed;
}

}  // namespace

ExitStatus run_apply(client::Connection& connection, const ApplyOptions& options, const client::Security& login) {
  const Result<std::string> bytes =
      options.file == "-" ? read_stdin_file() : read_text_file(options.file, kMaxClusterFileBytes);
  if (!bytes) return report(ExitStatus::kUsage, bytes.error().detail);
  const Result<ClusterFile> file = parse_cluster_file(*bytes);
  const std::string source = options.file == "-" ? "stdin" : options.file;
  if (!file) return report(ExitStatus::kUsage, fmt::format("{}: {}", source, file.error().detail));
  auto steps = plan_all(connection, *file, options, login);
  if (!steps) return report(steps.error(), RequestKind::kOther, {});
  if (const std::string_view part = missing_part(*file, *steps); !part.empty()) {
    return report(ExitStatus::kUsage, fmt::format("nothing was changed: {0} lists no {1}, so --prune {1} would delete "
                                                  "everything. To delete the last ones, list them with absent = true",
                                                  source, part));
  }
  if (options.dry_run) run_steps(connection, *steps, true);
  std::string diff;
  std::string losses;
  for (const Step& step : *steps) {
    if (step.is_listed) {
      diff += change_text(step.change, true) +
              (step.mistake.empty() ? "" : "  will fail: " + printable(step.mistake) + "\n");
    }
    losses += step.losses;
  }
  const bool asks = !options.dry_run && !options.yes && !diff.empty() && is_interactive();
  if (!options.json) print_text(diff + losses);
  if (options.json && (asks || !losses.empty())) print_stderr("{}{}", diff, losses);
  if (asks && !agrees_to(connection, "Apply this")) return report(ExitStatus::kRefused, "nothing was changed");
  const bool lacks_consent = !options.yes && !is_interactive() && !losses.empty();
  if (lacks_consent && !options.dry_run) {
    return report(ExitStatus::kRefused, "nothing was changed, since this deletes records: say --yes when it is meant");
  }
  if (!options.dry_run) run_steps(connection, *steps, false);
  note_unknown_denied(connection, *file, *steps);
  const ExitStatus outcome = print_outcome(*steps, options);
  if (!lacks_consent) return outcome;
  return report(ExitStatus::kRefused,
                "the real run would fail, since this deletes records: say --yes when it is meant");
}

}  // namespace walrus::cli
