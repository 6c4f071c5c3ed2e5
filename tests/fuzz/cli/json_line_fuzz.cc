// Any line is either refused with a message, or is a record that is the same when written and read again.
#include <nlohmann/json.hpp>

#include <cstdint>
#include <string_view>

#include "base/assert.h"
#include "cli/json_lines.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const auto record = cli::parse_exported_line({reinterpret_cast<const char*>(data), size});
  if (!record) {
    WALRUS_ASSERT(!record.error().detail.empty());
    return 0;
  }
  record_json::Json line;
  record_json::set_bytes(line, "key", record->key);
  record_json::set_bytes(line, "value", record->value);
  for (const auto& [name, value] : record->headers) record_json::add_header(line, name, value);
  const auto again = cli::parse_exported_line(line.dump());
  WALRUS_ASSERT(again && again->key == record->key && again->value == record->value &&
                again->headers == record->headers);
  return 0;
}
