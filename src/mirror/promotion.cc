#include "mirror/promotion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/log.h"
#include "metadata/await_proposal.h"
#include "metadata/state/uuid_bytes.h"
#include "mirror/record_reads.h"
#include "mirror/topic_sync.h"

namespace walrus::mirror {
namespace {

using metadata::PromotionRecord;

constexpr int kHaltedPerCommand = 10'000;
/// A command may exceed this by one topic and the warnings.
constexpr std::size_t kPromotedBytesPerCommand = limits::kMaxCommandBytes / 4;
/// A failover must not wait for long for a partition without a leader.
constexpr auto kCutSearchTime = std::chrono::seconds(15);
constexpr auto kCutRetryDelay = std::chrono::milliseconds(100);

io::Flow<Status> halt(Context& context, const PromotionRecord& record) {
  for (int first = 0; first < record.topics_size(); first += kHaltedPerCommand) {
    metadata::Command command = command_for(record.mirror());
    for (int i = first; i < std::min(record.topics_size(), first + kHaltedPerCommand); ++i) {
      command.mutable_change_mirror()->mutable_halt()->add_topic_ids(record.topics(i).id());
    }
    WALRUS_CO_TRY(co_await metadata::await_proposal(context.metadata, std::move(command)));
  }
  co_return Status();
}

struct Cut {
  PromotionRecord::Topic* topic;
  metadata::PartitionPtr partition;
  std::optional<Offset> offset = {};
};

io::Flow<> ask_leaders(Context& context, std::span<Cut> cuts, metadata::Version halted) {
  std::vector<metadata::PartitionPtr> partitions;
  for (const Cut& cut : cuts) partitions.push_back(cut.partition);
  const auto ends = co_await await_ends(context, partitions, halted);
  for (std::size_t i = 0; i < cuts.size(); ++i) cuts[i].offset = ends[i];
}

io::Flow<> find_cuts(Context& context, PromotionRecord& record) {
  const metadata::ViewPtr halted = context.metadata.view();
  std::vector<Cut> unknown;
  for (PromotionRecord::Topic& entry : *record.mutable_topics()) {
    const metadata::TopicPtr topic = halted->find_topic(PartitionId(entry.id()));
    for (std::uint32_t i = 0; topic && std::cmp_less(i, entry.cuts_size()); ++i) {
      unknown.push_back({&entry, halted->find_partition(*topic, i)});
    }
  }
  const io::TimePoint deadline = context.loop.now() + kCutSearchTime;
  for (bool is_retry = false; !unknown.empty() && context.loop.now() < deadline; is_retry = true) {
    if (is_retry) co_await io::delay(context.loop, kCutRetryDelay);
    for (std::size_t first = 0; first < unknown.size() && context.loop.now() < deadline; first += kEndsAtOnce) {
      const std::size_t count = std::min(unknown.size() - first, kEndsAtOnce);
      co_await ask_leaders(context, std::span(unknown).subspan(first, count), halted->version());
    }
    for (const Cut& cut : unknown) {
      if (!cut.offset) continue;
      const auto index = static_cast<int>(cut.partition->index);
      cut.topic->set_cuts(index, cut.offset->value());
      const metadata::MirrorProgressPtr progress = metadata::find_progress(*halted, *cut.partition);
      if (record.forced() && progress && !progress->reversing()) {
        cut.topic->set_source_ends(index, std::max(cut.topic->source_ends(index), cut.offset->value()));
      }
    }
    std::erase_if(unknown, [](const Cut& cut) { return cut.offset.has_value(); });
  }
  for (const Cut& cut : unknown) cut.topic->add_uncertain_cuts(cut.partition->index);
}

/// Each command stores a record of its own topics, with the warnings.
io::Flow<Status> propose_promotion(Context& context, const PromotionRecord& record, bool is_recorded) {
  PromotionRecord head = record;
  head.clear_topics();
  for (auto next = record.topics().begin(); next != record.topics().end();) {
    metadata::Command command = command_for(record.mirror());
    metadata::ChangeMirror::Promote& promote = *command.mutable_change_mirror()->mutable_promote();
    *promote.mutable_record() = head;
    for (std::size_t bytes = 0; next != record.topics().end() && bytes < kPromotedBytesPerCommand; ++next) {
      promote.add_topic_ids(next->id());
      PromotionRecord::Topic& entry = *promote.mutable_record()->add_topics() = *next;
      entry.clear_unfinished_reversal();  // the state machine sets it, if the reversal is still unfinished then
      bytes += entry.ByteSizeLong();
    }
    const PromotionRecord promoted = promote.record();
    if (!is_recorded) promote.clear_record();
    WALRUS_CO_TRY(co_await metadata::await_proposal(context.metadata, std::move(command)));
    for (const PromotionRecord::Topic& topic : promoted.topics()) {
      log::info("mirror {}: topic {} is promoted{}; its partitions were cut at the offsets {}", record.mirror(),
                topic.name(), record.forced() ? " by force" : "", fmt::format("{}", fmt::join(topic.cuts(), ", ")));
    }
  }
  co_return Status();
}

/// Empty if no partition of the source ends past its cut.
std::string growth_of(const PromotionRecord::Topic& promoted, const SourceTopic& topic, const SourceOffsets& ends) {
  for (const auto& partition : topic.partitions) {
    const Offset cut(partition.index < promoted.cuts_size() ? promoted.cuts(partition.index) : 0);
    const auto end = ends.find({promoted.name(), partition.index});
    if (end == ends.end() || end->second <= cut) continue;
    const bool is_uncertain =
        std::ranges::count(promoted.uncertain_cuts(), static_cast<std::uint32_t>(partition.index)) > 0;
    return fmt::format(
        "partition {} was promoted at offset {}{}, and ends at {} at the source. Those records {} here. Move or stop "
        "its producers; --exclude ends this notice",
        partition.index, cut, is_uncertain ? " or later" : "", end->second, is_uncertain ? "may not be" : "are not");
  }
  return {};
}

}  // namespace

io::Flow<Result<PromotionRecord>> halt_and_promote(Context& context, PromotionRecord record) {
  const bool is_recorded = context.has_promotion_level();
  if (is_recorded) WALRUS_CO_TRY(co_await halt(context, record));
  co_await find_cuts(context, record);
  if (!is_recorded) {
    record.add_warnings()->set_text(
        fmt::format("below metadata level {} the cuts may be higher than is shown, and are not recorded",
                    level_of(metadata::Feature::kPromotions)));
  }
  WALRUS_CO_TRY(co_await propose_promotion(context, record, is_recorded));
  co_return record;
}

io::Flow<std::map<std::string, std::string>> find_growth_after_promotion(Context& context, std::string name,
                                                                         Source& source, const SourceTopics& topics) {
  std::map<std::string, std::string> growth;
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::MirrorPtr mirror = metadata::find_mirror(*view, name);
  if (!mirror || mirror->promoted.empty()) co_return growth;
  std::map<std::string_view, const PromotionRecord::Topic*> promoted;
  for (const auto& [version, record] : view->mirrors().promotions) {
    if (record->mirror() != name) continue;
    for (const PromotionRecord::Topic& topic : record->topics()) promoted[topic.name()] = &topic;
  }
  std::vector<const SourceTopic*> watched = selected_topics(mirror->config, topics);
  std::erase_if(watched, [&](const SourceTopic* topic) {
    const auto entry = promoted.find(*topic->name);
    return !mirror->promoted.contains(*topic->name) || entry == promoted.end() ||
           metadata::uuid_from_bytes(entry->second->source_topic_id()) != topic->id;
  });
  const SourceOffsets ends = co_await source.offsets(watched, kafka::ListOffsetsRequest::kLatest);
  for (const SourceTopic* topic : watched) {
    std::string text = growth_of(*promoted.at(*topic->name), *topic, ends);
    if (!text.empty()) growth[*topic->name] = std::move(text);
  }
  co_return growth;
}

}  // namespace walrus::mirror
