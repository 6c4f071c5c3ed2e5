#include "tests/sim/transactions/producer.h"

#include <fmt/core.h>

#include "kafka_protocol/offsets.h"
#include "kafka_protocol/produce.h"
#include "kafka_protocol/transactions.h"

namespace walrus::sim {
namespace {

constexpr auto kPartitionError = [](const auto& response) { return response.topics.at(0).partitions.at(0).error; };

}  // namespace

Ledger::Number TransactionalProducer::transaction() {
  if (!open_) {
    open_ = ledger_.begin(id_, instance_);
    added_.clear();
  }
  return *open_;
}

void TransactionalProducer::adopt(std::int64_t producer, std::int16_t epoch) {
  producer_ = producer;
  epoch_ = epoch;
  sequences_.clear();
  open_.reset();
}

KafkaRequest TransactionalProducer::init_request(bool resumes) {
  kafka::InitProducerIdRequest request{id_, static_cast<std::int32_t>(timeout_.count())};
  if (resumes) std::tie(request.producer_id, request.producer_epoch) = identity();
  return kafka_request<kafka::InitProducerIdResponse>(22, 4, request, [this](const auto& response) {
    if (response.error == KafkaError::kNone) adopt(response.producer_id, response.producer_epoch);
    return response.error;
  });
}

KafkaRequest TransactionalProducer::add_request(const std::string& topic) {
  const kafka::AddPartitionsToTxnRequest request{id_, producer_, epoch_, {{.name = topic, .partitions = {0}}}};
  return kafka_request<kafka::AddPartitionsToTxnResponse>(24, 3, request, kPartitionError);
}

KafkaRequest TransactionalProducer::produce_request(const std::string& topic, const std::string& key) {
  return batch_request(topic, key, transaction());
}

KafkaRequest TransactionalProducer::plain_request(const std::string& topic, const std::string& key) {
  return batch_request(topic, key, Ledger::kPlain);
}

KafkaRequest TransactionalProducer::batch_request(const std::string& topic, const std::string& key,
                                                  Ledger::Number number) {
  const std::string value = ledger_.next_value(number);
  storage::BatchBuilder builder;
  builder.add(key, value, {}, 1);
  if (number != Ledger::kPlain) builder.set_producer(producer_, epoch_, sequences_[topic]++);
  std::string batch = builder.finish(Offset(0));
  kafka::ProduceRequest request{.acks = -1, .timeout_ms = 1000};
  if (number != Ledger::kPlain) {
    storage::BatchHeader header = *storage::parse_batch_header(batch);
    header.attributes |= storage::kTransactionalBit;
    storage::store_batch_header(batch, header);
    request.transactional_id = id_;
  }
  request.topics.push_back({.name = topic, .partitions = {{.records = kafka::Bytes{batch}}}});
  return kafka_request<kafka::ProduceResponse>(0, version(9, 12), request, [=, this](const auto& response) {
    const auto& result = response.topics.at(0).partitions.at(0);
    if (result.error == KafkaError::kNone) {
      last_offset_ = result.base_offset;
      ledger_.written(topic, result.base_offset, key, value);
    } else if (result.base_offset != -1) {
      ledger_.found(fmt::format("I4: {} is refused, but with the offset {}", value, result.base_offset));
    }
    return result.error;
  });
}

KafkaRequest TransactionalProducer::end_request(bool commit) {
  const Ledger::Number number = transaction();
  if (commit) ledger_.asks_to_commit(number);
  const kafka::EndTxnRequest request{id_, producer_, epoch_, commit};
  return kafka_request<kafka::EndTxnResponse>(26, version(3, 5), request, [=, this](const auto& response) {
    if (response.error != KafkaError::kNone) return response.error;
    ledger_.told(number, commit);
    open_.reset();
    if (protocol_ == Protocol::kV2) adopt(response.producer_id, response.producer_epoch);
    return response.error;
  });
}

io::Flow<KafkaError> TransactionalProducer::init() {
  const std::size_t earlier = ledger_.instances(id_);
  const KafkaError error = co_await client_.call(init_request(false));
  if (error == KafkaError::kNone) instance_ = ledger_.initialized(id_, earlier);
  co_return error;
}

io::Flow<KafkaError> TransactionalProducer::raise_epoch() { co_return co_await client_.call(init_request(true)); }

io::Flow<KafkaError> TransactionalProducer::add(std::string topic) {
  transaction();
  if (protocol_ == Protocol::kV2 || !added_.insert(topic).second) co_return KafkaError::kNone;
  co_return co_await client_.call(add_request(topic));
}

io::Flow<KafkaError> TransactionalProducer::write(std::string topic, std::string key) {
  if (const KafkaError error = co_await add(topic); error != KafkaError::kNone) co_return error;
  client_.use_any_node();
  co_return co_await client_.call(produce_request(topic, key));
}

io::Flow<KafkaError> TransactionalProducer::write_two(std::string topic, std::string key) {
  if (const KafkaError error = co_await add(topic); error != KafkaError::kNone) co_return error;
  const KafkaRequest first = produce_request(topic, key);
  const KafkaRequest second = produce_request(topic, key);
  co_await client_.pipeline(first, second);
  if (const KafkaError error = co_await client_.call(first); error != KafkaError::kNone) co_return error;
  co_return co_await client_.call(second);
}

io::Flow<KafkaError> TransactionalProducer::write_offset(GroupMember member) {
  const Ledger::Number number = transaction();
  if (protocol_ == Protocol::kV1) {
    const kafka::AddOffsetsToTxnRequest add{id_, producer_, epoch_, id_};
    const KafkaError error = co_await client_.call(
        kafka_request<kafka::AddOffsetsToTxnResponse>(25, 3, add, [](const auto& response) { return response.error; }));
    if (error != KafkaError::kNone) co_return error;
  }
  kafka::TxnOffsetCommitRequest commit{id_, id_, producer_, epoch_, member.generation, member.id};
  commit.topics.push_back({.name = kInputTopic, .partitions = {{.offset = static_cast<std::int64_t>(number)}}});
  KafkaRequest request = kafka_request<kafka::TxnOffsetCommitResponse>(28, version(3, 5), commit, kPartitionError);
  request.group = id_;
  const KafkaError error = co_await client_.call(request);
  if (error == KafkaError::kNone) ledger_.offset_written(number);
  co_return error;
}

io::Flow<KafkaError> TransactionalProducer::end(bool commit) { co_return co_await client_.call(end_request(commit)); }

}  // namespace walrus::sim
