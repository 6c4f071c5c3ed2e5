#include "base/problems.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/text_encoding.h"

namespace walrus {
namespace {

std::string_view state_of(ProblemKind kind, bool one) {
  if (kind == ProblemKind::kUnwritable) return "cannot be written to";
  if (kind == ProblemKind::kUnreadable) return "cannot be read in full";
  if (kind == ProblemKind::kDeadLettersHeld) return one ? "keeps dead letters" : "keep dead letters";
  if (kind == ProblemKind::kConfigsUnconfirmed) return one ? "has unconfirmed configs" : "have unconfirmed configs";
  return one ? "has a bad replica" : "have a bad replica";
}

}  // namespace

void PartitionCount::add(std::string_view name) {
  if (std::ranges::count(names, name) > 0 || (count > 0 && name == last)) return;
  ++count;
  last = name;
  if (names.size() < kMaxNames) names.emplace_back(name);
}

void PartitionCount::add(const PartitionCount& more) {
  for (const std::string& name : more.names) add(name);
  count += more.count - std::min<std::uint64_t>(more.count, more.names.size());
}

std::string Problem::full_cause() const {
  constexpr std::size_t kNamedWriters = 3;
  std::vector<std::pair<std::string, double>> heaviest(writers.begin(), writers.end());
  std::ranges::sort(heaviest, std::greater(), &std::pair<std::string, double>::second);
  std::string text = cause;
  for (std::size_t i = 0; i < std::min(heaviest.size(), kNamedWriters); ++i) {
    text += fmt::format("{} {}, {:.2f} MB/s", i == 0 ? ". The heaviest:" : ";", printable(heaviest[i].first),
                        heaviest[i].second / 1e6);
  }
  return text;
}

std::string Problem::text() const {
  if (partitions.count == 0) return full_cause();
  const bool one = partitions.count == 1;
  std::string text = fmt::format("{} {} {}", partitions.count, one ? "partition" : "partitions", state_of(kind, one));
  if (!partitions.names.empty()) {
    const bool has_all = partitions.names.size() >= partitions.count;
    text += fmt::format(" ({}{})", fmt::join(partitions.names, ", "), has_all ? "" : ", and others");
  }
  return text + ": " + cause;
}

Problem& Problems::entry_for(ProblemKind kind, std::string_view cause, std::string_view advice) {
  std::size_t causes = 0;
  for (Problem& known : list_) {
    if (known.kind != kind) continue;
    if (known.cause == cause || kind == ProblemKind::kOverloaded) return known;
    if (++causes < kMaxCausesOfKind) continue;
    // The advice for one cause may destroy data if it is followed for another.
    known.cause = "further causes, which the log of the node tells";
    known.advice = "Look up each partition there: the offsets in other advice do not apply to it.";
    return known;
  }
  return list_.emplace_back(Problem{kind, std::string(cause), std::string(advice)});
}

void Problems::add(const Problem& problem) {
  Problem& entry = entry_for(problem.kind, problem.cause, problem.advice);
  if (problem.fullness > entry.fullness) {
    entry.cause = problem.cause;
    entry.advice = problem.advice;
    entry.fullness = problem.fullness;
  }
  entry.partitions.add(problem.partitions);
  if (problem.kind == ProblemKind::kOverloaded) add_writers(problem.writers);
}

void Problems::add_writers(const std::map<std::string, double>& writers) {
  for (const auto& [name, rate] : writers) writers_[name] += rate;
  const auto overload = std::ranges::find(list_, ProblemKind::kOverloaded, &Problem::kind);
  if (overload == list_.end()) return;
  for (const auto& [name, rate] : std::exchange(writers_, {})) overload->writers[name] += rate;
}

void Problems::add(const Problems& more) {
  for (const Problem& problem : more.list_) add(problem);
  add_writers(more.writers_);
}

void Problems::add(ProblemKind kind, std::string_view partition, std::string_view cause, std::string_view advice) {
  entry_for(kind, cause, advice).partitions.add(partition);
}

void Problems::keep_names_if(const std::function<bool(std::string_view)>& may_see) {
  for (Problem& problem : list_) {
    std::erase_if(problem.partitions.names, [&](const std::string& name) { return !may_see(name); });
  }
}

std::uint64_t Problems::count(ProblemKind kind) const {
  PartitionCount all;
  std::uint64_t causes = 0;
  for (const Problem& problem : list_) {
    if (problem.kind != kind) continue;
    all.add(problem.partitions);
    ++causes;
  }
  return all.count > 0 ? all.count : causes;
}

}  // namespace walrus
