// walrus-cli apply (commands.h): shows the differences, asks, and runs the steps. One that fails stops only those that
// would be unsafe without it.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <iterator>
#include <map>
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

client::Result<std::vector<Step>> plan_all(client::Connection& connection, const ClusterFile& file,
                                           const ApplyOptions& options, const client::Security& login) {
  PlanOptions plan{.pruned = {options.prune.begin(), options.prune.end()}, .password_user = login.user};
  for (std::size_t part = 0; part < std::size(kApplyParts); ++part) {
    if (options.only.empty() || std::ranges::count(options.only, kApplyParts[part]) > 0) {
      plan.parts.insert(static_cast<Step::Part>(part));
    }
  }
  std::multimap<Step::Part, Step> by_part;
  for (const auto plan_part : {plan_acls, plan_topics, plan_quotas}) {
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
  return steps;
}

client::Result<bool> run_step(client::Connection& connection, const Step& step) {
  for (const auto deadline = std::chrono::steady_clock::now() + kStepTime;; std::this_thread::sleep_for(kStepPause)) {
    client::Result<bool> done = step.run(connection);
    const bool may_pass =
        !done && (done.error().may_retry() || done.error().kind == client::ErrorKind::kOutcomeUnknown);
    if (!may_pass || std::chrono::steady_clock::now() > deadline) return done;
  }
}

/// A step that fails gets its cause as its mistake.
void run_steps(client::Connection& connection, std::vector<Step>& steps) {
  std::set<Step::Part> failed;
  for (Step& step : steps) {
    if (step.part == Step::Part::kGrants && failed.contains(Step::Part::kRevocations)) {
      step.mistake = "left out, since a revocation has failed";
    }
    if (step.part == Step::Part::kDefaults && failed.contains(Step::Part::kTopics)) {
      step.mistake = "left out, since a topic has failed";
    }
    if (step.mistake.empty()) {
      const client::Result<bool> changed = run_step(connection, step);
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
  const bool is_empty = file->topics.empty() && file->acls.empty() && file->quotas.empty() && file->defaults.empty();
  if (is_empty && !options.prune.empty()) {
    return report(ExitStatus::kUsage, source + " lists nothing, so --prune would delete everything");
  }
  auto steps = plan_all(connection, *file, options, login);
  if (!steps) return report(steps.error(), RequestKind::kOther, {});
  std::string diff;
  std::string losses;
  for (const Step& step : *steps) {
    if (step.is_listed) {
      diff += change_text(step.change, true) +
              (step.mistake.empty() ? "" : printable("  will fail: " + step.mistake + "\n"));
    }
    losses += step.losses;
  }
  const bool asks = !options.dry_run && !options.yes && !diff.empty() && is_interactive();
  if (!options.json) print_text(diff + losses);
  if (options.json && (asks || !losses.empty())) print_stderr("{}{}", diff, losses);
  if (asks && !agrees_to(connection, "Apply this")) return report(ExitStatus::kRefused, "nothing was changed");
  if (!options.dry_run && !options.yes && !asks && !losses.empty()) {
    return report(ExitStatus::kRefused, "nothing was changed, since this deletes records: say --yes when it is meant");
  }
  if (!options.dry_run) run_steps(connection, *steps);
  return print_outcome(*steps, options);
}

}  // namespace walrus::cli
