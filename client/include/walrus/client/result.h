// The result of a call to a Walrus cluster: a value, or an Error that says what is known about the request.
//
// What matters most is whether a request was executed. kCannotConnect, kDenied, kInvalidRequest and kNotSent mean that
// it was not. kOutcomeUnknown means that it was sent and no reply came. The client repeats such a request only if that
// is harmless; otherwise only the caller can decide whether to repeat it.
#pragma once

#if __cplusplus <= 202002L
#error "Walrus needs C++23: compile with -std=c++23, by g++ 12, clang 19 or later"
#include <stop here: more errors would only follow from that one>
#endif

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace walrus::client {

// libstdc++ 16 has changed the layout of std::move_only_function, so a program and a library from different sides of
// that version corrupt each other's memory. The library defines only its own side's symbol, and they do not link.
#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE >= 16
extern "C" const char walrus_must_be_built_by_gcc_16_or_later_like_the_program;
[[gnu::used]] static const char* const kAbi = &walrus_must_be_built_by_gcc_16_or_later_like_the_program;
#else
extern "C" const char walrus_must_be_built_by_gcc_15_or_earlier_like_the_program;
[[gnu::used]] static const char* const kAbi = &walrus_must_be_built_by_gcc_15_or_earlier_like_the_program;
#endif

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
