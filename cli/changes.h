// What a command has changed, or would change, as text and as JSON. Main thread.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/api.h"
#include "cli/exit_status.h"

namespace walrus::cli {

using Values = std::map<std::string, std::string>;

struct Change {
  enum class Kind : std::uint8_t { kCreated, kChanged, kDeleted };
  /// An empty text stands for no value.
  struct Value {
    std::string name;
    std::string before;
    std::string after;
    std::string by_default = {};  ///< what applies where there is none
  };
  Kind kind = Kind::kChanged;
  std::string subject;  ///< "topic orders"
  std::vector<Value> values = {};
};

std::vector<Change::Value> differences(const Values& before, const Values& after);

/// Lines such as "changed topic orders", each followed by its values. `is_planned`: "change topic orders".
std::string change_text(const Change& change, bool is_planned = false);
OrderedJson change_json(const Change& change);

/// Prints the changes, or that there were none and `why_none`. Some commands have always printed a `reply` for scripts,
/// such as "OK"; then the changes go to stderr.
ExitStatus print_changes(std::span<const Change> changes, bool as_json, std::string_view why_none,
                         std::string_view reply = {});
inline ExitStatus print_change(const Change& change, bool as_json, std::string_view reply = {}) {
  const bool is_none = change.kind == Change::Kind::kChanged && change.values.empty();
  return print_changes({&change, is_none ? 0U : 1U}, as_json, change.subject + " has these values already", reply);
}

}  // namespace walrus::cli
