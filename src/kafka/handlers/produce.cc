#include "kafka/handlers/produce.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/batch_writer.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partitions.h"
#include "producers/kafka_producer_ids.h"
#include "storage/checked_batch.h"

namespace walrus::kafka {
namespace {

/// The first version whose record batches are those that are stored.
constexpr std::int16_t kOldestProduce = 3;
/// How much later than this node's clock the timestamp of a record may be.
constexpr std::int64_t kMostClockDifferenceMs = 3'600'000;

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

/// A request whose batches are being written.
class Writing {
 public:
  Writing(ProduceResponse outline, Responder responder, bool wants_response)
      : response(std::move(outline)), responder_(std::move(responder)), wants_response_(wants_response) {}

  ProduceResponse response;
  std::vector<ProduceResponse::Partition*> places = {};  ///< in `response`, of each batch that is written

  void refuse_part(ProduceResponse::Partition& place, KafkaError error, std::string message = {}) {
    refuse(place, error, std::move(message));
    refused_ = true;
  }
  void finish() {
    if (wants_response_) return responder_.send(response);
    if (!refused_) return responder_.send_nothing();
    responder_.close_connection({ErrorCode::kRefused, "records sent with acks=0"});
  }

 private:
  Responder responder_;
  const bool wants_response_;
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
  auto writing =
      std::make_unique<Writing>(outline_response<ProduceResponse>(request), std::move(responder), request.acks != 0);
  std::vector<broker::BatchWriter::Write> writes;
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
    const storage::BatchRules rules = rules_of(*log, context.loop.wall_ms());
    auto batch = storage::CheckedBatch::check(records, rules);
    if (!batch) return writing->refuse_part(place, batch_error(batch.error().code), batch.error().message());
    place.append_time_ms = rules.append_time_ms.value_or(-1);
    place.start_offset = static_cast<std::int64_t>(log->start().value());
    writing->places.push_back(&place);
    writes.push_back({.topic = log->name, .batch = std::move(*batch)});
  });
  if (writes.empty()) return writing->finish();
  context.writer.write(
      std::move(writes),
      [writing = std::move(writing)](const std::vector<Result<Offset>>& offsets) {
        for (std::size_t i = 0; i < offsets.size(); ++i) {
          ProduceResponse::Partition& place = *writing->places[i];
          if (offsets[i]) {
            place.base_offset = static_cast<std::int64_t>(offsets[i]->value());
          } else {
            writing->refuse_part(place, batch_error(offsets[i].error().code), offsets[i].error().message());
          }
        }
        writing->finish();
      },
      caller.connection);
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
