#include "backup/format/choice.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <string>
#include <vector>

#include "backup/format/restored_state.h"
#include "metadata/service/new_cluster.h"

namespace walrus::backup {
namespace {

/// Sets what a marker of an earlier version lacks. A change of the bucket keeps the cluster id and skips no Raft index.
/// A restore gives its node an incarnation that follows from the checkpoint.
io::Flow<Status> derive_origin(object_store::Bucket& bucket, TimelineListing& listing, CheckpointName last) {
  const CheckpointName first = listing.checkpoints.front();
  WALRUS_CO_ASSIGN(const auto child, co_await read_checkpoint(bucket, first));
  WALRUS_CO_ASSIGN(const auto parent, co_await read_checkpoint(bucket, last));
  bool began_after = false;
  if (child.state().cluster_id() == parent.state().cluster_id()) {
    began_after = last.version < first.version && first.version - last.version < metadata::kSkippedIndexes &&
                  last.passed_ms <= first.passed_ms;
    listing.from_partial = false;
  } else {
    WALRUS_CO_ASSIGN(const metadata::Snapshot restored, restored_state(parent, 0));
    began_after = std::ranges::any_of(child.state().nodes(), [&](const metadata::Snapshot::Node& node) {
      return node.incarnation() == restored.version() + metadata::kSkippedIndexes;
    });
    if (began_after) listing.from_partial = !last.complete;
  }
  if (began_after) listing.shared = last.version;
  co_return Status();
}

using Candidates = std::map<Timeline, std::vector<CheckpointName>>;  // each timeline's checkpoints up to at_ms

bool has_complete(const std::vector<CheckpointName>& names) {
  return std::ranges::any_of(names, &CheckpointName::complete);
}

/// Versions of Walrus without claims let two clusters write to one timeline. That shows in `passed_ms`, which never
/// falls within one history.
Result<CheckpointName> newest_of(const Catalog& catalog, const std::vector<CheckpointName>& names) {
  const Timeline timeline = names.back().timeline;
  const bool is_one_history = std::ranges::is_sorted(names, {}, &CheckpointName::passed_ms);
  // Otherwise a checkpoint before the chosen one has a later time than the one that was asked for.
  const bool are_the_oldest = catalog.at(timeline).checkpoints[names.size() - 1].version == names.back().version;
  if (is_one_history && are_the_oldest) return names.back();
  return fail(
      ErrorCode::kInvalidArgument,
      fmt::format("{} timeline {}: give --at the exact time of one checkpoint, as walrus-cli bucket list shows it",
                  is_one_history ? "a clock has gone back between the checkpoints of" : "two clusters have written to",
                  timeline_name(timeline)));
}

std::string candidates_text(const Catalog& catalog, const Candidates& candidates) {
  std::string text;
  for (const auto& [timeline, names] : candidates) {
    const TimelineListing& listing = catalog.at(timeline);
    text += fmt::format("; {} {} {}", timeline_name(timeline), names.empty() ? "only from" : "until",
                        time_text(names.empty() ? listing.checkpoints.front().time_ms : names.back().time_ms));
    if (!listing.has_marker) text += ", of unknown origin since " + marker_key(timeline) + " is missing";
    if (!listing.ancestors.empty()) {
      text += fmt::format(", begun from {}{}", listing.from_partial ? "a partial checkpoint of " : "",
                          timeline_name(listing.ancestors.back()));
    }
    if (names.empty() || names.back().complete) continue;
    const auto newest_first = std::views::reverse(names);
    const auto complete = std::ranges::find(newest_first, true, &CheckpointName::complete);
    text += complete == newest_first.end() ? ", with only partial checkpoints"
                                           : ", but complete only until " + time_text(complete->time_ms);
  }
  return text;
}

}  // namespace

io::Flow<Result<Catalog>> read_histories(object_store::Bucket& bucket) {
  WALRUS_CO_ASSIGN(Catalog catalog, co_await read_catalog(bucket));
  for (auto& [timeline, listing] : catalog) {
    if (listing.shared || listing.ancestors.empty()) continue;
    listing.shared = 0;
    const auto parent = catalog.find(listing.ancestors.back());
    if (parent == catalog.end() || parent->second.checkpoints.empty() || listing.checkpoints.empty()) continue;
    const std::vector<CheckpointName>& theirs = parent->second.checkpoints;
    listing.from_partial = !std::ranges::all_of(theirs, &CheckpointName::complete);  // unless derive_origin() knows
    const Status derived = co_await derive_origin(bucket, listing, theirs.back());
    // An unreadable checkpoint leaves the origin unproven, so the operator chooses. It must not block other timelines.
    if (!derived && derived.error().code == ErrorCode::kUnavailable) co_return fail(derived.error());
  }
  co_return catalog;
}

bool includes(const Catalog& catalog, Timeline timeline, const CheckpointName& checkpoint) {
  auto at = catalog.find(timeline);
  for (std::size_t steps = 0; steps < catalog.size() && at != catalog.end() && !at->second.ancestors.empty(); ++steps) {
    if (at->second.from_partial) break;
    const Timeline parent = at->second.ancestors.back();
    if (parent == checkpoint.timeline) return checkpoint.version <= at->second.shared.value_or(0);
    at = catalog.find(parent);
  }
  return false;
}

std::vector<CheckpointName> checkpoints_named(const Catalog& catalog, const Choice& choice) {
  std::vector<CheckpointName> named;
  for (const auto& [timeline, listing] : catalog) {
    if (choice.timeline != 0 && timeline != choice.timeline) continue;
    const auto newest_first = std::views::reverse(listing.checkpoints);
    const auto found = std::ranges::find(newest_first, choice.at_ms, &CheckpointName::time_ms);
    if (found != newest_first.end()) named.push_back(*found);
  }
  return named;
}

Result<CheckpointName> choose_checkpoint(const Catalog& catalog, const Choice& choice) {
  const std::vector<CheckpointName> named = checkpoints_named(catalog, choice);
  if (named.size() == 1) return named.front();
  if (!named.empty()) {
    return fail(ErrorCode::kInvalidArgument,
                "several timelines have a checkpoint of that time: choose with --timeline");
  }
  Candidates all;
  std::int64_t oldest_ms = INT64_MAX;
  for (const auto& [timeline, listing] : catalog) {
    if (choice.timeline != 0 && timeline != choice.timeline) continue;
    for (const CheckpointName& name : listing.checkpoints) {
      oldest_ms = std::min(oldest_ms, name.time_ms);
      if (name.time_ms <= choice.at_ms) all[timeline].push_back(name);
    }
  }
  if (oldest_ms == INT64_MAX) {
    return fail(ErrorCode::kNotFound,
                choice.timeline != 0
                    ? "the bucket has no checkpoint of that timeline: walrus-cli bucket list shows the timelines"
                    : "the bucket has no checkpoint");
  }
  if (all.empty()) {
    return fail(ErrorCode::kNotFound, "no checkpoint is that old; the oldest is of " + time_text(oldest_ms));
  }
  Candidates left;
  for (const auto& each : all) {
    // Test the timeline's last checkpoint: even one after `at_ms` shows that it was a separate history at that time.
    const CheckpointName& last = catalog.at(each.first).checkpoints.back();
    const bool superseded = std::ranges::any_of(
        all, [&](const auto& other) { return has_complete(other.second) && includes(catalog, other.first, last); });
    if (!superseded) left.insert(each);
  }
  if (left.size() == 1) {
    const CheckpointName newest = left.begin()->second.back();
    // Add the timelines that had diverged by `at_ms`, but had no checkpoint of their own yet.
    for (const auto& [timeline, listing] : catalog) {
      if (choice.timeline != 0 || all.contains(timeline) || listing.checkpoints.empty()) continue;
      if (listing.began_ms <= choice.at_ms && !includes(catalog, timeline, newest)) left.try_emplace(timeline);
    }
  }
  if (left.size() == 1) return newest_of(catalog, left.begin()->second);
  return fail(ErrorCode::kInvalidArgument, "no timeline has all that the others have: choose with --timeline" +
                                               candidates_text(catalog, left.empty() ? all : left));
}

}  // namespace walrus::backup
