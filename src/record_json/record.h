// A record as a JSON object, for walrus-cli and the HTTP API (docs/reference/record-format.md). Bytes are text where
// they can be, else base64 in a member whose name ends in _base64. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace walrus::record_json {

using Json = nlohmann::ordered_json;

struct Record {
  struct Header {
    std::string name;
    std::optional<std::string> value;
    friend bool operator==(const Header&, const Header&) = default;
  };
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::vector<Header> headers = {};
  std::optional<std::uint64_t> partition = {};
  std::optional<std::int64_t> timestamp_ms = {};

  friend bool operator==(const Record&, const Record&) = default;
};

/// Removes the members of a record from `object`. kInvalidArgument says what is wrong.
Result<Record> take_record(Json& object);
/// kInvalidArgument if the object has a member; `known` lists the valid ones.
Status check_nothing_left(const Json& object, std::string_view known);

/// Sets the member `name`, or its twin for base64.
void set_bytes(Json& to, const std::string& name, std::optional<std::string_view> bytes);
void add_header(Json& record, std::string_view name, std::optional<std::string_view> value);

}  // namespace walrus::record_json
