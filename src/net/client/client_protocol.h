// The protocol of a client connection. ClientSession handles the socket, its limits and its timeouts; a ClientProtocol
// knows where a request ends, what it means, and how to encode a response.
//
// Happy path: the session presents what it has read to take(), which hands each whole request to the broker; after a
// few reads it calls begin_taken(). Responses go to the session's ResponseQueue.
//
// Loop thread of the session only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "base/error.h"
#include "base/result.h"
#include "net/client/connection_info.h"
#include "security/owner.h"

namespace walrus::net {

class ClientSession;
class SessionGroup;

/// Who a client is, as far as its connection shows it.
struct Introduction {
  bool encrypted = false;
  security::Owner owner = {};  ///< of its certificate; empty without one
};

class ClientProtocol {
 public:
  enum class Taken : std::uint8_t {
    kAll,      ///< every whole request
    kBlocked,  ///< the next request waits for responses or budget; nothing more is read until may_resume()
    kBroken,   ///< the rest cannot be parsed: the session ends after the pending responses
  };

  virtual ~ClientProtocol() = default;

  /// Called once, before a TLS handshake. An error refuses the connection.
  virtual Status admit() { return {}; }
  /// Called once, before the first bytes of the client are presented.
  virtual void on_connected(const Introduction&) {}
  /// The client may do nothing before it has logged in.
  virtual bool must_log_in() const { return false; }
  /// Fills in the protocol, the user and the client id.
  virtual void describe(ConnectionInfo&) const {}
  /// Users or ACLs have changed: stops whatever the client is no longer allowed to do.
  virtual void on_access_change() {}
  /// The connection has had no traffic since the last sweep (the argument is the interval), and no request in flight.
  virtual void on_idle(std::chrono::milliseconds) {}

  /// Consumes whole requests from the front of `input`. What is left is presented again, with the bytes that follow it.
  virtual Taken take(std::string_view& input) = 0;
  /// How many more bytes take() needs after it has left `rest` with kAll; at least 1.
  virtual std::size_t missing(std::string_view rest) const = 0;
  /// The rest of a request that was refused is still to come, and will be dropped.
  virtual bool skipping() const = 0;
  /// After kBlocked: whether to present the input again.
  virtual bool may_resume() const = 0;
  /// Whether a write has waited for a leader or a rate limit since the last call; see io::Admission.
  virtual bool was_delayed() { return false; }
  /// Lets the broker start on the requests that take() has submitted.
  virtual void begin_taken() = 0;

  /// Replies with `error` to what the client has sent, or before it has sent anything.
  virtual void refuse(const Error& error) = 0;
  /// The session is closed: later responses are dropped.
  virtual void on_closed() = 0;
  /// Whether a clean stop may drop parked requests without a response.
  virtual bool drops_waiting() const { return false; }
};

/// Makes the protocol of a new connection.
using MakeProtocol = std::function<std::unique_ptr<ClientProtocol>(SessionGroup&, ClientSession&)>;

}  // namespace walrus::net
