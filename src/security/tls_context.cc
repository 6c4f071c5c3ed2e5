#include "security/tls_context.h"

#include <openssl/pem.h>

#include <utility>

#include "base/assert.h"
#include "security/openssl.h"

namespace walrus::security {
namespace {

/// A node has nobody to ask for a pass phrase.
int no_pass_phrase(char*, int, int, void* requested) {
  *static_cast<bool*>(requested) = true;
  return -1;
}

int verify_mode(bool is_server, OtherSide other) {
  if (!is_server || other == OtherSide::kMustShow) return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  return other == OtherSide::kMayShow ? SSL_VERIFY_PEER : SSL_VERIFY_NONE;
}

}  // namespace

TlsContext::~TlsContext() { SSL_CTX_free(context_); }

Result<std::shared_ptr<const TlsContext>> TlsContext::for_server(const TlsFiles& files, OtherSide clients) {
  return load(files, true, clients);
}

Result<std::shared_ptr<const TlsContext>> TlsContext::for_client(const TlsFiles& files) {
  return load(files, false, OtherSide::kMustShow);
}

Result<std::shared_ptr<const TlsContext>> TlsContext::load(const TlsFiles& files, bool is_server, OtherSide other) {
  SSL_CTX* const context = SSL_CTX_new(is_server ? TLS_server_method() : TLS_client_method());
  WALRUS_ASSERT(context != nullptr, take_openssl_error());
  std::shared_ptr<TlsContext> self(new TlsContext(context, is_server));
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  // Frames say where a message ends, so a connection that just closes cannot be mistaken for a shorter message.
  SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);  // an idle connection holds no buffers
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_verify(context, verify_mode(is_server, other), nullptr);
  if (!files.certificate.empty()) WALRUS_TRY(self->use_certificate(files));
  if (!is_server || other != OtherSide::kUnknown) WALRUS_TRY(self->use_trust(files));
  return self;
}

Status TlsContext::use_certificate(const TlsFiles& files) {
  WALRUS_ASSIGN(auto chain, read_certificates(files.certificate));
  if (SSL_CTX_use_certificate(context_, chain.front().get()) != 1) {
    return refuse_file(files.certificate, "cannot be used: " + take_openssl_error());
  }
  for (std::size_t i = 1; i < chain.size(); ++i) SSL_CTX_add1_chain_cert(context_, chain[i].get());
  WALRUS_TRY(use_key(files.key.empty() ? files.certificate : files.key));
  if (SSL_CTX_check_private_key(context_) == 1) return {};
  return refuse_file(files.certificate, "does not belong to the key" + (files.key.empty() ? "" : " in " + files.key));
}

Status TlsContext::use_key(const std::string& path) {
  std::string text;
  WALRUS_ASSIGN(const BioPtr file, open_pem(path, text));
  bool locked = false;
  const KeyPtr key(PEM_read_bio_PrivateKey(file.get(), nullptr, no_pass_phrase, &locked));
  if (locked) return refuse_file(path, "has a pass phrase; openssl pkey removes it");
  if (!key) return refuse_file(path, "has no private key in it");
  // A key that belongs to another certificate is refused here, or by the check that follows.
  if (SSL_CTX_use_PrivateKey(context_, key.get()) != 1) {
    return refuse_file(path, "is not the key of the certificate: " + take_openssl_error());
  }
  return {};
}

Status TlsContext::use_trust(const TlsFiles& files) {
  if (!files.trust && files.ca.empty()) {
    SSL_CTX_set_default_verify_paths(context_);
    return {};
  }
  if (files.trust) {
    *trust_ = *files.trust;
  } else {
    WALRUS_ASSIGN(trust_->anchors, read_certificates(files.ca));
  }
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context_), X509_V_FLAG_PARTIAL_CHAIN);
  for (const Certificate& one : trust_->anchors) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context_), one.get());
    if (is_server_) SSL_CTX_add_client_CA(context_, one.get());
  }
  return {};
}

}  // namespace walrus::security
