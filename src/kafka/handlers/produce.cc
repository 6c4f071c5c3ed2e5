#include "kafka/handlers/produce.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/batch_writer.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partitions.h"
#include "kafka/slow_lane.h"
#include "producers/kafka_producer_ids.h"
#include "storage/checked_batch.h"

namespace walrus::kafka {
namespace {

/// The first version whose record batches are those that are stored.
constexpr std::int16_t kOldestProduce = 3;
/// How much later than this node's clock the timestamp of a record may be.
constexpr std::int64_t kMostClockDifferenceMs = 3'600'000;

/// Bytes that are checked, and inflated for that, in one go; one batch may be larger.
constexpr std::uint64_t kCheckStepBytes = 4 * limits::kMiB;
/// A request is checked at once while it costs at most so many times its size.
constexpr std::uint64_t kUsualInflation = 32;
constexpr std::uint64_t kMinCheckBytes = 64 * limits::kKiB;

/// Since batches differ from other requests in what can be wrong with them.
KafkaError batch_error(ErrorCode code) {
  if (code == ErrorCode::kInvalidArgument) return KafkaError::kInvalidRecord;
  if (code == ErrorCode::kUnsupported) return KafkaError::kUnsupportedCompressionType;
  return write_error(code);
}

storage::BatchRules rules_of(const metadata::TopicInfo& log, std::int64_t now_ms) {
  storage::BatchRules rules{.needs_keys = log.options.compacted, .latest_ms = now_ms + kMostClockDifferenceMs};
  if (log.options.log_append_time) rules.append_time_ms = now_ms;
  return rules;
}

/// A request whose batches are checked, and then written.
class Writing : public std::enable_shared_from_this<Writing> {
 public:
  Writing(const Context& context, const Caller& caller, const ProduceRequest& request, Responder responder)
      : response(outline_response<ProduceResponse>(request)),
        context_(context),
        connection_(caller.connection),
        responder_(std::move(responder)),
        acks_(request.acks),
        timeout_(std::clamp<io::Duration>(std::chrono::milliseconds(request.timeout_ms), limits::kQuorumPatience,
                                          limits::kMaxProduceWait)) {}

  ProduceResponse response;

  void add(ProduceResponse::Partition& place, metadata::TopicPtr log, std::string_view records) {
    unchecked_.push_back({.place = &place, .log = std::move(log), .records = records});
    request_bytes_ += records.size();
  }
  void refuse_part(ProduceResponse::Partition& place, KafkaError error, std::string message = {}) {
    refuse(place, error, std::move(message));
    refused_ = true;
  }

  /// The views that add() got are not used after the call.
  void start() {
    const std::uint64_t at_once = std::min(kUsualInflation * request_bytes_ + kMinCheckBytes, kCheckStepBytes);
    if (!context_.slow_lane.has_job_of(connection_) && check_within(at_once)) return write();
    for (std::size_t i = checked_; i < unchecked_.size(); ++i) {
      unchecked_[i].records = unchecked_[i].kept.assign(unchecked_[i].records);
    }
    context_.slow_lane.add(connection_, [self = shared_from_this()] { return self->step(); });
  }

 private:
  struct Unchecked {
    ProduceResponse::Partition* place;
    metadata::TopicPtr log;
    std::string_view records;
    std::string kept = {};  // what `records` views, once the request is gone
  };

  /// False when the batches that are left need more than `bytes`.
  bool check_within(std::uint64_t bytes) {
    while (checked_ < unchecked_.size()) {
      if (!check_next(bytes)) return false;
    }
    return true;
  }

  bool step() {
    const std::uint64_t before = request_budget_;
    while (checked_ < unchecked_.size() && before - request_budget_ < kCheckStepBytes) {
      if (check_next(request_budget_)) continue;
      refuse_part(
          *unchecked_[checked_++].place, KafkaError::kMessageTooLarge,
          fmt::format("a request may have {} MiB once inflated", limits::kMaxInflatedRequestBytes / limits::kMiB));
    }
    if (checked_ < unchecked_.size()) return false;
    write();
    return true;
  }

  /// Takes what that costs off `budget`. False when it is too little.
  bool check_next(std::uint64_t& budget) {
    Unchecked& next = unchecked_[checked_];
    const storage::BatchRules rules = rules_of(*next.log, context_.loop.wall_ms());
    auto batch = storage::CheckedBatch::check(next.records, rules, budget);
    if (!batch && budget == 0) return false;
    ++checked_;
    std::string().swap(next.kept);
    if (!batch) {
      refuse_part(*next.place, batch_error(batch.error().code), batch.error().message());
      return true;
    }
    next.place->append_time_ms = rules.append_time_ms.value_or(-1);
    next.place->start_offset = static_cast<std::int64_t>(next.log->start().value());
    places_.push_back(next.place);
    // A client without idempotence sends a batch again whose outcome is unknown, and so stores it twice.
    const bool idempotent = storage::producer_of(batch->header()).has_value();
    writes_.push_back({.topic = next.log->name,
                       .batch = std::move(*batch),
                       .outcome_wait = idempotent || acks_ == 0 ? io::Duration(0) : timeout_,
                       .needs_min_insync = acks_ == -1});
    return true;
  }

  void write() {
    unchecked_.clear();
    if (writes_.empty()) return finish();
    context_.writer.write(
        std::move(writes_),
        [self = shared_from_this()](const std::vector<Result<Offset>>& offsets) { self->on_written(offsets); },
        connection_);
  }

  void on_written(const std::vector<Result<Offset>>& offsets) {
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      if (offsets[i]) {
        places_[i]->base_offset = static_cast<std::int64_t>(offsets[i]->value());
      } else {
        refuse_part(*places_[i], batch_error(offsets[i].error().code), offsets[i].error().message());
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
  Responder responder_;
  const std::int16_t acks_;
  const io::Duration timeout_;
  std::vector<Unchecked> unchecked_;
  std::size_t checked_ = 0;  // of them
  std::uint64_t request_bytes_ = 0;
  std::uint64_t request_budget_ = limits::kMaxInflatedRequestBytes;  // what the slow lane may still spend
  std::vector<broker::BatchWriter::Write> writes_;
  std::vector<ProduceResponse::Partition*> places_;  // in `response`, of each write
  bool refused_ = false;
};

/// What every partition of the request is answered; kNone when its batches are to be written.
KafkaError request_error(const ProduceRequest& request, std::int16_t version) {
  if (version < kOldestProduce) return KafkaError::kUnsupportedVersion;
  if (request.transactional_id) return KafkaError::kTransactionalIdAuthorizationFailed;
  return request.acks >= -1 && request.acks <= 1 ? KafkaError::kNone : KafkaError::kInvalidRequiredAcks;
}

}  // namespace

void answer_produce(const Context& context, const Caller& caller, const ProduceRequest& request, Responder responder) {
  const metadata::ViewPtr view = context.metadata.view();
  const KafkaError error = request_error(request, responder.version());
  const auto writing = std::make_shared<Writing>(context, caller, request, std::move(responder));
  each_partition(request, writing->response, [&](std::string_view topic, const auto& asked, auto& place) {
    if (error != KafkaError::kNone) return writing->refuse_part(place, error);
    const FoundLog log = find_log(caller, metadata::Operation::kWrite, *view, topic, asked.index);
    if (!log) {
      const Status allowed = caller.check(metadata::Operation::kWrite, metadata::Resource::kTopic, topic);
      return writing->refuse_part(place, log.error, allowed ? "" : allowed.error().message());
    }
    const std::string_view records = asked.records.value_or(Bytes{}).view;
    if (log->options.max_message_bytes != 0 && records.size() > log->options.max_message_bytes) {
      return writing->refuse_part(place, KafkaError::kMessageTooLarge);
    }
    writing->add(place, log.log, records);
  });
  writing->start();
}

void answer_init_producer_id(const Context& context, const Caller& caller, const InitProducerIdRequest& request,
                             Responder responder) {
  if (caller.gate != nullptr && !caller.gate->check_writer(*caller.user)) {
    return responder.send(InitProducerIdResponse{.error = KafkaError::kClusterAuthorizationFailed});
  }
  // Of all refusals, clients give up at once after this one only.
  if (request.transactional_id) {
    return responder.send(InitProducerIdResponse{.error = KafkaError::kTransactionalIdAuthorizationFailed});
  }
  context.producer_ids.give([responder = std::move(responder)](const Result<ProducerId>& id) mutable {
    if (!id) return responder.send(InitProducerIdResponse{.error = KafkaError::kCoordinatorNotAvailable});
    responder.send(InitProducerIdResponse{.producer_id = static_cast<std::int64_t>(id->value()), .producer_epoch = 0});
  });
}

}  // namespace walrus::kafka
