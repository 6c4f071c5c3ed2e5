// Between a connection and the shards that execute its requests: requests go down, and replies come back by slot
// number.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "admin/call.h"
#include "base/bytes.h"
#include "broker/requests.h"
#include "protocol/text.h"

namespace walrus::text {

/// "OK", "OK <payload>", "EMPTY" or "ERR <payload>".
struct Reply {
  using Kind = protocol::Reply::Kind;
  Kind kind = Kind::kOk;
  std::string_view payload;                ///< valid only during the call that passes it
  std::span<const SharedBytes> body = {};  ///< follows the payload; a copy shares the bytes
  ErrorCode error = {};                    ///< of kError
};

/// Receives replies, in any order of slots, each slot once. Called on the loop that the request was submitted on,
/// possibly before submit() returns.
class ReplySink : public broker::RecordSink {
 public:
  virtual void on_reply(std::uint64_t slot, const Reply& reply) = 0;
  /// Tells that the request in this slot may wait a long time; until its reply it needs hardly any memory.
  virtual void park(std::uint64_t) {}
  /// As flush(), when more replies may follow in this turn of the loop.
  virtual void flush_soon() { flush(); }
  /// A call of admin/ in the name of the client. On the connection's own loop only.
  virtual admin::Call admin_call(metadata::MetadataClient& metadata) { return admin::Call::of_node(metadata); }

  /// The broker's ticket for a write. Only PUT's reply has no offset.
  static std::uint64_t write_ticket(std::uint64_t slot, bool tells_offset) { return slot * 2 + (tells_offset ? 1 : 0); }
  void on_appended(std::uint64_t ticket, const Result<Offset>& offset) final;
  /// The ticket is the slot.
  void on_taken(std::uint64_t slot, const Result<std::optional<std::string_view>>& value) final;
  void on_error(std::uint64_t slot, const Error& error);
};

/// Receives the requests of the connections of one shard.
class RequestSink {
 public:
  virtual ~RequestSink() = default;
  /// The views of `request` are valid only during the call. Requests of one connection with one verb for one partition
  /// are executed in the order of submission. The sink is kept alive until it has its reply.
  virtual void submit(const protocol::Request& request, const std::shared_ptr<ReplySink>& sink, std::uint64_t slot) = 0;
  /// Ends a group of submit() calls, those of one read from the socket.
  virtual void flush() = 0;
  /// Whether a topic or a partition has exactly this name.
  virtual bool has_partition(std::string_view /*name*/) const { return false; }
};

}  // namespace walrus::text
