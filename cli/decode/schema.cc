#include "cli/decode/schema.h"

#include <nlohmann/json.hpp>

namespace walrus::cli {
namespace {

/// The text is not parsed and written again, since that would round long numbers.
Result<std::string> as_one_line(std::string_view bytes) {
  std::string text(bytes.substr(bytes.starts_with("\xef\xbb\xbf") ? 3 : 0));
  if (text.contains('\0') || !nlohmann::json::accept(text)) return fail(ErrorCode::kInvalidArgument, "it is not JSON");
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
  return text;
}

}  // namespace

Result<Decode> decoder_of(const Schema& schema) {
  if (schema.type == "AVRO") return avro_decoder(schema);
  if (schema.type == "PROTOBUF") return protobuf_decoder(schema);
  if (schema.type == "JSON") return Decode(as_one_line);
  return fail(ErrorCode::kInvalidArgument, "its type is none of AVRO, PROTOBUF and JSON");
}

}  // namespace walrus::cli
