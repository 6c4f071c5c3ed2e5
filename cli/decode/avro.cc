// Avro's binary encoding (schema.h). A union is shown as its branch.
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <bit>
#include <cmath>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "cli/decode/avro_values.h"
#include "cli/decode/schema.h"
#include "cli/decode/zigzag.h"
#include "cli/transformed.h"

namespace walrus::cli {
namespace {

using AvroType = nlohmann::json;

constexpr int kMaxAvroDepth = 200;
constexpr std::size_t kMaxAvroValues = 2'000'000;
constexpr std::size_t kMaxAvroTextBytes = std::size_t{256} << 20U;

std::unexpected<Error> misfit(std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); }

const AvroType& attribute(const AvroType& type, const char* name) {
  static const AvroType none;
  return type.contains(name) ? type.at(name) : none;
}

std::string_view text_of_type(const AvroType& value) {
  return value.is_string() ? value.get_ref<const std::string&>() : std::string_view();
}

std::string full_name(const AvroType& type, std::string_view enclosing) {
  const std::string_view name = text_of_type(attribute(type, "name"));
  const std::string_view space = type.contains("namespace") ? text_of_type(type.at("namespace")) : enclosing;
  return name.contains('.') || space.empty() ? std::string(name) : fmt::format("{}.{}", space, name);
}

std::string namespace_in(const AvroType& type, std::string_view enclosing) {
  if (!type.contains("name")) return std::string(enclosing);
  const std::string name = full_name(type, enclosing);
  return name.substr(0, name.contains('.') ? name.rfind('.') : 0);
}

struct AvroSchemas {
  std::deque<AvroType> roots;
  std::map<std::string, std::pair<const AvroType*, std::string>> named;  // with the namespace around each

  Status define(const AvroType& type, const std::string& space, int depth) {
    if (depth > kMaxAvroDepth) return misfit("the schema is nested too deeply");
    if (type.is_array()) {
      for (const AvroType& branch : type) WALRUS_TRY(define(branch, space, depth + 1));
    }
    if (!type.is_object()) return {};
    if (type.contains("name")) named[full_name(type, space)] = {&type, space};
    const std::string inner = namespace_in(type, space);
    for (const char* part : {"type", "items", "values"}) WALRUS_TRY(define(attribute(type, part), inner, depth + 1));
    for (const AvroType& field : attribute(type, "fields")) {
      WALRUS_TRY(define(attribute(field, "type"), inner, depth + 1));
    }
    return {};
  }
};

class AvroReader {
 public:
  AvroReader(const AvroSchemas& schemas, std::string_view bytes) : schemas_(schemas), rest_(bytes) {}

  Result<std::string> read_all() {
    WALRUS_TRY(read(schemas_.roots.back(), "", 0));
    if (!rest_.empty()) return misfit("bytes follow the value");
    return std::move(json_);
  }

 private:
  Status read(const AvroType& type, const std::string& space, int depth) {
    if (depth > kMaxAvroDepth) return misfit("it is nested too deeply");
    if (++values_ > kMaxAvroValues || json_.size() > kMaxAvroTextBytes) return misfit("it has too many members");
    if (type.is_array()) {
      WALRUS_ASSIGN(const AvroType* const branch, take_choice(type));
      return read(*branch, space, depth + 1);
    }
    const AvroType& kind = type.is_object() ? attribute(type, "type") : type;
    if (kind.is_structured()) return read(kind, space, depth + 1);
    const std::string name(text_of_type(kind));
    if (name == "record" || name == "error") return read_record(type, namespace_in(type, space), depth);
    if (name == "array" || name == "map") return read_blocks(type, name == "map", space, depth);
    auto named = schemas_.named.find(space + "." + name);
    if (named == schemas_.named.end()) named = schemas_.named.find(name);
    if (named != schemas_.named.end()) return read(*named->second.first, named->second.second, depth + 1);
    WALRUS_ASSIGN(const std::string scalar, take_scalar(name, type));
    json_ += scalar;
    return {};
  }

  Status read_record(const AvroType& type, const std::string& space, int depth) {
    json_ += '{';
    for (const char* comma = ""; const AvroType& field : attribute(type, "fields")) {
      json_ += std::exchange(comma, ",") + json_string(text_of_type(attribute(field, "name"))) + ':';
      WALRUS_TRY(read(attribute(field, "type"), space, depth + 1));
    }
    json_ += '}';
    return {};
  }

  Status read_blocks(const AvroType& type, bool is_map, const std::string& space, int depth) {
    json_ += is_map ? '{' : '[';
    for (const char* comma = "";;) {
      WALRUS_ASSIGN(std::int64_t count, take_zigzag(rest_));
      if (count == 0) break;
      if (count < 0) WALRUS_TRY(take_zigzag(rest_));  // the bytes of the block
      for (; count != 0; count += count < 0 ? 1 : -1) {
        json_ += std::exchange(comma, ",");
        if (is_map) {
          WALRUS_ASSIGN(const std::string_view key, take_sized());
          json_ += json_string(key) + ':';
        }
        WALRUS_TRY(read(attribute(type, is_map ? "values" : "items"), space, depth + 1));
      }
    }
    json_ += is_map ? '}' : ']';
    return {};
  }

  Result<std::string> take_scalar(std::string_view name, const AvroType& type) {
    const std::string_view logical_type = text_of_type(attribute(type, "logicalType"));
    const auto number = [&type](const char* part) {
      return attribute(type, part).is_number_unsigned() ? attribute(type, part).get<std::uint64_t>() : 0;
    };
    const auto bytes_json = [&](std::string_view bytes) {
      return logical_type == "decimal" ? avro_decimal_json(bytes, number("scale")) : avro_bytes_json(bytes);
    };
    if (name == "null") return "null";
    if (name == "boolean") {
      return transformed(take(1), [](std::string_view byte) { return std::string(byte[0] != 0 ? "true" : "false"); });
    }
    if (name == "int" || name == "long") {
      return transformed(take_zigzag(rest_),
                         [&](std::int64_t value) { return avro_integer_json(value, logical_type); });
    }
    if (name == "float") return take_real<float, std::uint32_t>();
    if (name == "double") return take_real<double, std::uint64_t>();
    if (name == "bytes") return transformed(take_sized(), bytes_json);
    if (name == "fixed") return transformed(take(number("size")), bytes_json);
    if (name == "string") return transformed(take_sized(), json_string);
    if (name != "enum") return misfit("the schema uses a type that it does not define");
    return transformed(take_choice(attribute(type, "symbols")),
                       [](const AvroType* symbol) { return json_string(text_of_type(*symbol)); });
  }

  template <class Real, class Bits>
  Result<std::string> take_real() {
    WALRUS_ASSIGN(const std::string_view bytes, take(sizeof(Bits)));
    const auto value = std::bit_cast<Real>(load_little<Bits>(bytes.data()));
    return std::isfinite(value) ? fmt::format("{}", value) : fmt::format("\"{}\"", value);
  }

  Result<const AvroType*> take_choice(const AvroType& list) {
    WALRUS_ASSIGN(const std::int64_t index, take_zigzag(rest_));
    if (!list.is_array() || index < 0 || std::cmp_greater_equal(index, list.size())) {
      return misfit("a union or an enum has no such member");
    }
    return &list.at(static_cast<std::size_t>(index));
  }

  Result<std::string_view> take_sized() {
    WALRUS_ASSIGN(const std::int64_t size, take_zigzag(rest_));
    return take(static_cast<std::uint64_t>(size));
  }

  Result<std::string_view> take(std::uint64_t size) {
    if (size > rest_.size()) return misfit("the value ends too early");
    return std::exchange(rest_, rest_.substr(size)).substr(0, size);
  }

  const AvroSchemas& schemas_;
  std::string_view rest_;
  std::string json_;
  std::size_t values_ = 0;
};

}  // namespace

Result<Decode> avro_decoder(const Schema& schema) {
  const auto schemas = std::make_shared<AvroSchemas>();
  for (const Schema::Text& each : schema.texts) {
    const AvroType& root = schemas->roots.emplace_back(AvroType::parse(each.text, nullptr, false));
    if (root.is_discarded()) return misfit("the schema is not JSON");
    WALRUS_TRY(schemas->define(root, "", 0));
  }
  return [schemas](std::string_view bytes) { return AvroReader(*schemas, bytes).read_all(); };
}

}  // namespace walrus::cli
