// Tells the name of a checkpoint from a mere time, and finds the options of RESTORE. Pure; any thread.
#pragma once

#include <algorithm>
#include <string_view>

#include "protocol/words.h"

namespace walrus::protocol {

/// A time in the very form in which checkpoints are printed.
inline bool is_checkpoint_name(std::string_view typed) {
  constexpr std::string_view kForm = "0000-00-00T00:00:00.000Z";
  return std::ranges::equal(typed, kForm,
                            [](char c, char form) { return form == '0' ? c >= '0' && c <= '9' : c == form; });
}

/// `options` is the payload of a RESTORE: its options, unless all of them are `at=` and `as=`.
inline bool has_restore_option(std::string_view options, std::string_view name) {
  for (auto word = take_word(options); !word.empty(); word = take_word(options)) {
    if (word.substr(0, word.find('=')) == name) return true;
  }
  return false;
}

}  // namespace walrus::protocol
