// The reply to a read: "<first> <count> <next> <end>\n" and the records, in the form that the client asked for
// (docs/reference/text-protocol.md). Pure; any thread.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "leader/leader_client.h"
#include "protocol/read_requests.h"

namespace walrus::text {

/// The records that a read asks for.
struct ReadSpan {
  Offset from;
  protocol::ReadBounds bounds;
};

struct ReadReply {
  std::string head;               ///< the line before the records
  std::vector<SharedBytes> body;  ///< the records, or the batches that hold them as they are stored
  Offset next;                    ///< after the last record in the reply
  std::uint64_t records = 0;
};

/// The records of `read` from span.from on, within its bounds. Unless the bounds allow gaps, the reply ends where an
/// offset has no record. Without any record `next` is the end of the batches. kCorrupt when a batch is malformed.
Result<ReadReply> read_reply(const ReadSpan& span, const leader::TailRead& read);

/// The reply to LEASE: the same line; a [u32] before each record says how often it has been delivered. Of `bounds`,
/// only the marks of nulls apply.
Result<ReadReply> lease_reply(Offset first, std::span<const std::uint32_t> attempts, const protocol::ReadBounds& bounds,
                              const leader::TailRead& read);

}  // namespace walrus::text
