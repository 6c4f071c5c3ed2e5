#include "admin/promotions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "admin/mirror_status.h"
#include "base/limits.h"

namespace walrus::admin {
namespace {

/// A promotion's record keeps this warning, and has no other mark of such a topic.
constexpr std::string_view kUnfinishedReversal =
    "its reversal had not finished, so it has all its own records, and none of the source's since they parted";

using metadata::PromotionRecord;

constexpr std::size_t kMaxListedPromotions = 500;

/// Also sets the selection's mirror.
Result<std::vector<metadata::TopicPtr>> topics_in(const metadata::View& view, TopicSelection& selection) {
  if (selection.topics.empty()) {
    WALRUS_ASSIGN(const metadata::MirrorPtr mirror, mirror_named(view, selection.mirror));
    std::vector<metadata::TopicPtr> all = metadata::topics_of(view, *mirror);
    std::erase_if(all, [&](const auto& topic) { return mirror->partitions.get(topic->id)->set_aside_from() != 0; });
    return all;
  }
  std::vector<metadata::TopicPtr> topics;
  for (const std::string& name : selection.topics) {
    WALRUS_ASSIGN(metadata::TopicPtr topic, mirrored_topic(view, name));
    topics.push_back(std::move(topic));
    if (topics.back()->mirror != topics.front()->mirror) {
      return fail(ErrorCode::kRefused, "the topics are of two mirrors");
    }
  }
  selection.mirror = topics.front()->mirror;
  return topics;
}

VerifyReport report_of(const Call& call, const metadata::View& view, Verified verified) {
  VerifyReport report{.not_copied = std::move(verified.not_copied),
                      .topics = verified.topics.size(),
                      .groups = verified.groups,
                      .records = verified.records};
  for (const metadata::MirrorNotice& notice : verified.notices) {
    auto& sentences = notice.is_problem() ? report.differences : report.warnings;
    sentences.push_back(may_see_topic(call, notice.topic()) ? sentence_of(notice)
                                                            : "a topic that you may not describe differs");
  }
  for (const PartitionId id : verified.topics) {
    const metadata::TopicPtr topic = view.find_topic(id);
    if (!topic || topic->mirror.empty()) continue;
    report.partitions += topic->partitions;
    if (!may_see_topic(call, topic->name)) continue;
    for (const std::string& omission : known_omissions(view, *topic)) {
      if (report.warnings.size() == 2 * limits::kMaxMirrorNotices) report.warnings.emplace_back("more are left out");
      if (report.warnings.size() > 2 * limits::kMaxMirrorNotices) break;
      report.warnings.push_back(fmt::format("topic {}: {}", topic->name, omission));
    }
  }
  return report;
}

/// The topic's entry in a promotion record. Its cuts are the ends in the partitions' last reports.
PromotionRecord::Topic entry_of(const metadata::View& view, const metadata::TopicInfo& topic,
                                const std::map<PartitionId, Offset>& verified_ends, std::int64_t now_ms) {
  PromotionRecord::Topic entry;
  entry.set_id(topic.id.value());
  entry.set_name(topic.name);
  entry.set_complete_ms(now_ms);
  for (std::uint32_t i = 0; i < topic.partitions; ++i) {
    const metadata::PartitionPtr partition = view.find_partition(topic, i);
    const metadata::MirrorProgressPtr progress = metadata::find_progress(view, *partition);
    entry.set_source_topic_id(progress->source_topic_id());
    entry.add_cuts(progress->end());
    const auto verified = verified_ends.find(partition->id);
    entry.add_source_ends(verified == verified_ends.end() ? progress->source_end() : verified->second.value());
    if (verified != verified_ends.end()) continue;
    entry.set_complete_ms(std::min(entry.complete_ms(), progress->complete_ms()));
    if (progress->revision() == 0 && !progress->reversing()) entry.set_never_copied(true);
  }
  const std::string problem = describe_mirrored(view, topic, now_ms).problem;
  if (const metadata::ReversalPtr reversal = metadata::find_mirror(view, topic.mirror)->reversals.get(topic.id)) {
    entry.set_unfinished_reversal(reversal->source_promotion());
    const std::string& set_aside = reversal->set_aside_name();
    entry.add_warnings(
        std::string(kUnfinishedReversal) +
        (set_aside.empty() ? "" : fmt::format(". Topic {} only repeats some, and can be deleted", set_aside)));
  } else if (!problem.empty() && !problem.ends_with(metadata::kHaltedProblem)) {
    entry.add_warnings(problem);
  }
  for (std::string& omission : known_omissions(view, topic)) entry.add_warnings(std::move(omission));
  return entry;
}

/// What a forced promotion has in place of a verification.
Verified as_last_reported(const metadata::View& view, const metadata::MirrorInfo& mirror,
                          const std::vector<metadata::TopicPtr>& topics, std::int64_t now_ms) {
  Verified known{.notices = mirror.notices, .groups = count_copied_groups(view, mirror, topics)};
  for (const metadata::TopicPtr& topic : topics) known.topics.push_back(topic->id);
  const auto warn = [&](std::string text) { known.notices.emplace_back().set_text(std::move(text)); };
  if (mirror.topics_ms == 0) {
    warn("topics and partitions that are new at the source may be missing");
  } else {
    warn(fmt::format("topics and partitions that the source got in the last {} s may be missing",
                     seconds_since(mirror.topics_ms, now_ms)));
  }
  const std::int64_t listed_s = mirror.topics_ms == 0 ? 0 : seconds_since(mirror.topics_ms, now_ms);
  warn(
      fmt::format("changes of configs in the last {} s may be missing: check each retention and cleanup.policy now. "
                  "Retention and compaction wait for an hour, or until topic alter sets a config of the topic",
                  listed_s + seconds_since(0, mirror.config.refresh_ms())));
  warn("partitions end independently, so a transaction may be present in only some of them");
  warn("groups go on from the offsets that were last copied, and may read records again");
  return known;
}

Result<PromotionRecord> plan_record(const metadata::View& view, const Promotion& promotion, const Verified& verified,
                                    std::int64_t now_ms) {
  WALRUS_ASSIGN(const metadata::MirrorPtr mirror, mirror_named(view, promotion.mirror));
  PromotionRecord record;
  record.set_mirror(promotion.mirror);
  record.set_source_cluster(mirror->config.source_cluster());
  record.set_time_ms(now_ms);
  record.set_forced(promotion.force);
  record.set_groups(verified.groups);
  record.mutable_warnings()->Add(verified.notices.begin(), verified.notices.end());
  for (const PartitionId id : verified.topics) {
    const metadata::TopicPtr topic = view.find_topic(id);
    if (topic && !topic->mirror.empty()) *record.add_topics() = entry_of(view, *topic, verified.source_ends, now_ms);
  }
  return record;
}

void add_warnings(const PromotionRecord& record, const PromotionRecord::Topic& topic, std::vector<std::string>& to) {
  std::uint64_t behind = 0;
  for (int i = 0; i < topic.cuts_size(); ++i) {
    behind += topic.source_ends(i) - std::min(topic.source_ends(i), topic.cuts(i));
  }
  if (topic.unfinished_reversal() != 0) {
    // The topic was never a copy, so it has no lag.
  } else if (record.forced()) {
    const std::string lag = topic.never_copied() ? "has partitions that were never copied"
                                                 : fmt::format("was {} offsets behind at its last report", behind);
    to.push_back(fmt::format("topic {} {}, and may lack all that the source got in the last {} s", topic.name(), lag,
                             seconds_since(topic.complete_ms(), record.time_ms())));
  } else if (!std::ranges::equal(topic.cuts(), topic.source_ends())) {
    to.push_back(
        fmt::format("topic {} got records at the source during its promotion, and may lack some", topic.name()));
  }
  if (!topic.uncertain_cuts().empty()) {
    to.push_back(fmt::format("topic {}: the cut may be higher than is shown, in partitions {}", topic.name(),
                             fmt::join(topic.uncertain_cuts(), ", ")));
  }
  for (const std::string& warning : topic.warnings()) to.push_back(fmt::format("topic {}: {}", topic.name(), warning));
}

/// The part of the record with the topics whose names `is_shown` accepts.
Promoted shown_part_of(const PromotionRecord& record, const auto& is_shown) {
  Promoted promoted{.record = record};
  promoted.record.clear_topics();
  promoted.record.clear_warnings();
  for (const PromotionRecord::Topic& topic : record.topics()) {
    if (!is_shown(topic.name())) continue;
    *promoted.record.add_topics() = topic;
    add_warnings(record, topic, promoted.warnings);
  }
  for (const metadata::MirrorNotice& notice : record.warnings()) {
    if (notice.topic().empty() || is_shown(notice.topic())) promoted.warnings.push_back(sentence_of(notice));
  }
  return promoted;
}

io::Flow<Result<VerifyReport>> verify_and_report(const Call& call, MirrorSources& sources, Verification request) {
  if (request.topics.size() == 1 && !call.metadata.view()->find_topic(request.topics[0]) &&
      metadata::find_mirror(*call.metadata.view(), request.topics[0])) {
    request.mirror = std::exchange(request.topics, {})[0];
  }
  WALRUS_CO_TRY(topics_in(*call.metadata.view(), request));
  WALRUS_CO_ASSIGN(Verified verified, co_await sources.verify(std::move(request)));
  co_return report_of(call, *call.metadata.view(), std::move(verified));
}

/// Also sets the promotion's mirror.
io::Flow<Result<Verified>> verify_unless_forced(const Call& call, MirrorSources& sources, Promotion& promotion,
                                                std::int64_t now_ms) {
  WALRUS_CO_ASSIGN(const std::vector<metadata::TopicPtr> topics, topics_in(*call.metadata.view(), promotion));
  if (promotion.force) {
    const metadata::ViewPtr view = call.metadata.view();
    co_return as_last_reported(*view, *metadata::find_mirror(*view, promotion.mirror), topics, now_ms);
  }
  co_return co_await sources.verify({promotion, promotion.timeout, /*all_records=*/false, /*for_promotion=*/true});
}

io::Flow<Result<Promoted>> promote_verified(const Call& call, MirrorSources& sources, const Promotion& promotion,
                                            Verified verified, std::int64_t now_ms) {
  WALRUS_CO_ASSIGN(PromotionRecord planned, plan_record(*call.metadata.view(), promotion, verified, now_ms));
  WALRUS_CO_ASSIGN(const PromotionRecord record, co_await sources.promote(std::move(planned)));
  Promoted promoted = shown_part_of(record, std::bind_front(may_see_topic, std::cref(call)));
  promoted.not_copied = std::move(verified.not_copied);
  if (const int hidden = record.topics_size() - promoted.record.topics_size(); hidden > 0) {
    promoted.warnings.push_back(fmt::format("{} topics that you may not describe were promoted, too", hidden));
  }
  co_return promoted;
}

}  // namespace

io::Flow<Result<VerifyReport>> verify_topics(Call call, MirrorSources& sources, Verification verification) {
  WALRUS_CO_TRY(co_await current_view(call, access::Action::kAlterCluster));
  co_return call.audited(co_await verify_and_report(call, sources, std::move(verification)));
}

io::Flow<Result<Promoted>> promote_topics(Call call, MirrorSources& sources, Promotion promotion,
                                          const io::Loop& loop) {
  WALRUS_CO_TRY(co_await current_view(call, access::Action::kAlterCluster));
  Result<Verified> verified = co_await verify_unless_forced(call, sources, promotion, loop.wall_ms());
  if (!verified) co_return call.audited<Promoted>(fail(verified.error()));
  WALRUS_CO_TRY(call.authorize(access::Action::kAlterCluster));  // the verification may have taken hours
  co_return call.audited(co_await promote_verified(call, sources, promotion, *std::move(verified), loop.wall_ms()));
}

io::Flow<Result<std::vector<PlannedDeletion>>> deletions_by_promotion(Call call, TopicSelection selection) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await current_view(call, access::Action::kAlterCluster));
  WALRUS_CO_ASSIGN(const std::vector<metadata::TopicPtr> topics, topics_in(*view, selection));
  std::vector<PlannedDeletion> deletions;
  for (const metadata::TopicPtr& topic : topics) {
    if (!topic->options.retains_all()) deletions.push_back({.topic = topic, .limits = topic->options});
  }
  co_return deletions;
}

PromotionList list_promotions(const Call& call, const metadata::View& view, std::string_view topic) {
  const auto is_shown = [&](const std::string& name) {
    return (topic.empty() || name == topic) && may_see_topic(call, name);
  };
  std::vector<metadata::PromotionPtr> records;
  for (const auto& [version, record] : view.mirrors().promotions) records.push_back(record);
  std::ranges::reverse(records);
  PromotionList list;
  std::size_t cuts = 0;
  for (const metadata::PromotionPtr& record : records) {
    const auto shown = std::ranges::count_if(record->topics(), is_shown, &PromotionRecord::Topic::name) +
                       (record->has_reversal() && is_shown(record->reversal().name()) ? 1 : 0);
    if (shown == 0) continue;
    if (cuts >= kMaxListedCuts || list.promotions.size() + list.reversals.size() == kMaxListedPromotions) {
      list.omitted_topics += static_cast<std::size_t>(shown);
      continue;
    }
    if (record->has_reversal()) {
      list.reversals.push_back(record);
      cuts += static_cast<std::size_t>(record->reversal().partitions_size());
      continue;
    }
    list.promotions.push_back(shown_part_of(*record, is_shown));
    for (const PromotionRecord::Topic& one : list.promotions.back().record.topics()) {
      cuts += static_cast<std::size_t>(one.cuts_size());
    }
  }
  return list;
}

}  // namespace walrus::admin
