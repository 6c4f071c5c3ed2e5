// What a server keeps of a password for SCRAM (RFC 5802).
#pragma once

#include <cstdint>
#include <string>

namespace walrus::security {

/// The values are those of Kafka's protocol.
enum class ScramHash : std::uint8_t { kSha256 = 1, kSha512 = 2 };
inline constexpr ScramHash kScramHashes[] = {ScramHash::kSha256, ScramHash::kSha512};

struct ScramCredential {
  std::string salt;
  std::uint32_t iterations = 0;
  std::string stored_key;
  std::string server_key;

  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

}  // namespace walrus::security
