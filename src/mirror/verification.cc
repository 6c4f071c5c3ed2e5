#include "mirror/verification.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "admin/mirror_status.h"
#include "base/retry_delay.h"
#include "metadata/await_barrier.h"
#include "metadata/state/uuid_bytes.h"
#include "mirror/acl_sync.h"
#include "mirror/group_sync.h"
#include "mirror/last_records.h"
#include "mirror/promotion.h"
#include "mirror/record_scan.h"
#include "mirror/topic_sync.h"

namespace walrus::mirror {
namespace {

/// Before a promotion, the source's ends must stay unchanged for this long.
constexpr auto kQuietTime = std::chrono::seconds(2);
constexpr auto kCopyPollInterval = std::chrono::milliseconds(200);
/// While a copy catches up, the source is asked again only after this time.
constexpr auto kLongestCopyWait = std::chrono::seconds(30);
constexpr std::size_t kMaxNamedTopics = 10;

bool needs_operator(const metadata::MirrorProgress& progress) { return progress.stopped() && !progress.halted(); }

class Verifier {
 public:
  Verifier(Context& context, admin::Verification request, const metadata::MirrorConfig& config)
      : context_(context),
        request_(std::move(request)),
        source_(context, config),
        deadline_(context.loop.now() + request_.timeout) {}

  io::Flow<Result<admin::Verified>> run(std::string& obstacle) {
    using namespace std::chrono_literals;
    for (RetryDelay pause(500ms, 2s);; source_.change_broker()) {
      result_ = {};
      notices_ = {};
      if (const Status compared = co_await compare(); !compared) notices_.add_failure(reason_of(compared.error()));
      if (!notices_.has_problem()) break;
      obstacle = admin::sentence_of(notices_.list().front());
      if (request_.for_promotion && is_hopeless_) co_return fail(ErrorCode::kRefused, obstacle);
      if (is_hopeless_ || (!request_.for_promotion && context_.loop.now() >= deadline_)) break;
      co_await io::delay(context_.loop, pause.next());
    }
    if (request_.all_records && !notices_.has_failure()) {
      for (const metadata::PartitionPtr& partition : partitions_) {
        result_.records += co_await compare_all_records(context_, source_, partition->id, notices_);
      }
    }
    result_.notices = notices_.list();
    co_return std::move(result_);
  }

 private:
  io::Flow<Status> compare() {
    WALRUS_CO_TRY(choose_topics());
    if (request_.for_promotion) name_stopped_partitions();
    if (notices_.has_problem()) co_return Status();
    const bool is_whole_mirror = request_.topics.empty();
    const auto names = is_whole_mirror ? std::nullopt : std::optional(request_.topics);
    WALRUS_CO_ASSIGN(const SourceTopics described, co_await source_.describe(names));
    notices_.add_all(co_await sync_topics(context_, request_.mirror, source_, described));
    WALRUS_CO_TRY(choose_topics());
    const std::vector<const SourceTopic*> at_source = find_at_source(described);
    if (request_.for_promotion && notices_.has_problem()) co_return Status();

    SourceRanges first = co_await source_.ranges(at_source);
    if (request_.for_promotion) wanted_ = {};
    wanted_.starts.merge(first.starts);
    wanted_.ends.merge(first.ends);
    co_await await_copies();
    const metadata::ViewPtr view = context_.metadata.view();
    compare_ranges(*view, co_await source_.ranges(at_source));
    co_await compare_last(*view, described);
    if (request_.for_promotion && notices_.has_problem()) co_return Status();

    WALRUS_CO_TRY(co_await compare_groups());
    if (is_whole_mirror) co_await list_other_topics(described);
    notices_.add_all(co_await sync_acls(context_, request_.mirror, source_));
    list_what_no_mirror_copies();
    if (!request_.for_promotion) co_return Status();
    const SourceRanges last = co_await source_.ranges(at_source);
    compare_ranges(*context_.metadata.view(), last);
    co_return Status();
  }

  Status choose_topics() {
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::MirrorPtr mirror = metadata::find_mirror(*view, request_.mirror);
    is_hopeless_ = !mirror || mirror->config.paused();
    if (is_hopeless_) return fail(ErrorCode::kUnavailable, mirror ? "the mirror is paused" : "the mirror was removed");
    topics_ = metadata::topics_of(*view, *mirror);
    const std::set<std::string_view> named(request_.topics.begin(), request_.topics.end());
    if (!named.empty()) std::erase_if(topics_, [&](const auto& topic) { return !named.contains(topic->name); });
    result_.topics.clear();
    partitions_.clear();
    for (const metadata::TopicPtr& topic : topics_) {
      result_.topics.push_back(topic->id);
      for (std::uint32_t i = 0; i < topic->partitions; ++i) partitions_.push_back(view->find_partition(*topic, i));
      const metadata::MirrorProgressPtr first = mirror->partitions.get(topic->id);
      if (!first->reversing() && first->set_aside_from() == 0) continue;
      const std::string problem = admin::describe_mirrored(*view, *topic, 0).problem;
      return fail(ErrorCode::kUnavailable,
                  fmt::format("topic {} {}", topic->name, problem.empty() ? "is being filled" : problem));
    }
    return {};
  }

  /// Null if the partition is no longer mirrored.
  static metadata::MirrorProgressPtr progress_in(const metadata::View& view, const metadata::PartitionInfo& partition) {
    const metadata::PartitionPtr now = view.find_partition(partition.id);
    return now ? metadata::find_progress(view, *now) : nullptr;
  }

  void name_stopped_partitions() {
    const metadata::ViewPtr view = context_.metadata.view();
    for (const metadata::PartitionPtr& partition : partitions_) {
      const metadata::MirrorProgressPtr progress = progress_in(*view, *partition);
      if (!progress || !needs_operator(*progress)) continue;
      is_hopeless_ = true;
      notices_.add_problem(fmt::format("partition {} has stopped: {}", partition->index, progress->problem()),
                           partition->topic->name);
    }
  }

  std::vector<const SourceTopic*> find_at_source(const SourceTopics& described) {
    std::vector<const SourceTopic*> found;
    for (const metadata::TopicPtr& topic : topics_) {
      const auto there = described.find(topic->name);
      if (there == described.end()) {
        notices_.add_problem("the source no longer has it, or its ACLs hide it from the mirror's user", topic->name);
      } else {
        found.push_back(&there->second);
      }
    }
    return found;
  }

  io::Flow<> await_copies() {
    if (request_.for_promotion) co_return co_await io::delay(context_.loop, kQuietTime);
    const io::TimePoint until = std::min(deadline_, context_.loop.now() + kLongestCopyWait);
    for (auto next = partitions_.begin(); next != partitions_.end() && context_.loop.now() < until;) {
      const metadata::MirrorProgressPtr progress = progress_in(*context_.metadata.view(), **next);
      const auto wanted = wanted_.ends.find(name_at_source(**next));
      const bool catches_up = progress && !progress->stopped() && wanted != wanted_.ends.end() &&
                              (Offset(progress->end()) < wanted->second || progress->revision() == 0);
      if (catches_up) {
        co_await io::delay(context_.loop, kCopyPollInterval);
      } else {
        ++next;
      }
    }
  }

  /// `latest` was read after `view`.
  void compare_ranges(const metadata::View& view, const SourceRanges& latest) {
    name_stopped_partitions();
    PartitionId named_topic;
    for (const metadata::PartitionPtr& partition : partitions_) {
      if (partition->topic->id == named_topic) continue;
      const std::string difference = difference_of(view, *partition, latest);
      if (difference.empty()) continue;
      notices_.add_problem(fmt::format("partition {}: {}", partition->index, difference), partition->topic->name);
      named_topic = partition->topic->id;
    }
  }

  std::string difference_of(const metadata::View& view, const metadata::PartitionInfo& partition,
                            const SourceRanges& latest) {
    const metadata::MirrorProgressPtr progress = progress_in(view, partition);
    if (!progress) return "it is no longer mirrored";
    if (needs_operator(*progress)) return {};  // name_stopped_partitions() has reported it
    if (!progress->problem().empty() && !progress->halted()) return progress->problem();
    const SourcePartition name = name_at_source(partition);
    const auto knows = [&](const SourceRanges& ranges) {
      return ranges.starts.contains(name) && ranges.ends.contains(name);
    };
    if (!knows(wanted_) || !knows(latest)) return "the source does not tell where it ends";
    const Offset end(progress->end());
    const Offset source_end = latest.ends.at(name);
    result_.source_ends[partition.id] = source_end;
    if (request_.for_promotion && source_end != wanted_.ends.at(name)) return "a producer still writes at the source";
    if (end < wanted_.ends.at(name) || end > source_end) {
      const std::string_view cause =
          end < source_end ? ", where a producer may be writing or have an open transaction" : "";
      if (progress->halted()) return progress->problem();
      return fmt::format("it ends at {} here and at {} at the source{}", end, source_end, cause);
    }
    const Offset start = view.find_partition(partition.id)->start();
    const Offset source_start = latest.starts.at(name);
    if (start > std::max(source_start, Offset(progress->chosen_start()))) {
      return fmt::format("it starts at {} here and at {} at the source: delete the topic here to copy it anew", start,
                         source_start);
    }
    if (!source_.config().keeps_deleted() && !progress->halted() && start < std::min(wanted_.starts.at(name), end)) {
      return fmt::format("it still starts at {} here, and at {} at the source", start, source_start);
    }
    return {};
  }

  io::Flow<> compare_last(const metadata::View& view, const SourceTopics& described) {
    std::vector<CopyEnd> copies;
    for (const metadata::PartitionPtr& partition : partitions_) {
      const metadata::MirrorProgressPtr progress = progress_in(view, *partition);
      if (!progress || needs_operator(*progress)) continue;
      const auto topic = described.find(partition->topic->name);
      // compare_ranges() has already reported the partitions that are skipped here.
      if (topic == described.end() || source_.leader_of(topic->second, partition->index) == nullptr) continue;
      copies.push_back({.partition = view.find_partition(partition->id),
                        .source_topic_id = metadata::uuid_from_bytes(progress->source_topic_id()),
                        .end = Offset(progress->end())});
    }
    const auto outcomes = co_await compare_last_records(context_, source_, described, copies);
    for (std::size_t i = 0; i < copies.size(); ++i) {
      if (outcomes[i]) continue;
      const Error& error = outcomes[i].error();
      notices_.add_problem(fmt::format("partition {}: {}", copies[i].partition->index,
                                       error.code == ErrorCode::kConflict ? error.detail : reason_of(error)),
                           copies[i].partition->topic->name);
    }
  }

  /// In a topic that differs, the offsets of the source's groups may refer to other records.
  std::vector<metadata::TopicPtr> topics_without_difference() const {
    std::set<std::string> differing;
    std::size_t problems = 0;
    for (const metadata::MirrorNotice& notice : notices_.list()) {
      if (!notice.is_problem()) continue;
      differing.insert(notice.topic());
      ++problems;
    }
    const bool some_are_unnamed = problems + 1 >= limits::kMaxMirrorNotices;
    std::vector<metadata::TopicPtr> topics = topics_;
    std::erase_if(topics, [&](const auto& topic) { return some_are_unnamed || differing.contains(topic->name); });
    return topics;
  }

  io::Flow<Status> compare_groups() {
    // The barrier gives this read of the offsets a higher version than every read that began earlier.
    WALRUS_CO_TRY(co_await metadata::await_barrier(context_.metadata));
    const SyncPurpose purpose = request_.for_promotion ? SyncPurpose::kPromotion : SyncPurpose::kVerification;
    const SyncedGroups groups =
        co_await sync_groups(context_, request_.mirror, source_, topics_without_difference(), purpose);
    notices_.add_all(groups.notices);
    co_await check_hidden_groups(source_, notices_);
    result_.groups = groups.copied;
    if (source_.config().groups().empty()) {
      result_.not_copied.emplace_back("the offsets of all groups, since --groups is empty");
    }
    if (groups.unselected > 0) {
      result_.not_copied.push_back(fmt::format("{} groups that --groups does not select", groups.unselected));
    }
    co_return Status();
  }

  io::Flow<> list_other_topics(const SourceTopics& described) {
    for (const auto& [topic, growth] :
         co_await find_growth_after_promotion(context_, request_.mirror, source_, described)) {
      notices_.add_warning(growth, topic);
    }
    std::set<std::string_view> others;
    for (const auto& [name, topic] : described) {
      if (!is_internal_to_source(topic)) others.insert(name);
    }
    for (const SourceTopic* topic : selected_topics(source_.config(), described)) others.erase(*topic->name);
    for (const metadata::TopicPtr& topic : topics_) others.erase(topic->name);
    if (others.empty()) co_return;
    std::vector<std::string_view> named(others.begin(), others.end());
    if (named.size() > kMaxNamedTopics) {
      named.resize(kMaxNamedTopics);
      named.emplace_back("and others");
    }
    result_.not_copied.push_back(
        fmt::format("{} topics that the mirror does not select: {}", others.size(), fmt::join(named, ", ")));
  }

  void list_what_no_mirror_copies() {
    const bool copies_acls = !source_.config().acl_users().empty();
    result_.not_copied.push_back(
        fmt::format("users, {}, quotas, configs of groups and transactional ids",
                    copies_acls ? "ACLs on the cluster or of users that --acls does not select" : "ACLs"));
    if (!source_.config().credentials().empty()) {
      result_.not_copied.emplace_back("topics that the mirror's user may not describe, which the source hides");
    }
    if (admin::is_walrus_cluster(source_.cluster_id())) {
      result_.not_copied.emplace_back(
          "the text protocol's cursors and work queues, and topics whose names Kafka does not allow");
    }
  }

  Context& context_;
  const admin::Verification request_;
  Source source_;
  const io::TimePoint deadline_;
  SourceRanges wanted_;       // what the copies must reach
  bool is_hopeless_ = false;  // only an operator can help

  // The state of the current attempt.
  std::vector<metadata::TopicPtr> topics_;
  std::vector<metadata::PartitionPtr> partitions_;
  Notices notices_;
  admin::Verified result_;
};

}  // namespace

io::Flow<Result<admin::Verified>> verify_copies(Context& context, admin::Verification request, std::string& obstacle) {
  const metadata::MirrorPtr mirror = metadata::find_mirror(*context.metadata.view(), request.mirror);
  if (!mirror) co_return fail(ErrorCode::kNotFound, "no mirror " + request.mirror);
  Verifier verifier(context, std::move(request), mirror->config);
  co_return co_await verifier.run(obstacle);
}

}  // namespace walrus::mirror
