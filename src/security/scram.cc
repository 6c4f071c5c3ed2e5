#include "security/scram.h"

#include <fmt/core.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "base/assert.h"
#include "base/limits.h"
#include "security/base64.h"

namespace walrus::security {
namespace {

const EVP_MD* digest(ScramHash hash) { return hash == ScramHash::kSha256 ? EVP_sha256() : EVP_sha512(); }
std::size_t hash_bytes(ScramHash hash) { return hash == ScramHash::kSha256 ? 32 : 64; }

const unsigned char* raw(std::string_view bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

std::string hmac(ScramHash hash, std::string_view key, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> result{};
  unsigned size = 0;
  const auto* const made =
      HMAC(digest(hash), key.data(), static_cast<int>(key.size()), raw(bytes), bytes.size(), result.data(), &size);
  WALRUS_ASSERT(made != nullptr);
  return {reinterpret_cast<const char*>(result.data()), size};
}

std::string plain_hash(ScramHash hash, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> result{};
  unsigned size = 0;
  WALRUS_ASSERT(EVP_Digest(bytes.data(), bytes.size(), result.data(), &size, digest(hash), nullptr) == 1);
  return {reinterpret_cast<const char*>(result.data()), size};
}

std::string salted(ScramHash hash, std::string_view password, std::string_view salt, std::uint32_t iterations) {
  std::string result(hash_bytes(hash), '\0');
  const int made = PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), raw(salt),
                                     static_cast<int>(salt.size()), static_cast<int>(iterations), digest(hash),
                                     static_cast<int>(result.size()), reinterpret_cast<unsigned char*>(result.data()));
  WALRUS_ASSERT(made == 1);
  return result;
}

std::string exclusive_or(std::string one, std::string_view other) {
  std::ranges::transform(one, other, one.begin(), [](char a, char b) { return static_cast<char>(a ^ b); });
  return one;
}

/// Consumes "<name>=<value>" from the front of `message`, and the comma after it.
std::optional<std::string_view> take_attribute(std::string_view& message, char name) {
  if (message.size() < 2 || message[0] != name || message[1] != '=') return std::nullopt;
  const auto comma = message.find(',');
  const std::string_view value = message.substr(0, comma).substr(2);
  message.remove_prefix(comma == std::string_view::npos ? message.size() : comma + 1);
  return value;
}

/// A name as SCRAM writes it: no comma and no '='.
std::string escaped(std::string_view name) {
  std::string result;
  for (const char c : name) {
    if (c == ',') {
      result += "=2C";
    } else if (c == '=') {
      result += "=3D";
    } else {
      result += c;
    }
  }
  return result;
}

std::optional<std::string> unescaped(std::string_view name) {
  std::string result;
  while (!name.empty()) {
    if (name.starts_with("=2C")) {
      result += ',';
    } else if (name.starts_with("=3D")) {
      result += '=';
    } else if (name.front() == '=') {
      return std::nullopt;
    } else {
      result += name.front();
      name.remove_prefix(1);
      continue;
    }
    name.remove_prefix(3);
  }
  return result;
}

std::unexpected<Error> malformed() { return fail(ErrorCode::kLoginFailed, "not a message of SCRAM"); }

}  // namespace

std::string_view mechanism_name(ScramHash hash) {
  return hash == ScramHash::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
}

std::optional<ScramHash> scram_hash(std::string_view mechanism) {
  for (const ScramHash hash : kScramHashes) {
    if (mechanism == mechanism_name(hash)) return hash;
  }
  return std::nullopt;
}

ScramCredential credential_of(ScramHash hash, std::string_view salted_password, std::string_view salt,
                              std::uint32_t iterations) {
  return {.salt = std::string(salt),
          .iterations = iterations,
          .stored_key = plain_hash(hash, hmac(hash, salted_password, "Client Key")),
          .server_key = hmac(hash, salted_password, "Server Key")};
}

ScramCredential make_credential(ScramHash hash, std::string_view password, std::string_view salt,
                                std::uint32_t iterations) {
  return credential_of(hash, salted(hash, password, salt, iterations), salt, iterations);
}

ScramCredential new_credential(ScramHash hash, std::string_view password) {
  return make_credential(hash, password, random_bytes(limits::kSaltBytes), limits::kScramIterations);
}

bool knows_password(ScramHash hash, const ScramCredential& credential, std::string_view password) {
  const ScramCredential made = make_credential(hash, password, credential.salt, credential.iterations);
  return equal_secrets(made.stored_key, credential.stored_key);
}

ScramCredential decoy_credential(ScramHash hash, std::string_view secret, std::string_view user,
                                 std::uint32_t iterations) {
  const std::string salt = hmac(hash, secret, user);  // a user has another salt for each hash
  return {.salt = salt.substr(0, limits::kSaltBytes),
          .iterations = iterations,
          .stored_key = random_bytes(hash_bytes(hash)),
          .server_key = random_bytes(hash_bytes(hash))};
}

bool well_formed(ScramHash hash, const ScramCredential& credential) {
  return credential.stored_key.size() == hash_bytes(hash) && credential.server_key.size() == hash_bytes(hash) &&
         !credential.salt.empty() && credential.salt.size() <= limits::kMaxSaltBytes &&
         credential.iterations >= limits::kMinScramIterations && credential.iterations <= limits::kMaxScramIterations;
}

std::string random_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  WALRUS_ASSERT(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(count)) == 1);
  return bytes;
}

std::string random_text() { return to_base64(random_bytes(18)); }

std::string keyed_hash(std::string_view key, std::string_view bytes) { return hmac(ScramHash::kSha256, key, bytes); }

bool equal_secrets(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

// The client's side.

ScramClient::ScramClient(ScramHash hash, std::string_view user, std::string password, std::string nonce)
    : hash_(hash), password_(std::move(password)), nonce_(std::move(nonce)) {
  bare_ = fmt::format("n={},r={}", escaped(user), nonce_);
}

Result<std::string> ScramClient::reply(std::string_view server_first) {
  std::string_view rest = server_first;
  const auto nonce = take_attribute(rest, 'r');
  const auto salt_text = take_attribute(rest, 's');
  const auto count = take_attribute(rest, 'i');
  if (!nonce || !salt_text || !count) return malformed();
  const auto salt = from_base64(*salt_text);
  std::uint32_t iterations = 0;
  const auto [end, error] = std::from_chars(count->data(), count->data() + count->size(), iterations);
  const bool counted = error == std::errc() && end == count->data() + count->size() && iterations > 0;
  if (!salt || !counted || !nonce->starts_with(nonce_)) return malformed();
  if (iterations > limits::kMaxScramIterations) {
    return fail(ErrorCode::kLoginFailed, fmt::format("the server asks for {} iterations, too many", iterations));
  }
  const std::string salted_password = salted(hash_, password_, *salt, iterations);
  const std::string unproven = fmt::format("c={},r={}", to_base64("n,,"), *nonce);
  const std::string message = fmt::format("{},{},{}", bare_, server_first, unproven);
  const std::string client_key = hmac(hash_, salted_password, "Client Key");
  const std::string proof = exclusive_or(client_key, hmac(hash_, plain_hash(hash_, client_key), message));
  server_signature_ = hmac(hash_, hmac(hash_, salted_password, "Server Key"), message);
  return fmt::format("{},p={}", unproven, to_base64(proof));
}

Status ScramClient::check(std::string_view server_last) const {
  const auto signature = take_attribute(server_last, 'v');
  const auto bytes = signature ? from_base64(*signature) : std::nullopt;
  if (bytes && !server_signature_.empty() && equal_secrets(*bytes, server_signature_)) return {};
  return fail(ErrorCode::kLoginFailed, "the server does not know this user's password: is it the right server?");
}

// The server's side.

Result<ScramServer> ScramServer::begin(ScramHash hash, std::string_view client_first, const std::string& nonce) {
  // "n,," or "y,,": no channel binding. A name between the commas is the authorization identity.
  if (!client_first.starts_with("n,") && !client_first.starts_with("y,")) {
    return fail(ErrorCode::kLoginFailed, "channel binding is not supported");
  }
  const auto comma = client_first.find(',', 2);
  if (comma == std::string_view::npos) return malformed();
  ScramServer self(hash);
  self.binding_ = client_first.substr(0, comma + 1);
  std::string_view rest = client_first.substr(comma + 1);
  self.client_bare_ = rest;
  const auto name = take_attribute(rest, 'n');
  const auto client_nonce = take_attribute(rest, 'r');
  auto user = name ? unescaped(*name) : std::nullopt;
  if (!user || user->empty() || !client_nonce || client_nonce->empty()) return malformed();
  const std::string_view acts_for = std::string_view(self.binding_).substr(2, comma - 2);
  if (!acts_for.empty() && acts_for != "a=" + std::string(*name)) {
    return fail(ErrorCode::kLoginFailed, "nobody can act for another user");
  }
  if (rest.contains("tokenauth=true")) return fail(ErrorCode::kLoginFailed, "delegation tokens are not supported");
  self.user_ = *std::move(user);
  self.nonce_ = std::string(*client_nonce) + nonce;
  return self;
}

std::string ScramServer::first(ScramCredential credential) {
  credential_ = std::move(credential);
  server_first_ = fmt::format("r={},s={},i={}", nonce_, to_base64(credential_.salt), credential_.iterations);
  return server_first_;
}

Result<std::string> ScramServer::finish(std::string_view client_last) const {
  std::string_view rest = client_last;
  const auto binding = take_attribute(rest, 'c');
  const auto nonce = take_attribute(rest, 'r');
  const auto proof_at = client_last.rfind(",p=");
  if (!binding || !nonce || proof_at == std::string_view::npos) return malformed();
  const auto proof = from_base64(client_last.substr(proof_at + 3));
  // librdkafka before 2.5 sends its own part of the nonce twice, and Kafka accepts that.
  const bool same_exchange = from_base64(*binding) == binding_ && nonce->ends_with(nonce_);
  if (!same_exchange || !proof || proof->size() != hash_bytes(hash_)) return malformed();
  const std::string message = fmt::format("{},{},{}", client_bare_, server_first_, client_last.substr(0, proof_at));
  const std::string client_key = exclusive_or(*proof, hmac(hash_, credential_.stored_key, message));
  if (!equal_secrets(plain_hash(hash_, client_key), credential_.stored_key)) {
    return fail(ErrorCode::kLoginFailed, "wrong user or password");
  }
  return "v=" + to_base64(hmac(hash_, credential_.server_key, message));
}

}  // namespace walrus::security
