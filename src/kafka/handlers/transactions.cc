#include "kafka/handlers/transactions.h"

#include "base/refusal_log.h"
#include "kafka/handlers/groups.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/redirects.h"
#include "metadata/contact.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "producers/kafka_producer_ids.h"
#include "transactions/coordinator.h"

namespace walrus::kafka {
namespace {

// The first versions that have PRODUCER_FENCED.
constexpr std::int16_t kFencedSinceInit = 4;
constexpr std::int16_t kFencedSince = 2;

/// An error that the request itself has not caused, including an unknown outcome, becomes a code that clients retry.
KafkaError coordinator_error(ErrorCode code, bool knows_fenced) {
  switch (code) {
    case ErrorCode::kProducerFenced:
      return knows_fenced ? KafkaError::kProducerFenced : KafkaError::kInvalidProducerEpoch;
    case ErrorCode::kUnknownProducer:
      return KafkaError::kInvalidProducerIdMapping;
    case ErrorCode::kOverloaded:
      return KafkaError::kConcurrentTransactions;
    case ErrorCode::kTooLarge:
      return KafkaError::kInvalidRequest;
    case ErrorCode::kInvalidTransactionState:
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kTopicNotFound:
    case ErrorCode::kRefused:
    case ErrorCode::kMetadataFull:
      return write_error(code);
    default:
      return KafkaError::kCoordinatorNotAvailable;
  }
}

/// Sets the error on each partition that has no error yet.
void set_partition_errors(AddPartitionsToTxnResponse& response, KafkaError error) {
  for (auto& topic : response.topics) {
    for (PartitionError& partition : topic.partitions) {
      if (partition.error == KafkaError::kNone) partition.error = error;
    }
  }
}

/// Completes and sends `response`. A request that may have been delayed on its way (kConflict) gets no response: its
/// connection is closed, and a client that is alive repeats the request on a new connection.
template <class Response>
void respond_with(const auto& result, Response response, Responder& responder,
                  std::int16_t fenced_since = kFencedSince) {
  if (!result && result.error().code == ErrorCode::kConflict) return responder.close_connection(result.error());
  if (!result && (result.error().code == ErrorCode::kMetadataFull || result.error().code == ErrorCode::kDiskFull)) {
    log_refusal("a new transactional id is refused: " + result.error().message());  // the response has no message
  }
  const KafkaError error =
      result ? KafkaError::kNone : coordinator_error(result.error().code, responder.version() >= fenced_since);
  if constexpr (requires { response.error; }) {
    response.error = error;
  } else {
    set_partition_errors(response, error);
  }
  if constexpr (requires { response.producer_id; }) {
    if (result) {
      response.producer_id = static_cast<std::int64_t>(result->id.value());
      response.producer_epoch = static_cast<std::int16_t>(result->epoch);
    }
  }
  responder.send(response);
}

/// Any node coordinates any transaction, but one that keeps failing leaves that to the others.
KafkaError coordinator_request_error(const Context& context, const Caller& caller, std::string_view transactional_id) {
  const KafkaError error = transactional_id_error(context, caller, transactional_id);
  const metadata::ViewPtr view = context.metadata.view();
  if (error != KafkaError::kNone || !metadata::has_bad_links(*view, context.self)) return error;
  return transaction_coordinator(*view, transactional_id) == context.self ? error : KafkaError::kNotCoordinator;
}

KafkaError init_error(const Context& context, const Caller& caller, const InitProducerIdRequest& request) {
  if (request.transactional_id) {
    const KafkaError error = coordinator_request_error(context, caller, *request.transactional_id);
    if (error != KafkaError::kNone) return error;
  } else if (caller.authorizer != nullptr && !caller.authorizer->check_writer(*caller.user)) {
    return KafkaError::kClusterAuthorizationFailed;
  }
  if ((request.producer_id == -1) != (request.producer_epoch == -1)) return KafkaError::kInvalidRequest;
  const bool valid_timeout =
      request.transaction_timeout_ms > 0 &&
      std::cmp_less_equal(request.transaction_timeout_ms, context.options.max_transaction_timeout_ms);
  return valid_timeout || !request.transactional_id ? KafkaError::kNone : KafkaError::kInvalidTransactionTimeout;
}

}  // namespace

NodeId transaction_coordinator(const metadata::View& view, std::string_view transactional_id) {
  return metadata::next_coordinator(view, transactional_id, NodeId());
}

KafkaError transactional_id_error(const Context& context, const Caller& caller, std::string_view transactional_id) {
  if (!caller.check(metadata::Operation::kWrite, metadata::Resource::kTransactionalId, transactional_id)) {
    return KafkaError::kTransactionalIdAuthorizationFailed;
  }
  if (transactional_id.empty() || transactional_id.size() > limits::kMaxTransactionalIdBytes) {
    return KafkaError::kInvalidRequest;
  }
  return !context.metadata.view()->has(metadata::Feature::kTransactions) ? KafkaError::kCoordinatorNotAvailable
                                                                         : KafkaError::kNone;
}

io::Flow<> handle_init_producer_id(const Context& context, const Caller& caller, const InitProducerIdRequest& request,
                                   Responder responder) {
  if (const KafkaError error = init_error(context, caller, request); error != KafkaError::kNone) {
    co_return responder.send(InitProducerIdResponse{.error = error});
  }
  if (request.transactional_id) {
    const auto producer =
        co_await context.transactions.init(producer_in(*request.transactional_id, request), request.producer_id != -1,
                                           static_cast<std::uint32_t>(request.transaction_timeout_ms), *caller.origin);
    co_return respond_with(producer, InitProducerIdResponse(), responder, kFencedSinceInit);
  }
  const auto id =
      co_await io::completion<Result<ProducerId>>([&](auto done) { context.producer_ids.give(std::move(done)); });
  // At COORDINATOR_NOT_AVAILABLE the Java producer would look up the coordinator of a null transactional id.
  if (!id) co_return responder.send(InitProducerIdResponse{.error = KafkaError::kCoordinatorLoadInProgress});
  responder.send(InitProducerIdResponse{.producer_id = static_cast<std::int64_t>(id->value()), .producer_epoch = 0});
}

io::Flow<> handle_add_partitions_to_txn(const Context& context, const Caller& caller,
                                        const AddPartitionsToTxnRequest& request, Responder responder) {
  const metadata::ViewPtr view = context.metadata.view();
  auto response = outline_response<AddPartitionsToTxnResponse>(request);
  KafkaError error = coordinator_request_error(context, caller, request.transactional_id);
  std::vector<PartitionId> partitions;
  const auto add = [&](const FoundTopic& topic, std::int32_t index, PartitionError& result) {
    const FoundPartition partition = topic.partition(*view, index);
    if (partition) return partitions.push_back(partition->id);
    result.error = partition.error;
    error = KafkaError::kOperationNotAttempted;
  };
  if (error == KafkaError::kNone) {
    each_partition(caller, metadata::Operation::kWrite, *view, false, request, response, add);
  }
  if (error != KafkaError::kNone) {
    set_partition_errors(response, error);
    co_return responder.send(response);
  }
  const Status added = co_await context.transactions.add_partitions(producer_in(request.transactional_id, request),
                                                                    std::move(partitions), *caller.origin);
  respond_with(added, std::move(response), responder);
}

io::Flow<> handle_add_offsets_to_txn(const Context& context, const Caller& caller,
                                     const AddOffsetsToTxnRequest& request, Responder responder) {
  KafkaError error = coordinator_request_error(context, caller, request.transactional_id);
  if (error == KafkaError::kNone) error = group_error(caller, metadata::Operation::kRead, request.group);
  if (error == KafkaError::kNone && request.group.size() > metadata::kMaxConsumerGroupBytes) {
    error = KafkaError::kInvalidGroupId;
  }
  if (error != KafkaError::kNone) co_return responder.send(AddOffsetsToTxnResponse{.error = error});
  const Status added = co_await context.transactions.add_group(producer_in(request.transactional_id, request),
                                                               std::string(request.group), *caller.origin);
  respond_with(added, AddOffsetsToTxnResponse(), responder);
}

io::Flow<> handle_end_txn(const Context& context, const Caller& caller, const EndTxnRequest& request,
                          Responder responder) {
  const KafkaError error = coordinator_request_error(context, caller, request.transactional_id);
  if (error != KafkaError::kNone) co_return responder.send(EndTxnResponse{.error = error});
  const auto origin =
      responder.version() < EndTxnRequest::kRaisesEpochSince ? std::optional(*caller.origin) : std::nullopt;
  const auto producer =
      co_await context.transactions.end(producer_in(request.transactional_id, request), request.commit, origin);
  respond_with(producer, EndTxnResponse(), responder);
}

}  // namespace walrus::kafka
