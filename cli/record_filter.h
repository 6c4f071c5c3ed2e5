// Chooses records by their key, headers and text. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "walrus/client/records.h"

namespace walrus::cli {

/// The JSON of a record's key and value, where a schema has decoded them.
struct DecodedRecord {
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
};

struct RecordFilter {
  std::optional<std::string> key{};
  std::vector<std::string> headers{};  ///< "NAME" or "NAME=VALUE"; a record needs all
  std::vector<std::string> texts{};    ///< the spellings of one text; a record needs any

  bool accepts_all() const { return !key && headers.empty() && texts.empty(); }

  bool accepts(const client::Record& record, const DecodedRecord& decoded = {}) const {
    if (key && record.key != *key && decoded.key != *key && decoded.key != '"' + *key + '"') return false;
    const auto has_header = [&record](std::string_view wanted) {
      const std::size_t equals = wanted.find('=');
      return std::ranges::any_of(record.headers, [&](const auto& header) {
        return header.first == wanted.substr(0, equals) &&
               (equals == wanted.npos || header.second == wanted.substr(equals + 1));
      });
    };
    if (!std::ranges::all_of(headers, has_header)) return false;
    const auto occurs = [&](std::string_view text) {
      return record.value.contains(text) || record.key.value_or("").contains(text) ||
             (decoded.value && decoded.value->contains(text)) || (decoded.key && decoded.key->contains(text)) ||
             std::ranges::any_of(record.headers, [text](const auto& header) {
               return header.first.contains(text) || header.second.contains(text);
             });
    };
    return texts.empty() || std::ranges::any_of(texts, occurs);
  }
};

}  // namespace walrus::cli
