#include "http/parameters.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <utility>

#include "base/text_encoding.h"
#include "protocol/words.h"

namespace walrus::http {
namespace {

constexpr int kMaxJsonDepth = 4;
constexpr std::size_t kMaxJsonItems = 12'000;  // a list of as many offsets as one call may acknowledge
constexpr std::size_t kMaxQuotedBytes = 64;

std::unexpected<Error> invalid(std::string detail) { return fail(ErrorCode::kInvalidArgument, std::move(detail)); }

Result<std::string> percent_decoded(std::string_view text, bool plus_is_blank) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      decoded += text[at] == '+' && plus_is_blank ? ' ' : text[at];
      continue;
    }
    const std::string_view digits = text.substr(at + 1, 2);
    unsigned char byte = 0;
    if (std::from_chars(digits.begin(), digits.end(), byte, 16).ptr - digits.begin() != 2) {
      return invalid(fmt::format("'%{}' is no percent-encoded byte; write a percent sign as %25", digits));
    }
    decoded += static_cast<char>(byte);
    at += 2;
  }
  return decoded;
}

Result<std::string> scalar_text(std::string_view name, const Json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (value.is_number() || value.is_boolean()) return value.dump();
  return invalid(
      fmt::format("{} is a string, a number or a boolean, not {}", name.substr(0, kMaxQuotedBytes), value.type_name()));
}

}  // namespace

Result<std::vector<std::string>> split_path(std::string_view path) {
  if (!path.starts_with('/')) return invalid("the path must begin with /");
  std::vector<std::string> segments;
  for (path.remove_prefix(1); !path.empty();) {
    std::string_view segment = protocol::take_until(path, '/');
    if (segment.starts_with('~')) segment.remove_prefix(1);
    WALRUS_ASSIGN(segments.emplace_back(), percent_decoded(segment, false));
  }
  return segments;
}

Result<Json> parse_json_object(std::string_view text) {
  std::size_t items = 0;
  const auto check_bounds = [&items](int depth, Json::parse_event_t, const Json&) {
    if (depth > kMaxJsonDepth || ++items > kMaxJsonItems) {
      throw std::length_error("it is nested too deeply, or has too many items");
    }
    return true;
  };
  try {
    Json json = Json::parse(text, check_bounds);
    if (!json.is_object()) return invalid(fmt::format("expected a JSON object, found {}", json.type_name()));
    return json;
  } catch (const std::exception& error) {
    std::string_view why = error.what();
    if (why.starts_with('[')) protocol::take_until(why, ' ');  // the library's number of the error
    return invalid(fmt::format("the JSON is invalid: {}", why.substr(0, 4 * kMaxQuotedBytes)));
  }
}

Status Parameters::add(std::string name, std::string value) {
  std::vector<std::string>& values = values_[name];
  if (!values.empty() && name != "header") {
    return invalid(fmt::format("{} is given twice", name.substr(0, kMaxQuotedBytes)));
  }
  values.push_back(std::move(value));
  return {};
}

Status Parameters::add_query(std::string_view query) {
  while (!query.empty()) {
    std::string_view pair = protocol::take_until(query, '&');
    if (pair.empty()) continue;
    WALRUS_ASSIGN(std::string name, percent_decoded(protocol::take_until(pair, '='), true));
    WALRUS_ASSIGN(std::string value, percent_decoded(pair, true));
    WALRUS_TRY(add(std::move(name), std::move(value)));
  }
  return {};
}

Status Parameters::add_body(std::string_view body) {
  WALRUS_ASSIGN(const std::string text, to_utf8(body));
  const auto first = text.find_first_not_of(" \t\r\n");
  if (first == std::string::npos) return {};
  if (text[first] != '{' && text[first] != '[') {
    return add_query(text.substr(first, text.find_last_not_of("\r\n") + 1 - first));
  }
  WALRUS_ASSIGN(const Json json, parse_json_object(text));
  for (const auto& [name, value] : json.items()) {
    std::string joined;
    if (name == "configs" && value.is_object()) {
      for (const auto& [config, setting] : value.items()) {
        configs_[config] = std::nullopt;
        if (setting.is_null()) continue;
        WALRUS_ASSIGN(configs_[config], scalar_text(config, setting));
      }
    } else {
      for (const Json& item : value.is_array() ? value : Json::array({value})) {
        WALRUS_ASSIGN(const std::string part, scalar_text(name, item));
        joined.append(joined.empty() ? "" : ",").append(part);
      }
    }
    WALRUS_TRY(add(name, std::move(joined)));
  }
  return {};
}

Status Parameters::check_names(std::string_view known) const {
  for (const auto& [name, values] : values_) {
    if (!name.contains(' ') && fmt::format(" {} ", known).contains(fmt::format(" {} ", name)) && !name.empty()) {
      continue;
    }
    return invalid(fmt::format("'{}' is no parameter of this request; it takes: {}",
                               std::string_view(name).substr(0, kMaxQuotedBytes), known.empty() ? "none" : known));
  }
  if (!text("configs").value_or("").empty()) return invalid("configs is an object in a JSON body");
  return {};
}

std::optional<std::string> Parameters::text(std::string_view name) const {
  const auto found = values_.find(name);
  return found != values_.end() ? std::optional(found->second.front()) : std::nullopt;
}

Result<std::string> Parameters::required(std::string_view name) const {
  if (std::optional<std::string> value = text(name); value && !value->empty()) return *std::move(value);
  return fail(ErrorCode::kIncomplete, fmt::format("the parameter {} is missing", name));
}

std::vector<std::string> Parameters::all(std::string_view name) const {
  const auto found = values_.find(name);
  return found != values_.end() ? found->second : std::vector<std::string>();
}

Result<std::uint64_t> Parameters::number(std::string_view name, std::uint64_t min, std::uint64_t max,
                                         std::uint64_t otherwise) const {
  const std::optional<std::string> value = text(name);
  return value ? protocol::number_of({.name = name, .value = *value}, min, max) : otherwise;
}

Result<bool> Parameters::flag(std::string_view name) const {
  const std::string value = lower_case(text(name).value_or("false"));
  if (value.empty() || value == "true" || value == "1") return true;
  if (value == "false" || value == "0") return false;
  return invalid(fmt::format("{} is true or false", name));
}

Result<std::string> Parameters::choice(std::string_view name, std::initializer_list<std::string_view> choices) const {
  std::string value = lower_case(text(name).value_or(std::string(*choices.begin())));
  if (std::ranges::count(choices, value) == 0) {
    return invalid(fmt::format("{} is one of {}", name, fmt::join(choices, ", ")));
  }
  return value;
}

Result<std::string> Parameters::as_options(std::string_view names) const {
  std::string options;
  while (!names.empty()) {
    const std::string_view name = protocol::take_word(names);
    const std::optional<std::string> value = text(name);
    if (value && value->contains(' ')) return invalid(fmt::format("{} must not contain a blank", name));
    if (value) options += fmt::format(" {}={}", name, *value);
  }
  return options;
}

std::string Parameters::describe() const {
  std::string text;
  for (const auto& [name, values] : values_) {
    if (name != "password" && name != "configs") text += fmt::format(" {}={}", name, fmt::join(values, ","));
  }
  for (const auto& [name, value] : configs_) text += fmt::format(" {}={}", name, value.value_or("(default)"));
  return text;
}

}  // namespace walrus::http
