// The client's message of OAUTHBEARER.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "access/token.h"
#include "base/assert.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto message = access::parse_bearer_message(text);
  if (message)
    WALRUS_ASSERT(!message->token.empty() && !message->token.contains('\1') && text.contains(message->token));
  return 0;
}
