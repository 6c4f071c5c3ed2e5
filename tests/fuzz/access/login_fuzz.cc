// What an unauthenticated client may send. Each line is a SCRAM message, for the server or for the client; the whole
// input may be the beginning of a connection.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/assert.h"
#include "security/base64.h"
#include "security/scram.h"
#include "security/tls_session.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus::security;
  static const ScramCredential credential = make_credential(ScramHash::kSha256, "password", "0123456789abcdef", 4096);
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)TlsSession::judge_start(text);
  if (const auto bytes = from_base64(text)) WALRUS_ASSERT(to_base64(*bytes) == text);
  const std::string_view first = text.substr(0, text.find('\n'));
  const std::string_view last = text.substr(first.size() < size ? first.size() + 1 : size);
  if (auto server = ScramServer::begin(ScramHash::kSha256, first, "nonce")) {
    WALRUS_ASSERT(!server->user().empty());
    (void)server->first(credential);
    WALRUS_ASSERT(!server->finish(last));  // nobody guesses the password
  }
  ScramClient client(ScramHash::kSha256, "user", "password", "nonce");
  WALRUS_ASSERT(!client.check(last));
  if (text.find("i=4096") != std::string_view::npos || text.size() < 40) (void)client.reply(first);
  return 0;
}
