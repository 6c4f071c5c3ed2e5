#include "security/digest.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

namespace walrus::security {
namespace {

std::string digest_with(const EVP_MD* kind, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned size = 0;
  EVP_Digest(bytes.data(), bytes.size(), out.data(), &size, kind, nullptr);
  return {out.begin(), out.begin() + size};
}

}  // namespace

std::string sha256(std::string_view bytes) { return digest_with(EVP_sha256(), bytes); }

std::string md5(std::string_view bytes) { return digest_with(EVP_md5(), bytes); }

std::string hmac_sha256(std::string_view key, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(bytes.data()),
       bytes.size(), out.data(), &size);
  return {out.begin(), out.begin() + size};
}

}  // namespace walrus::security
