// A synchronous client of a Walrus cluster: one TCP connection at a time to one of several nodes (any node serves any
// topic), requests pipelined when the caller wants it.
//
// Happy path: construct, then call put(), get() and so on; they connect on demand. To pipeline, call enqueue_put() or
// enqueue_get() any number of times, then wait_reply() once for each: replies come in the order of the requests. Queued
// requests are sent in as few writes as the socket allows. take_reply() and wait_ready() are for a caller that has
// other events to wait for.
//
// Failure: a broken connection gives an Error that counts the requests sent without a reply (unknown outcome) and those
// not sent. Replies that had already arrived are returned first. The next call reconnects, to the next address if the
// first does not respond. After an unknown outcome only idempotent requests are retried: REGISTER, STATE, METRICS,
// NODES, DRAIN, REMOVE. A reply that does not arrive within reply_timeout breaks the connection.
//
// Memory: what is queued and not yet sent (unsent_bytes(); the caller bounds it) and at most one reply plus 256 KiB.
// One thread at a time.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "walrus/client/endpoint.h"
#include "walrus/client/result.h"
#include "walrus/client/security.h"

namespace walrus::client {

struct Options {
  std::vector<Endpoint> endpoints;  ///< at least one
  std::chrono::milliseconds connect_timeout{3'000};
  std::chrono::milliseconds reply_timeout{15'000};
  std::size_t max_frame_bytes = 65'536;  ///< max request size; above 64 KiB it is negotiated
  bool nulls = false;  ///< asks the server which values are null (Record::null_value); else they read as empty
  Security security{};
  bool null_headers = false;  ///< as `nulls`, and also for the values of headers (Record::null_headers)
};

class Connection {
 public:
  explicit Connection(Options options);
  ~Connection();
  Connection(Connection&&) noexcept;
  Connection& operator=(Connection&&) noexcept;

  // One request and its reply. Nothing may be in flight.
  Result<void> register_topic(std::string_view topic);
  Result<void> put(std::string_view topic, std::string_view payload);
  /// The next record, or nothing when the topic is at its end. Moves the topic's shared cursor.
  Result<std::optional<std::string>> get(std::string_view topic);
  /// JSON, as documented.
  Result<std::string> state(std::string_view topic);
  Result<std::string> metrics();
  /// The nodes of the cluster, as JSON.
  Result<std::string> nodes();
  /// Drains the node: it gets no new replicas, and its replicas are copied to other nodes. `cancel` stops that.
  Result<void> drain_node(std::uint64_t node, bool cancel = false);
  /// Removes the node permanently. The server refuses while the node is needed, unless `lose_data` is set.
  Result<void> remove_node(std::uint64_t node, bool lose_data = false);
  /// A request as text, sent as it is; ERR is a Reply here. `wait` as in enqueue().
  Result<Reply> call(std::string_view request, std::chrono::milliseconds wait = {});

  // Pipelining. Queueing sends nothing and fails only with kInvalidRequest (nothing was queued then).
  Result<void> enqueue_put(std::string_view topic, std::string_view payload);
  Result<void> enqueue_get(std::string_view topic);
  /// A request as text, sent as it is. `wait`, how long it asks the server to wait, is added to reply_timeout.
  Result<void> enqueue(std::string_view request, std::chrono::milliseconds wait = {});
  /// The longest payload that fits a PUT to `topic`.
  std::size_t max_payload_bytes(std::string_view topic) const;
  /// Waits for the reply to the oldest request without one. At least one must be in flight.
  Result<Reply> wait_reply();
  /// Connects if necessary, then sends and receives what it can without waiting. Returns the next reply, if any.
  Result<std::optional<Reply>> take_reply();

  /// Waits until take_reply() has work to do, one of `also` is readable, or a signal arrives. If replies are due and
  /// the server neither accepts nor sends a byte for reply_timeout, the connection breaks; the next take_reply()
  /// reports that.
  void wait_ready(std::span<const int> also = {});

  /// Requests that have no reply yet, sent or not.
  std::size_t in_flight() const;
  /// Bytes of those requests that are not yet written to the socket.
  std::size_t unsent_bytes() const;

  /// Connects now, unless a live connection is there.
  Result<void> connect();
  /// Forgets everything in flight.
  void close();
  /// Closes the connection, and connects to the next address next time. Does nothing if there is only one address.
  void leave();
  /// The address in use, or the one to be tried first.
  std::string address() const;

 private:
  class Wire;
  std::unique_ptr<Wire> wire_;
};

}  // namespace walrus::client
