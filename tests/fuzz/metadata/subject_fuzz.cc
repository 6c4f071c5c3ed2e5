// Any text as a certificate's subject and as the user of an ACL. Escaped as a common name, it is found again.
#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/assert.h"
#include "metadata/state/access/subject.h"

namespace metadata = walrus::metadata;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  WALRUS_ASSERT(metadata::same_attributes(text, text) == text.contains('='));
  std::string escaped;
  for (std::size_t i = 0; i < size; ++i) escaped += fmt::format("\\{:02X}", data[i]);
  WALRUS_ASSERT(metadata::has_name("CN=" + escaped + ",O=Shop", text));
  WALRUS_ASSERT(!metadata::has_name("OU=" + escaped, text));
  const std::string short_name = metadata::short_name_of("CN=" + escaped + ",O=Shop");
  WALRUS_ASSERT(short_name.empty() || short_name == text);
  WALRUS_ASSERT(!metadata::short_name_of(text).contains('='));
  WALRUS_ASSERT(metadata::without_alternative_name("DNS=" + escaped + ",O=Shop") == "O=Shop");
  WALRUS_ASSERT(metadata::same_attributes("O = Shop, CN = " + escaped, "CN=" + escaped + ",O=Shop"));
  return 0;
}
