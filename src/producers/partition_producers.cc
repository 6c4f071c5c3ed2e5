#include "producers/partition_producers.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include "base/partition_names.h"
#include "base/refusal_log.h"
#include "metadata/state/mirrors/mirrors.h"
#include "producers/kafka_producer_ids.h"

namespace walrus::producers {
namespace {

/// How long the refusal of a new producer is reported as a problem.
constexpr auto kRefusalShownFor = std::chrono::minutes(1);
constexpr std::string_view kTooManyAdvice =
    "Let applications reuse their producers, or lower --producer-id-expiration-ms. Producers that have been silent for "
    "10 minutes make room by themselves.";

/// The offset of the last restore, or of the last promotion from a mirror; 0 without either. The log lacks what
/// producers wrote after the checkpoint, and a mirror copies batches without their producers.
Offset last_break(const metadata::View& view, PartitionId id) {
  const metadata::PartitionPtr partition = view.find_partition(id);
  if (!partition) return {};
  const Offset restored = partition->restored_end <= partition->last().base ? partition->restored_end : Offset(0);
  const metadata::Mirrors& mirrors = view.mirrors();
  const metadata::PromotionPtr promotion = mirrors.promotions.get(mirrors.last_promotions.get(partition->topic->id));
  if (!promotion) return restored;
  for (const metadata::PromotionRecord::Topic& topic : promotion->topics()) {
    if (PartitionId(topic.id()) != partition->topic->id ||
        std::cmp_greater_equal(partition->index, topic.cuts_size())) {
      continue;
    }
    return std::max(restored, Offset(topic.cuts(static_cast<int>(partition->index))));
  }
  return restored;
}

}  // namespace

Result<std::uint64_t> PartitionProducers::registration(const ProducerStamp& stamp) const {
  if (is_kafka_producer(stamp.id)) return 0;
  const metadata::ProducerPtr known = context_.metadata.view()->find_producer(stamp.id);
  if (known == nullptr || known->epoch < stamp.epoch) return fail(ErrorCode::kUnknownProducer);
  if (known->epoch > stamp.epoch) return fail(ErrorCode::kProducerFenced);
  return known->registered;
}

Result<std::optional<Offset>> PartitionProducers::check(const ProducerStamp& stamp, std::uint32_t records,
                                                        const TransactionTicket& ticket) {
  WALRUS_ASSIGN(const std::uint64_t registered, registration(stamp));
  if (!owns_table()) WALRUS_TRY(load());
  ProducerTable& known = snapshot_->table;
  if (is_kafka_producer(stamp.id) && !known.knows(stamp.id)) {
    WALRUS_TRY(evict_if_full());
    // The transactions' participant refuses a batch that starts too late.
    const bool may_overtake = stamp.sequence != 0 && !known.resumptions().contains(stamp);
    if (may_overtake && !known.starts_too_late(stamp, ticket)) WALRUS_TRY(require_retry(stamp));
  }
  auto found = known.check(stamp, records, registered);
  if (found || ticket.starts_at_zero) return found;
  // A producer that has outlived such a break goes on after the missing batches, as an unknown one would.
  if (!known.skips_ahead_since(stamp, last_break(*context_.metadata.view(), segment_.partition))) return found;
  if (!is_kafka_producer(stamp.id)) return fail(ErrorCode::kUnknownProducer);
  WALRUS_TRY(require_retry(stamp));
  return std::nullopt;
}

Status PartitionProducers::require_retry(const ProducerStamp& stamp) {
  if (shard_.refused_starts().is_retry(segment_.partition, stamp, context_.loop.turn_time())) return {};
  return fail(ErrorCode::kEarlierBatchesUnknown);
}

Result<ProducerTable*> PartitionProducers::load() {
  if (!released_ && !replica_) {
    loading_since_ = context_.loop.now();
    replica_ = shard_.replica(segment_.partition);
    link_ = std::make_shared<std::function<void()>>([this] { take_table(); });
    replica_->set_leader(link_);
  }
  if (!released_ && !snapshot_) replica_->catch_up_now();
  if (owns_table()) return table();
  if (released_ || snapshot_) return fail(ErrorCode::kNotLeader);
  return fail(ErrorCode::kUnavailable, "what its producers wrote is being read");
}

Result<std::int64_t> PartitionProducers::last_append_time() {
  if (!owns_table()) WALRUS_TRY(load());
  return snapshot_->last_append_ms;
}

void PartitionProducers::take_table() {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(segment_.partition);
  const storage::Segment* const segment = context_.store.find(segment_);
  if (snapshot_ || !partition || segment == nullptr || !replica_->snapshot()) return;
  // A snapshot that is ahead of the segment comes from a later leader.
  if (replica_->snapshot()->end != LogPosition{segment_.segment, segment->base(), segment->end()}) return;
  snapshot_ = replica_->snapshot();
  snapshot_->table.bound_registrations(view->version());
  snapshot_->forget_finished(*view, *partition, segment->end());
  snapshot_->table.transactions().forget_unlisted(view->transactions().partitions.find(partition->id).get());
  update_count();
  loaded_();
}

void PartitionProducers::release() {
  if (std::exchange(released_, true)) return;
  link_.reset();
  replica_.reset();
  update_count();
}

Status PartitionProducers::evict_if_full() {
  const std::size_t limit_of_shard = context_.memory.kafka_producers;
  const std::size_t assured = shard_.led_kafka_producers() < 2 * limit_of_shard ? limits::kMinKafkaProducers : 1;
  const bool shard_full = shard_.led_kafka_producers() >= limit_of_shard && kafka_producers_ >= assured;
  if (!shard_full && kafka_producers_ < limits::kMaxKafkaProducers) return {};
  if (snapshot_->table.forget_one_silent_since(context_.clock->now() - limits::kKafkaProducerRetryTime)) {
    update_count();
    return {};
  }
  if (!refuses_new()) {
    const std::string limit = shard_full
                                  ? fmt::format("a shard has reached its limit of {} pairs of producer and partition",
                                                context_.memory.kafka_producers)
                                  : fmt::format("topic {} has reached its limit of {}",
                                                PartitionNames::of(segment_.partition), limits::kMaxKafkaProducers);
    log_refusal(fmt::format("new idempotent producers are refused: {}. {}", limit, kTooManyAdvice));
  }
  refuses_new_until_ = context_.loop.now() + kRefusalShownFor;
  return fail(ErrorCode::kTooManyProducers, fmt::format("{} have written to the partition lately", kafka_producers_));
}

void PartitionProducers::forget_silent() {
  if (!owns_table()) return;
  const io::Duration life = shard_.life_at(shard_.led_kafka_producers(), context_.memory.kafka_producers);
  snapshot_->table.forget_silent_since(context_.clock->now() - life);
  update_count();
}

void PartitionProducers::forget_finished(const metadata::PartitionTransactions* listed) {
  if (owns_table()) snapshot_->table.transactions().forget_finished(listed, snapshot_->end.offset);
}

void PartitionProducers::update_count() {
  const std::size_t now = snapshot_ && !released_ ? snapshot_->table.kafka_producers() : 0;
  if (now != kafka_producers_) shard_.led_kafka_producers() += now - std::exchange(kafka_producers_, now);
}

void PartitionProducers::report_problems(std::string_view partition, Problems& problems) const {
  const auto unwritable = [&](std::string_view cause, std::string_view advice) {
    problems.add(ProblemKind::kUnwritable, partition, cause, advice);
  };
  if (refuses_new()) {
    unwritable("new idempotent producers are refused, since too many have written lately", kTooManyAdvice);
  }
  if (!waits_for_long()) return;
  if (!replica_->is_failing()) {
    return unwritable("idempotent producers wait, while the leader looks for their last batches",
                      "That ends by itself.");
  }
  unwritable(
      "idempotent producers are refused, since their last batches cannot be read",
      replica_->has_met_damage()
          ? "Start the other nodes that hold the last segments. If all copies are damaged, trim the topic past "
            "the damage."
          : "Start the nodes that hold the last segments, check the links to them, or make the bucket reachable.");
}

}  // namespace walrus::producers
