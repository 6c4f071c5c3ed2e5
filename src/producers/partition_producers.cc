#include "producers/partition_producers.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/code_probe.h"
#include "base/log.h"
#include "producers/kafka_producer_ids.h"

namespace walrus::producers {

Result<std::uint64_t> PartitionProducers::registration(const ProducerStamp& stamp) const {
  if (is_kafka_producer(stamp.id)) return 0;
  const metadata::ProducerPtr known = metadata_.view()->find_producer(stamp.id);
  if (known == nullptr || known->epoch < stamp.epoch) return fail(ErrorCode::kUnknownProducer);
  if (known->epoch > stamp.epoch) return fail(ErrorCode::kProducerFenced);
  return known->registered;
}

Result<std::optional<Offset>> PartitionProducers::check(const ProducerStamp& stamp, std::uint32_t records) {
  WALRUS_ASSIGN(const std::uint64_t registered, registration(stamp));
  if (!table_) WALRUS_TRY(load());
  if (is_kafka_producer(stamp.id) && !table_->knows(stamp.id)) WALRUS_TRY(evict_if_full(stamp));
  return table_->check(stamp, records, registered);
}

Result<ProducerTable*> PartitionProducers::load() {
  if (!table_) read_history();
  if (!table_) return fail(ErrorCode::kUnavailable, "what its producers wrote is being read");
  return &*table_;
}

Status PartitionProducers::evict_if_full(const ProducerStamp& stamp) {
  const bool shard_full =
      handover_.kafka_producers() >= limits::kMaxShardKafkaProducers && kafka_producers_ >= limits::kMinKafkaProducers;
  if (!shard_full && kafka_producers_ < limits::kMaxKafkaProducers) return {};
  // The producer's first batch may have been refused a moment ago. A later batch must not overtake it.
  if (stamp.sequence != 0) return fail(ErrorCode::kUnknownProducer);
  if (!table_->forget_one_silent_since(loop_.turn_time() - limits::kKafkaProducerRetryTime)) {
    return fail(ErrorCode::kTooManyProducers, fmt::format("{} have written to the partition lately", kafka_producers_));
  }
  count_kafka_producers();
  return {};
}

void PartitionProducers::forget_silent(io::Duration life) {
  constexpr int kMaxAtOnce = 4'096;
  if (!table_) return;
  // Near the shard's limit, silent producers are forgotten sooner, to leave room for busy partitions.
  const bool scarce = handover_.kafka_producers() > limits::kMaxShardKafkaProducers / 4 * 3;
  if (scarce) life = std::min<io::Duration>(life, limits::kKafkaProducerRetryTime);
  for (int i = 0; i < kMaxAtOnce; ++i) {
    if (!table_->forget_one_silent_since(loop_.turn_time() - life)) break;
  }
  count_kafka_producers();
}

void PartitionProducers::retry_failed_read() {
  if (failing_ && loop_.now() - failing_->last >= kProblemAfter) read_history();
}

void PartitionProducers::note(const ProducerStamp& stamp, std::uint32_t records, Offset first) {
  WALRUS_ASSERT(table_, "check() comes first");
  const auto registered = registration(stamp);
  WALRUS_ASSERT(registered, "check() comes first");
  table_->note(stamp, records, first, *registered, loop_.turn_time());
  count_kafka_producers();
}

void PartitionProducers::count_kafka_producers() {
  const std::size_t now = table_ ? table_->kafka_producers() : 0;
  handover_.kafka_producers() += now - std::exchange(kafka_producers_, now);
}

void PartitionProducers::read_history() {
  if (reading_) return;
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(partition_);
  if (!partition) return;
  reading_ = true;
  handover_.ask(*partition, [this, alive = std::weak_ptr(alive_), partition](Result<ProducerTable> known) {
    if (alive.expired()) return;
    code_probe<"a leader reads its producers from the log">(!known);
    read_partition(partition, known ? std::optional(*std::move(known)) : std::nullopt);
  });
}

void PartitionProducers::hand_over(SegmentId segment) {
  if (!table_) return;
  handover_.keep(partition_, segment, *std::exchange(table_, std::nullopt));
  count_kafka_producers();
}

void PartitionProducers::read_partition(const metadata::PartitionPtr& partition, std::optional<ProducerTable> known) {
  auto read_open = [this, alive = std::weak_ptr(alive_)](Offset from, storage::BatchesDone done) {
    if (alive.expired()) return done(fail(ErrorCode::kNotLeader));
    read_open_(from, std::move(done));
  };
  const auto history =
      std::make_shared<ProducerHistory>(loop_, reader_, metadata_, partition, open_end_, std::move(read_open));
  auto on_read = [this, alive = std::weak_ptr(alive_), name = partition->name](Result<ProducerTable> table) {
    if (alive.expired()) return;
    reading_ = false;
    if (table) {
      table_ = std::move(*table);
      failing_.reset();
      count_kafka_producers();
      loaded_();
    } else if (failing_) {
      failing_->last = loop_.now();
    } else {
      failing_ = {.first = loop_.now(), .last = loop_.now()};
      log::warn("topic {}: the last batches of its producers cannot be read: {}", name, table.error().message());
    }
  };
  history->read(std::move(on_read), std::move(known));
}

}  // namespace walrus::producers
