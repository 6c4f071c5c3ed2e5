// A TOML file of any shape, as a tree of texts. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace walrus::settings {

inline constexpr std::size_t kMaxDocumentDepth = 16;

struct DocumentNode {
  enum class Kind : std::uint8_t { kValue, kList, kTable };
  Kind kind = Kind::kValue;
  std::string name = {};  ///< in its table
  std::string text = {};  ///< of a string, number or boolean
  std::vector<DocumentNode> children = {};
  std::size_t line = 0;  ///< from 1; 0: not known
};

/// `text` is UTF-8. kInvalidArgument names the line that is not understood, and why.
Result<DocumentNode> parse_toml_document(std::string_view text);

}  // namespace walrus::settings
