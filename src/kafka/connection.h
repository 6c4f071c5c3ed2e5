// The Kafka protocol of one client connection: length-prefixed requests in, responses out in the order of the requests
// (https://kafka.apache.org/protocol). The RequestHandler interprets them.
//
// Order: one request at a time, as in Kafka, except that Produce requests run concurrently. A Fetch also waits until
// most earlier responses have been sent. Of requests that complete immediately, only one is handled per loop iteration.
//
// Quota: Kafka's quotas and a user's rate delay only requests for records, whose responses tell
// for how long. Clients send heartbeats and commits on a separate connection, so a quota never delays them.
//
// Failure: a frame that is too long, truncated or malformed, or an unsupported request, closes the connection after all
// earlier responses. Clients reconnect and retry the requests that got no response. An idle connection stays open,
// unless it belongs to a stalled transactional producer (StalledProducerWatch).
//
// Loop thread of the session only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/requests.h"
#include "kafka/client_quota.h"
#include "kafka/request.h"
#include "kafka/stalled_producer_watch.h"
#include "net/client/client_protocol.h"
#include "net/client/client_user.h"

namespace walrus::kafka {

/// The settings of one listener.
struct ListenerOptions {
  std::string_view name = {};  ///< outlives its connections
  bool needs_login = false;
  std::uint16_t text_port = 0;  ///< for a client that has mistaken the port; 0: not known
};

class Connection final : public net::ClientProtocol {
 public:
  /// `session` owns this protocol, and is owned by a shared_ptr already. `handle_request` outlives both.
  Connection(net::ClientSession& session, const RequestHandler& handle_request, access::AuthContext* access,
             net::QuotaUsage* quota_usage, ListenerOptions listener);

  Status admit() override { return quota_.applies() ? quota_.admit() : Status(); }
  void on_connected(const net::Introduction& introduction) override { user_.introduce(introduction); }
  bool must_log_in() const override { return user_.must_log_in(); }
  void describe(net::ConnectionInfo& info) const override;
  void on_access_change() override;
  void on_idle(std::chrono::milliseconds time) override;

  Taken take(std::string_view& input) override;
  std::size_t missing(std::string_view rest) const override;
  bool skipping() const override { return false; }
  bool may_resume() const override;
  bool was_delayed() override { return open_ && open_->is_delayed.exchange(false); }
  void begin_taken() override {}
  void refuse(const Error& error) override;
  void on_closed() override;
  bool drops_waiting() const override { return true; }

 private:
  bool waits_for_quota(std::string_view frame);
  /// Charges the request in flight if it is a Produce. Returns the limit on the size of its response.
  std::size_t apply_quotas(std::size_t request_bytes, std::size_t response_bytes);
  /// Charges the response if it has records. Returns the throttle time that it tells.
  io::Duration throttle_after(std::size_t response_bytes);
  bool reserve_for_frame(std::size_t whole);
  bool may_begin(std::int16_t key) const;
  Taken refuse_text_client();
  /// False when the request must wait for earlier responses, a Produce for its admission, or a Fetch for the
  /// response budget.
  bool take_request(std::string_view request);
  /// After SaslHandshake v0, clients send raw SASL messages, each prefixed with its length.
  void take_bare_login_message(std::string_view message);
  void respond(std::uint64_t slot, Result<std::vector<SharedBytes>> response);
  void log_disconnection(std::string_view why) const;
  void park(std::uint64_t slot);

  net::ClientSession& session_;
  const RequestHandler& handle_request_;
  net::ClientUser user_;
  bool bare_login_ = false;
  std::shared_ptr<Connection> self_;  // what responders get; owns the session, until on_closed()
  const Responder::ThrottleTime throttle_time_;
  io::Duration told_pause_{};  // the pause that the last response announced
  bool has_waited_ = false;    // the next request has already waited for the quota
  StalledProducerWatch stalled_producer_;
  Caller caller_;
  ClientQuota quota_;
  const std::uint16_t text_port_;
  std::shared_ptr<const broker::ClientHandle> open_ =
      std::make_shared<const broker::ClientHandle>();  // gone with the connection
  std::int16_t key_ = 0;                               // of the requests in flight
  std::optional<std::int16_t> next_key_;  // of the request that waits for those, or for the response budget
};

/// Makes the protocol for connections whose requests go to `handle_request`. Both `handle_request` and `access` outlive
/// the connections. If `access` is null, every client may do everything.
net::MakeProtocol protocol_for(const RequestHandler& handle_request, access::AuthContext* access = nullptr,
                               ListenerOptions listener = {});

}  // namespace walrus::kafka
