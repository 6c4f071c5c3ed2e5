// What a provider publishes: its keys, and its discovery document.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/assert.h"
#include "base/text_file.h"
#include "oidc/discovery.h"
#include "oidc/key_set.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  static const oidc::Jwt tokens[] = {oidc::parse_jwt(read_text_file(WALRUS_CORPUS_DIR "/token/PS384").value()).value(),
                                     oidc::parse_jwt(read_text_file(WALRUS_CORPUS_DIR "/token/ES256").value()).value()};
  if (const auto keys = oidc::KeySet::parse(text)) {
    for (const oidc::Jwt& token : tokens) WALRUS_ASSERT(!keys->verifies(token) || !keys->empty());
  }
  if (const auto read = oidc::parse_discovery(text, {.issuer = "https://login.example", .client_id = "console"})) {
    WALRUS_ASSERT(read->keys.server.tls && read->token.server.tls && read->authorization.server.tls);
  }
  return 0;
}
