// Reads the XML of S3's responses: elements and text. Attributes are skipped; a DTD is refused. Pure; safe with any
// bytes.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace walrus::object_store {

class Xml {
 public:
  /// kCorrupt unless the text is one complete element.
  static Result<Xml> parse(std::string_view text);

  /// The texts of the elements with a path such as "/Error/Code", in their order.
  std::vector<std::string> all(const std::string& path) const;
  /// Empty when there is none.
  std::string first(const std::string& path) const;

 private:
  std::multimap<std::string, std::string> texts_;
};

}  // namespace walrus::object_store
