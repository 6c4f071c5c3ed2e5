// Error codes of the Kafka protocol (https://kafka.apache.org/protocol#protocol_error_codes), and how ErrorCode maps to
// them. Clients decide by the code whether to retry. Pure.
#pragma once

#include <cstdint>

#include "base/counters.h"
#include "base/error.h"

namespace walrus::kafka {

#define WALRUS_KAFKA_ERRORS(X)                           \
  X(kUnknownServerError, -1)                             \
  X(kNone, 0)                                            \
  X(kOffsetOutOfRange, 1)                                \
  X(kCorruptMessage, 2)                                  \
  X(kUnknownTopicOrPartition, 3)                         \
  X(kLeaderNotAvailable, 5)                              \
  X(kNotLeaderOrFollower, 6)                             \
  X(kRequestTimedOut, 7) /* the outcome is unknown */    \
  X(kMessageTooLarge, 10)                                \
  X(kOffsetMetadataTooLarge, 12)                         \
  X(kCoordinatorLoadInProgress, 14)                      \
  X(kCoordinatorNotAvailable, 15)                        \
  X(kNotCoordinator, 16)                                 \
  X(kInvalidTopic, 17)                                   \
  X(kNotEnoughReplicas, 19) /* definitely not written */ \
  X(kInvalidRequiredAcks, 21)                            \
  X(kIllegalGeneration, 22)                              \
  X(kInconsistentGroupProtocol, 23)                      \
  X(kInvalidGroupId, 24)                                 \
  X(kUnknownMemberId, 25)                                \
  X(kInvalidSessionTimeout, 26)                          \
  X(kRebalanceInProgress, 27)                            \
  X(kInvalidCommitOffsetSize, 28)                        \
  X(kTopicAuthorizationFailed, 29)                       \
  X(kGroupAuthorizationFailed, 30)                       \
  X(kClusterAuthorizationFailed, 31)                     \
  X(kInvalidTimestamp, 32)                               \
  X(kUnsupportedSaslMechanism, 33)                       \
  X(kIllegalSaslState, 34)                               \
  X(kUnsupportedVersion, 35)                             \
  X(kTopicAlreadyExists, 36)                             \
  X(kInvalidPartitions, 37)                              \
  X(kInvalidReplicationFactor, 38)                       \
  X(kInvalidReplicaAssignment, 39)                       \
  X(kInvalidConfig, 40)                                  \
  X(kInvalidRequest, 42)                                 \
  X(kPolicyViolation, 44)                                \
  X(kOutOfOrderSequenceNumber, 45)                       \
  X(kDuplicateSequenceNumber, 46)                        \
  X(kInvalidProducerEpoch, 47)                           \
  X(kInvalidTxnState, 48)                                \
  X(kInvalidProducerIdMapping, 49)                       \
  X(kInvalidTransactionTimeout, 50)                      \
  X(kConcurrentTransactions, 51)                         \
  X(kTransactionalIdAuthorizationFailed, 53)             \
  X(kOperationNotAttempted, 55)                          \
  X(kKafkaStorageError, 56)                              \
  X(kSaslAuthenticationFailed, 58)                       \
  X(kUnknownProducerId, 59)                              \
  X(kNonEmptyGroup, 68)                                  \
  X(kGroupIdNotFound, 69)                                \
  X(kFetchSessionIdNotFound, 70)                         \
  X(kInvalidFetchSessionEpoch, 71)                       \
  X(kFencedLeaderEpoch, 74)                              \
  X(kUnknownLeaderEpoch, 75)                             \
  X(kUnsupportedCompressionType, 76)                     \
  X(kMemberIdRequired, 79)                               \
  X(kPreferredLeaderNotAvailable, 80)                    \
  X(kGroupMaxSizeReached, 81)                            \
  X(kFencedInstanceId, 82)                               \
  X(kEligibleLeadersNotAvailable, 83)                    \
  X(kElectionNotNeeded, 84)                              \
  X(kNoReassignmentInProgress, 85)                       \
  X(kGroupSubscribedToTopic, 86)                         \
  X(kInvalidRecord, 87)                                  \
  X(kUnstableOffsetCommit, 88)                           \
  X(kProducerFenced, 90)                                 \
  X(kResourceNotFound, 91)                               \
  X(kDuplicateResource, 92)                              \
  X(kUnacceptableCredential, 93)                         \
  X(kUnknownTopicId, 100)                                \
  X(kTransactionalIdNotFound, 105)                       \
  X(kFetchSessionTopicIdError, 106)                      \
  X(kFencedMemberEpoch, 110)                             \
  X(kUnreleasedInstanceId, 111)                          \
  X(kUnsupportedAssignor, 112)                           \
  X(kStaleMemberEpoch, 113)                              \
  X(kMismatchedEndpointType, 114)                        \
  X(kUnsupportedEndpointType, 115)                       \
  X(kTransactionAbortable, 120)                          \
  X(kInvalidRecordState, 121)                            \
  X(kShareSessionNotFound, 122)                          \
  X(kInvalidShareSessionEpoch, 123)                      \
  X(kInvalidRegularExpression, 128)                      \
  X(kShareSessionLimitReached, 133)

enum class KafkaError : std::int16_t {
#define WALRUS_KAFKA_ERROR_ENUM(name, number) name = (number),
  WALRUS_KAFKA_ERRORS(WALRUS_KAFKA_ERROR_ENUM)
#undef WALRUS_KAFKA_ERROR_ENUM
};

/// How the metrics count the error.
ErrorKind kind_of(KafkaError error);

/// For a request that writes records.
KafkaError write_error(ErrorCode code);

/// For a request that changes topics, users or ACLs. Transient errors become a timeout: clients retry only that.
KafkaError change_error(ErrorCode code);

/// For a request that reads records: consumers stop permanently at codes that they do not expect.
KafkaError read_error(ErrorCode code);

}  // namespace walrus::kafka
