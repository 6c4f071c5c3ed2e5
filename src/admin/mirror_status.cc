#include "admin/mirror_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "admin/mirrors.h"
#include "admin/name_pattern.h"

namespace walrus::admin {
namespace {

constexpr std::size_t kMaxMirroredTopicsListed = 500;
constexpr std::int64_t kLateMirrorSeconds = 300;

std::vector<MirroredPartition> partitions_of(const metadata::View& view, const metadata::TopicInfo& topic,
                                             std::int64_t now_ms) {
  std::vector<MirroredPartition> all;
  for (std::uint32_t i = 0; i < topic.partitions; ++i) {
    const metadata::PartitionPtr partition = view.find_partition(topic, i);
    all.push_back({.start = partition->start(), .progress = metadata::find_progress(view, *partition)});
    all.back().lag.add(*all.back().progress, now_ms);
  }
  return all;
}

bool has_cleaned_segments(const metadata::View& view, const metadata::TopicInfo& topic) {
  for (std::uint32_t i = 0; i < topic.partitions; ++i) {
    if (!view.find_partition(topic, i)->segments.cleaned().empty()) return true;
  }
  return false;
}

}  // namespace

std::int64_t seconds_since(std::int64_t then_ms, std::int64_t now_ms) {
  return (std::max<std::int64_t>(now_ms - then_ms, 0) + 999) / 1'000;
}

std::string sentence_of(const metadata::MirrorNotice& notice) {
  if (notice.topic().empty()) return notice.text();
  return fmt::format("topic {}{} {}", notice.topic(), notice.text().starts_with("partition ") ? "" : ":",
                     notice.text());
}

void MirrorLag::add(const metadata::MirrorProgress& progress, std::int64_t now_ms) {
  ++partitions;
  if (progress.revision() == 0 || progress.reversing()) ++starting;
  if (!progress.problem().empty() && progress.problem() != metadata::kReversingProblem) {
    ++(progress.stopped() ? stopped : failing);
  }
  if (progress.diverged()) ++diverged;
  const std::uint64_t behind = progress.source_end() - std::min(progress.source_end(), progress.end());
  records = std::min<std::uint64_t>(records + behind, INT64_MAX);
  skipped += progress.skipped();
  if (progress.throttled()) ++throttled;
  seconds = std::max(seconds, seconds_since(progress.complete_ms(), now_ms));
}

std::string_view MirrorLag::state() const {
  return stopped > 0 ? "stopped" : failing > 0 ? "failing" : starting > 0 ? "starting" : "copying";
}

std::string_view MirrorSummary::state() const {
  if (paused) return "paused";
  if (problems > 0 && lag.stopped == 0) return "failing";
  return is_new && lag.stopped + lag.failing == 0 ? "starting" : lag.state();
}

std::string MirrorSummary::finding() const {
  if (paused) return lag.partitions == 0 ? "" : fmt::format("Mirror {} is paused.", name);
  if (lag.stopped > 0) {
    return fmt::format("Mirror {} has stopped in {} of {} partitions.", name, lag.stopped, lag.partitions);
  }
  if (lag.failing > 0) return fmt::format("Mirror {} fails in {} of {} partitions.", name, lag.failing, lag.partitions);
  if (problems > 0) return fmt::format("Mirror {} cannot copy some topics or groups.", name);
  return lag.seconds < kLateMirrorSeconds ? "" : fmt::format("Mirror {} is {} minutes behind.", name, lag.seconds / 60);
}

std::vector<MirrorSummary> summarize_mirrors(const metadata::View& view, std::int64_t now_ms) {
  std::vector<MirrorSummary> all;
  for (const auto& [name, mirror] : view.mirrors().by_name) {
    MirrorSummary summary{.name = name, .paused = mirror->config.paused()};
    for (const auto& [id, progress] : mirror->partitions) summary.lag.add(*progress, now_ms);
    summary.is_new = mirror->topics_ms == 0 && view.has(metadata::Feature::kPromotions);
    if (mirror->topics_ms != 0) {
      summary.lag.seconds = std::max(summary.lag.seconds, seconds_since(mirror->topics_ms, now_ms));
    }
    summary.problems =
        static_cast<std::uint64_t>(std::ranges::count_if(mirror->notices, &metadata::MirrorNotice::is_problem));
    all.push_back(std::move(summary));
  }
  return all;
}

MirroredTopic describe_mirrored(const metadata::View& view, const metadata::TopicInfo& topic, std::int64_t now_ms) {
  const metadata::MirrorPtr mirror = metadata::find_mirror(view, topic.mirror);
  MirroredTopic described{.name = topic.name};
  for (std::uint32_t i = 0; i < topic.partitions; ++i) {
    const metadata::MirrorProgressPtr progress = mirror->partitions.get(view.find_partition(topic, i)->id);
    const bool is_worse = progress->stopped() ? described.lag.stopped == 0 : described.problem.empty();
    if (is_worse && !progress->problem().empty()) {
      described.problem = fmt::format("partition {}: {}", i, progress->problem());
    }
    described.lag.add(*progress, now_ms);
  }
  return described;
}

std::vector<std::string> known_omissions(const metadata::View& view, const metadata::TopicInfo& topic) {
  std::uint64_t skipped = 0;
  std::uint64_t trimmed = 0;
  std::uint64_t left_out = 0;
  bool may_keep_deleted_keys = false;
  for (const auto& [start, progress, lag] : partitions_of(view, topic, 0)) {
    skipped += progress->skipped();
    may_keep_deleted_keys |= progress->may_keep_deleted_keys();
    const std::uint64_t expected_start = std::max(progress->source_start(), progress->chosen_start());
    left_out += expected_start - progress->source_start();
    if (progress->caught_up()) trimmed += start.value() - std::min(start.value(), expected_start);
  }
  std::vector<std::string> omissions;
  if (skipped > 0) omissions.push_back(fmt::format("{} offsets were skipped", skipped));
  if (may_keep_deleted_keys) {
    omissions.emplace_back("tombstones may have been skipped, so deleted keys may still be here");
  }
  if (!topic.options.compacted && has_cleaned_segments(view, topic)) {
    omissions.emplace_back("it was compacted here earlier, so it may lack older values that the source still has");
  }
  if (left_out > 0) {
    const bool has_start_time = metadata::find_mirror(view, topic.mirror)->config.start_ms() > 0;
    const std::string_view why =
        has_start_time ? "before --start-at were not copied" : "at the source are older than the copy's start";
    omissions.push_back(fmt::format("{} offsets {}", left_out, why));
  }
  if (trimmed > 0) omissions.push_back(fmt::format("{} offsets were deleted here, but not at the source", trimmed));
  return omissions;
}

std::size_t count_copied_groups(const metadata::View& view, const metadata::MirrorInfo& mirror,
                                const std::vector<metadata::TopicPtr>& topics) {
  const Result<NamePattern> selected = NamePattern::compile(mirror.config.groups());
  if (!selected) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(
      metadata::copied_groups(view, topics), [&](const std::string& name) { return selected->matches(name); }));
}

std::vector<MirrorStatus> describe_mirrors(const Call& call, const metadata::View& view, std::int64_t now_ms,
                                           std::string_view only_topic) {
  const auto sees = [&](const std::string& topic) {
    return (topic.empty() || only_topic.empty() || topic == only_topic) && may_see_topic(call, topic);
  };
  std::vector<MirrorStatus> all;
  for (MirrorSummary& summary : summarize_mirrors(view, now_ms)) {
    const metadata::MirrorPtr mirror = metadata::find_mirror(view, summary.name);
    MirrorStatus& status = all.emplace_back(std::move(summary), mirror->config, mirror->notices);
    std::erase_if(status.notices, [&](const metadata::MirrorNotice& notice) { return !sees(notice.topic()); });
    if (status.summary.lag.throttled > 0 && !status.summary.paused) {
      status.notices.emplace_back().set_text("a quota of the source slows the mirror down");
    }
    std::vector<metadata::TopicPtr> topics = metadata::topics_of(view, *mirror);
    std::erase_if(topics, [&](const metadata::TopicPtr& topic) { return !sees(topic->name); });
    status.group_count = count_copied_groups(view, *mirror, topics);
    for (const metadata::TopicPtr& topic : topics) {
      status.topics.push_back(describe_mirrored(view, *topic, now_ms));
      if (!only_topic.empty()) status.topics.back().partitions = partitions_of(view, *topic, now_ms);
    }
    std::ranges::sort(status.topics, {}, [](const MirroredTopic& topic) {
      return std::tuple(topic.lag.stopped == 0, topic.lag.failing == 0, ~topic.lag.records,
                        std::string_view(topic.name));
    });
    status.topic_count = status.topics.size();
    status.topics.resize(std::min(status.topic_count, kMaxMirroredTopicsListed));
  }
  if (!only_topic.empty()) std::erase_if(all, [](const MirrorStatus& status) { return status.topics.empty(); });
  return all;
}

}  // namespace walrus::admin
