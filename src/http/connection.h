// HTTP/1.1 on one client connection, one request at a time:
//
//   its head → admission.h → its body → the handler of its route → the response, or a stream of events
//
// A connection stays open for the next request, except after a monitoring page, and after a refusal that leaves a body
// unread. Heads, bodies and idle connections have timeouts (base/limits.h). Loop thread of the session only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/limits.h"
#include "http/admission.h"
#include "http/exchange.h"
#include "http/identity.h"
#include "http/request_parser.h"
#include "net/client/client_protocol.h"

namespace walrus::http {

class Connection final : public net::ClientProtocol, public Channel {
 public:
  /// `session` owns this protocol, and is owned by a shared_ptr already.
  Connection(net::SessionGroup& group, net::ClientSession& session, Context& context);

  void on_connected(const net::Introduction& introduction) override { identity_.introduce(introduction); }
  void describe(net::ConnectionInfo& info) const override;
  void on_access_change() override;
  Taken take(std::string_view& input) override;
  std::size_t missing(std::string_view) const override { return limits::kClientReadBytes; }
  bool skipping() const override { return state_ == State::kBody; }
  bool may_resume() const override;
  void begin_taken() override {}
  void refuse(const Error& error) override;
  void on_closed() override;

  void park() override;
  bool ending() const override;
  Status check_memory() const override;
  std::shared_ptr<const cursors::Requester> requester() override;
  io::Flow<Status> stream(std::string events) override;
  Status check_private() const override { return identity_.check_private(exchange_->request); }
  io::Flow<Status> log_in(std::string user, std::string password) override;
  io::Flow<Status> sign_in(access::IdentityProvider::SignIn sign_in) override;

 private:
  enum class State : std::uint8_t { kIdle, kHead, kBody, kBusy };

  Taken take_head(std::string_view& input);
  Taken take_body(std::string_view& input);
  io::Flow<> serve();
  io::Flow<Response> execute();
  io::Flow<Status> receive_body();
  io::Flow<> keep_user_rate();
  std::size_t max_body_bytes() const;
  Response refused(const Refusal& refusal);
  void open_slot();
  void send(std::string_view head, std::string body = {});
  void close_after(io::Duration time);

  net::SessionGroup& group_;
  net::ClientSession& session_;
  Context& context_;
  Identity identity_;
  const bool only_monitoring_;
  State state_ = State::kIdle;
  std::optional<RequestParser> parser_;
  std::optional<Exchange> exchange_;
  const Route* route_ = nullptr;  // once the request is admitted
  std::string user_agent_;
  std::function<void(Status)> on_body_;
  std::size_t uncharged_bytes_ = 0;  // read before the user was known
  bool body_unread_ = false;
  bool streaming_ = false;
  std::uint64_t slot_ = 0;
  io::Timer timeout_;
  io::RunningFlow serving_;
};

/// `context` outlives the connections.
net::MakeProtocol protocol_for(Context& context);

}  // namespace walrus::http
