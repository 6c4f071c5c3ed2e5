// TLS over one connected, non-blocking socket, which belongs to the caller. read() and write() do what is possible at
// once, as those of a socket do; the handshake happens within them.
//
// Encrypted bytes may be partly sent while write() still reports that the socket is full. That cannot be undone:
// write() must be called again with the same bytes in front, and reports them once all are sent. Until then
// committed_bytes() returns their number.
//
// One read() receives at most about twice its buffer's size, however little of that is data: a stream of empty records
// or key updates cannot block the thread.
//
// Failure: kBroken, and why() says for people what is wrong: with the other side's certificate, with ours, or with the
// connection. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "security/owner.h"

struct ssl_st;

namespace walrus::security {

class TlsContext;
struct Trust;

/// The result of a read or a write.
struct Moved {
  enum class End : std::uint8_t {
    kMore,      ///< the buffer is full, or all is written
    kNotNow,    ///< nothing more until the socket is readable, or writable
    kFinished,  ///< the other side sends no more
    kBroken,
  };
  std::size_t bytes = 0;
  End end = End::kMore;
};

class TlsSession {
 public:
  /// A client passes the host that it wants to reach; the certificate must be for that name or address.
  TlsSession(const TlsContext& context, int socket, const std::string& host = {});
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  /// Whether `start`, the first bytes that came on a connection, begin a TLS connection. kTooShort while more are
  /// needed, at most kStartBytes.
  static constexpr std::size_t kStartBytes = 6;
  enum class Start : std::uint8_t { kTls, kPlain, kTooShort };
  static Start judge_start(std::string_view start);

  Moved read(std::span<char> buffer);
  Moved write(std::span<const std::string_view> pieces);
  /// Continues the handshake; kMore when it is done.
  Moved shake_hands();

  std::size_t committed_bytes() const { return committed_; }
  /// read() has data or an end to report, although the socket may not be readable.
  bool has_buffered_input() const;
  /// The memory that it holds for unsent bytes, and for reading ahead. A read() into a small buffer does not read
  /// ahead.
  std::size_t extra_bytes() const;
  /// About the rest of its memory: OpenSSL's state, and the buffer of a record that is not read to its end.
  std::size_t state_bytes() const;
  /// Tells the other side that nothing more comes. Does not wait.
  void finish();

  /// No handshake is in flight. The other side can begin a further one at any time, with a KeyUpdate.
  bool established() const;
  const std::string& why() const { return why_; }
  /// The failure is about a certificate, the peer's or ours: a retry does not help.
  bool untrusted() const { return untrusted_; }
  /// The identity in the peer's certificate; empty without one.
  Owner other_owner() const;

 private:
  struct Transport;
  friend struct Transport;

  /// Why an OpenSSL call that returned `result` could not continue.
  Moved::End classify_error(int result);
  void fail_with(std::string why, bool untrusted);
  /// Sends `ciphertext_`; false when the socket does not accept all of it.
  bool flush();

  ssl_st* tls_;
  const int socket_;
  const std::string host_;
  const std::shared_ptr<const Trust> trust_;
  std::string ciphertext_;     // not yet sent
  std::size_t committed_ = 0;  // the caller's bytes in ciphertext_
  int socket_error_ = 0;       // errno of the last read
  std::size_t read_ahead_bytes_ = 0;
  std::size_t receivable_ = 0;  // bytes that this call may still receive
  bool awaits_bytes_ = false;   // the last call has used all that had come
  bool ended_ = false;          // the socket has reached the end of its stream
  bool broken_ = false;
  bool untrusted_ = false;
  std::string certificate_fault_;  // what is wrong with the peer's certificate
  std::string why_;
};

}  // namespace walrus::security
