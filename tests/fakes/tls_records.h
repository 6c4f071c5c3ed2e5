// A client of TLS 1.3 that makes its records by hand once the handshake is done, so that it can send what no library
// would: half a KeyUpdate, empty records, alerts of any kind.
#pragma once

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace walrus::test {

class TlsRecords {
 public:
  static constexpr std::uint8_t kAlert = 21;
  static constexpr std::uint8_t kHandshake = 22;
  static constexpr std::uint8_t kData = 23;
  static constexpr std::string_view kKeyUpdate{"\x18\0\0\1\0", 5};

  /// Shows the certificate, if there is one, and trusts every server.
  explicit TlsRecords(const std::string& certificate = {}, const std::string& key = {}) {
    SSL_CTX_set_min_proto_version(context_.get(), TLS1_3_VERSION);
    SSL_CTX_set_ciphersuites(context_.get(), "TLS_AES_128_GCM_SHA256");
    SSL_CTX_set_keylog_callback(context_.get(), on_secret);
    if (certificate.empty()) return;
    SSL_CTX_use_certificate_file(context_.get(), certificate.c_str(), SSL_FILETYPE_PEM);
    SSL_CTX_use_PrivateKey_file(context_.get(), key.c_str(), SSL_FILETYPE_PEM);
  }

  /// Starts a new handshake. On a non-blocking `socket`, `let_server_go_on` runs whenever the client has to wait.
  bool shake_hands(int socket, const std::function<void()>& let_server_go_on = [] {}) {
    const std::unique_ptr<SSL, decltype(&SSL_free)> tls(SSL_new(context_.get()), SSL_free);
    SSL_set_app_data(tls.get(), this);
    SSL_set_fd(tls.get(), socket);
    for (int round = 0; round < 10; ++round) {
      const int done = SSL_connect(tls.get());
      let_server_go_on();
      if (done == 1) return true;
    }
    return false;
  }

  /// The next record of the connection (RFC 8446, 5.2).
  std::string seal(std::uint8_t type, std::string_view content) {
    constexpr int kTagBytes = 16;
    const std::string plain = std::string(content) + static_cast<char>(type);
    std::string nonce = iv_;
    store_big(nonce.data() + 4, load_big<std::uint64_t>(nonce.data() + 4) ^ sequence_++);
    std::string record = std::string("\x17\3\3\0\0", 5) + std::string(plain.size() + kTagBytes, '\0');
    store_big(record.data() + 3, static_cast<std::uint16_t>(plain.size() + kTagBytes));
    const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(EVP_CIPHER_CTX_new(),
                                                                                 EVP_CIPHER_CTX_free);
    auto* const out = reinterpret_cast<unsigned char*>(record.data()) + 5;
    int size = 0;
    EVP_EncryptInit_ex(cipher.get(), EVP_aes_128_gcm(), nullptr, raw(key_), raw(nonce));
    EVP_EncryptUpdate(cipher.get(), nullptr, &size, raw(record), 5);
    EVP_EncryptUpdate(cipher.get(), out, &size, raw(plain), static_cast<int>(plain.size()));
    EVP_EncryptFinal_ex(cipher.get(), out + plain.size(), &size);
    EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, out + plain.size());
    return record;
  }

  /// Call this after sealing a whole KeyUpdate.
  void update_keys() { use_secret(expand("traffic upd", 32)); }

 private:
  static const unsigned char* raw(std::string_view bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
  }

  /// "CLIENT_TRAFFIC_SECRET_0 <random of the client> <secret>", in hex.
  static void on_secret(const SSL* tls, const char* text) {
    const std::string line(text);
    if (!line.starts_with("CLIENT_TRAFFIC_SECRET_0 ")) return;
    std::string secret;
    for (std::size_t at = line.rfind(' ') + 1; at < line.size(); at += 2) {
      secret += static_cast<char>(std::stoi(line.substr(at, 2), nullptr, 16));
    }
    static_cast<TlsRecords*>(SSL_get_app_data(tls))->use_secret(std::move(secret));
  }

  void use_secret(std::string secret) {
    secret_ = std::move(secret);
    key_ = expand("key", 16);
    iv_ = expand("iv", 12);
    sequence_ = 0;
  }

  /// HKDF-Expand-Label, for at most one block.
  std::string expand(const std::string& label, char size) const {
    const std::string info =
        std::string{'\0', size, static_cast<char>(6 + label.size())} + "tls13 " + label + '\0' + '\1';
    std::string block(32, '\0');
    HMAC(EVP_sha256(), secret_.data(), static_cast<int>(secret_.size()), raw(info), info.size(),
         reinterpret_cast<unsigned char*>(block.data()), nullptr);
    return block.substr(0, static_cast<std::size_t>(size));
  }

  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_{SSL_CTX_new(TLS_client_method()), SSL_CTX_free};
  std::string secret_;
  std::string key_;
  std::string iv_;
  std::uint64_t sequence_ = 0;
};

}  // namespace walrus::test
