#include "kafka_protocol/errors.h"

namespace walrus::kafka {

namespace {

std::string_view name_of(KafkaError error) {
  switch (error) {
#define WALRUS_KAFKA_ERROR_NAME(name, number) \
  case KafkaError::name:                      \
    return #name;
    WALRUS_KAFKA_ERRORS(WALRUS_KAFKA_ERROR_NAME)
#undef WALRUS_KAFKA_ERROR_NAME
  }
  return "kUnknown";
}

}  // namespace

ErrorKind kind_of(KafkaError error) {
  using enum KafkaError;
  const bool of_server = error == kUnknownServerError || error == kLeaderNotAvailable ||
                         error == kNotLeaderOrFollower || error == kRequestTimedOut ||
                         error == kCoordinatorNotAvailable || error == kNotEnoughReplicas ||
                         error == kKafkaStorageError;
  return {.protocol = FrontEnd::kKafka, .name = name_of(error), .of_server = of_server};
}

KafkaError write_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::kTopicNotFound:
    case ErrorCode::kNotFound:
      return KafkaError::kUnknownTopicOrPartition;
    case ErrorCode::kInvalidTopicName:
      return KafkaError::kInvalidTopic;
    case ErrorCode::kTooLarge:
      return KafkaError::kMessageTooLarge;
    case ErrorCode::kInvalidTimestamp:
      return KafkaError::kInvalidTimestamp;
    case ErrorCode::kExists:
      return KafkaError::kTopicAlreadyExists;
    case ErrorCode::kUnsupported:
      return KafkaError::kUnsupportedVersion;
    case ErrorCode::kOffsetOutOfRange:
      return KafkaError::kOffsetOutOfRange;
    case ErrorCode::kCorrupt:
      return KafkaError::kCorruptMessage;
    case ErrorCode::kRefused:
    case ErrorCode::kTokenFenced:
    case ErrorCode::kMetadataFull:
      return KafkaError::kPolicyViolation;

    case ErrorCode::kProducerFenced:
      return KafkaError::kInvalidProducerEpoch;
    case ErrorCode::kUnknownProducer:
      return KafkaError::kUnknownProducerId;
    case ErrorCode::kOutOfSequence:
      return KafkaError::kOutOfOrderSequenceNumber;
    case ErrorCode::kDuplicate:
      return KafkaError::kDuplicateSequenceNumber;
    case ErrorCode::kInvalidTransactionState:
      return KafkaError::kInvalidTxnState;
    case ErrorCode::kLoginFailed:
      return KafkaError::kSaslAuthenticationFailed;
    case ErrorCode::kNotAllowed:
      return KafkaError::kClusterAuthorizationFailed;

    case ErrorCode::kOutcomeUnknown:
      return KafkaError::kRequestTimedOut;
    case ErrorCode::kNotLeader:
    case ErrorCode::kFenced:
    case ErrorCode::kShuttingDown:
    case ErrorCode::kDetached:
      return KafkaError::kNotLeaderOrFollower;
    case ErrorCode::kUnavailable:
    case ErrorCode::kOverloaded:
    case ErrorCode::kTimedOut:
    case ErrorCode::kTooManyProducers:
    case ErrorCode::kEarlierBatchesUnknown:
      return KafkaError::kNotEnoughReplicas;
    case ErrorCode::kRaftNotInitialized:
      return KafkaError::kLeaderNotAvailable;
    case ErrorCode::kIo:
    case ErrorCode::kDiskFull:
    case ErrorCode::kPoisoned:
      return KafkaError::kKafkaStorageError;

    case ErrorCode::kUnknownCommand:
    case ErrorCode::kInvalidFrameLength:
    case ErrorCode::kRegisterRequiresTopic:
    case ErrorCode::kPutRequiresTopic:
    case ErrorCode::kGetRequiresTopic:
    case ErrorCode::kStateRequiresTopic:
    case ErrorCode::kPutRequiresPayload:
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kIncomplete:
    case ErrorCode::kConflict:
      return KafkaError::kInvalidRequest;
    case ErrorCode::kIdentityRefused:
    case ErrorCode::kGap:
    case ErrorCode::kUnexpectedEnd:
    case ErrorCode::kLocked:
      return KafkaError::kUnknownServerError;
  }
  return KafkaError::kUnknownServerError;
}

KafkaError change_error(ErrorCode code) {
  const KafkaError error = write_error(code);
  const bool transient = error == KafkaError::kNotEnoughReplicas || error == KafkaError::kNotLeaderOrFollower ||
                         error == KafkaError::kLeaderNotAvailable;
  return transient ? KafkaError::kRequestTimedOut : error;
}

KafkaError read_error(ErrorCode code) {
  switch (const KafkaError error = write_error(code)) {
    case KafkaError::kUnknownTopicOrPartition:
    case KafkaError::kOffsetOutOfRange:
    case KafkaError::kCorruptMessage:
    case KafkaError::kKafkaStorageError:
      return error;
    default:
      return KafkaError::kNotLeaderOrFollower;  // the client retries with fresh metadata
  }
}

}  // namespace walrus::kafka
