// A request about a group of readers, and its response, as the client's node and the leader of the partition's open
// segment exchange them. Pure; any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cursors/group_list.h"
#include "cursors/group_verbs.h"
#include "cursors/requester.h"
#include "io/loop.h"
#include "io/transport.h"
#include "storage/segment.h"

namespace walrus::peer {
class Group;
}

namespace walrus::cursors {

struct AcquiredRange {
  Offset first;
  Offset last;
  std::uint32_t attempts = 0;  ///< delivery attempts, including this one
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

struct GroupCall {
  GroupVerb verb = verbs::List{};
  std::string group = {};
  std::chrono::milliseconds wait = {};  ///< how long Read, Lease and Watch wait for a record, if there is none
  /// For Read and Lease: the client that waits; at the leader, the node that asks for it.
  std::shared_ptr<const Requester> reader = {};
  /// For Seek and Forget, where a cursor and a consumer group of an earlier version share the name: which is meant.
  std::optional<bool> of_kafka = {};

  template <class... Verbs>
  bool is() const {
    return (std::holds_alternative<Verbs>(verb) || ...);
  }
  /// Null if the call has another verb.
  template <class Verb>
  const Verb* as() const {
    return std::get_if<Verb>(&verb);
  }
  /// Sets the offset of a Seek or a Share. Other verbs stay as they are.
  void set_position(Offset offset);

  /// The call needs a work queue that Share has opened.
  bool is_of_share_member() const {
    return is<verbs::Acquire, verbs::Acknowledge, verbs::Release, verbs::Watch, verbs::TakeTurn, verbs::EndTurn>();
  }
  /// The response to this call has records.
  bool delivers() const { return is<verbs::Read, verbs::Lease, verbs::Acquire>(); }
  /// A quorum confirms that the leader still leads before the call is executed: its response is the leader's own state.
  bool confirmed_first() const { return delivers() || is<verbs::List>(); }
  /// No quorum confirms the leader for this call: a crash ends leases anyway, and a watch promises nothing.
  bool never_confirmed() const { return is<verbs::Extend, verbs::Watch>(); }
  /// The call may be sent again after an unknown outcome. Records whose lease was lost are delivered again only later.
  bool idempotent() const {
    if (const auto* read = as<verbs::Read>()) return !read->advance;
    return !delivers() && !is<verbs::Nack, verbs::Acknowledge>();
  }
};

struct GroupResponse {
  Offset first = {};                         ///< Read, Lease: the first record; Commit, Seek: the group's position
  Offset next = {};                          ///< Read, Lease: after the last record
  Offset end = {};                           ///< Read, Lease: the end of the partition at that moment
  storage::Batches batches = {};             ///< Read, Lease: the batches that contain the records
  GroupList groups = {};                     ///< List
  std::vector<std::uint32_t> attempts = {};  ///< Lease: how often each record has been delivered, this time included
  std::vector<AcquiredRange> acquired = {};  ///< Acquire: ascending; the batches may have other records, too
  bool has_more = false;                     ///< Acquire, Watch: more records can be leased
  std::uint32_t lease_ms = 0;                ///< Acquire, Acknowledge
  /// Acquire: the acquired record is at its last attempt. If none was acquired: the next record is at its last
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
