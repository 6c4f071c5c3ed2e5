#include "mirror/reversal.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "admin/reversals.h"
#include "kafka_protocol/topic_names.h"
#include "metadata/await_proposal.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/uuid_bytes.h"
#include "mirror/copied_configs.h"
#include "mirror/parting.h"
#include "mirror/record_reads.h"
#include "mirror/topic_sync.h"

namespace walrus::mirror {
namespace {

constexpr std::size_t kPromotionsPerRequest = 50;
constexpr auto kReversalPollInterval = std::chrono::milliseconds(100);

constexpr auto kFailoverWait = std::chrono::seconds(15);
constexpr auto kFailoverPollInterval = std::chrono::milliseconds(500);
constexpr std::size_t kMaxRefusedTopics = 5;
constexpr std::string_view kNotFromThisTopic = "the source's topic was not promoted from this one";

std::unexpected<Error> refuse_reversal(std::string_view why) {
  return fail(ErrorCode::kRefused, fmt::format("{}. Nothing was changed; --exclude leaves a topic out", why));
}

class Reverser {
 public:
  Reverser(Context& context, admin::ReversalRequest request)
      : context_(context),
        request_(std::move(request)),
        source_(context, request_.configure.config()),
        deadline_(context.loop.now() + request_.timeout) {}

  io::Flow<Result<admin::BegunReversal>> run() {
    WALRUS_CO_ASSIGN(const SourceTopics topics, co_await source_.probe());
    if (!admin::is_walrus_cluster(source_.cluster_id())) {
      co_return fail(ErrorCode::kRefused, "the source is no Walrus, so it has promoted nothing: use mirror add");
    }
    WALRUS_CO_TRY(co_await plan(topics));
    if (steps_.empty() && request_.configure.expected_version() == 0) {
      co_return fail(ErrorCode::kRefused,
                     selected_topics(source_.config(), topics).empty()
                         ? "the source lists no selected topic: check --topics, and that the source's ACLs let the "
                           "mirror's user read its topics"
                         : "this cluster has none of the source's topics that are selected: use mirror add");
    }
    WALRUS_CO_TRY(co_await await_transactions());
    WALRUS_CO_TRY(co_await lower_cuts(topics));
    // A running mirror would report the topics as foreign until their reversals have begun.
    WALRUS_CO_TRY(co_await configure(/*paused=*/true));
    Status begun;
    for (std::size_t i = 0; i < steps_.size() && begun; ++i) begun = co_await begin(steps_[i]);
    WALRUS_CO_TRY(co_await configure(/*paused=*/false));
    WALRUS_CO_TRY(begun);
    while (is_unfinished() && context_.loop.now() < deadline_) co_await io::delay(context_.loop, kReversalPollInterval);
    name_active_groups();
    co_return std::move(result_);
  }

 private:
  using Step = metadata::ChangeMirror::Reverse;

  metadata::ViewPtr view() const { return context_.metadata.view(); }
  bool is_unfinished() const {
    const metadata::MirrorPtr mirror = metadata::find_mirror(*view(), request_.mirror);
    return mirror && !mirror->reversals.empty();
  }

  io::Flow<Status> plan(const SourceTopics& topics) {
    std::vector<const SourceTopic*> shared = selected_topics(source_.config(), topics);
    std::erase_if(shared, [this](const SourceTopic* topic) {
      const metadata::TopicPtr here = view()->find_topic(*topic->name);
      return !here || here->mirror == request_.mirror;
    });
    const metadata::ViewPtr before = view();
    for (const auto& [version, record] : before->mirrors().promotions) {
      if (record->source_cluster() != source_.cluster_id()) continue;
      for (const metadata::PromotionRecord::Topic& topic : record->topics()) {
        followed_.insert({topic.id(), topic.unfinished_reversal()});
      }
      if (record->has_reversal()) {
        followed_.insert({record->reversal().topic_id(), record->reversal().source_promotion()});
      }
    }
    for (std::span rest(shared); !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), kPromotionsPerRequest));
      rest = rest.subspan(some.size());
      WALRUS_CO_TRY(co_await plan_some({some.begin(), some.end()}));
    }
    if (refusals_.size() > kMaxRefusedTopics) {
      const std::size_t others = refusals_.size() - kMaxRefusedTopics;
      refusals_.resize(kMaxRefusedTopics);
      refusals_.push_back(fmt::format("and {} more topics", others));
    }
    if (!refusals_.empty()) co_return refuse_reversal(fmt::to_string(fmt::join(refusals_, "; ")));
    kafka::each_topic(*view(), [&](const metadata::TopicPtr& topic) {
      if (topic->mirror.empty() && !topics.contains(topic->name)) result_.only_here.insert(topic->name);
    });
    co_return Status();
  }

  io::Flow<Status> plan_some(std::vector<const SourceTopic*> topics) {
    kafka::DescribeConfigsRequest request;
    for (const SourceTopic* topic : topics) {
      request.resources.push_back({.name = *topic->name, .keys = std::vector{admin::kPromotionConfig}});
    }
    const auto response = co_await source_.any_broker().call<kafka::DescribeConfigsResponse>(kDescribeConfigs, request);
    if (!response) co_return fail(ErrorCode::kRefused, response.error().detail);
    const SourceRanges ranges = co_await source_.ranges(topics);
    for (const SourceTopic* topic : topics) {
      const auto told = std::ranges::find(response->resources, *topic->name, &SourceConfigs::name);
      Result<Step> step = told == response->resources.end()
                              ? fail(ErrorCode::kRefused, "the source's response leaves it out")
                              : plan_topic(*topic, *told, ranges);
      if (step) {
        steps_.push_back(*std::move(step));
      } else {
        refusals_.push_back(fmt::format("topic {}: {}", *topic->name, step.error().detail));
      }
    }
    co_return Status();
  }

  Result<metadata::PromotionRecord> promotion_of(const metadata::TopicInfo& here, const SourceConfigs& told) const {
    const auto refuse = [](std::string why) { return fail(ErrorCode::kRefused, std::move(why)); };
    if (!here.mirror.empty()) return refuse(fmt::format("mirror {} copies it here", here.mirror));
    if (told.error != kafka::KafkaError::kNone) return refuse("the source answers " + name_of(told.error));
    if (told.configs.empty()) return refuse("the source is too old to tell where it was promoted");
    const std::string value = told.configs.front().value.value_or("");
    auto record = admin::read_promotion(value);
    // followed_ has version 0 for each topic that was promoted from the source.
    if (value != admin::kStillMirrored && followed_.contains({here.id.value(), record ? record->version() : 0})) {
      return refuse("this is the site where it was promoted last, so run mirror reverse at the other one");
    }
    if (record && kafka::topic_id_in(metadata::uuid_from_bytes(record->topics(0).source_topic_id())) != here.id) {
      return refuse(std::string(kNotFromThisTopic));
    }
    return record;
  }

  Result<Step> plan_topic(const SourceTopic& topic, const SourceConfigs& told, const SourceRanges& ranges) {
    const auto refuse = [](std::string why) { return fail(ErrorCode::kRefused, std::move(why)); };
    const metadata::TopicPtr here = view()->find_topic(*topic.name);
    if (!here) return refuse("it was deleted meanwhile");
    WALRUS_ASSIGN(const metadata::PromotionRecord record, promotion_of(*here, told));
    const metadata::PromotionRecord::Topic& promoted = record.topics(0);
    if (topic.partitions.size() < here->partitions) {
      return refuse(fmt::format("it has {} partitions here, and {} at the source. Add the others there first",
                                here->partitions, topic.partitions.size()));
    }
    if (!record.mirror().empty()) result_.mirrors_at_source.insert(sanitized(record.mirror()));
    if (record.source_cluster() != view()->cluster_id().hex()) of_other_cluster_.insert(here->id);
    Step step;
    step.set_topic_id(here->id.value());
    step.mutable_begin()->set_source_topic_id(metadata::uuid_bytes(topic.id));
    metadata::Reversal& reversal = *step.mutable_begin()->mutable_reversal();
    reversal.set_name(here->name);
    reversal.set_source_promotion(record.version());
    reversal.set_promoted_ms(record.time_ms());
    for (int i = 0; std::cmp_less(i, here->partitions); ++i) {
      const SourcePartition name(here->name, i);
      if (!ranges.starts.contains(name) || !ranges.ends.contains(name)) {
        return refuse(fmt::format("the source does not tell where partition {} starts and ends", i));
      }
      const Offset start = view()->find_partition(*here, static_cast<std::uint32_t>(i))->start();
      if (promoted.lacks_oldest() && start < ranges.starts.at(name) && !source_.config().keeps_deleted()) {
        return refuse("the source has never had its oldest records, and only --keep-deleted keeps them here");
      }
      metadata::Reversal::Partition& partition = *reversal.add_partitions();
      partition.set_cut(std::min(i < promoted.cuts_size() ? promoted.cuts(i) : 0, ranges.ends.at(name).value()));
      partition.set_source_epoch(i < promoted.source_epochs_size() ? promoted.source_epochs(i) : -1);
      partition.set_source_start(ranges.starts.at(name).value());
      partition.set_source_end(ranges.ends.at(name).value());
    }
    return step;
  }

  /// Waits until the topics have no open transaction. The cluster aborts those of lost producers after their timeout.
  io::Flow<Status> await_transactions() {
    for (const Step& step : steps_) {
      while (has_open_transaction(PartitionId(step.topic_id()))) {
        if (context_.loop.now() >= deadline_) {
          co_return refuse_reversal(
              fmt::format("topic {} has an open transaction. Stop its producer, or abort the transaction",
                          step.begin().reversal().name()));
        }
        co_await io::delay(context_.loop, kReversalPollInterval);
      }
    }
    co_return Status();
  }

  bool has_open_transaction(PartitionId id) const {
    const metadata::ViewPtr now = view();
    const metadata::TopicPtr topic = now->find_topic(id);
    for (std::uint32_t i = 0; topic && i < topic->partitions; ++i) {
      if (now->transaction_floor(*now->find_partition(*topic, i))) return true;
    }
    return false;
  }

  /// Retries while either site fails over, and updates `topics` with the source's new leaders.
  io::Flow<Status> find_some_partings(SourceTopics& topics, std::span<Parting> partings) {
    for (const io::TimePoint until = context_.loop.now() + kFailoverWait;;) {
      const Status found = co_await find_partings(context_, source_, topics, partings);
      if (found) co_return Status();
      if (context_.loop.now() >= until) co_return refuse_reversal(found.error().detail);
      co_await io::delay(context_.loop, kFailoverPollInterval);
      WALRUS_CO_ASSIGN(topics, co_await source_.probe());
    }
  }

  io::Flow<Status> lower_cuts(SourceTopics topics) {
    const metadata::ViewPtr now = view();
    std::vector<Parting> partings;
    for (const Step& step : steps_) {
      const metadata::TopicPtr topic = now->find_topic(PartitionId(step.topic_id()));
      if (!topic) co_return refuse_reversal("a topic was deleted meanwhile");
      std::uint32_t index = 0;
      for (const metadata::Reversal::Partition& plan : step.begin().reversal().partitions()) {
        partings.push_back({.partition = now->find_partition(*topic, index++),
                            .source_topic_id = metadata::uuid_from_bytes(step.begin().source_topic_id()),
                            .cut = Offset(plan.cut())});
      }
    }
    for (std::span rest(partings); !rest.empty(); rest = rest.subspan(std::min(rest.size(), kEndsAtOnce))) {
      WALRUS_CO_TRY(co_await find_some_partings(topics, rest.first(std::min(rest.size(), kEndsAtOnce))));
    }
    auto next = partings.begin();
    bool is_restored = false;
    for (Step& step : steps_) {
      const bool has_other_id = of_other_cluster_.contains(PartitionId(step.topic_id()));
      for (metadata::Reversal::Partition& plan : *step.mutable_begin()->mutable_reversal()->mutable_partitions()) {
        const Parting& parting = *next++;
        is_restored |= has_other_id && parting.is_proved;
        if (parting.offset.value() < plan.cut()) result_.parted_earlier.insert(step.begin().reversal().name());
        plan.set_cut(parting.offset.value());
      }
    }
    // A restore gives a cluster a new id, but keeps the ids of its topics. Unrelated topics may have equal ids, too.
    if (of_other_cluster_.empty() || is_restored) co_return Status();
    co_return refuse_reversal(
        fmt::format("topic {}: the source has promoted it from another cluster, and no equal record shows that this is "
                    "a restore of that",
                    now->find_topic(*of_other_cluster_.begin())->name));
  }

  void name_active_groups() {
    const metadata::ViewPtr now = view();
    const metadata::MirrorPtr mirror = metadata::find_mirror(*now, request_.mirror);
    if (!mirror) return;
    for (const metadata::TopicPtr& topic : metadata::topics_of(*now, *mirror)) {
      for (std::string& name : metadata::groups_in_topic(*now, topic->id)) {
        if (metadata::find_consumer_group(*now, name)->members > 0) result_.active_groups.insert(std::move(name));
      }
    }
  }

  io::Flow<Status> configure(bool paused) {
    request_.configure.mutable_config()->set_source_cluster(source_.cluster_id());
    request_.configure.mutable_config()->set_paused(paused);
    metadata::Command command = command_for(request_.mirror);
    *command.mutable_change_mirror()->mutable_configure() = request_.configure;
    WALRUS_CO_ASSIGN(const metadata::Version version,
                     co_await metadata::await_proposal(context_.metadata, std::move(command)));
    request_.configure.set_expected_version(version);
    co_return Status();
  }

  /// Retries after a conflict, to wait for a failover or for a transaction that has begun meanwhile.
  io::Flow<Status> begin(const Step& step) {
    for (const io::TimePoint until = std::max(deadline_, context_.loop.now() + limits::kCallTimeout);;) {
      metadata::Command command = command_for(request_.mirror);
      *command.mutable_change_mirror()->mutable_reverse() = step;
      const auto begun = co_await metadata::await_proposal(context_.metadata, std::move(command));
      if (begun) co_return Status();
      if (begun.error().code != ErrorCode::kConflict || context_.loop.now() >= until) {
        co_return fail(ErrorCode::kOutcomeUnknown,
                       fmt::format("topic {}: {}. Other topics may have been reversed; the same command goes on",
                                   step.begin().reversal().name(), begun.error().message()));
      }
      co_await io::delay(context_.loop, kReversalPollInterval);
    }
  }

  Context& context_;
  admin::ReversalRequest request_;
  Source source_;
  const io::TimePoint deadline_;
  // Pairs of a topic's id and the version of a promotion at the source that the topic was reversed to.
  std::set<std::pair<std::uint64_t, metadata::Version>> followed_;
  std::set<PartitionId> of_other_cluster_;  // topics that the source has promoted from a cluster with another id
  std::vector<std::string> refusals_;
  std::vector<Step> steps_;
  admin::BegunReversal result_;
};

}  // namespace

io::Flow<Result<admin::BegunReversal>> reverse_topics(Context& context, admin::ReversalRequest request) {
  if (!context.has_promotion_level()) {
    co_return fail(ErrorCode::kRefused, fmt::format("a reversal needs metadata level {}: upgrade all nodes",
                                                    level_of(metadata::Feature::kPromotions)));
  }
  Reverser reverser(context, std::move(request));
  co_return co_await reverser.run();
}

}  // namespace walrus::mirror
