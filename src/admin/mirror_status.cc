#include "admin/mirror_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace walrus::admin {
namespace {

constexpr std::size_t kMaxMirroredTopicsListed = 500;
constexpr std::int64_t kLateMirrorSeconds = 300;

}  // namespace

void MirrorLag::add(const metadata::MirrorInfo& mirror, const metadata::MirrorProgress& progress, std::int64_t now_ms) {
  ++partitions;
  if (progress.revision() == 0) ++starting;
  if (!progress.problem().empty()) ++(progress.stopped() ? stopped : failing);
  if (progress.diverged()) ++diverged;
  const std::uint64_t behind = progress.source_end() - std::min(progress.source_end(), progress.end());
  records = std::min<std::uint64_t>(records + behind, INT64_MAX);
  skipped += progress.skipped();
  const bool reports = !mirror.config.paused() && progress.problem().empty() &&
                       now_ms - progress.reported_ms() < 2 * mirror.idle_report_interval().count();
  seconds = std::max(seconds, ((reports ? progress.reported_ms() : now_ms) - progress.complete_ms()) / 1'000);
  unconfirmed_seconds = std::max(unconfirmed_seconds, (now_ms - progress.complete_ms()) / 1'000 + 1);
}

std::string_view MirrorLag::state() const {
  return stopped > 0 ? "stopped" : failing > 0 ? "failing" : starting > 0 ? "starting" : "copying";
}

std::string_view MirrorSummary::state() const {
  return paused ? "paused" : problems > 0 && lag.stopped == 0 ? "failing" : lag.state();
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
    for (const auto& [id, progress] : mirror->partitions) summary.lag.add(*mirror, *progress, now_ms);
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
    described.lag.add(*mirror, *progress, now_ms);
  }
  return described;
}

std::vector<MirrorStatus> describe_mirrors(const Call& call, const metadata::View& view, std::int64_t now_ms) {
  const auto sees = [&](const std::string& topic) {
    return topic.empty() || call.may_describe(metadata::Resource::kTopic, topic);
  };
  std::vector<MirrorStatus> all;
  for (MirrorSummary& summary : summarize_mirrors(view, now_ms)) {
    const metadata::MirrorPtr mirror = metadata::find_mirror(view, summary.name);
    MirrorStatus& status = all.emplace_back(std::move(summary), mirror->config, mirror->notices);
    std::erase_if(status.notices, [&](const metadata::MirrorNotice& notice) { return !sees(notice.topic()); });
    for (const metadata::TopicPtr& topic : metadata::topics_of(view, *mirror)) {
      if (sees(topic->name)) status.topics.push_back(describe_mirrored(view, *topic, now_ms));
    }
    std::ranges::sort(status.topics, {}, [](const MirroredTopic& topic) {
      return std::tuple(topic.lag.stopped == 0, topic.lag.failing == 0, ~topic.lag.records,
                        std::string_view(topic.name));
    });
    status.topic_count = status.topics.size();
    status.topics.resize(std::min(status.topic_count, kMaxMirroredTopicsListed));
  }
  return all;
}

}  // namespace walrus::admin
