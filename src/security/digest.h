// Digests, such as those that S3's protocol needs, as raw bytes. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace walrus::security {

std::string sha256(std::string_view bytes);
std::string hmac_sha256(std::string_view key, std::string_view bytes);
/// For use as a checksum only. Empty where OpenSSL's configuration forbids MD5.
std::string md5(std::string_view bytes);

}  // namespace walrus::security
