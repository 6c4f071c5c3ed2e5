// The text protocol of one client connection (docs/reference/text-protocol.md): frames in, requests to the broker,
// replies out in the order of the requests.
//
// Happy path: take() cuts the input into frames, parses each in place and submits it with a slot of the session's
// ResponseQueue; the broker replies by slot, in any order.
//
// Order: requests with the same verb run concurrently; one with another verb waits for all earlier replies, so that
// pipelined requests behave like sequential ones. A FETCH, whose reply may be of any size, also waits until earlier
// ones have completed or are parked, and until most of their replies have been sent.
//
// Failure: a request that cannot be parsed gets ERR. A frame too long to be skipped ends the connection.
//
// Loop thread of the session only, except where ReplySink says otherwise.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/client/client_protocol.h"
#include "net/client/client_user.h"
#include "protocol/frame.h"
#include "protocol/text.h"
#include "text/reply_sink.h"

namespace walrus::text {

class Connection final : public ReplySink, public net::ClientProtocol {
 public:
  /// `session` owns this protocol, and is owned by a shared_ptr already.
  Connection(net::SessionGroup& group, net::ClientSession& session, RequestSink& sink, access::AuthContext* access,
             bool bare_json);

  void on_connected(const net::Introduction& introduction) override { user_.introduce(introduction); }
  bool must_log_in() const override { return user_.must_log_in(); }
  void describe(net::ConnectionInfo& info) const override { info.user = user_.caller()->user; }
  void on_access_change() override;

  Taken take(std::string_view& input) override;
  std::size_t missing(std::string_view rest) const override { return decoder_.missing(rest); }
  bool skipping() const override { return decoder_.skipping(); }
  bool may_resume() const override { return !next_verb_ || may_begin(*next_verb_); }
  bool was_delayed() override { return is_delayed_.exchange(false); }
  void begin_taken() override;
  void refuse(const Error& error) override;
  void on_closed() override { self_.reset(); }

  void on_reply(std::uint64_t slot, const Reply& reply) override;
  void park(std::uint64_t slot) override;
  void flush() override;
  void on_delayed() override { is_delayed_ = true; }
  bool ending() const override;
  bool gone() const override;
  admin::Call admin_call(metadata::MetadataClient& metadata) override;

 private:
  /// A request that may wait for records, and so outlive the ACL that allowed it.
  struct WaitingRead {
    protocol::Verb verb;
    std::string topic;
    std::string group;
  };

  /// False when the frame that `input` begins with is so large that it has to wait for budget.
  bool reserve_for_frame(std::string_view input);

  /// False when the request has to wait for earlier replies, or a write for its admission.
  bool take_request(std::string_view text);
  bool may_begin(protocol::Verb verb) const;
  /// False when a FETCH must wait: for the response budget, or because its client does not read. May lower its byte
  /// limit.
  bool may_fetch(protocol::Request& request);
  /// Replies with an error, and returns true, if the user may not make the request.
  bool refuse_unless_allowed(const protocol::Request& request);
  /// AUTH: one message of a login.
  void log_in(std::string_view message);
  void on_login_response(std::uint64_t slot, const Result<access::Login::Response>& response);
  Status check(const protocol::Request& request);
  void send(std::uint64_t slot, const Reply& reply);
  /// HELLO: what this connection may send from now on.
  void greet(const protocol::Hello& hello);
  /// The memory for the reply to a request other than a write. It will be about as long as the last.
  std::size_t charge_of(const protocol::Request& request) const;

  net::SessionGroup& group_;
  net::ClientSession& session_;
  RequestSink& sink_;
  net::ClientUser user_;
  const bool bare_json_;
  std::shared_ptr<ReplySink> self_;  // what the broker gets; owns the session, until on_closed()
  protocol::FrameDecoder decoder_;
  std::optional<protocol::Verb> verb_;                  // of the requests in flight
  std::optional<protocol::Verb> next_verb_;             // of the request that waits for those in flight
  std::map<std::uint64_t, WaitingRead> waiting_reads_;  // by slot
  std::size_t last_reply_bytes_ = 0;
  bool yields_ = false;        // after a login or a denied request: serve other clients first
  bool nulls_ = false;         // the client wants to know which values are null
  bool null_headers_ = false;  // also in headers
  std::atomic<bool> is_delayed_ = false;
  std::string producer_name_;
  std::string unescaped_name_;
};

/// Makes connections whose requests go to `sink`. `sink` and `access` outlive them; without `access` everybody may do
/// everything. `bare_json`: STATE and METRICS get their JSON without "OK " before it, as tools for the first Walrus
/// need.
net::MakeProtocol protocol_for(RequestSink& sink, access::AuthContext* access = nullptr, bool bare_json = false);

/// The length of the frame and the word of the reply, in `buffer`. `bare`: without "OK " before a payload.
std::string_view frame_head(const Reply& reply, bool bare, std::array<char, 12>& buffer);

}  // namespace walrus::text
