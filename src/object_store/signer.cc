#include "object_store/signer.h"

#include <fmt/core.h>

#include <array>

#include "security/digest.h"

namespace walrus::object_store {
namespace {

std::string hex_text(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

}  // namespace

std::string sha256_hex(std::string_view bytes) { return hex_text(security::sha256(bytes)); }

void sign(http_client::Request& request, const Keys& keys, const std::string& region, std::time_t now) {
  std::tm parts{};
  std::array<char, 32> buffer{};
  const std::string time(buffer.data(),
                         std::strftime(buffer.data(), buffer.size(), "%Y%m%dT%H%M%SZ", ::gmtime_r(&now, &parts)));
  const std::string day = time.substr(0, time.find('T'));
  request.headers["x-amz-date"] = time;
  if (!keys.token.empty()) request.headers["x-amz-security-token"] = keys.token;

  std::string names;
  std::string lines;
  for (const auto& [name, value] : request.headers) {
    names += (names.empty() ? "" : ";") + name;
    lines += fmt::format("{}:{}\n", name, value);
  }
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, request.path, http_client::query_text(request.query), lines,
                  names, request.headers.at("x-amz-content-sha256"));
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  const std::string text = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_hex(canonical));
  std::string signature = "AWS4" + keys.secret;
  for (const std::string_view step : std::initializer_list<std::string_view>{day, region, "s3", "aws4_request", text}) {
    signature = security::hmac_sha256(signature, step);
  }
  request.headers["authorization"] = fmt::format("AWS4-HMAC-SHA256 Credential={}/{},SignedHeaders={},Signature={}",
                                                 keys.id, scope, names, hex_text(signature));
}

}  // namespace walrus::object_store
