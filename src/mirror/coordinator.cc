#include "mirror/coordinator.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "base/log.h"
#include "metadata/await_proposal.h"
#include "mirror/acl_sync.h"
#include "mirror/group_sync.h"
#include "mirror/promotion.h"
#include "mirror/topic_sync.h"

namespace walrus::mirror {
namespace {

class MirrorCoordinator {
 public:
  MirrorCoordinator(Context& context, std::string name, metadata::MirrorConfig config)
      : context_(context), name_(std::move(name)), refresh_(config.refresh_ms()), source_(context, std::move(config)) {}

  io::Flow<> run() {
    // Without the barrier, a node that is catching up would take old reports for new ones.
    while (!co_await io::completion<Status>([this](auto done) { context_.metadata.barrier(std::move(done)); })) {
      co_await io::delay(context_.loop, limits::kMirrorOffsetsInterval);
    }
    at_start_ = mirror();
    while (at_start_ && mirror()) {
      co_await publish(co_await copy_once());
      co_await io::delay(context_.loop, std::min(refresh_, limits::kMirrorOffsetsInterval));
    }
  }

 private:
  metadata::MirrorPtr mirror() const { return metadata::find_mirror(*context_.metadata.view(), name_); }

  io::Flow<Notices> copy_once() {
    const bool lists_topics = context_.loop.now() >= std::min(refresh_at_, list_at_);
    const std::int64_t asked_ms = context_.loop.wall_ms();
    const auto names = lists_topics ? std::nullopt : std::optional(std::vector<std::string>());
    const auto topics = co_await source_.describe(names);
    Notices all;
    if (!topics) {
      all.add_failure("the source cannot be used: " + topics.error().detail);
      keep_published(all, /*also_of_topics=*/true);
      co_return all;
    }
    if (lists_topics) co_await follow_topics(*topics, asked_ms);
    all.add_all(of_topics_);
    const metadata::MirrorPtr now = mirror();
    if (!now) co_return all;
    auto mirrored = metadata::topics_of(*context_.metadata.view(), *now);
    std::erase_if(mirrored, [&](const auto& topic) { return now->partitions.get(topic->id)->set_aside_from() != 0; });
    const bool omits_topics = std::erase_if(mirrored, [this](const auto& topic) { return !is_confirmed(*topic); }) > 0;
    all.add_all((co_await sync_groups(context_, name_, source_, std::move(mirrored))).notices);
    if (all.has_failure() || omits_topics) keep_published(all, /*also_of_topics=*/of_topics_.has_failure());
    if (all.has_problem()) source_.change_broker();
    co_return all;
  }

  /// Whether each partition of the topic has a report from after this coordinator began, or a problem. After a pause or
  /// a restart the source may have another log under this name, and its groups' offsets then refer to other records.
  /// Each partition's leader checks for that before its next report.
  bool is_confirmed(const metadata::TopicInfo& topic) const {
    const metadata::ViewPtr view = context_.metadata.view();
    for (std::uint32_t i = 0; i < topic.partitions; ++i) {
      const metadata::MirrorProgressPtr progress = metadata::find_progress(*view, *view->find_partition(topic, i));
      const metadata::MirrorProgressPtr first = at_start_->partitions.get(PartitionId(progress->partition()));
      // The times are those of several nodes' clocks, so their order means nothing.
      const bool is_new = progress->reported_ms() != (first ? first->reported_ms() : 0);
      if (!is_new && progress->problem().empty()) return false;
    }
    return true;
  }

  bool has_all(const SourceTopics& topics) const {
    const metadata::MirrorPtr now = mirror();
    return now && has_all_partitions(*context_.metadata.view(), *now, topics);
  }

  /// Configs are read at each refresh, and at once for a new topic or partition.
  io::Flow<> follow_topics(const SourceTopics& topics, std::int64_t asked_ms) {
    const io::TimePoint began = context_.loop.now();
    if (began >= refresh_at_ || (was_complete_ && !has_all(topics))) {
      const metadata::Version read_after = context_.metadata.view()->version();
      of_topics_ = co_await sync_topics(context_, name_, source_, topics);
      if (!of_topics_.has_failure()) configs_read_after_ = read_after;
      for (const auto& [topic, growth] : co_await find_growth_after_promotion(context_, name_, source_, topics)) {
        of_topics_.add_problem(growth, topic);
      }
      co_await check_hidden_groups(source_, of_topics_);
      of_topics_.add_all(co_await sync_acls(context_, name_, source_));
      refresh_at_ = context_.loop.now() + refresh_;
    }
    const bool completes = !std::exchange(was_complete_, has_all(topics)) && was_complete_;
    const metadata::MirrorPtr now = mirror();
    if (!now || (began < list_at_ && !completes)) co_return;
    list_at_ = began + now->idle_report_interval();
    if (!context_.has_promotion_level()) co_return;
    metadata::Command command = command_for(name_);
    metadata::ChangeMirror::NoteRefresh& refresh = *command.mutable_change_mirror()->mutable_note_refresh();
    if (was_complete_) refresh.set_topics_ms(asked_ms);
    refresh.set_configs_read_after(configs_read_after_);
    (void)co_await metadata::await_proposal(context_.metadata, std::move(command));  // on failure the lag grows
  }

  /// Carries published notices over into `notices`. A failover needs them most, just when the source is unreachable.
  void keep_published(Notices& notices, bool also_of_topics) const {
    const metadata::MirrorPtr now = mirror();
    if (!now) return;
    for (const metadata::MirrorNotice& notice : now->notices) {
      if (notice.topic().empty() ? !notice.is_problem() : also_of_topics) notices.add_again(notice);
    }
  }

  io::Flow<> publish(Notices found) {
    const std::vector<metadata::MirrorNotice> notices = found.list();
    const metadata::MirrorPtr before = mirror();
    const auto key = [](const metadata::MirrorNotice& notice) { return notice.SerializeAsString(); };
    if (!before || std::ranges::equal(notices, before->notices, {}, key, key)) co_return;
    metadata::Command command = command_for(name_);
    command.mutable_change_mirror()->mutable_set_notices()->mutable_notices()->Add(notices.begin(), notices.end());
    if (!co_await metadata::await_proposal(context_.metadata, std::move(command))) co_return;
    for (const metadata::MirrorNotice& notice : notices) {
      if (std::ranges::count(before->notices, key(notice), key) > 0) continue;
      log::warn("mirror {}{}{}: {}", name_, notice.topic().empty() ? "" : ", topic ", notice.topic(), notice.text());
    }
  }

  Context& context_;
  const std::string name_;
  const std::chrono::milliseconds refresh_;
  metadata::MirrorPtr at_start_;
  Source source_;
  Notices of_topics_;  // from the last refresh
  io::TimePoint refresh_at_{};
  io::TimePoint list_at_{};
  bool was_complete_ = false;  // at the last listing, this cluster had all topics and partitions
  metadata::Version configs_read_after_ = 0;
};

}  // namespace

io::Flow<> coordinate(Context& context, std::string mirror, metadata::MirrorConfig config) {
  MirrorCoordinator coordinator(context, std::move(mirror), std::move(config));
  co_await coordinator.run();
}

}  // namespace walrus::mirror
