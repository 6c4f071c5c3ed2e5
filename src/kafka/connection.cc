#include "kafka/connection.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/refusal_log.h"
#include "kafka/api_keys.h"
#include "net/client/session_group.h"
#include "protocol/frame.h"

namespace walrus::kafka {
namespace {

constexpr std::size_t kLengthBytes = 4;
/// Max bytes of one write to the socket. During a write the kernel defers the client's TCP acknowledgements. A client
/// with a small receive window, as Kafka's Java client has, would wait until all of a large response is copied. A
/// client with a larger window gets half of it at a time, and so is woken less often.
constexpr std::size_t kSocketWriteBytes = 64 * limits::kKiB;

/// How often a throttled connection checks whether its quota has been raised.
constexpr io::Duration kQuotaCheckInterval = std::chrono::seconds(1);

bool returns_records(std::int16_t key) { return key == kFetchKey || key == kShareFetchKey; }

metadata::QuotaKind quota_kind_of(std::int16_t key) {
  return key == kProduceKey ? metadata::QuotaKind::kProduce : metadata::QuotaKind::kFetch;
}

std::int16_t api_key_of(std::string_view frame) {
  return static_cast<std::int16_t>(load_big<std::uint16_t>(frame.data() + kLengthBytes));
}

bool may_authorize_later(std::int16_t key) {
  return key != kProduceKey && key != kSaslHandshakeKey && key != kSaslAuthenticateKey;
}

/// Whether the frame that `input` begins with is known to be a request that writes or reads records.
bool carries_records(std::string_view input) {
  if (input.size() < kLengthBytes + sizeof(std::int16_t)) return false;
  const std::int16_t key = api_key_of(input);
  return key == kProduceKey || returns_records(key);
}

/// The length of the frame that `input` begins with, including the length prefix.
std::size_t whole_frame(std::string_view input) { return kLengthBytes + load_big<std::uint32_t>(input.data()); }

/// No API of Kafka has a key and a version that read as the beginning of a verb, such as AUTH or PUT.
bool is_text_request(std::string_view input) {
  const std::string_view verb = input.substr(kLengthBytes, 3);
  return verb.size() == 3 && input[3] == 0 && std::ranges::all_of(verb, [](char c) { return c >= 'A' && c <= 'Z'; });
}

std::string why_too_long(std::string_view input, std::size_t max_bytes) {
  if (input.starts_with("\x16\x03")) return "it speaks TLS, and this port has none";
  const std::size_t bytes = whole_frame(input) - kLengthBytes;
  if (bytes <= max_bytes || bytes > limits::kMaxKafkaFrameBytes) {
    return "its request is too long, or not one of Kafka's";
  }
  return fmt::format("its request has {} bytes, and this node's --memory-bytes allows {}", bytes, max_bytes);
}

/// Null for the requests that wait for other members of a group.
DurationHistogram* durations_of(std::int16_t key, Counters& counters) {
  if (key == kJoinGroupKey || key == kSyncGroupKey) return nullptr;
  const bool commits =
      key == kOffsetCommitKey || key == kTxnOffsetCommitKey || key == kEndTxnKey || key == kShareAcknowledgeKey;
  const RequestClass kind = key == kProduceKey     ? RequestClass::kWrite
                            : returns_records(key) ? RequestClass::kRead
                            : commits              ? RequestClass::kCommit
                                                   : RequestClass::kAdmin;
  return &counters.durations(FrontEnd::kKafka, kind);
}

}  // namespace

Connection::Connection(net::ClientSession& session, const RequestHandler& handle_request, access::AuthContext* access,
                       net::QuotaUsage* quota_usage, ListenerOptions listener)
    : session_(session),
      handle_request_(handle_request),
      user_(access, session),
      self_(session.shared_from_this(), this),
      throttle_time_([this](std::size_t bytes) { return throttle_after(bytes); }),
      quota_(access, quota_usage, caller_),
      text_port_(listener.text_port) {
  session.set_max_write_bytes(kSocketWriteBytes);
  session.throttle().set_exempt();
  caller_.authorizer = user_.authorizer();
  caller_.user = user_.caller();
  caller_.login = user_.login();
  caller_.address = session.client_address();
  caller_.connection = open_;
  caller_.listener = listener.name;
  caller_.recent_topics = &session.recent_topics();
  caller_.user->needs_login = listener.needs_login;
}

void Connection::describe(net::ConnectionInfo& info) const {
  info.protocol = FrontEnd::kKafka;
  info.user = user_.caller()->user;
  info.client_id = caller_.client_id.substr(0, limits::kMaxTopicNameBytes);
}

void Connection::on_closed() {
  open_.reset();
  caller_.share_sessions->on_disconnected();
  self_.reset();
}

/// Clients treat a denied request as fatal. After a disconnect they log in again, perhaps with a new password.
void Connection::on_access_change() {
  caller_.fetch_session->on_access_change();
  const access::Caller& user = *user_.caller();
  if (!user.by_password() || !user_.authorizer()->lacks_login(user)) return;
  if (returns_records(key_)) return session_.close();
  session_.end();
}

void Connection::on_idle(std::chrono::milliseconds time) {
  if (!session_.open() || !stalled_producer_.add_idle_time(time)) return;
  log_disconnection(
      "it is idle after AddOffsetsToTxn, and may wait for a group coordinator that has failed. Its transaction stays "
      "open");
  session_.end();
}

// Frames.

Connection::Taken Connection::take(std::string_view& input) {
  next_key_.reset();
  while (input.size() >= kLengthBytes) {
    if (!session_.may_accept_request(key_ != kProduceKey)) return Taken::kBlocked;
    const std::size_t whole = whole_frame(input);
    if (whole > kLengthBytes + session_.memory().max_request_bytes() || user_.needs_login_for(whole)) {
      if (is_text_request(input)) return refuse_text_client();
      log_disconnection(why_too_long(input, session_.memory().max_request_bytes()));
      return Taken::kBroken;
    }
    if (!bare_login_ && carries_records(input) && waits_for_quota(input)) return Taken::kBlocked;
    if (input.size() < whole) {
      if (!bare_login_ && is_text_request(input)) return refuse_text_client();
      return reserve_for_frame(whole) ? Taken::kAll : Taken::kBlocked;
    }
    if (!take_request(input.substr(kLengthBytes, whole - kLengthBytes))) return Taken::kBlocked;
    input.remove_prefix(whole);
    has_waited_ = false;
    if (!session_.open()) return Taken::kBroken;
    session_.large_frame().on_taken();
    session_.frame_turn().finish();
    if (key_ != kProduceKey && session_.responses().empty() && !input.empty()) {
      session_.schedule_turn();  // the request may have been expensive (all topics): serve other clients first
      return Taken::kBlocked;
    }
  }
  return Taken::kAll;
}

/// Kafka clients only see the connection close.
void Connection::refuse(const Error& /*error*/) {
  const std::string_view input = session_.buffered_input();
  if (input.size() > kLengthBytes && is_text_request(input)) refuse_text_client();
}

Connection::Taken Connection::refuse_text_client() {
  std::string reply;
  protocol::append_frame(reply,
                         fmt::format("ERR wrong port: this one is for Kafka's clients. Use the node's --client-port{}",
                                     text_port_ != 0 ? fmt::format(", which is {}", text_port_) : ""));
  log_disconnection("it speaks the text protocol");
  respond(session_.responses().open(0), std::vector{SharedBytes(std::move(reply))});
  return Taken::kBroken;
}

/// A request waits before it is read: for Kafka's quota, and then once for the user rate. That second pause exceeds
/// the one that the last response announced by at most kMaxUntoldPause.
bool Connection::waits_for_quota(std::string_view frame) {
  if (has_waited_) return false;
  if (session_.throttle().pausing()) return true;
  if (quota_.applies()) {
    const io::Duration left = quota_.throttle_time(quota_kind_of(api_key_of(frame)));
    if (session_.pause_for(std::min(left, kQuotaCheckInterval))) return true;
  }
  has_waited_ = true;
  const io::Duration longest = std::exchange(told_pause_, {}) + kMaxUntoldPause;
  return session_.pause_for(std::min(session_.throttle().pause_after(0), longest));
}

std::size_t Connection::apply_quotas(std::size_t request_bytes, std::size_t response_bytes) {
  if (key_ == kProduceKey && quota_.applies()) quota_.charge(metadata::QuotaKind::kProduce, request_bytes);
  if (!returns_records(key_)) return response_bytes;
  // A response of more than a second's quota would hold up the other clients that share the quota.
  const std::uint64_t fetch_rate = quota_.applies() ? quota_.rate(metadata::QuotaKind::kFetch) : 0;
  for (const std::uint64_t rate : {fetch_rate, session_.throttle().user_bytes_per_second()}) {
    if (rate != 0) response_bytes = std::min<std::size_t>(response_bytes, rate);
  }
  return response_bytes;
}

io::Duration Connection::throttle_after(std::size_t response_bytes) {
  told_pause_ = session_.throttle().pause_after(response_bytes);
  if (session_.closed() || !quota_.applies()) return told_pause_;
  if (returns_records(key_)) quota_.charge(metadata::QuotaKind::kFetch, response_bytes);
  return std::max(told_pause_, quota_.throttle_time(quota_kind_of(key_)));
}

bool Connection::may_resume() const { return next_key_ ? may_begin(*next_key_) : !session_.throttle().pausing(); }

std::size_t Connection::missing(std::string_view rest) const {
  return (rest.size() < kLengthBytes ? kLengthBytes : whole_frame(rest)) - rest.size();
}

bool Connection::reserve_for_frame(std::size_t whole) {
  return session_.frame_turn().take(whole, [&] {
    if (!session_.large_frame().is_needed_for(whole)) return true;
    const bool reads_in_flight = !session_.responses().empty() && key_ != kProduceKey;
    return session_.large_frame().reserve(whole, !session_.output().empty() || reads_in_flight);
  });
}

// Requests.

bool Connection::may_begin(std::int16_t key) const {
  const net::ResponseQueue& responses = session_.responses();
  if (!responses.empty() && (key != kProduceKey || key_ != kProduceKey)) return false;
  return !returns_records(key) || session_.output().size() < limits::kFairClientBytes;
}

bool Connection::take_request(std::string_view request) {
  if (bare_login_) {
    next_key_ = kSaslHandshakeKey;
    if (!may_begin(*next_key_)) return false;
    take_bare_login_message(request);
    return true;
  }
  std::string_view body = request;
  const auto header = take_header(body);
  if (!header) {
    session_.end();
    return true;
  }
  std::uint32_t response_bytes = header->key == kShareFetchKey ? limits::kReadBytes : limits::kMaxReadBytes;
  if (header->key == kFetchKey) response_bytes = session_.response_reservation().allowed_bytes();
  if (!may_begin(header->key) || (header->key == kProduceKey && !session_.admit_write(request.size())) ||
      (returns_records(header->key) && !session_.response_reservation().reserve(response_bytes))) {
    next_key_ = header->key;
    return false;
  }
  key_ = header->key;
  stalled_producer_.on_request(key_);
  session_.responses().timer().record_in(durations_of(key_, session_.counters()));
  caller_.throttle_time = key_ == kProduceKey || returns_records(key_) ? &throttle_time_ : nullptr;
  if (caller_.client_id != header->client_id) caller_.client_id = header->client_id;
  caller_.max_reply_bytes = apply_quotas(request.size(), response_bytes);
  if (key_ != kFetchKey) session_.owe_outcome();
  bare_login_ = key_ == kSaslHandshakeKey && header->version == 0;
  const std::size_t charge = returns_records(key_) ? response_bytes : request.size() + limits::kWaitingReadBytes;
  const std::uint64_t slot = session_.responses().open_write(charge, key_ == kProduceKey ? request.size() : 0);
  caller_.has_hung_up = key_ == kProduceKey && session_.has_hung_up_while_waiting();
  session_.large_frame().on_request(slot, key_ == kProduceKey);  // before it can complete
  handle_request_(
      caller_, *header, body,
      [self = self_, slot](Result<std::vector<SharedBytes>> response) { self->respond(slot, std::move(response)); },
      [self = self_, slot] { self->park(slot); });
  if (const std::size_t batches = std::exchange(caller_.batches, 0); batches > 1 && !session_.closed()) {
    session_.responses().add_charge(slot, batches * limits::kBatchOverheadBytes);
  }
  return true;
}

void Connection::take_bare_login_message(std::string_view message) {
  const std::uint64_t slot = session_.responses().open(message.size());
  const auto on_step = [self = self_, slot](const Result<access::Login::Response>& step) {
    if (!step) return self->respond(slot, fail(step.error()));
    if (step->last) self->bare_login_ = false;
    std::string response(kLengthBytes, '\0');
    store_big(response.data(), static_cast<std::uint32_t>(step->message.size()));
    self->respond(slot, std::vector{SharedBytes(response += step->message)});
  };
  if (!caller_.login || !caller_.login->in_flight()) {
    return on_step(fail(ErrorCode::kLoginFailed, "no mechanism was agreed on"));
  }
  caller_.login->on_message(message, on_step);
}

// Responses.

void Connection::respond(std::uint64_t slot, Result<std::vector<SharedBytes>> response) {
  if (session_.closed()) return;
  // If the token expired during the request, the response may contain a denial, at which clients would give up. After a
  // disconnect they log in again and retry.
  if (caller_.user->token && response && may_authorize_later(key_) && user_.authorizer()->lacks_login(*caller_.user)) {
    response = fail(ErrorCode::kNotAllowed, "its token has expired during a request");
  }
  if (!response) {
    log_disconnection(response.error().message());
    response.emplace();
    session_.end();
  }
  if (caller_.stay->is_over) session_.end();
  session_.large_frame().on_response(slot);
  if (key_ == kSaslHandshakeKey || key_ == kSaslAuthenticateKey) user_.on_logged_in();
  if (returns_records(key_)) {
    session_.response_reservation().on_reply(total_size(*response));
  }
  session_.responses().complete(slot, {.body = *response}, session_.output());
  session_.schedule_turn();
}

void Connection::log_disconnection(std::string_view why) const {
  log_refusal(fmt::format("Kafka client {} (client.id {}) is disconnected: {}", caller_.address,
                          std::string_view(caller_.client_id).substr(0, 100), why));
}

void Connection::park(std::uint64_t slot) {
  if (session_.closed()) return;
  session_.responses().park(slot, limits::kWaitingReadBytes);
  session_.schedule_turn();  // that turn releases the request's response budget
}

net::MakeProtocol protocol_for(const RequestHandler& handle_request, access::AuthContext* access,
                               ListenerOptions listener) {
  return [&handle_request, access, listener](net::SessionGroup& group, net::ClientSession& session) {
    return std::make_unique<Connection>(session, handle_request, access, group.options().quota_usage, listener);
  };
}

}  // namespace walrus::kafka
