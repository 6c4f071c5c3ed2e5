#include "kafka/handlers/produce.h"

#include <fmt/core.h>

#include <algorithm>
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
#include "io/slow_lane.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/produce_batch.h"
#include "kafka/handlers/transactions.h"
#include "kafka/partitions.h"
#include "kafka/redirects.h"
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

/// A Produce in flight: its batches are validated, join their transaction if they have one, and are written.
class PendingProduce : public std::enable_shared_from_this<PendingProduce> {
 public:
  PendingProduce(const Context& context, const Caller& caller, const ProduceRequest& request, Responder responder)
      : response(outline_response<ProduceResponse>(request)),
        context_(context),
        connection_(caller.connection),
        order_(caller.produce_order),
        listener_(caller.listener),
        transactional_id_(request.transactional_id),
        responder_(std::move(responder)),
        acks_(request.acks),
        timeout_(std::clamp<io::Duration>(std::chrono::milliseconds(request.timeout_ms), limits::kQuorumTimeout,
                                          limits::kMaxProduceWait)) {}

  ProduceResponse response;

  /// Where the outcome of one batch goes.
  struct Slot {
    ProduceResponse::Partition* response;
    std::optional<UnwrittenBatches::Batch> idempotent;
    bool follows_unwritten = false;
    PartitionId partition_id = {};
  };

  void add(const Slot& slot, metadata::PartitionPtr partition, const storage::BatchRules& rules,
           std::string_view records) {
    parts_.push_back({slot, std::move(partition), rules, records});
    request_bytes_ += records.size();
  }
  void refuse_part(const Slot& slot, KafkaError error, std::string message = {}) {
    refuse(*slot.response, note_outcome(slot, error), std::move(message));
    refused_ = true;
    if (error == KafkaError::kNotLeaderOrFollower && !slot.response->leader) add_hint(slot, /*may_retry_here=*/false);
  }

  std::size_t batches() const { return parts_.size(); }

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
  struct Part : Slot {
    metadata::PartitionPtr partition;
    storage::BatchRules rules;  // once the batch is written, its append time is the stored one
    std::string_view records;
    std::string kept = {};                            // owns `records` once the request is gone
    std::optional<storage::CheckedBatch> batch = {};  // none: not checked yet, or refused
    PartitionId id = {};                              // see FinishedBatch::partition
    TransactionTicket ticket = {};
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
          parts_[checked_++], KafkaError::kMessageTooLarge,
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
      refuse_part(next, error, batch.error().message());
      return true;
    }
    if (batch->header().codec() == storage::Codec::kZstd && responder_.version() < kFirstZstdProduce) {
      refuse_part(next, KafkaError::kUnsupportedCompressionType, "zstd needs version 7 of Produce");
      return true;
    }
    if (const KafkaError refused = note_transaction(batch->header()); refused != KafkaError::kNone) {
      refuse_outside_transaction(next, refused, "its transactional id is missing, or it has batches of two producers");
      return true;
    }
    const ProducerId producer(static_cast<std::uint64_t>(batch->header().producer_id));  // -1 (none): above all ids
    if (!producers::is_kafka_producer(producer) && !batch->header().transactional()) {
      batch->set_producer_id(adopted_producer_id(producer));
    }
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

  void refuse_outside_transaction(const Slot& slot, KafkaError error, std::string message) {
    slot.response->start_offset = -1;
    refuse_part(slot, error, std::move(message));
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
    for (std::size_t next = 0; Part& part : parts_) {
      if (!part.batch->header().transactional()) continue;
      const Result<TransactionTicket>& ticket = tickets[next++];
      if (ticket) {
        part.ticket = *ticket;
      } else {
        part.batch.reset();
        refuse_outside_transaction(part, admission_error(ticket.error().code, responder_.version()),
                                   ticket.error().message());
      }
    }
    drop_refused();
    send_to_partitions();
    if (order) order->next();
  }

  void send_to_partitions() {
    if (parts_.empty()) return finish();
    std::vector<broker::BatchWriter::Write> writes;
    writes.reserve(parts_.size());
    for (Part& part : parts_) {
      part.ticket.starts_at_zero |= part.follows_unwritten;
      part.ticket.follows_unwritten = part.follows_unwritten;
      broker::FinishedBatch& batch = writes
                                         .emplace_back(std::exchange(part.partition, nullptr)->name,
                                                       broker::finished_batch(*std::move(part.batch)))
                                         .batch;
      if (acks_ != 0) batch.timeout = timeout_;
      // A non-idempotent producer resends a batch whose outcome is unknown, and so stores it twice.
      batch.conditions.outcome_wait = part.idempotent || acks_ == 0 ? io::Duration(0) : timeout_;
      batch.conditions.transaction = part.ticket;
      if (part.rules.append_time_ms) batch.conditions.append_time_ms = &*part.rules.append_time_ms;
      batch.needs_min_insync = acks_ == -1;
      batch.partition = part.id;
    }
    context_.writer.write(
        std::move(writes),
        [self = shared_from_this()](const std::vector<Result<Offset>>& offsets) { self->on_written(offsets); },
        connection_);
  }

  /// Returns the error for the client.
  KafkaError note_outcome(const Slot& slot, KafkaError error) {
    if (!slot.idempotent) return error;
    const std::shared_ptr<ProduceOrder> order = order_.lock();
    return order ? order->unwritten().on_outcome(*slot.idempotent, error, context_.loop.turn_time()) : error;
  }

  bool add_hint(const Slot& slot, bool may_retry_here) {
    const std::shared_ptr<ProduceOrder> order = order_.lock();
    return order && responder_.version() >= ProduceResponse::kHintsSince &&
           order->hints().add(context_, {slot.partition_id, listener_, may_retry_here}, *slot.response, response);
  }

  void on_written(const std::vector<Result<Offset>>& offsets) {
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      if (offsets[i]) {
        note_outcome(parts_[i], KafkaError::kNone);
        parts_[i].response->base_offset = static_cast<std::int64_t>(offsets[i]->value());
        parts_[i].response->append_time_ms = parts_[i].rules.append_time_ms.value_or(-1);
      } else if (offsets[i].error().code == ErrorCode::kEarlierBatchesUnknown &&
                 add_hint(parts_[i], /*may_retry_here=*/true)) {
        // Only with a hint does franz-go retry without waiting for metadata.
        refuse_part(parts_[i], KafkaError::kNotLeaderOrFollower, offsets[i].error().message());
      } else if (producer_ && offsets[i].error().code == ErrorCode::kInvalidTransactionState) {
        // The ticket came from a view that lagged. The retry gets a new one, or the reason for a refusal.
        refuse_part(parts_[i], KafkaError::kNotEnoughReplicas, offsets[i].error().message());
      } else {
        refuse_part(parts_[i], batch_error(offsets[i].error().code), offsets[i].error().message());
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
  const std::weak_ptr<const broker::ClientHandle> connection_;
  const std::weak_ptr<ProduceOrder> order_;
  const std::string_view listener_;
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

std::string why_too_large(std::size_t bytes, std::size_t of_topic, std::size_t of_node) {
  if (bytes > of_topic) {
    return fmt::format("the batch has {} bytes; the topic's max.message.bytes is {}", bytes, of_topic);
  }
  return fmt::format("the batch has {} bytes; this node's --memory-bytes allows {}", bytes, of_node);
}

}  // namespace

void handle_produce(const Context& context, const Caller& caller, const ProduceRequest& request, Responder responder) {
  if (caller.has_hung_up && request.acks != 0) {  // the client sends these batches again, or has failed them
    return responder.close_connection({ErrorCode::kOverloaded, "it has hung up while its Produce waited"});
  }
  UnwrittenBatches& unwritten = caller.produce_order->unwritten();
  if (!unwritten.make_room(context.loop.turn_time())) {
    return responder.close_connection({ErrorCode::kRefused, "too many of its idempotent batches are not written"});
  }
  const metadata::ViewPtr view = context.metadata.view();
  const KafkaError error = request_error(context, caller, request, responder.version());
  const bool by_id = responder.version() >= ProduceRequest::kByIdSince;
  const std::int64_t now_ms = context.loop.wall_ms();
  const bool redirects = request.acks != 0 && redirects_to_leaders(context, *view);
  const auto pending = std::make_shared<PendingProduce>(context, caller, request, std::move(responder));
  const std::size_t of_node = max_written_batch_bytes(context.options.memory);
  const auto add = [&](const FoundTopic& topic, const ProduceRequest::Partition& partition_request,
                       auto& partition_response, const ProduceRequest::Topic& topic_request) {
    const std::string_view records = partition_request.records.value_or(Bytes{}).view;
    PendingProduce::Slot slot{&partition_response, idempotent_batch(topic_request, partition_request.index, records)};
    slot.follows_unwritten = slot.idempotent && unwritten.on_arrival(*slot.idempotent, context.loop.turn_time());
    const FoundPartition partition = topic.partition(*view, partition_request.index);
    const bool of_request = error != KafkaError::kNone && (partition || error != KafkaError::kInvalidRequiredAcks);
    if (of_request) return pending->refuse_part(slot, error);
    if (!partition) return pending->refuse_part(slot, partition.error, topic.message);
    slot.partition_id = partition->id;
    const bool is_unwelcome =
        redirects || (slot.idempotent && request.acks != 0 && is_too_busy_to_forward(context, *partition));
    if (is_unwelcome && has_better_leader(context, caller, *view, *partition)) {
      end_connection_if_link_is_slow(context, caller, *view);
      return pending->refuse_part(slot, KafkaError::kNotLeaderOrFollower);
    }
    if (const std::size_t of_topic = admin::max_message_bytes(partition->topic->options);
        records.size() > std::min(of_topic, of_node)) {
      return pending->refuse_part(slot, KafkaError::kMessageTooLarge, why_too_large(records.size(), of_topic, of_node));
    }
    caller.note_topic(Direction::kIn, topic.topic->name);
    pending->add(slot, partition.info, rules_of(*topic.topic, now_ms), records);
  };
  each_partition(caller, metadata::Operation::kWrite, *view, by_id, request, pending->response, add);
  caller.batches = pending->batches();
  pending->start();
}

}  // namespace walrus::kafka
