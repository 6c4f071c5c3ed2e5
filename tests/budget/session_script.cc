#include "tests/budget/session_script.h"

#include <algorithm>
#include <deque>
#include <string_view>
#include <utility>

#include "base/assert.h"
#include "kafka_protocol/fetch.h"
#include "kafka_protocol/produce.h"
#include "replication/batch_body.h"
#include "storage/record_batch.h"
#include "tests/budget/exchanges.h"

namespace walrus::budget {
namespace {

constexpr std::string_view kSessionTopic = "t0";
constexpr std::int64_t kProducerId = 7;
/// For each batch of a request, so many partitions are written to in turn. The others are idle.
constexpr std::size_t kWrittenPerBatch = 10;

}  // namespace

SessionScript::SessionScript(std::vector<std::int32_t> partitions, std::size_t batches)
    : partitions_(std::move(partitions)), batches_(batches) {
  for (const std::int32_t index : partitions_) moved_[index] = 0;
}

Exchange SessionScript::produce() {
  kafka::ProduceRequest request{.acks = -1, .timeout_ms = 30'000, .topics = {{.name = kSessionTopic}}};
  std::deque<std::string> batches;
  for (std::size_t i = 0; i < batches_; ++i, ++produced_) {
    const std::int32_t index = partitions_[produced_ % std::min(partitions_.size(), kWrittenPerBatch * batches_)];
    storage::BatchBuilder builder;
    builder.set_producer(kProducerId, 0, sequences_[index]);
    for (std::size_t record = 0; record <= produced_ % 2; ++record, ++sequences_[index]) {
      builder.add(std::string(1'024, 'x'), 1);
    }
    batches.push_back(builder.finish(Offset(0)));
    request.topics[0].partitions.push_back({.index = index, .records = kafka::Bytes{batches.back()}});
  }
  return kafka_call<kafka::ProduceResponse>({.key = 0, .version = 9}, request, [](const auto& response) {
    for (const auto& partition : response.topics.at(0).partitions) WALRUS_ASSERT(partition.base_offset >= 0);
  });
}

Exchange SessionScript::fetch() {
  kafka::FetchRequest request{.max_wait_ms = epoch_ == 0 ? 0 : 500,
                              .min_bytes = 1,
                              .max_bytes = 50 << 20,
                              .session = session_,
                              .session_epoch = epoch_++,
                              .topics = {{.name = kSessionTopic}}};
  for (const auto& [index, offset] : std::exchange(moved_, {})) {
    request.topics[0].partitions.push_back({.index = index, .offset = offset, .max_bytes = 1 << 20});
  }
  return kafka_call<kafka::FetchResponse>({.key = 1, .version = 12}, request, [this](const auto& response) {
    WALRUS_ASSERT(response.error == kafka::KafkaError::kNone && response.session != 0);
    session_ = response.session;
    for (const auto& partition : response.topics.at(0).partitions) {
      WALRUS_ASSERT(partition.error == kafka::KafkaError::kNone);
      if (partition.records.batches.empty()) continue;
      const storage::Batches batches = replication::split_batches(partition.records.batches.front()).value();
      const Offset end = storage::parse_batch_header(batches.back().view())->end_offset();
      moved_[partition.index] = static_cast<std::int64_t>(end.value());
      fetched_ += batches.size();
    }
  });
}

}  // namespace walrus::budget
