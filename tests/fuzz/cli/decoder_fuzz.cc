// Any schema and any value are either refused with a message, or decoded into one line of JSON. The input is the
// schema, a zero byte, and the value. It is tried as each type of schema.
#include <nlohmann/json.hpp>

#include <cstdint>
#include <string>
#include <string_view>

#include "base/assert.h"
#include "cli/decode/schema.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::size_t end = input.find('\0');
  const std::string schema(input.substr(0, end));
  const std::string_view value = end == input.npos ? "" : input.substr(end + 1);
  for (const char* type : {"AVRO", "PROTOBUF", "JSON"}) {
    const auto decode = cli::decoder_of({.type = type, .texts = {{.name = "", .text = schema}}});
    const Result<std::string> json = decode ? (*decode)(value) : fail(decode.error());
    WALRUS_ASSERT(json ? !json->contains('\n') && nlohmann::json::accept(*json) : !json.error().detail.empty());
  }
  return 0;
}
