#include "producers/producer_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "base/code_probe.h"
#include "peer.pb.h"
#include "producers/kafka_producer_ids.h"
#include "producers/sequence_order.h"

namespace walrus::producers {

namespace {

std::unexpected<Error> out_of_sequence(std::uint32_t next) {
  return fail(ErrorCode::kOutOfSequence, fmt::format("{} is the next", next));
}

}  // namespace

Result<std::optional<Offset>> ProducerTable::check(const ProducerStamp& stamp, std::uint32_t records,
                                                   std::uint64_t registered) const {
  const bool kafka = is_kafka_producer(stamp.id);
  const auto& producers = of_same_kind(stamp.id).by_id;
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
  code_probe<"a producer repeats a batch, or skips one">();
  const std::size_t kept = std::min(producer.written, producer.ring.size());
  for (std::size_t i = 0; i < kept; ++i) {
    const Batch& batch = producer.ring[i];
    if (batch.sequence == stamp.sequence && batch.records == records) return batch.first;
  }
  // A Kafka producer may have begun after that sequence: nobody knows whether it was written.
  const bool all_before =
      !kafka && is_before(stamp.sequence, producer.next) && (producer.next - stamp.sequence) % kSequences >= records;
  if (all_before) return fail(ErrorCode::kDuplicate);
  return out_of_sequence(producer.next);
}

void ProducerTable::note(const ProducerStamp& stamp, std::uint32_t records, Offset first, std::uint64_t registered,
                         io::TimePoint when, std::int64_t timestamp_ms, bool is_append_time) {
  Producers& producers = is_kafka_producer(stamp.id) ? kafka_ : registered_;
  const auto [at, fresh] = producers.by_id.try_emplace(stamp.id);
  Producer& producer = at->second;
  if (!fresh && first <= producer.last().first) return;
  auto& by_last_batch = producers.by_last_batch;
  if (auto entry = fresh ? decltype(by_last_batch.extract(first))() : by_last_batch.extract(producer.last().first)) {
    entry.key() = first;  // which saves an allocation
    entry.mapped() = stamp.id;
    by_last_batch.insert(by_last_batch.end(), std::move(entry));
  } else {
    by_last_batch.emplace_hint(by_last_batch.end(), first, stamp.id);
    if (stamp.sequence != 0) resumptions_.remove(stamp);
  }
  if (fresh || producer.epoch != stamp.epoch || producer.next != stamp.sequence) {
    producer = {.epoch = stamp.epoch, .registered = registered};
  }
  producer.registered = std::min(producer.registered, registered);
  const std::size_t slot = producer.written % producer.ring.size();
  producer.ring[slot] = {.sequence = stamp.sequence, .records = records, .first = first};
  if (is_append_time || producer.append_times) producer.set_append_time(slot, is_append_time ? timestamp_ms : -1);
  ++producer.written;
  producer.next = sequence_after(stamp.sequence, records);
  producer.last_time = when;
  producer.last_timestamp_ms = timestamp_ms;
  if (registered_.by_id.size() > limits::kMaxPartitionProducers) {
    horizon_ = std::max(horizon_, registered_.oldest().registered + 1);
    registered_.drop_oldest();
  }
  if (kafka_producers() > limits::kMaxKafkaProducers) kafka_.drop_oldest();  // the leader has evicted it already
}

void ProducerTable::Producer::set_append_time(std::size_t slot, std::int64_t time_ms) {
  if (!append_times) {
    append_times = std::make_shared<AppendTimes>();
    append_times->fill(-1);
  } else if (append_times.use_count() > 1) {
    append_times = std::make_shared<AppendTimes>(*append_times);
  }
  (*append_times)[slot] = time_ms;
}

std::optional<std::int64_t> ProducerTable::append_time_of(ProducerId id, Offset first) const {
  const auto& producers = of_same_kind(id).by_id;
  const auto found = producers.find(id);
  if (found == producers.end()) return std::nullopt;
  const Producer& producer = found->second;
  for (std::size_t slot = 0; slot < producer.ring.size(); ++slot) {
    if (producer.ring[slot].first == first && producer.append_time(slot) >= 0) return producer.append_time(slot);
  }
  return std::nullopt;
}

void ProducerTable::note_marker(ProducerId id, std::int64_t timestamp_ms) {
  const auto found = kafka_.by_id.find(id);
  if (found != kafka_.by_id.end()) found->second.last_timestamp_ms = timestamp_ms;
}

void ProducerTable::bound_registrations(std::uint64_t version) {
  horizon_ = std::min(horizon_, version + 1);
  for (auto& [id, producer] : registered_.by_id) producer.registered = std::min(producer.registered, version);
}

void ProducerTable::truncate(Offset end) {
  ProducerTable kept(horizon_);
  for (const Producers* producers : {&registered_, &kafka_}) {
    for (const auto& [id, producer] : producers->by_id) {
      for (std::size_t i = producer.first_kept(); i < producer.written; ++i) {
        const Batch& batch = producer.ring[i % producer.ring.size()];
        if (batch.first >= end) break;
        const std::int64_t append_ms = producer.append_time(i % producer.ring.size());
        kept.note({id, producer.epoch, batch.sequence}, batch.records, batch.first, producer.registered,
                  producer.last_time, append_ms >= 0 ? append_ms : producer.last_timestamp_ms, append_ms >= 0);
      }
      if (!kept.knows(id) && !is_kafka_producer(id)) kept.horizon_ = std::max(kept.horizon_, producer.registered + 1);
    }
  }
  *this = std::move(kept);
}

bool ProducerTable::skips_ahead_since(const ProducerStamp& stamp, Offset offset) const {
  const auto& producers = of_same_kind(stamp.id).by_id;
  const auto found = producers.find(stamp.id);
  if (found == producers.end() || found->second.last().first >= offset) return false;
  const Producer& producer = found->second;
  if (stamp.epoch == producer.epoch) return is_before(producer.next, stamp.sequence);
  return stamp.epoch > producer.epoch && stamp.sequence != 0;
}

std::size_t ProducerTable::forget_silent_since(io::TimePoint time) {
  constexpr std::size_t kMaxAtOnce = 4'096;
  std::size_t forgotten = 0;
  while (forgotten < kMaxAtOnce && forget_one_silent_since(time)) ++forgotten;
  return forgotten;
}

bool ProducerTable::forget_one_silent_since(io::TimePoint time) {
  if (kafka_.by_last_batch.empty() || kafka_.oldest().last_time > time) return false;
  resumptions_.add({kafka_.by_last_batch.begin()->second, kafka_.oldest().epoch, kafka_.oldest().next});
  kafka_.drop_oldest();
  return true;
}

void ProducerTable::Producers::drop_oldest() {
  by_id.erase(by_last_batch.begin()->second);
  by_last_batch.erase(by_last_batch.begin());
}

const ProducerTable::Producers& ProducerTable::of_same_kind(ProducerId id) const {
  return is_kafka_producer(id) ? kafka_ : registered_;
}

void ProducerTable::write(peer::ProducersReply& to, io::TimePoint now) const {
  to.set_horizon(horizon_);
  transactions_.write(to);
  to.mutable_resumptions()->Assign(resumptions_.hashes().begin(), resumptions_.hashes().end());
  for (const Producers* producers : {&registered_, &kafka_}) {
    for (const auto& [id, producer] : producers->by_id) {
      peer::ProducerState& state = *to.add_producers();
      state.set_id(id.value());
      state.set_epoch(producer.epoch);
      state.set_registered(producer.registered);
      state.set_next(producer.next);
      state.set_silent_ms(static_cast<std::uint64_t>((now - producer.last_time) / std::chrono::milliseconds(1)));
      if (producer.last_timestamp_ms >= 0) state.set_last_timestamp_ms(producer.last_timestamp_ms);
      for (std::size_t i = producer.first_kept(); i < producer.written; ++i) {
        const Batch& batch = producer.ring[i % producer.ring.size()];
        state.add_sequences(batch.sequence);
        state.add_records(batch.records);
        state.add_offsets(batch.first.value());
        if (producer.append_times) state.add_append_times_ms(producer.append_time(i % producer.ring.size()));
      }
    }
  }
}

Result<ProducerTable> ProducerTable::read(const peer::ProducersReply& from, io::TimePoint now) {
  constexpr std::uint64_t kLifeMs = INT32_MAX;  // the longest expiration time that can be set
  ProducerTable table(from.horizon());
  table.transactions_ = TransactionRanges::read(from);
  table.resumptions_ =
      Resumptions(std::span(from.resumptions().data(), static_cast<std::size_t>(from.resumptions_size())));
  for (const peer::ProducerState& state : from.producers()) {
    const ProducerId id(state.id());
    Producers& producers = is_kafka_producer(id) ? table.kafka_ : table.registered_;
    const std::size_t max_producers =
        is_kafka_producer(id) ? limits::kMaxKafkaProducers : limits::kMaxPartitionProducers;
    const int batches = state.sequences_size();
    const bool sound = batches > 0 && batches <= static_cast<int>(limits::kProducerBatches) &&
                       state.records_size() == batches && state.offsets_size() == batches &&
                       state.epoch() <= kMaxProducerEpoch && producers.by_id.size() < max_producers;
    if (!sound) return fail(ErrorCode::kCorrupt, "producers");
    Producer producer{.epoch = static_cast<std::uint16_t>(state.epoch()),
                      .next = state.next(),
                      .registered = state.registered(),
                      .written = static_cast<std::size_t>(batches),
                      .last_time = now - std::chrono::milliseconds(std::min(state.silent_ms(), kLifeMs)),
                      .last_timestamp_ms = state.has_last_timestamp_ms() ? state.last_timestamp_ms() : -1};
    for (int i = 0; i < batches; ++i) {
      producer.ring[static_cast<std::size_t>(i)] = {
          .sequence = state.sequences(i), .records = state.records(i), .first = Offset(state.offsets(i))};
      if (i < state.append_times_ms_size()) {
        producer.set_append_time(static_cast<std::size_t>(i), state.append_times_ms(i));
      }
    }
    const bool once = producers.by_last_batch.emplace(producer.last().first, id).second &&
                      producers.by_id.emplace(id, std::move(producer)).second;
    if (!once) return fail(ErrorCode::kCorrupt, "producers");
  }
  return table;
}

}  // namespace walrus::producers
