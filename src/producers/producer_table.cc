#include "producers/producer_table.h"

#include <fmt/core.h>

#include <algorithm>

#include "peer.pb.h"
#include "producers/kafka_producer_ids.h"

namespace walrus::producers {

namespace {

/// Sequences wrap round, so "before" means at most half a circle back.
bool is_before(std::uint32_t sequence, std::uint32_t next) {
  const std::uint32_t distance = (next - sequence) % kSequences;
  return distance != 0 && distance < kSequences / 2;
}

std::unexpected<Error> out_of_sequence(std::uint32_t next) {
  return fail(ErrorCode::kOutOfSequence, fmt::format("{} is the next", next));
}

}  // namespace

Result<std::optional<Offset>> ProducerTable::check(const ProducerStamp& stamp, std::uint32_t records,
                                                   std::uint64_t registered) const {
  const bool kafka = is_kafka_producer(stamp.id);
  const Producers& producers = all_like(stamp.id);
  const auto found = producers.find(stamp.id);
  if (found == producers.end()) {
    if (kafka) return std::nullopt;
    if (stamp.sequence != 0 || registered < horizon_) return fail(ErrorCode::kUnknownProducer);
    return std::nullopt;
  }
  const Producer& producer = found->second;
  if (stamp.epoch < producer.epoch) return fail(ErrorCode::kProducerFenced);
  if (stamp.epoch > producer.epoch) {
    if (stamp.sequence != 0) return out_of_sequence(0);
    return std::nullopt;
  }
  if (stamp.sequence == producer.next) return std::nullopt;
  const std::size_t kept = std::min(producer.written, producer.ring.size());
  for (std::size_t i = 0; i < kept; ++i) {
    const Batch& batch = producer.ring[i];
    if (batch.sequence == stamp.sequence && batch.records == records) return batch.first;
  }
  // A producer of the Kafka protocol may have begun behind that sequence: nobody knows whether it was written.
  const bool all_before =
      !kafka && is_before(stamp.sequence, producer.next) && (producer.next - stamp.sequence) % kSequences >= records;
  if (all_before) return fail(ErrorCode::kDuplicate);
  return out_of_sequence(producer.next);
}

void ProducerTable::note(const ProducerStamp& stamp, std::uint32_t records, Offset first, std::uint64_t registered) {
  const bool kafka = is_kafka_producer(stamp.id);
  const auto [at, fresh] = (kafka ? kafka_ : registered_).try_emplace(stamp.id);
  Producer& producer = at->second;
  if (fresh || producer.epoch != stamp.epoch) producer = {.epoch = stamp.epoch, .registered = registered};
  producer.ring[producer.written % producer.ring.size()] = {
      .sequence = stamp.sequence, .records = records, .first = first};
  ++producer.written;
  producer.next = sequence_after(stamp.sequence, records);
  if (registered_.size() > limits::kMaxTopicProducers) drop_registered();
  if (kafka_.size() > limits::kMaxTopicProducers) drop_kafka_producer();
}

const ProducerTable::Producers& ProducerTable::all_like(ProducerId id) const {
  return is_kafka_producer(id) ? kafka_ : registered_;
}

void ProducerTable::write(peer::ProducersReply& to) const {
  to.set_horizon(horizon_);
  for (const Producers* producers : {&registered_, &kafka_}) {
    for (const auto& [id, producer] : *producers) {
      peer::ProducerState& state = *to.add_producers();
      state.set_id(id.value());
      state.set_epoch(producer.epoch);
      state.set_registered(producer.registered);
      state.set_next(producer.next);
      const std::size_t kept = std::min(producer.written, producer.ring.size());
      for (std::size_t i = producer.written - kept; i < producer.written; ++i) {
        const Batch& batch = producer.ring[i % producer.ring.size()];
        state.add_sequences(batch.sequence);
        state.add_records(batch.records);
        state.add_offsets(batch.first.value());
      }
    }
  }
}

Result<ProducerTable> ProducerTable::read(const peer::ProducersReply& from) {
  ProducerTable table(from.horizon());
  for (const peer::ProducerState& state : from.producers()) {
    const ProducerId id(state.id());
    const int batches = state.sequences_size();
    const bool sound = batches > 0 && batches <= static_cast<int>(limits::kProducerBatches) &&
                       state.records_size() == batches && state.offsets_size() == batches &&
                       state.epoch() <= kMaxProducerEpoch && table.all_like(id).size() < limits::kMaxTopicProducers;
    if (!sound) return fail(ErrorCode::kCorrupt, "producers");
    Producer producer{.epoch = static_cast<std::uint16_t>(state.epoch()),
                      .registered = state.registered(),
                      .next = state.next(),
                      .written = static_cast<std::size_t>(batches)};
    for (int i = 0; i < batches; ++i) {
      producer.ring[static_cast<std::size_t>(i)] = {
          .sequence = state.sequences(i), .records = state.records(i), .first = Offset(state.offsets(i))};
    }
    (is_kafka_producer(id) ? table.kafka_ : table.registered_)[id] = producer;
  }
  return table;
}

ProducerTable::Producers::const_iterator ProducerTable::oldest(const Producers& producers) {
  return std::ranges::min_element(producers, {}, [](const auto& entry) { return entry.second.last().first; });
}

void ProducerTable::drop_registered() {
  const auto dropped = oldest(registered_);
  horizon_ = std::max(horizon_, dropped->second.registered + 1);
  registered_.erase(dropped);
}

}  // namespace walrus::producers
