#include "protocol/topic_name.h"

#include "base/limits.h"
#include "base/unicode.h"

namespace walrus::protocol {
namespace {

/// Control characters (C0, DEL, C1) and everything that Unicode calls White_Space.
bool control_or_blank(char32_t code) {
  if (code <= 0x20 || (code >= 0x7f && code <= 0xa0)) return true;
  return code == 0x1680 || (code >= 0x2000 && code <= 0x200a) || code == 0x2028 || code == 0x2029 || code == 0x202f ||
         code == 0x205f || code == 0x3000;
}

}  // namespace

bool valid_topic_name(std::string_view name) {
  if (name.empty() || name.size() > limits::kMaxTopicNameBytes) return false;
  const auto plain = [](char c) { return c > 0x20 && c < 0x7f; };
  std::string_view rest = name;
  while (!rest.empty()) {
    if (plain(rest.front())) {
      rest.remove_prefix(1);
      continue;
    }
    const auto code = take_code_point(rest);
    if (!code || control_or_blank(*code)) return false;
  }
  return true;
}

}  // namespace walrus::protocol
