// The result of a call to a Walrus cluster: a value, or an Error that says what is known about the request.
//
// What matters most is whether a request was executed. kCannotConnect, kDenied, kInvalidRequest and kNotSent mean that
// it was not. kOutcomeUnknown means that it was sent and no reply came. The client repeats such a request only if that
// is harmless; otherwise only the caller can decide whether to repeat it.
#pragma once

#include <version>

// Earlier releases of libstdc++ lay out std::move_only_function differently than the library does.
#if __cplusplus <= 202002L || _GLIBCXX_RELEASE < 16
#error "Walrus needs C++23 and the standard library of GCC 16 or later: compile with g++ -std=c++23"
#include <stop here: more errors would only follow from that one>
#endif

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace walrus::client {

enum class ErrorKind : std::uint8_t {
  kInvalidRequest,  ///< rejected by the client: malformed, or longer than the server accepts
  kCannotConnect,   ///< no address answered
  kNotSent,         ///< the connection broke before the whole request was written to the socket: not executed
  kOutcomeUnknown,  ///< the request was sent and no reply came: it may have been executed
  kServer,          ///< the server replied ERR; `text` is the rest of the reply
  kProtocol,        ///< what came back is not the Walrus protocol
  kFenced,          ///< a newer producer has the name, or a higher token; a Producer's records only
  kOverloaded,      ///< too much is queued in this client, and this thread must not wait: not executed
  kClosed,          ///< the client or producer is being destroyed: not executed, and never will be
  kDenied,          ///< login refused, or either side's certificate rejected: not executed
};

/// Requests of a broken connection that had no reply yet.
struct Unanswered {
  std::size_t unknown = 0;   ///< sent: outcome unknown
  std::size_t not_sent = 0;  ///< certainly not executed
};

struct Error {
  ErrorKind kind = ErrorKind::kProtocol;
  std::string text;         ///< one line for people, without a full stop
  Unanswered unanswered{};  ///< when a connection broke
  std::string topic{};      ///< the topic of the failed call or record, if it has one

  /// The request was not executed and the error is transient: a retry is safe and may succeed.
  bool may_retry() const;
  /// `text`, after the topic if there is one.
  std::string message() const;
};

template <class T>
using Result = std::expected<T, Error>;

/// A server's reply. `payload` lies in the connection's buffer: valid until the next call on that connection.
struct Reply {
  enum class Kind : std::uint8_t { kOk, kPayload, kEmpty, kError };
  Kind kind = Kind::kOk;
  std::string_view payload{};  ///< the payload for kPayload; for kError, the text after "ERR "
  std::string_view text{};     ///< the whole reply as it came
};

/// True for retriable errors of the server, after which the request was not executed: no leader at the moment,
/// overload, a node that is starting or stopping. `text` is what follows "ERR ".
bool is_transient(std::string_view text);

}  // namespace walrus::client
