// The parameters of a request. They come from its query and, unless that has records, from its body: a JSON object, or
// a form as `curl -d` sends it. Failure: kInvalidArgument names the parameter and what is wrong with it. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/message.h"

namespace walrus::http {

/// The segments of a path, percent-decoded. Each loses one leading `~`, with which a name such as `..` can be written.
Result<std::vector<std::string>> split_path(std::string_view path);

/// A JSON object, within bounds of depth and size that keep its memory near that of the text.
Result<Json> parse_json_object(std::string_view text);

class Parameters {
 public:
  /// A null unsets a config.
  using Configs = std::map<std::string, std::optional<std::string>>;

  Status add_query(std::string_view query);
  Status add_body(std::string_view body);
  /// `known`: the names of the route's parameters, with blanks between them.
  Status check_names(std::string_view known) const;

  bool has(std::string_view name) const { return values_.contains(name); }
  std::optional<std::string> text(std::string_view name) const;
  Result<std::string> required(std::string_view name) const;
  /// All values of a parameter that may be repeated.
  std::vector<std::string> all(std::string_view name) const;
  Result<std::uint64_t> number(std::string_view name, std::uint64_t min, std::uint64_t max,
                               std::uint64_t otherwise) const;
  Result<bool> flag(std::string_view name) const;
  /// Returns the first of `choices` if the parameter is not given.
  Result<std::string> choice(std::string_view name, std::initializer_list<std::string_view> choices) const;
  /// Formats each given parameter in `names` as " name=value", for the parsers of the text protocol.
  Result<std::string> as_options(std::string_view names) const;
  const Configs& configs() const { return configs_; }

  /// All parameters except passwords, for the audit log.
  std::string describe() const;

 private:
  Status add(std::string name, std::string value);

  std::map<std::string, std::vector<std::string>, std::less<>> values_;
  Configs configs_;
};

}  // namespace walrus::http
