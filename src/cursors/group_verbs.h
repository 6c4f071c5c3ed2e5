// What can be asked about a group of readers of one partition: one struct for each verb, with its arguments. Pure; any
// thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/principal.h"
#include "metadata/state/cursors/cursors.h"
#include "protocol/queue_requests.h"

namespace walrus::cursors {

/// What a member of a share group says about consecutive records that it has on lease.
struct Acknowledgement {
  /// The values are Kafka's.
  enum class Type : std::uint8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };
  Offset first;
  Offset last;
  Type type = Type::kAccept;
};

namespace verbs {

// For all groups.

/// Lists the groups of the partition.
struct List {};
/// Moves the group to any offset.
struct Seek {
  Offset offset = {};
};
/// Deletes the group.
struct Forget {};

// For a group that is no work queue.

struct Read {
  std::uint32_t max_records = 0;
  std::uint32_t max_bytes = 0;
  bool advance = true;  ///< moves the group past the records
};
/// Moves the group forward.
struct Commit {
  Offset offset = {};
};

// For work queues.

/// Makes the group a work queue, and changes the settings that are given.
struct ConfigureQueue {
  protocol::QueueArguments change = {};
};
/// Makes a work queue a plain group again.
struct EndQueue {};
struct Lease {
  std::uint32_t max_records = 0;
  std::uint32_t max_bytes = 0;
  std::optional<std::uint32_t> visible_ms = {};  ///< the time of the lease, in place of the queue's setting
  bool busy = false;  ///< the worker has other records, so it must not get one at its last attempt
};
struct Ack {
  std::vector<protocol::OffsetSpan> spans = {};
};
/// Gives a leased record back.
struct Nack {
  Offset offset = {};
  std::uint32_t attempt = 0;                   ///< of the lease that is meant; 0: any
  std::optional<std::uint32_t> delay_ms = {};  ///< before the next delivery, in place of the queue's setting
};
/// Renews the lease of a record.
struct Extend {
  Offset offset = {};
  std::uint32_t attempt = 0;                     ///< as in Nack
  std::optional<std::uint32_t> visible_ms = {};  ///< as in Lease
};

// For share groups. All but the first fail with kNotFound unless the group is a work queue.

/// Makes the group a work queue of a share group.
struct Share {
  Offset offset = {};                          ///< where a new queue starts
  std::shared_ptr<const Principal> user = {};  ///< the subscriber; may be null
};
/// Leases records to a holder, also across offsets that it cannot have.
struct Acquire {
  metadata::LeaseHolder holder = {};
  std::uint32_t max_records = 0;
  std::uint32_t max_bytes = 0;
  bool whole_batches = false;  ///< may exceed `max_records` to reach the end of a batch
  bool busy = false;           ///< as in Lease
};
/// All or nothing; kConflict unless the holder's member has the records.
struct Acknowledge {
  metadata::LeaseHolder holder = {};
  std::vector<Acknowledgement> acknowledgements = {};  ///< ascending, without overlaps
};
/// Ends the leases of a holder; with session 0, those of all its sessions.
struct Release {
  metadata::LeaseHolder holder = {};
};
/// Waits until records can be leased.
struct Watch {};
/// Gives the member's turn (member_turns.h) to the holder's session; kConflict while another session has it.
struct TakeTurn {
  metadata::LeaseHolder holder = {};
};
struct EndTurn {
  metadata::LeaseHolder holder = {};
};

// From the parsed arguments of the text protocol and of HTTP.

inline Lease lease(const protocol::QueueArguments& from) {
  return {from.bounds.records, from.bounds.bytes, from.visible_ms, from.busy};
}
inline Nack nack(const protocol::QueueArguments& from) {
  return {Offset(from.spans.front().first), from.attempts, from.delay_ms};
}
inline Extend extend(const protocol::QueueArguments& from) {
  return {Offset(from.spans.front().first), from.attempts, from.visible_ms};
}

}  // namespace verbs

/// Nodes send a verb as its place in this list, counted from 1. So a new verb goes to the end.
using GroupVerb =
    std::variant<verbs::Read, verbs::Commit, verbs::Seek, verbs::Forget, verbs::List, verbs::ConfigureQueue,
                 verbs::Lease, verbs::Ack, verbs::Nack, verbs::Extend, verbs::EndQueue, verbs::Share, verbs::Acquire,
                 verbs::Acknowledge, verbs::Release, verbs::Watch, verbs::TakeTurn, verbs::EndTurn>;

}  // namespace walrus::cursors
