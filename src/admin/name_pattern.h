// A client's regular expression over names, in the syntax of RE2, which Kafka uses, too. A match takes time in
// proportion to the name. Any thread.
#pragma once

#include <memory>
#include <string_view>

#include "base/result.h"

namespace re2 {
class RE2;
}

namespace walrus::admin {

class NamePattern {
 public:
  /// kInvalidArgument, with the cause, for a pattern that is invalid or too large.
  static Result<NamePattern> compile(std::string_view pattern);

  /// The whole name must match.
  bool matches(std::string_view name) const;

 private:
  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace walrus::admin
