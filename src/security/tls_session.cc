#include "security/tls_session.h"

#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/ip_address.h"
#include "security/openssl.h"
#include "security/tls_context.h"

namespace walrus::security {
namespace {

constexpr std::size_t kRecordBytes = 16 << 10;                // max plaintext of one TLS record
constexpr std::size_t kMaxReadAheadBytes = 4 * kRecordBytes;  // of ciphertext, with one system call
constexpr std::size_t kMaxEncryptBytes = 4 * kRecordBytes;
/// More unsent bytes than this mean that the other side provokes TLS messages (alerts, handshakes) and does not read.
constexpr std::size_t kMaxUnsentBytes = 4 * kMaxEncryptBytes;

/// The buffer in which this thread has last encrypted. A new one would grow by copying, for each write.
thread_local std::string spare_ciphertext;

/// Explains an alert that the peer sent about our certificate; null for other reasons.
const char* explain_alert(int reason) {
  switch (reason) {
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "the other side asks for a certificate";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "the other side refuses our certificate: it has expired";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return "the other side refuses our certificate";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "the other side does not know the CA of our certificate";
    default:
      return nullptr;
  }
}

std::string fingerprint_of(const X509* certificate) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  const int hashed = X509_digest(certificate, EVP_sha256(), digest.data(), nullptr);
  WALRUS_ASSERT(hashed == 1);
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

}  // namespace

/// The BIO between OpenSSL and the socket: reads from it, and buffers what is to be sent.
struct TlsSession::Transport {
  static TlsSession& session(BIO* bio) { return *static_cast<TlsSession*>(BIO_get_data(bio)); }

  static int read(BIO* bio, char* into, int size) {
    BIO_clear_retry_flags(bio);
    if (session(bio).receivable_ == 0) {  // the socket stays readable
      BIO_set_retry_read(bio);
      return -1;
    }
    ssize_t got = 0;
    do {
      got = ::recv(session(bio).socket_, into, static_cast<std::size_t>(size), 0);
    } while (got < 0 && errno == EINTR);
    if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) BIO_set_retry_read(bio);
    session(bio).socket_error_ = got < 0 ? errno : 0;
    session(bio).ended_ = got == 0;
    if (got > 0) session(bio).receivable_ -= std::min(session(bio).receivable_, static_cast<std::size_t>(got));
    return static_cast<int>(got);
  }

  static int write(BIO* bio, const char* from, int size) {
    if (session(bio).ciphertext_.empty()) session(bio).ciphertext_.swap(spare_ciphertext);
    session(bio).ciphertext_.append(from, static_cast<std::size_t>(size));
    return size;
  }

  static long control(BIO* bio, int command, long, void*) {
    if (command == BIO_CTRL_EOF) return session(bio).ended_ ? 1 : 0;
    return command == BIO_CTRL_FLUSH ? 1 : 0;
  }

  /// Called after OpenSSL has checked each certificate of the peer's chain.
  static int on_checked(int good, X509_STORE_CTX* store) {
    const auto* const tls = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    TlsSession& session = *static_cast<TlsSession*>(SSL_get_app_data(tls));
    if (good == 1 && session.trust_->excludes(X509_STORE_CTX_get_current_cert(store))) {
      X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
      good = 0;
    }
    if (good == 0) {
      session.certificate_fault_ =
          explain_fault(X509_STORE_CTX_get_error(store), X509_STORE_CTX_get_current_cert(store), session.host_);
    }
    return good;
  }

  static BIO_METHOD* method() {
    static BIO_METHOD* const shared = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "walrus socket");
      BIO_meth_set_read(made, read);
      BIO_meth_set_write(made, write);
      BIO_meth_set_ctrl(made, control);
      return made;
    }();
    return shared;
  }
};

TlsSession::TlsSession(const TlsContext& context, int socket, const std::string& host)
    : tls_(SSL_new(context.get())), socket_(socket), host_(host), trust_(context.trust()) {
  BIO* const bio = BIO_new(Transport::method());
  WALRUS_ASSERT(tls_ != nullptr && bio != nullptr, take_openssl_error());
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(tls_, bio, bio);
  SSL_set_app_data(tls_, this);
  SSL_set_verify(tls_, SSL_get_verify_mode(tls_), Transport::on_checked);
  if (context.is_server()) {
    SSL_set_accept_state(tls_);
  } else {
    SSL_set_connect_state(tls_);
  }
  if (host.empty()) return;
  if (const auto address = canonical_address(host)) {
    X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls_), address->c_str());
  } else {
    SSL_set1_host(tls_, host.c_str());
    SSL_set_tlsext_host_name(tls_, host.c_str());
  }
}

TlsSession::~TlsSession() { SSL_free(tls_); }

TlsSession::Start TlsSession::judge_start(std::string_view start) {
  // A record of a handshake (22), version 3.x, its length, and in it a ClientHello (1).
  constexpr std::array<int, kStartBytes> kHello = {0x16, 0x03, -1, -1, -1, 0x01};
  for (std::size_t i = 0; i < kHello.size(); ++i) {
    if (i == start.size()) return Start::kTooShort;
    if (kHello[i] >= 0 && static_cast<unsigned char>(start[i]) != kHello[i]) return Start::kPlain;
  }
  return Start::kTls;
}

bool TlsSession::established() const { return SSL_is_init_finished(tls_) == 1; }

bool TlsSession::has_buffered_input() const {
  // OpenSSL counts half a record as pending, too.
  return broken_ || (!awaits_bytes_ && SSL_has_pending(tls_) == 1) ||
         (SSL_get_shutdown(tls_) & SSL_RECEIVED_SHUTDOWN) != 0;
}

std::size_t TlsSession::extra_bytes() const {
  return (SSL_has_pending(tls_) == 1 ? read_ahead_bytes_ : 0) + ciphertext_.size();
}

std::size_t TlsSession::state_bytes() const {
  constexpr std::size_t kStateBytes = 16 << 10;
  constexpr std::size_t kRecordBufferBytes = 20 << 10;
  const bool holds_record = !established() || (SSL_has_pending(tls_) == 1 && read_ahead_bytes_ == 0);
  return kStateBytes + (holds_record ? kRecordBufferBytes : 0);
}

Moved TlsSession::read(std::span<char> buffer) {
  Moved moved;
  receivable_ = 2 * std::max(buffer.size(), kRecordBytes);
  // OpenSSL allocates its buffer when it has none, with at least the size of a record.
  if (SSL_has_pending(tls_) == 0) {
    read_ahead_bytes_ = established() && buffer.size() >= kMaxReadAheadBytes ? kMaxReadAheadBytes : 0;
    SSL_set_default_read_buffer_len(tls_, read_ahead_bytes_);
  }
  while (moved.bytes < buffer.size()) {
    if (broken_) {
      moved.end = Moved::End::kBroken;
      break;
    }
    ERR_clear_error();
    const std::size_t space = std::min<std::size_t>(buffer.size() - moved.bytes, std::numeric_limits<int>::max());
    const int got = SSL_read(tls_, buffer.data() + moved.bytes, static_cast<int>(space));
    if (got <= 0) {
      moved.end = classify_error(got);
      break;
    }
    moved.bytes += static_cast<std::size_t>(got);
  }
  awaits_bytes_ = moved.end == Moved::End::kNotNow;
  // Sends handshake output; the socket of a new connection accepts all of it.
  if (!flush() && ciphertext_.size() > kMaxUnsentBytes) {
    fail_with("the other side does not read its TLS messages", false);
  }
  return moved;
}

Moved TlsSession::shake_hands() {
  if (broken_) return {.end = Moved::End::kBroken};
  ERR_clear_error();
  receivable_ = kMaxEncryptBytes;
  const int done = SSL_do_handshake(tls_);
  const Moved moved{.end = done == 1 ? Moved::End::kMore : classify_error(done)};
  awaits_bytes_ = moved.end == Moved::End::kNotNow;
  flush();
  return moved;
}

Moved TlsSession::write(std::span<const std::string_view> pieces) {
  if (broken_) return {.end = Moved::End::kBroken};
  if (!flush()) return {.end = broken_ ? Moved::End::kBroken : Moved::End::kNotNow};
  if (committed_ > 0) return {.bytes = std::exchange(committed_, 0)};
  // The first bytes of a KeyUpdate put OpenSSL back into a handshake, where it writes nothing until the rest has come.
  if (!established()) fail_with("the other side has stopped in the middle of a TLS handshake message", false);
  // Short pieces share one TLS record.
  std::array<char, kRecordBytes> record;  // NOLINT(cppcoreguidelines-pro-type-member-init): filled before it is read
  std::size_t filled = 0;
  const auto encrypt = [&](const char* from, std::size_t size) {
    if (size == 0 || broken_) return;
    ERR_clear_error();
    if (SSL_write(tls_, from, static_cast<int>(size)) <= 0) return fail_with("TLS: " + take_openssl_error(), false);
    committed_ += size;
  };
  for (std::string_view piece : pieces) {
    while (!piece.empty() && committed_ < kMaxEncryptBytes && !broken_) {
      if (filled == 0 && piece.size() >= record.size()) {
        encrypt(piece.data(), record.size());
        piece.remove_prefix(record.size());
        continue;
      }
      const std::size_t size = std::min(piece.size(), record.size() - filled);
      std::ranges::copy(piece.substr(0, size), record.data() + filled);
      filled += size;
      piece.remove_prefix(size);
      if (filled == record.size()) encrypt(record.data(), std::exchange(filled, 0));
    }
  }
  encrypt(record.data(), filled);
  if (broken_) return {.end = Moved::End::kBroken};
  if (!flush()) return {.end = broken_ ? Moved::End::kBroken : Moved::End::kNotNow};
  return {.bytes = std::exchange(committed_, 0)};
}

bool TlsSession::flush() {
  std::size_t sent = 0;
  while (sent < ciphertext_.size()) {
    const ssize_t taken = ::send(socket_, ciphertext_.data() + sent, ciphertext_.size() - sent, MSG_NOSIGNAL);
    if (taken < 0 && errno == EINTR) continue;
    if (taken < 0 && errno != EAGAIN && errno != EWOULDBLOCK) {
      fail_with(std::generic_category().message(errno), false);
    }
    if (taken < 0) break;
    sent += static_cast<std::size_t>(taken);
  }
  // A session keeps no more memory than its unsent bytes need.
  const bool is_tight = ciphertext_.capacity() <= 2 * (ciphertext_.size() - sent);
  if (is_tight) {
    ciphertext_.erase(0, sent);
  } else if (!ciphertext_.empty()) {
    std::string used = ciphertext_.substr(sent);
    used.swap(ciphertext_);
    used.clear();
    if (used.capacity() > spare_ciphertext.capacity()) spare_ciphertext.swap(used);
  }
  return ciphertext_.empty();
}

void TlsSession::finish() {
  if (broken_ || !established()) return;
  ERR_clear_error();
  SSL_shutdown(tls_);
  ERR_clear_error();
  flush();
}

Moved::End TlsSession::classify_error(int result) {
  const int error = SSL_get_error(tls_, result);
  switch (error) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
      return Moved::End::kNotNow;
    case SSL_ERROR_ZERO_RETURN:
      if (established()) return Moved::End::kFinished;
      fail_with("closed during the TLS handshake", false);
      return Moved::End::kBroken;
    case SSL_ERROR_SYSCALL:
      fail_with(socket_error_ == 0 ? "closed by the other side" : std::generic_category().message(socket_error_),
                false);
      return Moved::End::kBroken;
    default:
      break;
  }
  const int reason = ERR_GET_REASON(ERR_peek_error());
  if (const char* const alert = explain_alert(reason)) {
    fail_with(alert, true);
  } else if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
    fail_with(certificate_fault_, true);
  } else if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
    fail_with("the other side shows no certificate", true);
  } else if (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST) {
    fail_with("the other side speaks no TLS", false);
  } else {
    fail_with("TLS: " + take_openssl_error(), false);
  }
  ERR_clear_error();
  return Moved::End::kBroken;
}

void TlsSession::fail_with(std::string why, bool untrusted) {
  if (std::exchange(broken_, true)) return;
  why_ = std::move(why);
  untrusted_ = untrusted;
}

Owner TlsSession::other_owner() const {
  const X509* const certificate = SSL_get0_peer_certificate(tls_);
  if (certificate == nullptr) return {};
  std::string subject = owner_name(certificate);
  // A nameless client would be ANONYMOUS, whom no DENY can tell from others.
  return {.subject = subject.empty() ? "SHA256=" + fingerprint_of(certificate) : std::move(subject)};
}

}  // namespace walrus::security
