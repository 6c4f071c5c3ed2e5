#include "mirror/catch_up.h"

#include <fmt/core.h>

#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "mirror/group_sync.h"
#include "mirror/topic_sync.h"

namespace walrus::mirror {
namespace {

using CaughtUp = admin::MirrorSources::CaughtUp;

/// For so long the source's ends must stay where they are.
constexpr auto kQuietTime = std::chrono::seconds(2);
constexpr auto kCatchUpPause = std::chrono::milliseconds(500);

std::unexpected<Error> not_yet(std::string why) { return fail(ErrorCode::kUnavailable, std::move(why)); }

Status take_notices(const Notices& notices, CaughtUp& to) {
  for (const metadata::MirrorNotice& notice : notices.list()) {
    if (notice.is_problem()) {
      return not_yet((notice.topic().empty() ? "" : "topic " + notice.topic() + ": ") + notice.text());
    }
    to.warnings.push_back(notice.text());
  }
  return {};
}

Result<std::vector<metadata::TopicPtr>> topics_to_promote(const metadata::View& view,
                                                          const admin::MirrorSources::CatchUp& request) {
  const metadata::MirrorPtr mirror = metadata::find_mirror(view, request.mirror);
  if (!mirror || mirror->config.paused()) return fail(ErrorCode::kRefused, "the mirror is paused");
  std::vector<metadata::TopicPtr> topics = metadata::topics_of(view, *mirror);
  const std::set<std::string_view> named(request.topics.begin(), request.topics.end());
  if (!named.empty()) std::erase_if(topics, [&](const auto& topic) { return !named.contains(topic->name); });
  for (const metadata::TopicPtr& topic : topics) {
    for (std::uint32_t i = 0; i < topic->partitions; ++i) {
      const metadata::MirrorProgressPtr progress = mirror->partitions.get(view.find_partition(*topic, i)->id);
      if (!progress->stopped()) continue;
      return fail(ErrorCode::kRefused,
                  fmt::format("topic {} partition {} has stopped: {}", topic->name, i, progress->problem()));
    }
  }
  return topics;
}

Status check_complete(const metadata::View& view, const metadata::TopicInfo& topic, const SourceOffsets& ends) {
  for (std::uint32_t i = 0; i < topic.partitions; ++i) {
    const auto lacks = [&](std::string_view why) {
      return not_yet(fmt::format("topic {} partition {}: {}", topic.name, i, why));
    };
    const metadata::PartitionPtr partition = view.find_partition(topic, i);
    const metadata::MirrorProgressPtr progress = partition ? metadata::find_progress(view, *partition) : nullptr;
    const auto end = ends.find({topic.name, static_cast<std::int32_t>(i)});
    if (!progress) return lacks("it is no longer mirrored");
    if (!progress->problem().empty()) return lacks(progress->problem());
    if (end == ends.end()) return lacks("the source does not tell where it ends");
    if (end->second == Offset(progress->end())) continue;
    return lacks(fmt::format(
        "it ends at {} here and at {} at the source, where a producer may be writing or have an open transaction",
        progress->end(), end->second));
  }
  return {};
}

io::Flow<Result<CaughtUp>> try_to_catch_up(Context& context, const admin::MirrorSources::CatchUp& request,
                                           Source& source) {
  WALRUS_CO_TRY(topics_to_promote(*context.metadata.view(), request));
  WALRUS_CO_ASSIGN(const SourceTopics described,
                   co_await source.describe(request.topics.empty() ? std::nullopt : std::optional(request.topics)));
  CaughtUp result;
  WALRUS_CO_TRY(take_notices(co_await sync_topics(context, request.mirror, source, described), result));
  WALRUS_CO_ASSIGN(const auto topics, topics_to_promote(*context.metadata.view(), request));
  std::vector<const SourceTopic*> at_source;
  for (const metadata::TopicPtr& topic : topics) {
    if (!described.contains(topic->name)) co_return not_yet("the source no longer has topic " + topic->name);
    at_source.push_back(&described.at(topic->name));
    result.topics.push_back(topic->id);
  }
  const SourceOffsets ends = co_await source.offsets(at_source, kafka::ListOffsetsRequest::kLatest);
  co_await io::delay(context.loop, kQuietTime);
  for (const metadata::TopicPtr& topic : topics) WALRUS_CO_TRY(check_complete(*context.metadata.view(), *topic, ends));
  // The barrier gives this reading of offsets a higher version than all that have begun.
  WALRUS_CO_TRY(co_await io::completion<Status>([&](auto done) { context.metadata.barrier(done); }));
  const std::set ids(result.topics.begin(), result.topics.end());
  WALRUS_CO_TRY(take_notices(co_await sync_groups(context, request.mirror, source, ids), result));
  if (co_await source.offsets(at_source, kafka::ListOffsetsRequest::kLatest) != ends) {
    co_return not_yet("a producer still writes at the source");
  }
  for (const metadata::TopicPtr& topic : topics) WALRUS_CO_TRY(check_complete(*context.metadata.view(), *topic, ends));
  co_return result;
}

}  // namespace

io::Flow<Result<CaughtUp>> catch_up(Context& context, admin::MirrorSources::CatchUp request, std::string& obstacle) {
  const metadata::MirrorPtr mirror = metadata::find_mirror(*context.metadata.view(), request.mirror);
  if (!mirror) co_return fail(ErrorCode::kNotFound, "no mirror " + request.mirror);
  Source source(context, mirror->config);
  for (;; source.change_broker()) {
    auto result = co_await try_to_catch_up(context, request, source);
    if (result || result.error().code == ErrorCode::kRefused) co_return result;
    obstacle = reason_of(result.error());
    co_await io::delay(context.loop, kCatchUpPause);
  }
}

}  // namespace walrus::mirror
