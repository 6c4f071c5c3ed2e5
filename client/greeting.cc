#include "greeting.h"

#include <fmt/core.h>

#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <poll.h>
#include <string>
#include <utility>

#include "base/limits.h"
#include "protocol/frame.h"
#include "security/scram.h"

namespace walrus::client {
namespace {

constexpr std::string_view kAllowed = R"("max_frame_bytes":)";
constexpr std::size_t kMaxGreetingBytes = 4 * limits::kKiB;

std::unexpected<Error> refuse(std::string reason) {
  return std::unexpected(Error{.kind = ErrorKind::kCannotConnect, .text = std::move(reason)});
}

std::optional<std::uint64_t> allowed_by(std::string_view json) {
  const auto at = json.find(kAllowed);
  if (at == std::string_view::npos) return std::nullopt;
  json.remove_prefix(at + kAllowed.size());
  std::uint64_t bytes = 0;
  if (std::from_chars(json.data(), json.data() + json.size(), bytes).ec != std::errc()) return std::nullopt;
  return bytes;
}

Result<void> check_hello_reply(std::string_view reply, std::size_t max_frame_bytes) {
  if (reply.starts_with("ERR wrong port")) return refuse(std::string(reply.substr(4)));
  if (reply.starts_with("ERR ")) return is_transient(reply.substr(4)) ? refuse(std::string(reply)) : Result<void>{};
  const auto allowed = allowed_by(reply);
  if (!allowed) return refuse("what came back is not an answer of a Walrus server");
  if (*allowed >= max_frame_bytes) return {};
  return refuse(fmt::format("the server takes requests of at most {} bytes, not of {}", *allowed, max_frame_bytes));
}

std::unexpected<Error> broke_off(const Stream& stream) {
  return std::unexpected(
      Error{.kind = stream.denied() ? ErrorKind::kDenied : ErrorKind::kCannotConnect, .text = stream.why()});
}

/// Receives more bytes of the reply.
Result<void> receive(Stream& stream, std::string& to, Deadline deadline) {
  for (;;) {
    std::array<char, kMaxGreetingBytes> bytes;  // NOLINT(cppcoreguidelines-pro-type-member-init): filled below
    const Stream::Moved got = stream.receive(bytes);
    if (got.end == Stream::End::kBroken) return broke_off(stream);
    if (got.bytes > 0) {
      to.append(bytes.data(), got.bytes);
      return {};
    }
    if (!wait_for(stream.descriptor(), POLLIN, deadline)) return refuse("no answer in time");
  }
}

/// Sends the request, when nothing else is in flight, and waits for the reply.
Result<std::string> round_trip(Stream& stream, std::string_view text, Deadline deadline) {
  std::string request;
  protocol::append_frame(request, text);
  for (std::string_view unsent = request; !unsent.empty();) {
    const Stream::Moved sent = stream.send(unsent);
    if (sent.end == Stream::End::kBroken) return broke_off(stream);
    unsent.remove_prefix(sent.bytes);
    if (sent.bytes == 0 && !wait_for(stream.descriptor(), POLLOUT, deadline)) return refuse("no answer in time");
  }
  std::string bytes;
  protocol::FrameDecoder decoder(kMaxGreetingBytes);
  for (;;) {
    if (auto received = receive(stream, bytes, deadline); !received) return std::unexpected(received.error());
    std::string_view rest = bytes;
    const auto step = decoder.next(rest);
    if (step.event == protocol::FrameDecoder::Event::kFrame && rest.empty()) return std::string(step.text);
    if (bytes.starts_with("HTTP/")) {
      return refuse("wrong port: this one speaks HTTP, as a node's --admin-port does. Use the node's --client-port");
    }
    if (step.event != protocol::FrameDecoder::Event::kNeedMore) {
      return refuse("what came back is not an answer of a Walrus server");
    }
    bytes.erase(0, bytes.size() - rest.size());
  }
}

/// What follows "OK " in a reply to AUTH.
Result<std::string> accepted(const Result<std::string>& reply) {
  if (!reply) return std::unexpected(reply.error());
  if (*reply == "OK") return std::string();
  if (reply->starts_with("OK ")) return reply->substr(3);
  const std::string_view text = reply->starts_with("ERR ") ? std::string_view(*reply).substr(4) : *reply;
  if (is_transient(text) || text.starts_with("wrong port")) return refuse(std::string(text));
  const bool older = text == "unknown command";
  return std::unexpected(
      Error{.kind = ErrorKind::kDenied, .text = older ? "this server has no users" : std::string(text)});
}

Result<void> log_in(Stream& stream, const Security& security, Deadline deadline) {
  const auto hash = security::scram_hash(security.mechanism);
  if (!hash) {
    return std::unexpected(Error{.kind = ErrorKind::kInvalidRequest, .text = "no mechanism " + security.mechanism});
  }
  security::ScramClient scram(*hash, security.user, security.password);
  const auto first =
      accepted(round_trip(stream, fmt::format("AUTH {} {}", security.mechanism, scram.first()), deadline));
  if (!first) return std::unexpected(first.error());
  const auto reply = scram.reply(*first);
  if (!reply) return std::unexpected(Error{.kind = ErrorKind::kDenied, .text = reply.error().message()});
  const auto last = accepted(round_trip(stream, "AUTH " + *reply, deadline));
  if (!last) return std::unexpected(last.error());
  const Status known = scram.check(*last);
  return known ? Result<void>{} : std::unexpected(Error{.kind = ErrorKind::kDenied, .text = known.error().message()});
}

}  // namespace

Error explain_refusal(Error error, const Endpoint& endpoint, const Options& options) {
  if (error.kind != ErrorKind::kDenied || !error.text.contains("asks for a certificate")) return error;
  const auto plain = Stream::connect(endpoint, nullptr, options.connect_timeout);
  if (!plain) return error;
  const Deadline deadline = std::chrono::steady_clock::now() + options.connect_timeout;
  const auto reply = round_trip(**plain, "HELLO", deadline);
  if (reply && reply->starts_with("ERR wrong port")) return refuse(reply->substr(4)).error();
  if (reply || std::chrono::steady_clock::now() >= deadline) return error;
  return refuse(
             "wrong port, it seems: this one asks for a certificate and is no client port, like a node's "
             "--raft-port. Use the node's --client-port")
      .error();
}

Result<void> greet(Stream& stream, const Options& options, std::string_view token) {
  const Deadline deadline = std::chrono::steady_clock::now() + options.connect_timeout;
  if (!token.empty()) {
    const auto logged_in = accepted(round_trip(stream, std::string(kAuthByToken).append(token), deadline));
    if (!logged_in) return std::unexpected(logged_in.error());
  } else if (!options.security.user.empty()) {
    if (auto logged_in = log_in(stream, options.security, deadline); !logged_in) return logged_in;
  }
  const auto reply = round_trip(stream, fmt::format("HELLO max_frame={}", options.max_frame_bytes), deadline);
  if (!reply) return std::unexpected(reply.error());
  if (auto checked = check_hello_reply(*reply, options.max_frame_bytes); !checked) return checked;
  // Separate requests, since an older server refuses these options.
  for (const auto& [wanted, request] : {std::pair(options.nulls || options.null_headers, "HELLO nulls=1"),
                                        std::pair(options.null_headers, "HELLO null_headers=1")}) {
    if (!wanted) continue;
    if (const auto asked = round_trip(stream, request, deadline); !asked) return std::unexpected(asked.error());
  }
  return {};
}

}  // namespace walrus::client
