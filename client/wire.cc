#include "wire.h"

#include <fmt/core.h>

#include <algorithm>
#include <poll.h>
#include <vector>

#include "answer.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "greeting.h"
#include "io/hang_up.h"
#include "protocol/refusal_texts.h"
#include "protocol/text.h"

namespace walrus::client {
namespace {

constexpr std::size_t kReceiveBytes = 256 * limits::kKiB;
constexpr std::size_t kMaxReplyBytes = 64 * limits::kMiB;  // STATE of a topic with very many segments is long

bool is_usable_token(std::string_view token) { return !token.empty() && token.size() <= limits::kMaxOidcTokenBytes; }

Reply::Kind kind_of(protocol::Reply::Kind kind) {
  switch (kind) {
    case protocol::Reply::Kind::kOk:
      return Reply::Kind::kOk;
    case protocol::Reply::Kind::kOkPayload:
      return Reply::Kind::kPayload;
    case protocol::Reply::Kind::kEmpty:
      return Reply::Kind::kEmpty;
    case protocol::Reply::Kind::kError:
      break;
  }
  return Reply::Kind::kError;
}

/// The errors with which a node answers the first request of a connection that it does not take.
bool refuses_connection(std::string_view error) {
  return error.ends_with(protocol::kTooManyConnections) || error.ends_with(protocol::kOnlyTls);
}

}  // namespace

Connection::Wire::Wire(Options options) : options_(std::move(options)), decoder_(kMaxReplyBytes) {}

Connection::Wire::~Wire() { close(); }

Result<void> Connection::Wire::check_not_forked() const {
  if (!fork_guard_.in_child()) return {};
  return std::unexpected(Error{.kind = ErrorKind::kClosed, .text = fork_guard_.why()});
}

void Connection::Wire::close() {
  stream_.reset();
  out_.clear();
  in_.clear();
  out_sent_ = out_complete_ = in_taken_ = 0;
  queued_ = sent_ = answered_ = 0;
  decoder_ = protocol::FrameDecoder(kMaxReplyBytes);
  renewal_.reset();
  broken_.reset();
  refused_ = silent_ = false;
}

void Connection::Wire::leave() {
  if (options_.endpoints.size() <= 1) return;
  close();
  endpoint_ = (endpoint_ + 1) % options_.endpoints.size();
}

void Connection::Wire::renew_login() {
  const auto now = std::chrono::steady_clock::now();
  if (!stream_ || renewal_ || now - token_asked_ < std::chrono::seconds(1)) return;
  token_asked_ = now;
  std::string token = options_.security.token();
  if (token == token_ || !is_usable_token(token)) return;
  token_ = std::move(token);
  protocol::append_frame(out_, kAuthByToken, token_);
  renewal_ = queued_++;
}

void Connection::Wire::enqueue(std::string_view head, std::string_view tail, std::chrono::milliseconds wait) {
  if (in_flight() == 0) {
    last_progress_ = std::chrono::steady_clock::now();
    wait_ = {};
  }
  wait_ = std::max(wait_, wait);
  if (options_.security.token) renew_login();
  protocol::append_frame(out_, head, tail);
  ++queued_;
}

Result<std::unique_ptr<Stream>> Connection::Wire::open(const Endpoint& endpoint) {
  const Security& security = options_.security;
  const bool with_tls = security.tls || endpoint.tls;
  if (security.token) {
    if (!with_tls) return invalid_request("a token is sent only over TLS");
    if (!security.user.empty()) return invalid_request("a login has a token or a user, not both");
    token_ = security.token();
    if (!is_usable_token(token_)) {
      return invalid_request(fmt::format("a token has 1 to {} bytes", limits::kMaxOidcTokenBytes));
    }
  }
  if (with_tls && !tls_) {
    auto context =
        security::TlsContext::for_client({.certificate = security.certificate, .key = security.key, .ca = security.ca});
    if (!context) return invalid_request(context.error().detail);
    tls_ = *std::move(context);
  }
  auto stream = Stream::connect(endpoint, with_tls ? tls_.get() : nullptr, options_.connect_timeout);
  const bool greets = with_tls || !security.user.empty() || options_.endpoints.size() > 1 ||
                      options_.max_frame_bytes > limits::kMaxFrameBytes || options_.nulls || options_.null_headers;
  if (!stream || !greets) return stream;
  if (auto greeted = greet(**stream, options_, token_); !greeted) {
    return std::unexpected(explain_refusal(std::move(greeted.error()), endpoint, options_));
  }
  return stream;
}

Result<void> Connection::Wire::ensure_connected() {
  if (stream_ && sent_ == answered_ && out_sent_ == 0 && !broken_ && (refused_ || stream_->has_gone())) {
    stream_.reset();
    refused_ = false;
  }
  if (stream_ || broken_) return {};
  if (auto usable = check_options(options_.endpoints, options_.max_frame_bytes); !usable) {
    close();
    return usable;
  }
  std::string reasons;
  ErrorKind kind = ErrorKind::kCannotConnect;
  for (std::size_t attempt = 0; attempt < options_.endpoints.size(); ++attempt) {
    const std::size_t candidate = (endpoint_ + attempt) % options_.endpoints.size();
    auto opened = open(options_.endpoints[candidate]);
    if (opened) {
      stream_ = std::move(*opened);
      last_progress_ = std::chrono::steady_clock::now();
      endpoint_ = candidate;
      return {};
    }
    if (!reasons.empty()) reasons += "; ";
    reasons += options_.endpoints[candidate].text() + ": " + opened.error().text;
    if (opened.error().kind != ErrorKind::kCannotConnect) kind = opened.error().kind;
  }
  const Unanswered unanswered{.unknown = 0, .not_sent = in_flight()};
  close();
  return std::unexpected(Error{.kind = kind, .text = "cannot connect to " + reasons, .unanswered = unanswered});
}

void Connection::Wire::break_off(ErrorKind kind, std::string reason) {
  if (!broken_) broken_ = Error{.kind = kind, .text = std::move(reason)};
}

void Connection::Wire::send_some() {
  // Sends nothing to a server that has hung up, since an unsent request can still go to another node. When no reply is
  // due, ensure_connected() has already checked this.
  if (sent_ > answered_ && io::has_hung_up(stream_->descriptor())) return;
  while (out_sent_ < out_.size()) {
    const Stream::Moved taken = stream_->send(std::string_view(out_).substr(out_sent_));
    if (taken.end == Stream::End::kBroken) break_off(ErrorKind::kOutcomeUnknown, stream_->why());
    if (taken.end != Stream::End::kMore) break;
    out_sent_ += taken.bytes;
    // While a reply is due, sending more requests proves nothing about the server.
    if (sent_ == answered_) last_progress_ = std::chrono::steady_clock::now();
  }
  // Frames that left whole may have been received; a frame that was cut off cannot be executed.
  count_sent(out_sent_);
  if (out_complete_ == out_.size() || out_complete_ > kReceiveBytes) {
    out_.erase(0, out_complete_);
    out_sent_ -= out_complete_;
    out_complete_ = 0;
  }
}

void Connection::Wire::count_sent(std::size_t end) {
  while (end - out_complete_ >= protocol::kFrameHeaderBytes) {
    const std::size_t frame = protocol::kFrameHeaderBytes + load_little<std::uint32_t>(out_.data() + out_complete_);
    if (end - out_complete_ < frame) break;
    out_complete_ += frame;
    ++sent_;
  }
}

bool Connection::Wire::receive_some() {
  in_.erase(0, in_taken_);
  in_taken_ = 0;
  const std::size_t before = in_.size();
  Stream::Moved got;
  in_.resize_and_overwrite(before + kReceiveBytes, [&](char* data, std::size_t) {
    got = stream_->receive({data + before, kReceiveBytes});
    return before + got.bytes;
  });
  if (got.bytes > 0) last_progress_ = std::chrono::steady_clock::now();
  if (got.end == Stream::End::kBroken) break_off(ErrorKind::kOutcomeUnknown, stream_->why());
  return got.bytes > 0;
}

std::optional<Reply> Connection::Wire::take_received() {
  std::string_view rest = std::string_view(in_).substr(in_taken_);
  const auto step = decoder_.next(rest);
  if (step.event == protocol::FrameDecoder::Event::kNeedMore) return std::nullopt;
  const auto reply = protocol::parse_reply(step.text);
  if (step.event != protocol::FrameDecoder::Event::kFrame || !reply || answered_ == sent_) {
    break_off(ErrorKind::kProtocol, "what came back is not an answer of a Walrus server");
    return std::nullopt;
  }
  in_taken_ = in_.size() - rest.size();
  if (reply->kind == protocol::Reply::Kind::kError && refuses_connection(reply->payload)) refused_ = true;
  if (renewal_ == answered_++) {
    renewal_.reset();
    if (reply->kind == protocol::Reply::Kind::kError) token_.clear();  // the old login lasts until it expires
    return take_received();
  }
  return Reply{.kind = kind_of(reply->kind), .payload = reply->payload, .text = step.text};
}

Result<std::optional<Reply>> Connection::Wire::take() {
  if (!stream_) return std::nullopt;
  if (auto reply = take_received()) return reply;
  if (!broken_ && unsent_bytes() > 0) send_some();
  if (!broken_ || broken_->kind != ErrorKind::kProtocol) {
    while (receive_some() && broken_) {  // all bytes that came before the break: they are not sent again
    }
  }
  if (auto reply = take_received()) return reply;
  if (!broken_) return std::nullopt;
  return std::unexpected(end_of_connection());
}

Error Connection::Wire::end_of_connection() {
  count_sent(out_sent_ + stream_->committed_bytes());
  Error error = std::move(*broken_);
  error.unanswered = {.unknown = static_cast<std::size_t>(sent_ - answered_),
                      .not_sent = static_cast<std::size_t>(queued_ - sent_)};
  if (renewal_) --(*renewal_ < sent_ ? error.unanswered.unknown : error.unanswered.not_sent);
  if (error.kind == ErrorKind::kOutcomeUnknown && error.unanswered.unknown == 0) error.kind = ErrorKind::kNotSent;
  error.text = "connection to " + address() + " broke: " + error.text;
  // Otherwise the system would still deliver these requests after another node was asked.
  if (silent_) stream_->forget_unsent();
  if (silent_ || answered_ == 0) endpoint_ = (endpoint_ + 1) % options_.endpoints.size();
  close();
  return error;
}

void Connection::Wire::wait(std::span<const int> also) {
  const bool owed = in_flight() > 0;
  WALRUS_ASSERT(owed || !also.empty(), "nothing could end this wait");
  std::vector<pollfd> waiting;
  for (const int descriptor : also) waiting.push_back({descriptor, POLLIN, 0});
  const auto events = static_cast<short>(POLLIN | (unsent_bytes() > 0 ? POLLOUT : 0));
  if (stream_ && owed) waiting.push_back({stream_->descriptor(), events, 0});
  int timeout = -1;
  const auto max_silence = options_.reply_timeout + wait_;
  if (owed) {
    const auto left = last_progress_ + max_silence - std::chrono::steady_clock::now();
    const auto left_ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
    timeout = static_cast<int>(std::clamp<std::int64_t>(left_ms, 0, 1'000'000'000));
  }
  if (stream_ && stream_->has_buffered_input()) return;
  if (::poll(waiting.data(), waiting.size(), timeout) != 0 || !owed) return;
  const auto seconds = std::chrono::duration<double>(max_silence).count();
  break_off(ErrorKind::kOutcomeUnknown, fmt::format("no answer within {:g} s", seconds));
  silent_ = true;
}

}  // namespace walrus::client
