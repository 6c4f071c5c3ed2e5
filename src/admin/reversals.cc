#include "admin/reversals.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "admin/mirror_status.h"
#include "admin/promotions.h"
#include "base/limits.h"
#include "base/text_encoding.h"
#include "metadata/state/mirrors/copied_offsets.h"
#include "security/base64.h"

namespace walrus::admin {
namespace {

/// Joins the first names, and counts the others.
std::string some_names(const std::set<std::string>& names) {
  constexpr std::size_t kMaxNames = 200;
  std::vector<std::string> named;
  for (auto name = names.begin(); name != names.end() && named.size() < kMaxNames; ++name) {
    named.push_back(printable(*name));
  }
  if (names.size() > kMaxNames) named.push_back(fmt::format("and {} others", names.size() - kMaxNames));
  return fmt::to_string(fmt::join(named, ", "));
}

void add_reversal_warnings(const Call& call, const metadata::MirrorInfo& ours, BegunReversal begun,
                           ReversalReport& report) {
  for (const std::string& mirror : begun.mirrors_at_source) {
    report.warnings.push_back(
        fmt::format("the source still has mirror {}, which would copy topics back: remove it there", mirror));
  }
  bool may_have_cut = false;
  for (const auto& [id, reversal] : ours.reversals) {
    may_have_cut |= !reversal->has_ends() || reversal->set_aside_id() != 0;
  }
  for (const metadata::PromotionPtr& record : report.reversals) {
    begun.only_here.erase(record->reversal().set_aside_name());
    may_have_cut |= record->reversal().set_aside_id() != 0;
  }
  // Always said: a consumer that assigns its own partitions is no member of its group, so it cannot be named.
  if (may_have_cut) {
    report.warnings.emplace_back(
        "a consumer that has read past a cut here skips records if it commits without leader epochs, as librdkafka "
        "before 2.1 does, and any program that builds its own offsets. Stop such consumers of this cluster, and reset "
        "their groups to the cuts before they start again");
  }
  std::erase_if(begun.only_here, [&](const std::string& topic) { return !may_see_topic(call, topic); });
  if (!begun.only_here.empty()) {
    report.warnings.push_back(
        fmt::format("the source lacks {} topics, or hides them from the mirror's user. They stay as they are here: {}",
                    begun.only_here.size(), some_names(begun.only_here)));
  }
  std::erase_if(begun.parted_earlier, [&](const std::string& topic) { return !may_see_topic(call, topic); });
  if (!begun.parted_earlier.empty()) {
    report.warnings.push_back(fmt::format(
        "these topics are cut earlier than at their promotion, since one of the two sites has lost, deleted or "
        "compacted records, or was promoted before its reversal had finished. So the source may have had some of what "
        "is set aside: {}",
        some_names(begun.parted_earlier)));
  }
  std::erase_if(begun.active_groups,
                [&](const std::string& group) { return !call.may_describe(metadata::Resource::kGroup, group); });
  if (!begun.active_groups.empty()) {
    report.warnings.push_back(fmt::format(
        "what these groups' members commit here stays in place of the source's offsets. Stop them. Then delete here "
        "those that the source has, too, so that the mirror copies them again: {}",
        some_names(begun.active_groups)));
  }
}

Result<ReversalReport> report_reversal(const Call& call, const std::string& name, BegunReversal begun) {
  const metadata::ViewPtr view = call.metadata.view();
  WALRUS_ASSIGN(const metadata::MirrorPtr mirror, mirror_named(*view, name));
  ReversalReport report;
  for (const auto& [id, reversal] : mirror->reversals) {
    if (report.unfinished.size() == limits::kMaxMirrorNotices) break;
    const metadata::TopicPtr set_aside = metadata::find_set_aside(*view, *mirror, *reversal);
    std::string problem = set_aside ? describe_mirrored(*view, *set_aside, 0).problem : "";
    if (problem.empty()) problem = mirror->partitions.get(id)->problem();
    report.unfinished.push_back(may_see_topic(call, reversal->name())
                                    ? fmt::format("topic {}: {}", reversal->name(), problem)
                                    : "a topic that you may not describe");
  }
  std::map<std::string_view, metadata::PromotionPtr> latest;
  for (const metadata::TopicPtr& topic : metadata::topics_of(*view, *mirror)) {
    const metadata::PromotionPtr record = metadata::find_finished_reversal(*view, *topic);
    if (record && may_see_topic(call, topic->name)) latest[record->reversal().name()] = record;
  }
  std::size_t cuts = 0;
  for (const auto& [topic, record] : latest) {
    if (cuts >= kMaxListedCuts) break;
    cuts += static_cast<std::size_t>(record->reversal().partitions_size());
    report.reversals.push_back(record);
  }
  report.omitted_topics = latest.size() - report.reversals.size();
  add_reversal_warnings(call, *mirror, std::move(begun), report);
  return report;
}

io::Flow<Result<ReversalReport>> reverse_and_report(const Call& call, MirrorSources& sources, const std::string& name,
                                                    MirrorChange change, std::chrono::milliseconds timeout) {
  change.is_new = metadata::find_mirror(*call.metadata.view(), name) == nullptr;
  if (change.is_new && !change.topics) change.topics = ".*";
  WALRUS_CO_ASSIGN(const metadata::Command planned, plan_mirror(*call.metadata.view(), name, change));
  WALRUS_CO_ASSIGN(BegunReversal begun, co_await sources.reverse({name, planned.change_mirror().configure(), timeout}));
  co_return report_reversal(call, name, std::move(begun));
}

}  // namespace

io::Flow<Result<ReversalReport>> reverse_mirror(Call call, MirrorSources& sources, std::string name,
                                                MirrorChange change, std::chrono::milliseconds timeout) {
  WALRUS_CO_TRY(co_await current_view(call, access::Action::kAlterCluster));
  co_return call.audited(co_await reverse_and_report(call, sources, name, std::move(change), timeout));
}

TopicConfig promotion_config(const metadata::View& view, const metadata::TopicInfo& topic) {
  TopicConfig config{.name = std::string(kPromotionConfig),
                     .value = std::string(topic.mirror.empty() ? kNoPromotion : kStillMirrored),
                     .type = ConfigType::kString};
  const metadata::PromotionPtr stored = view.mirrors().promotions.get(view.mirrors().last_promotions.get(topic.id));
  if (!stored || stored->has_reversal() || !topic.mirror.empty()) return config;
  metadata::PromotionRecord told;
  told.set_version(stored->version());
  told.set_time_ms(stored->time_ms());
  told.set_source_cluster(stored->source_cluster());
  const metadata::MirrorPtr mirror = metadata::find_mirror(view, stored->mirror());
  if (mirror && mirror->partitions.empty()) told.set_mirror(stored->mirror());
  metadata::PromotionRecord::Topic& entry = *told.add_topics() =
      *std::ranges::find(stored->topics(), topic.id.value(), &metadata::PromotionRecord::Topic::id);
  entry.clear_warnings();
  entry.clear_source_ends();
  config.value = security::to_base64(told.SerializeAsString());
  return config;
}

Result<metadata::PromotionRecord> read_promotion(std::string_view value) {
  if (value == kStillMirrored) {
    return fail(ErrorCode::kRefused, "it is still a copy at the source. Promote it there first");
  }
  if (value == kNoPromotion) {
    return fail(ErrorCode::kRefused,
                "the source has no record of its promotion, so the two may have nothing in common");
  }
  metadata::PromotionRecord record;
  const std::optional<std::string> bytes = security::from_base64(value);
  if (bytes && record.ParseFromString(*bytes) && record.topics_size() == 1) return record;
  return fail(ErrorCode::kRefused, "the source's record of its promotion is malformed");
}

}  // namespace walrus::admin
