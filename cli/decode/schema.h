// Decodes the bytes after a schema id, by the writer's schema, into one line of JSON (docs/reference/record-format.md).
// Schemas and bytes may be anything. Failure: kInvalidArgument says what does not fit. Pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace walrus::cli {

struct Schema {
  struct Text {
    std::string name;  ///< by which others refer to it
    std::string text;
  };
  std::string type;         ///< "AVRO", "PROTOBUF" or "JSON"
  std::vector<Text> texts;  ///< each after those that it refers to, so the schema itself is last
};

using Decode = std::function<Result<std::string>(std::string_view bytes)>;

Result<Decode> avro_decoder(const Schema& schema);
/// A text is a .proto file, or a FileDescriptorProto in base64.
Result<Decode> protobuf_decoder(const Schema& schema);
Result<Decode> decoder_of(const Schema& schema);

}  // namespace walrus::cli
