// A request about a group of readers, and its response, as the client's node and the leader of the partition's open
// segment exchange them. Pure; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cursors/group_list.h"
#include "cursors/requester.h"
#include "io/loop.h"
#include "io/transport.h"
#include "metadata/state/cursors/cursors.h"
#include "protocol/queue_requests.h"
#include "storage/segment.h"

namespace walrus::peer {
class Group;
}

namespace walrus::cursors {

/// What a member of a share group says about consecutive records that it has on lease.
struct Acknowledgement {
  /// The values are Kafka's.
  enum class Type : std::uint8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };
  Offset first;
  Offset last;
  Type type = Type::kAccept;
};

struct ShareArguments {
  metadata::LeaseHolder holder = {};
  bool whole_batches = false;                          ///< kAcquire may exceed `records` to reach the end of a batch
  std::vector<Acknowledgement> acknowledgements = {};  ///< ascending, without overlaps
};

struct AcquiredRange {
  Offset first;
  Offset last;
  std::uint32_t attempts = 0;  ///< delivery attempts, including this one
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

struct GroupCall {
  /// The values are sent between nodes.
  enum class Verb : std::uint8_t {
    kRead = 1,
    kCommit = 2,
    kSeek = 3,
    kForget = 4,
    kList = 5,
    kQueue = 6,
    kLease = 7,
    kAck = 8,
    kNack = 9,
    kExtend = 10,
    kEndQueue = 11,
    // For share groups. All but the first fail with kNotFound unless the group is a work queue.
    kShare = 12,        ///< makes the group a work queue of a share group; a new one starts at `offset`
    kAcquire = 13,      ///< leases records to a holder, also across offsets that it cannot have
    kAcknowledge = 14,  ///< all or nothing; kConflict unless the holder's member has the records
    kRelease = 15,      ///< ends the leases of a holder; with session 0, those of all its sessions
    kWatch = 16,        ///< waits until records can be leased
    kTakeTurn = 17,     ///< of the holder's session (member_turns.h); kConflict while another session has it
    kEndTurn = 18,
  };
  Verb verb = Verb::kList;
  std::string group;
  Offset offset;                        ///< COMMIT, SEEK
  std::uint32_t records = 0;            ///< READ, LEASE, kAcquire: max records
  std::uint32_t bytes = 0;              ///< READ, LEASE, kAcquire: max bytes
  bool advance = true;                  ///< READ: moves the group past the records
  std::chrono::milliseconds wait = {};  ///< READ, LEASE: how long to wait for a record, if there is none
  protocol::QueueArguments queue = {};  ///< verbs of work queues; kAcquire uses `busy`, and kShare `user`
  /// READ, LEASE: the client that waits; at the leader, the node that asks for it.
  std::shared_ptr<const Requester> reader = {};
  ShareArguments share = {};

  /// The response to this call has records.
  bool delivers() const { return verb == Verb::kRead || verb == Verb::kLease || verb == Verb::kAcquire; }
  /// A quorum confirms that the leader still leads before the call is executed: its response is the leader's own state.
  bool confirmed_first() const { return delivers() || verb == Verb::kList; }
  /// No quorum confirms the leader for this call: a crash ends leases anyway, and a watch promises nothing.
  bool never_confirmed() const { return verb == Verb::kExtend || verb == Verb::kWatch; }
  /// The call may be sent again after an unknown outcome. Records whose lease was lost are delivered again only later.
  bool idempotent() const {
    return verb == Verb::kRead ? !advance : !delivers() && verb != Verb::kNack && verb != Verb::kAcknowledge;
  }
};

struct GroupResponse {
  Offset first = {};                         ///< READ, LEASE: the first record; COMMIT, SEEK: the group's position
  Offset next = {};                          ///< READ, LEASE: after the last record
  Offset end = {};                           ///< READ, LEASE: the end of the partition at that moment
  storage::Batches batches = {};             ///< READ, LEASE: the batches that contain the records
  GroupList groups = {};                     ///< LIST
  std::vector<std::uint32_t> attempts = {};  ///< LEASE: how often each record has been delivered, this time included
  std::vector<AcquiredRange> acquired = {};  ///< kAcquire: ascending; the batches may have other records, too
  bool has_more = false;                     ///< kAcquire, kWatch: more records can be leased
  std::uint32_t lease_ms = 0;                ///< kAcquire, kAcknowledge
  /// kAcquire: the acquired record is at its last attempt. If none was acquired: the next record is at its last
  /// attempt, and the member is busy.
  bool last_attempt = false;
};
using GroupDone = std::move_only_function<void(Result<GroupResponse>)>;

/// The batches that hold the records of the response. Large ones are cut down to these records.
storage::Batches batches_to_send(const GroupResponse& response);

/// To and from GROUP and GROUP_REPLY messages. The caller sets the address of the partition. kCorrupt when malformed.
void write_call(const GroupCall& call, peer::Group& to);
Result<GroupCall> read_call(const peer::Group& from);
io::Message group_reply(const GroupResponse& response);
Result<GroupResponse> group_response_from(const io::Message& message);

}  // namespace walrus::cursors
