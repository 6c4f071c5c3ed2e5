// Which errors allow another attempt at a request to a partition's leader. Pure; any thread.
#pragma once

#include <cstdint>

#include "base/error.h"

namespace walrus::broker {

/// Each kind of retry is allowed after the errors of those before it, and some more.
enum class Retry : std::uint8_t {
  kAnyRequest,         ///< the request was certainly not executed
  kIdempotentRequest,  ///< it may have been executed
  kReadOfRecords,      ///< the node that was asked does not have the records
  kByClient,           ///< this node gives up; the client may try again later, or at another node
};

constexpr bool may_retry(Retry retry, ErrorCode code) {
  switch (code) {
    case ErrorCode::kNotLeader:
    case ErrorCode::kUnavailable:
    case ErrorCode::kOverloaded:
      return true;
    case ErrorCode::kOutcomeUnknown:
      return retry >= Retry::kIdempotentRequest;
    case ErrorCode::kNotFound:  // the segment was sealed a moment ago, and the node that led it has no complete replica
      return retry >= Retry::kReadOfRecords;
    case ErrorCode::kTimedOut:
    case ErrorCode::kRaftNotInitialized:
    case ErrorCode::kShuttingDown:
      return retry >= Retry::kByClient;
    default:
      return false;
  }
}

/// The error for requests that have waited too long for a leader.
inline Error no_leader_in_time() {
  return {ErrorCode::kTimedOut, "the leader of the topic's open segment cannot be reached"};
}

}  // namespace walrus::broker
