#include "kafka/handlers/produce.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/topic_configs.h"
#include "base/bytes.h"
#include "base/refusal_log.h"
#include "broker/batch_writer.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/transactions.h"
#include "kafka/partitions.h"
#include "kafka/slow_lane.h"
#include "producers/kafka_producer_ids.h"
#include "storage/checked_batch.h"
#include "transactions/coordinator.h"

namespace walrus::kafka {
namespace {

/// The first version that uses record batch format v2, which is the stored format.
constexpr std::int16_t kOldestProduce = 3;
constexpr std::int16_t kFirstZstdProduce = 7;

/// Bytes that are decompressed and validated in one step; a single batch may exceed it.
constexpr std::uint64_t kCheckStepBytes = 4 * limits::kMiB;
/// A request is validated inline, not in the slow lane, if it decompresses to at most this many times its size.
constexpr std::uint64_t kUsualCompressionRatio = 32;
constexpr std::uint64_t kMinCheckBytes = 64 * limits::kKiB;
/// Max record errors in one response. A few compressed bytes can contain many invalid records.
constexpr std::size_t kMaxRecordErrors = 10'000;

/// write_error() with the codes that are specific to record batches.
KafkaError batch_error(ErrorCode code) {
  if (code == ErrorCode::kInvalidArgument) return KafkaError::kInvalidRecord;
  if (code == ErrorCode::kUnsupported) return KafkaError::kUnsupportedCompressionType;
  return write_error(code);
}

/// Clients resend a batch after CORRUPT_MESSAGE. That helps when its checksum is wrong, not when it is malformed.
KafkaError check_error(ErrorCode code, std::string_view records) {
  if (code != ErrorCode::kCorrupt) return batch_error(code);
  const auto header = storage::parse_batch_header(records);
  const bool damaged = header && header->size == records.size() && !storage::check_batch(records);
  return damaged ? KafkaError::kCorruptMessage : KafkaError::kInvalidRecord;
}

/// Whether Kafka tells the log start offset with this refusal: only for one whole batch with the right checksum.
bool has_start_offset(KafkaError error, std::string_view records) {
  return error != KafkaError::kCorruptMessage && storage::has_stated_length(records);
}

/// Why a batch cannot join its transaction. It was not written, so the client may retry after any transient error.
KafkaError admission_error(ErrorCode code, std::int16_t version) {
  constexpr std::int16_t kAbortableSince = 11;
  switch (code) {
    case ErrorCode::kUnknownProducer:
      return KafkaError::kInvalidProducerIdMapping;
    case ErrorCode::kInvalidTransactionState:
      return version >= kAbortableSince ? KafkaError::kTransactionAbortable : KafkaError::kInvalidTxnState;
    case ErrorCode::kProducerFenced:
    case ErrorCode::kTopicNotFound:
    case ErrorCode::kRefused:
      return write_error(code);
    default:
      return KafkaError::kNotEnoughReplicas;
  }
}

storage::BatchRules rules_of(const metadata::TopicInfo& topic, std::int64_t now_ms) {
  const metadata::EffectiveConfigs& configs = topic.effective;
  const std::int64_t after_ms = std::min(configs.timestamp_after_ms, std::numeric_limits<std::int64_t>::max() - now_ms);
  storage::BatchRules rules{.needs_keys = topic.options.compacted,
                            .latest_ms = now_ms + after_ms,
                            .max_compressed_record_bytes = configs.max_decompressed_bytes};
  if (configs.timestamp_before_ms) rules.earliest_ms = now_ms - *configs.timestamp_before_ms;
  if (topic.options.log_append_time) rules.append_time_ms = now_ms;
  return rules;
}

/// A Produce in flight: its batches are validated, join their transaction if they have one, and are written.
class PendingProduce : public std::enable_shared_from_this<PendingProduce> {
 public:
  PendingProduce(const Context& context, const Caller& caller, const ProduceRequest& request, Responder responder)
      : response(outline_response<ProduceResponse>(request)),
        context_(context),
        connection_(caller.connection),
        order_(caller.produce_order),
        transactional_id_(request.transactional_id),
        responder_(std::move(responder)),
        acks_(request.acks),
        timeout_(std::clamp<io::Duration>(std::chrono::milliseconds(request.timeout_ms), limits::kQuorumTimeout,
                                          limits::kMaxProduceWait)) {}

  ProduceResponse response;

  void add(ProduceResponse::Partition& partition_response, metadata::PartitionPtr partition,
           const storage::BatchRules& rules, std::string_view records) {
    parts_.push_back(
        {.response = &partition_response, .partition = std::move(partition), .rules = rules, .records = records});
    request_bytes_ += records.size();
  }
  void refuse_part(ProduceResponse::Partition& partition_response, KafkaError error, std::string message = {}) {
    refuse(partition_response, error, std::move(message));
    refused_ = true;
  }

  /// The views passed to add() need not outlive this call.
  void start() {
    const std::uint64_t inline_budget =
        std::min(kUsualCompressionRatio * request_bytes_ + kMinCheckBytes, kCheckStepBytes);
    if (!context_.slow_lane.has_job_of(connection_) && check_within(inline_budget)) return write();
    for (std::size_t i = checked_; i < parts_.size(); ++i) {
      parts_[i].records = parts_[i].kept.assign(parts_[i].records);
    }
    context_.slow_lane.add(connection_, [self = shared_from_this()] { return self->step(); });
  }

 private:
  /// The batch for one partition.
  struct Part {
    ProduceResponse::Partition* response;
    metadata::PartitionPtr partition;
    storage::BatchRules rules;
    std::string_view records;
    std::string kept = {};                            // owns `records` once the request is gone
    std::optional<storage::CheckedBatch> batch = {};  // none: not checked yet, or refused
    PartitionId id = {};                              // see FinishedBatch::partition
    TransactionTicket ticket = {};
    std::optional<PartitionId> ordered = {};  // the partition, if the batch is idempotent
    ProducerStamp stamp = {};                 // with `ordered`
  };

  /// False when the remaining batches need more than `bytes`.
  bool check_within(std::uint64_t bytes) {
    while (checked_ < parts_.size()) {
      if (!check_next(bytes)) return false;
    }
    return true;
  }

  bool step() {
    const std::uint64_t before = request_budget_;
    while (checked_ < parts_.size() && before - request_budget_ < kCheckStepBytes) {
      if (check_next(request_budget_)) continue;
      refuse_part(
          *parts_[checked_++].response, KafkaError::kMessageTooLarge,
          fmt::format("a request may have {} MiB once inflated", limits::kMaxDecompressedRequestBytes / limits::kMiB));
    }
    if (checked_ < parts_.size()) return false;
    write();
    return true;
  }

  /// Validates the next batch and subtracts the cost from `budget`. False when the budget is too small.
  bool check_next(std::uint64_t& budget) {
    Part& next = parts_[checked_];
    storage::InvalidRecords invalid{.max_count = kMaxRecordErrors - record_errors_};
    auto batch = storage::CheckedBatch::check(next.records, next.rules, budget, &invalid);
    if (!batch && budget == 0) return false;
    ++checked_;
    const KafkaError error = batch ? KafkaError::kNone : check_error(batch.error().code, next.records);
    if (batch || has_start_offset(error, next.records)) {
      next.response->start_offset = static_cast<std::int64_t>(next.partition->start().value());
    }
    std::string().swap(next.kept);
    if (!batch) {
      list_record_errors(std::move(invalid), *next.response);
      refuse_part(*next.response, error, batch.error().message());
      return true;
    }
    if (batch->header().codec() == storage::Codec::kZstd && responder_.version() < kFirstZstdProduce) {
      refuse_part(*next.response, KafkaError::kUnsupportedCompressionType, "zstd needs version 7 of Produce");
      return true;
    }
    if (const KafkaError refused = note_transaction(batch->header()); refused != KafkaError::kNone) {
      refuse_outside_transaction(*next.response, refused,
                                 "its transactional id is missing, or it has batches of two producers");
      return true;
    }
    const ProducerId producer(static_cast<std::uint64_t>(batch->header().producer_id));  // -1 (none): above all ids
    if (!producers::is_kafka_producer(producer) && !batch->header().transactional()) {
      batch->set_producer_id(adopted_producer_id(producer));
    }
    next.response->append_time_ms = next.rules.append_time_ms.value_or(-1);
    const bool by_id = responder_.version() >= ProduceRequest::kByIdSince;
    if (by_id || batch->header().transactional()) next.id = next.partition->id;
    next.batch = std::move(*batch);
    return true;
  }

  /// Clients fail these records as invalid, and tell the application that it may send the others again.
  void list_record_errors(storage::InvalidRecords invalid, ProduceResponse::Partition& partition_response) {
    record_errors_ += invalid.listed.size();
    for (storage::InvalidRecords::Record& record : invalid.listed) {
      auto& listed = partition_response.record_errors.emplace_back();
      listed.index = static_cast<std::int32_t>(record.index);
      if (!record.reason.empty()) listed.message = std::move(record.reason);
    }
  }

  void refuse_outside_transaction(ProduceResponse::Partition& partition_response, KafkaError error,
                                  std::string message) {
    partition_response.start_offset = -1;
    refuse_part(partition_response, error, std::move(message));
  }

  KafkaError note_transaction(const storage::BatchHeader& batch) {
    if (!batch.transactional()) return KafkaError::kNone;
    if (!transactional_id_) return KafkaError::kTransactionalIdAuthorizationFailed;
    if (!producer_) producer_ = producer_in(*transactional_id_, batch);
    if (std::cmp_not_equal(producer_->id(), batch.producer_id) ||
        std::cmp_not_equal(producer_->epoch(), batch.producer_epoch)) {
      return KafkaError::kInvalidProducerIdMapping;
    }
    return KafkaError::kNone;
  }

  void drop_refused() {
    std::erase_if(parts_, [](const Part& part) { return !part.batch; });
  }

  void write() {
    drop_refused();
    const std::shared_ptr<ProduceOrder> order = order_.lock();
    if (!order) return;  // the connection is gone
    if (!producer_ && order->idle()) return send_to_partitions();
    order->add([self = shared_from_this()] { self->admit(); });
  }

  void admit() {
    if (!producer_) return on_admitted({});
    std::vector<PartitionId> partitions;
    for (const Part& part : parts_) {
      if (part.batch->header().transactional()) partitions.push_back(part.id);
    }
    context_.transactions.admit(*producer_, partitions, responder_.version() >= ProduceRequest::kAddsPartitionsSince,
                                std::bind_front(&PendingProduce::on_admitted, shared_from_this()));
  }

  void on_admitted(const transactions::Coordinator::Tickets& tickets) {
    const std::shared_ptr<ProduceOrder> order = order_.lock();
    for (std::size_t next = 0; Part & part : parts_) {
      if (!part.batch->header().transactional()) continue;
      const Result<TransactionTicket>& ticket = tickets[next++];
      if (ticket) {
        part.ticket = *ticket;
      } else {
        awaits_first(part);
        part.batch.reset();
        refuse_outside_transaction(*part.response, admission_error(ticket.error().code, responder_.version()),
                                   ticket.error().message());
      }
    }
    drop_refused();
    send_to_partitions();
    if (order) order->next();
  }

  /// Whether the producer's first batch for the partition is still unwritten. If `part` is a first batch, notes that.
  bool awaits_first(const Part& part) {
    const std::shared_ptr<ProduceOrder> order = order_.lock();
    const storage::BatchHeader& batch = part.batch->header();
    return order &&
           order->awaits_first(part.partition->id, batch.producer_id, batch.base_sequence, context_.loop.turn_time());
  }

  void send_to_partitions() {
    if (parts_.empty()) return finish();
    std::vector<broker::BatchWriter::Write> writes;
    writes.reserve(parts_.size());
    for (Part& part : parts_) {
      // A non-idempotent producer resends a batch whose outcome is unknown, and so stores it twice.
      const std::optional<ProducerStamp> idempotent = storage::producer_of(part.batch->header());
      if (idempotent) {
        part.ticket.starts_at_zero |= awaits_first(part);
        part.ordered = part.partition->id;
        part.stamp = *idempotent;
      }
      broker::FinishedBatch& batch = writes
                                         .emplace_back(std::exchange(part.partition, nullptr)->name,
                                                       broker::finished_batch(*std::move(part.batch)))
                                         .batch;
      batch.conditions.outcome_wait = idempotent || acks_ == 0 ? io::Duration(0) : timeout_;
      batch.conditions.transaction = part.ticket;
      batch.needs_min_insync = acks_ == -1;
      batch.partition = part.id;
    }
    context_.writer.write(
        std::move(writes),
        [self = shared_from_this()](const std::vector<Result<Offset>>& offsets) { self->on_written(offsets); },
        connection_);
  }

  /// Returns the error for the client. A transactional producer needs no PendingRetries: it aborts after a gap.
  KafkaError note_outcome(const Part& part, const Result<Offset>& offset) {
    const KafkaError error = offset ? KafkaError::kNone : batch_error(offset.error().code);
    if (!part.ordered) return error;
    const std::shared_ptr<ProduceOrder> order = order_.lock();
    if (!order) return error;
    if (offset) order->note_written(*part.ordered);
    return producer_ ? error : order->retries().on_outcome(*part.ordered, part.stamp, error, context_.loop.turn_time());
  }

  void on_written(const std::vector<Result<Offset>>& offsets) {
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      const KafkaError error = note_outcome(parts_[i], offsets[i]);
      if (offsets[i]) {
        parts_[i].response->base_offset = static_cast<std::int64_t>(offsets[i]->value());
      } else if (producer_ && offsets[i].error().code == ErrorCode::kInvalidTransactionState) {
        // The ticket came from a view that lagged. The retry gets a new one, or the reason for a refusal.
        refuse_part(*parts_[i].response, KafkaError::kNotEnoughReplicas, offsets[i].error().message());
      } else {
        refuse_part(*parts_[i].response, error, offsets[i].error().message());
      }
    }
    finish();
  }

  void finish() {
    if (acks_ != 0) return responder_.send(response);
    if (!refused_) return responder_.send_nothing();
    responder_.close_connection({ErrorCode::kRefused, "records sent with acks=0"});
  }

  const Context& context_;
  const std::weak_ptr<const void> connection_;
  const std::weak_ptr<ProduceOrder> order_;
  const std::optional<std::string> transactional_id_;
  std::optional<metadata::TransactionalProducer> producer_;  // of the transactional batches
  Responder responder_;
  const std::int16_t acks_;
  const io::Duration timeout_;
  std::vector<Part> parts_;
  std::size_t checked_ = 0;        // index in parts_ of the next batch to validate
  std::size_t record_errors_ = 0;  // in the response
  std::uint64_t request_bytes_ = 0;
  std::uint64_t request_budget_ = limits::kMaxDecompressedRequestBytes;  // what the slow lane may still spend
  bool refused_ = false;
};

/// The error for every partition of the request; kNone when its batches can be written.
KafkaError request_error(const Context& context, const Caller& caller, const ProduceRequest& request,
                         std::int16_t version) {
  if (version < kOldestProduce) {
    // Many such producers do not look at their responses, so only this line tells why a topic stays empty.
    log_refusal(fmt::format(
        "Kafka client {} (client.id {}) cannot write: Produce version {} is from before Kafka 0.11 "
        "(Produce is served from version {}): upgrade the client, or raise the Kafka version in its settings",
        caller.address, std::string_view(caller.client_id).substr(0, 100), version, kOldestProduce));
    return KafkaError::kUnsupportedVersion;
  }
  if (request.transactional_id) {
    const KafkaError error = transactional_id_error(context, caller, *request.transactional_id);
    if (error != KafkaError::kNone) {
      return error == KafkaError::kCoordinatorNotAvailable ? KafkaError::kNotEnoughReplicas : error;
    }
  }
  return request.acks >= -1 && request.acks <= 1 ? KafkaError::kNone : KafkaError::kInvalidRequiredAcks;
}

}  // namespace

void handle_produce(const Context& context, const Caller& caller, const ProduceRequest& request, Responder responder) {
  const metadata::ViewPtr view = context.metadata.view();
  const KafkaError error = request_error(context, caller, request, responder.version());
  const bool by_id = responder.version() >= ProduceRequest::kByIdSince;
  const std::int64_t now_ms = context.loop.wall_ms();
  const auto pending = std::make_shared<PendingProduce>(context, caller, request, std::move(responder));
  const auto add = [&](const FoundTopic& topic, const ProduceRequest::Partition& partition_request,
                       auto& partition_response) {
    const FoundPartition partition = topic.partition(*view, partition_request.index);
    const bool of_request = error != KafkaError::kNone && (partition || error != KafkaError::kInvalidRequiredAcks);
    if (of_request) return pending->refuse_part(partition_response, error);
    if (!partition) return pending->refuse_part(partition_response, partition.error, topic.message);
    const std::string_view records = partition_request.records.value_or(Bytes{}).view;
    if (const std::size_t max_bytes = admin::max_message_bytes(partition->topic->options); records.size() > max_bytes) {
      return pending->refuse_part(
          partition_response, KafkaError::kMessageTooLarge,
          fmt::format("the batch has {} bytes; the topic's max.message.bytes is {}", records.size(), max_bytes));
    }
    caller.note_topic(Direction::kIn, topic.topic->name);
    pending->add(partition_response, partition.info, rules_of(*topic.topic, now_ms), records);
  };
  each_partition(caller, metadata::Operation::kWrite, *view, by_id, request, pending->response, add);
  pending->start();
}

}  // namespace walrus::kafka
