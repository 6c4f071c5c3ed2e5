// The texts that configure a mirror: a file of credentials, the options of MIRROR, and a source's record of a
// promotion.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "admin/reversals.h"
#include "base/assert.h"
#include "mirror/credentials.h"
#include "text/admin/requests.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto read = walrus::mirror::parse_credentials(text)) {
    WALRUS_ASSERT(read->mechanism.empty() == (read->password.empty() && read->token_file.empty()));
    WALRUS_ASSERT(read->tls || read->ca.empty());
  }
  (void)walrus::text::parse_mirror_change(text);
  (void)walrus::text::parse_promotion(text);
  (void)walrus::text::parse_verification(text);
  (void)walrus::text::parse_reverse_options(text);
  if (const auto record = walrus::admin::read_promotion(text)) WALRUS_ASSERT(record->topics_size() == 1);
  return 0;
}
