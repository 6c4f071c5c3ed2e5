// walrus-sim: simulated clusters under faults, one seed after the other. Prints what was done, and for a failing seed
// the violation, the commit, the faults that cause it, and how to repeat it. Exits with 1 when a seed fails.

#include <CLI/CLI.hpp>
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <fstream>
#include <utility>

#include "base/code_probe.h"
#include "base/crash_report.h"
#include "base/log.h"
#include "base/planted_bug.h"
#include "commit.h"
#include "tests/sim/chaos.h"
#include "tests/sim/hunt.h"
#include "tests/sim/scenarios.h"
#include "tests/sim/shrink.h"
#include "tests/sim/workloads/workload.h"

namespace {

using walrus::sim::ChaosOptions;

long long seconds_of(walrus::io::Duration duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration).count();
}

/// The violation without its details. A shortened list of faults must cause the same kind of violation, not just any.
std::string kind_of(const std::string& wrong) { return wrong.substr(0, wrong.find(':')); }

void tell_red(const ChaosOptions& options, const std::string& wrong, std::size_t shrink_runs) {
  fmt::print("seed {} is red at commit {}: {}\n", options.seed, WALRUS_COMMIT, wrong);
  std::fflush(stdout);  // shrinking can take minutes
  const auto all = walrus::sim::faults_of(options);
  const auto needed = walrus::sim::shrink(all, shrink_runs, [&](const auto& faults) {
    ChaosOptions shorter = options;
    shorter.faults = faults;
    shorter.verbose = false;
    shorter.trace = nullptr;
    return kind_of(walrus::sim::run_chaos(shorter).wrong) == kind_of(wrong);
  });
  fmt::print("  of {} faults it takes these {}, on {} nodes:\n", all.size(), needed.size(),
             walrus::sim::nodes_of(options));
  for (const auto& fault : needed) fmt::print("    {}\n", walrus::sim::describe(fault));
  std::vector<std::string_view> workloads;
  for (const auto* kind : walrus::sim::workloads_of(options)) workloads.push_back(kind->name);
  fmt::print("  repeat: walrus-sim --seed {} --nodes {} --time {} --workloads {} --verbose\n", options.seed,
             options.nodes, seconds_of(options.duration), fmt::join(workloads, ","));
  std::fflush(stdout);
}

struct Told {
  std::uint64_t seeds = 1;
  std::size_t shrink_runs = 40;
  bool twice = false;
  std::string scenario;
  std::string bug = "none";
  std::string hunted;
  std::string trace;
  std::string probes;
};

/// Writes a line to stderr now and then during a long run.
class Progress {
 public:
  Progress(std::uint64_t first_seed, std::uint64_t seeds) : first_seed_(first_seed), seeds_(seeds) {}

  double minutes() const { return std::chrono::duration<double, std::ratio<60>>(Clock::now() - started_).count(); }
  void show(std::uint64_t done, std::uint64_t red) {
    if (done == seeds_ || Clock::now() - shown_ < kInterval) return;
    shown_ = Clock::now();
    const double left = minutes() * static_cast<double>(seeds_ - done) / static_cast<double>(done);
    fmt::print(stderr, "    seeds {} to {}: {} done, {} red, about {:.0f} min left\n", first_seed_,
               first_seed_ + seeds_ - 1, done, red, std::ceil(left));
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kInterval{15};

  const std::uint64_t first_seed_;
  const std::uint64_t seeds_;
  const Clock::time_point started_ = Clock::now();
  Clock::time_point shown_ = started_;
};

/// Runs the seed again. The second run finds other addresses and other leftovers in the heap, on which nothing may
/// depend.
bool repeats_exactly(ChaosOptions options, const walrus::sim::ChaosReport& first) {
  std::string trace;
  const std::string& first_trace = *std::exchange(options.trace, &trace);
  if (walrus::sim::run_chaos(options).fingerprint == first.fingerprint && trace == first_trace) return true;
  const auto same = static_cast<std::size_t>(std::ranges::mismatch(first_trace, trace).in1 - first_trace.begin());
  const std::size_t from = same - std::min<std::size_t>(same, 400);
  fmt::print("seed {} gives two traces at commit {}:\n{}\n\nand\n\n{}\n", options.seed, WALRUS_COMMIT,
             first_trace.substr(from, 800), trace.substr(from, 800));
  std::fflush(stdout);
  return false;
}

int run(const Told& told, const ChaosOptions& base) {
  Progress progress(base.seed, told.seeds);
  std::uint64_t red = 0;
  walrus::sim::ChaosReport sum;
  for (std::uint64_t i = 0; i < told.seeds; ++i) {
    ChaosOptions options = base;
    options.seed = base.seed + i;
    std::string trace;
    if (told.twice) options.trace = &trace;
    if (!options.verbose) {  // then only a failed assertion or a crash is logged
      walrus::log::redirect([seed = options.seed](walrus::log::Level, std::string_view message) {
        fmt::print(stderr, "seed {}: {}\n", seed, message);
      });
    }
    const auto report = walrus::sim::run_chaos(options);
    sum.virtual_time += report.virtual_time;
    sum.faults += report.faults;
    sum.acknowledged += report.acknowledged;
    sum.restores += report.restores;
    sum.tasks += report.tasks;
    if (!report.wrong.empty()) tell_red(options, report.wrong, told.shrink_runs);
    if (!report.wrong.empty() || (told.twice && !repeats_exactly(options, report))) ++red;
    progress.show(i + 1, red);
  }
  fmt::print(
      "{} seeds, {} red, {} faults, {} records, {} restores, {} steps, {:.2f} virtual hours, {:.1f} seeds per minute\n",
      told.seeds, red, sum.faults, sum.acknowledged, sum.restores, sum.tasks,
      std::chrono::duration<double, std::ratio<3600>>(sum.virtual_time).count(),
      static_cast<double>(told.seeds) / progress.minutes());
  return red == 0 ? 0 : 1;
}

/// Scenarios whose name is `name` ("all": each of them), each with all seeds.
int run_scenarios(const std::string& name, std::uint64_t first, std::uint64_t seeds) {
  std::uint64_t run = 0;
  std::uint64_t red = 0;
  for (const walrus::sim::Scenario& scenario : walrus::sim::scenarios()) {
    if (name != "all" && name != scenario.name) continue;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed, ++run) {
      const std::string wrong = walrus::sim::run_scenario(scenario, seed);
      if (wrong.empty()) continue;
      ++red;
      fmt::print("{} ({}) seed {} is red at commit {}: {}\n", scenario.name, scenario.what, seed, WALRUS_COMMIT, wrong);
    }
  }
  fmt::print("{} scenario runs, {} red\n", run, red);
  return run > 0 && red == 0 ? 0 : 1;
}

int trace(ChaosOptions options, const std::string& file) {
  std::string lines;
  options.trace = &lines;
  const auto report = walrus::sim::run_chaos(options);
  std::ofstream(file, std::ios::binary) << lines << report.wrong << "\n";
  fmt::print("{} bytes of trace, {}\n", lines.size(), report.wrong.empty() ? "green" : report.wrong);
  return report.wrong.empty() ? 0 : 1;
}

int execute(const Told& told, const ChaosOptions& options) {
  if (told.bug != "none" || !told.hunted.empty()) {
    if (!walrus::sim::plant(told.bug)) {
      fmt::print(stderr, "walrus-sim: only walrus-sim-planted contains planted bugs\n");
      return 2;
    }
  }
  if (!told.hunted.empty()) return walrus::sim::hunt(told.hunted, told.seeds, options) == 0 ? 0 : 1;
  if (!told.scenario.empty()) return run_scenarios(told.scenario, options.seed, told.seeds);
  if (!told.trace.empty()) return trace(options, told.trace);
  const int status = run(told, options);
  if (!told.probes.empty()) {
    std::ofstream file(told.probes);
    for (const auto* probe = walrus::CodeProbe::first; probe != nullptr; probe = probe->next) {
      file << probe->hits << '\t' << probe->name << '\n';
    }
  }
  return status;
}

}  // namespace

int main(int argc, char** argv) {
  walrus::report_crashes();
  std::uint64_t seconds = 30;
  Told told;
  ChaosOptions options;
  const std::vector<std::string> bugs(walrus::kPlantedBugNames.begin(), walrus::kPlantedBugNames.end());
  CLI::App app("Runs whole Walrus clusters in one thread on virtual time, with faults, and checks what came of it.");
  app.add_option("--seed", options.seed, "first seed")->capture_default_str();
  app.add_option("--seeds", told.seeds, "how many seeds, one after the other")->capture_default_str();
  app.add_option("--nodes", options.nodes, "nodes of the cluster; 0: 3 to 7, by the seed")
      ->capture_default_str()
      ->check(CLI::Range(0, 7));
  app.add_option("--time", seconds, "virtual seconds of faults")->capture_default_str();
  app.add_flag("--verbose", options.verbose, "print each fault, and the log of the nodes");
  app.add_option("--scenario", told.scenario,
                 "instead of random faults the story of this name (F1 to F27), or all of them");
  app.add_option("--trace", told.trace, "one seed only; every message and fault goes to this file");
  app.add_flag("--twice", told.twice, "runs each seed twice; it is red if the two traces differ");
  std::vector<std::string> workloads = {"all"};
  std::string footer = "Workloads:";
  for (const walrus::sim::WorkloadKind& kind : walrus::sim::workload_kinds()) {
    workloads.emplace_back(kind.name);
    footer += fmt::format("\n  {:<17}{}", kind.name, kind.what);
  }
  app.footer(footer);
  app.add_option("--workloads", options.workloads, "names with commas between them, or all; default: by the seed")
      ->delimiter(',')
      ->check(CLI::IsMember(workloads).description(""));
  for (const std::string name : {"compaction", "transactions"}) {
    app.add_flag_callback("--" + name, [&options, name] { options.workloads.push_back(name); }, "adds this workload");
  }
  const auto add_groups = [&] {
    options.workloads.insert(options.workloads.end(), {"consumer-groups", "share-groups"});
  };
  app.add_flag_callback("--groups", add_groups, "adds the workloads consumer-groups and share-groups");
  app.add_option("--probes-to", told.probes, "writes to this file how often each code probe was reached");
  app.add_option("--shrink", told.shrink_runs, "runs in which to find the faults that a red seed takes")
      ->capture_default_str();
  app.add_option("--planted-bug", told.bug, "run with a bug that walrus-sim-planted contains on purpose")
      ->check(CLI::IsMember(bugs));
  app.add_option("--hunt", told.hunted, "find the planted bug of this name, or all of them, within --seeds each");
  CLI11_PARSE(app, argc, argv);
  options.duration = std::chrono::seconds(seconds);
  (void)walrus::log::configure(options.verbose ? walrus::log::Level::kInfo : walrus::log::Level::kOff, {});
  return execute(told, options);
}
