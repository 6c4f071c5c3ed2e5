// What one side of TLS connections (1.2 and 1.3) has: its certificate and key, and whose certificates it accepts. Made
// from PEM files, and never changed: a reload creates a new context, and connections keep theirs.
//
// Failure: kInvalidArgument names the file and what is wrong with it. Files may have a byte-order mark, be in UTF-16,
// and end their lines in any way. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "security/certificates.h"

struct ssl_ctx_st;

namespace walrus::security {

enum class OtherSide : std::uint8_t {
  kUnknown,  ///< needs no certificate
  kMayShow,  ///< needs no certificate, but one that it presents must be valid
  kMustShow,
};

struct TlsFiles {
  std::string certificate;          ///< with the certificates between it and its CA; a client may have none
  std::string key;                  ///< empty: in the file of the certificate
  std::string ca;                   ///< who signs the other side's certificate; empty: the system's CAs
  std::optional<Trust> trust = {};  ///< in place of `ca`
};

class TlsContext {
 public:
  static Result<std::shared_ptr<const TlsContext>> for_server(const TlsFiles& files, OtherSide clients);
  /// The server must present a certificate issued for its name.
  static Result<std::shared_ptr<const TlsContext>> for_client(const TlsFiles& files);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  bool is_server() const { return is_server_; }

  std::shared_ptr<const Trust> trust() const { return trust_; }
  ssl_ctx_st* get() const { return context_; }

 private:
  TlsContext(ssl_ctx_st* context, bool is_server) : context_(context), is_server_(is_server) {}
  static Result<std::shared_ptr<const TlsContext>> load(const TlsFiles& files, bool is_server, OtherSide other);
  Status use_certificate(const TlsFiles& files);
  Status use_key(const std::string& path);
  Status use_trust(const TlsFiles& files);

  ssl_ctx_st* context_;
  bool is_server_;
  std::shared_ptr<Trust> trust_ = std::make_shared<Trust>();
};

}  // namespace walrus::security
