#include "http/connection.h"

#include <nlohmann/json.hpp>

#include <chrono>
#include <utility>

#include "base/text_encoding.h"
#include "net/client/session_group.h"

namespace walrus::http {
namespace {

constexpr auto kDrainPoll = std::chrono::milliseconds(10);

/// A session as the shards see it.
class SessionRequester final : public cursors::Requester {
 public:
  SessionRequester(io::Loop& home, std::shared_ptr<net::ClientSession> session)
      : home_(home), session_(std::move(session)) {}
  ~SessionRequester() override {
    home_.post([session = std::move(session_)] {});  // the session must be destroyed on its own thread
  }
  bool ending() const override { return session_->ending(); }
  bool gone() const override { return session_->closed(); }

 private:
  io::Loop& home_;
  std::shared_ptr<net::ClientSession> session_;
};

}  // namespace

Connection::Connection(net::SessionGroup& group, net::ClientSession& session, Context& context)
    : group_(group),
      session_(session),
      context_(context),
      identity_(context, session),
      only_monitoring_(group.sessions() + limits::kMonitoringConnections >= context.port.max_connections) {
  close_after(limits::kHttpHeadTimeout);
}

void Connection::close_after(io::Duration time) {
  timeout_ = context_.loop.after(time, [this] {
    // A client that reads a long response slowly is not idle.
    if (state_ == State::kIdle && !session_.output().empty()) return close_after(limits::kHttpIdleTimeout);
    session_.close();
  });
}

void Connection::describe(net::ConnectionInfo& info) const {
  info.protocol = FrontEnd::kHttp;
  info.user = identity_.caller()->user;
  info.client_id = user_agent_;
}

/// A read may wait for minutes, and so outlive the ACL that has allowed it.
void Connection::on_access_change() {
  const bool may_wait =
      route_ != nullptr && (route_->kind == RequestClass::kRead || route_->kind == RequestClass::kLease);
  if (may_wait && !streaming_ && !authorize(*route_, *exchange_)) session_.close();
}

void Connection::on_closed() {
  timeout_.cancel();
  serving_.cancel();
}

void Connection::refuse(const Error& error) {
  const Response response = problem_response(problem_json(error, status_of(error.code)));
  open_slot();
  session_.responses().leave_untimed(slot_);
  send(head_of(response, Framing::kClose), response.body);
}

// Input.

bool Connection::may_resume() const {
  return state_ == State::kIdle ? session_.output().empty() : state_ != State::kBusy;
}

Connection::Taken Connection::take(std::string_view& input) {
  if (input.empty()) return Taken::kAll;
  if (!may_resume()) return Taken::kBlocked;
  const Taken taken = state_ == State::kBody ? take_body(input) : take_head(input);
  if (taken != Taken::kAll || state_ == State::kHead || input.empty()) return taken;
  if (state_ != State::kBody) return Taken::kBlocked;
  // The rest of a body is to come. Reserving may move the input, so it comes last.
  const std::size_t whole = exchange_->request.body_bytes.value_or(
      input.size() > limits::kMaxFrameBytes ? RequestParser::max_framed_bytes(max_body_bytes()) : 0);
  return whole <= limits::kMaxFrameBytes || session_.large_frame().reserve(whole, false) ? Taken::kAll
                                                                                         : Taken::kBlocked;
}

Connection::Taken Connection::take_head(std::string_view& input) {
  if (state_ == State::kIdle) {
    state_ = State::kHead;
    parser_.emplace(identity_.max_head_bytes());
    close_after(limits::kHttpHeadTimeout);
  }
  Result<std::optional<Request>> request = parser_->take_head(input);
  if (!request) {
    refuse(request.error());
    return Taken::kBroken;
  }
  if (!*request) return Taken::kAll;
  timeout_.cancel();
  state_ = State::kBusy;
  body_unread_ = (*request)->has_body;
  uncharged_bytes_ = identity_.caller()->logged_in() ? 0 : input.size();
  user_agent_ = (*request)->header("user-agent").substr(0, limits::kMaxTopicNameBytes);
  exchange_.emplace(context_, *this, **std::move(request), identity_.caller());
  open_slot();
  serving_.start(serve());
  return state_ == State::kBody ? take_body(input) : Taken::kAll;
}

std::size_t Connection::max_body_bytes() const {
  return route_->takes_records() ? limits::kMaxHttpRecordsBytes : limits::kMaxHttpParametersBytes;
}

Connection::Taken Connection::take_body(std::string_view& input) {
  Result<std::optional<std::string>> body = parser_->take_body(input, max_body_bytes());
  if (body && !*body) return Taken::kAll;
  timeout_.cancel();
  state_ = State::kBusy;
  body_unread_ = !body;
  if (body) exchange_->request.body = std::move(**body);
  open_slot();
  session_.large_frame().on_request(slot_, false);
  session_.large_frame().on_taken();
  std::exchange(on_body_, {})(body ? Status() : fail(body.error()));
  return Taken::kAll;
}

io::Flow<Status> Connection::receive_body() {
  const Request& request = exchange_->request;
  if (request.body_bytes.value_or(0) > max_body_bytes()) {
    std::string_view nothing;
    co_return fail(parser_->take_body(nothing, max_body_bytes()).error());
  }
  // No slot is open while the client sends, so that a stop does not wait for it.
  session_.responses().leave_untimed(slot_);
  send(lower_case(request.header("expect")) == "100-continue" ? "HTTP/1.1 100 Continue\r\n\r\n" : "");
  close_after(limits::kHttpBodyTimeout);
  state_ = State::kBody;
  WALRUS_CO_TRY(co_await io::completion<Status>([this](auto done) { on_body_ = done; }));
  if (!route_->takes_records()) {
    WALRUS_CO_TRY(exchange_->parameters.add_body(request.body));
    WALRUS_CO_TRY(exchange_->parameters.check_names(route_->parameters));
  }
  co_return authorize(*route_, *exchange_);  // ACLs may have changed meanwhile
}

// The request.

/// Waits until the user is within its rate limit. The session enforces that limit only by pausing its reads, which
/// slows down neither a new connection nor a stream.
io::Flow<> Connection::keep_user_rate() {
  const access::Caller& caller = *identity_.caller();
  const std::uint64_t limit = context_.access.authorizer.bytes_per_second(caller);
  if (limit == 0 || !caller.logged_in() || session_.user_rates() == nullptr) co_return;
  std::shared_ptr<net::UserRate>& rate = context_.user_rates[caller.user];
  if (!rate) rate = session_.user_rates()->of(caller.user);
  const io::TimePoint now = context_.loop.now();
  const io::TimePoint until = now + rate->charge(std::exchange(uncharged_bytes_, 0), limit, now);
  if (until > now) park();
  while (context_.loop.now() < until && !ending()) co_await io::delay(context_.loop, kDrainPoll);
}

io::Flow<Response> Connection::execute() {
  Exchange& exchange = *exchange_;
  const Result<std::vector<std::string>> path = split_path(exchange.request.path());
  const Match match = path ? find_route(*path, exchange) : Match();
  if (exchange.request.method == "OPTIONS" && (!match.allowed.empty() || exchange.request.target == "*")) {
    co_return Response{.headers = {{"Allow", path ? match.allowed : "GET, HEAD, OPTIONS"}}};
  }
  if (!path) co_return refused({path.error()});
  if (const auto refusal = co_await http::admit(match, exchange, identity_, only_monitoring_)) {
    co_return refused(*refusal);
  }
  route_ = match.route;
  if (route_->kind != RequestClass::kAdmin) {
    session_.recent_topics().note(route_->takes_records() ? Direction::kIn : Direction::kOut, exchange.topic);
    co_await keep_user_rate();
  }
  if (body_unread_) {
    if (const Status received = co_await receive_body(); !received) co_return refused({received.error()});
  }
  if (!exchange.request.changes_nothing()) session_.owe_outcome();
  Result<Response> response = co_await route_->handler(exchange);
  co_return response ? *std::move(response) : refused({response.error()});
}

Response Connection::refused(const Refusal& refusal) {
  context_.counters.add_error(FrontEnd::kHttp, refusal.error.code);
  return response_to(refusal, *exchange_);
}

io::Flow<> Connection::serve() {
  Response response = co_await execute();
  const Request& request = exchange_->request;
  const bool is_api = request.path().starts_with("/v1/");
  const bool stays = request.keep_alive && !body_unread_ && !streaming_ && !only_monitoring_ && !context_.stopping &&
                     (is_api || (route_ != nullptr && !route_->is_monitoring()));
  session_.responses().timer().record_in(
      is_api && route_ != nullptr ? &context_.counters.durations(FrontEnd::kHttp, route_->kind) : nullptr);
  if (streaming_) {
    session_.responses().leave_untimed(slot_);
    send({}, response.status == 200 ? "" : "event: problem\ndata: " + response.body + "\n");
  } else {
    const std::string head = head_of(response, stays ? Framing::kKeepAlive : Framing::kClose);
    send(head, request.method == "HEAD" ? std::string() : std::move(response.body));
  }
  route_ = nullptr;
  exchange_.reset();
  parser_.reset();
  if (!stays) co_return session_.end();
  state_ = State::kIdle;
  close_after(limits::kHttpIdleTimeout);
}

// Output.

void Connection::open_slot() { slot_ = session_.responses().open(limits::kFairClientBytes); }

void Connection::send(std::string_view head, std::string body) {
  const SharedBytes shared(std::move(body));
  session_.large_frame().on_response(slot_);
  session_.responses().complete(slot_, {.head = head, .body = {&shared, 1}}, session_.output());
  session_.memory().report();
  session_.schedule_turn();
}

void Connection::park() { session_.responses().park(slot_, limits::kWaitingReadBytes); }

bool Connection::ending() const { return context_.stopping || session_.ending(); }

Status Connection::check_memory() const {
  if (group_.exhausted()) return fail(ErrorCode::kOverloaded, "too many responses wait for their clients");
  return {};
}

std::shared_ptr<const cursors::Requester> Connection::requester() {
  return std::make_shared<SessionRequester>(context_.loop, session_.shared_from_this());
}

io::Flow<Status> Connection::stream(std::string events) {
  const Response start{.content_type = "text/event-stream", .headers = {{"X-Accel-Buffering", "no"}}};
  if (streaming_) {
    WALRUS_CO_TRY(co_await identity_.identify(exchange_->request));
    WALRUS_CO_TRY(authorize(*route_, *exchange_));
  }
  park();
  send(std::exchange(streaming_, true) ? "" : head_of(start, Framing::kStream), std::move(events));
  open_slot();
  park();
  co_await io::delay(context_.loop, io::Duration(0));
  while (!session_.output().empty() && !context_.stopping) co_await io::delay(context_.loop, kDrainPoll);
  co_await keep_user_rate();
  co_return Status();
}

io::Flow<Status> Connection::log_in(std::string user, std::string password) {
  return identity_.log_in(exchange_->request, std::move(user), std::move(password));
}

io::Flow<Status> Connection::sign_in(access::IdentityProvider::SignIn sign_in) {
  return identity_.sign_in(exchange_->request, std::move(sign_in));
}

net::MakeProtocol protocol_for(Context& context) {
  return [&context](net::SessionGroup& group, net::ClientSession& session) {
    return std::make_unique<Connection>(group, session, context);
  };
}

}  // namespace walrus::http
