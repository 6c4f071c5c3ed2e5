// Any bytes as the configuration file. A file of lines that version 0.1 accepted is accepted, with the same meaning.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/assert.h"
#include "base/text_encoding.h"
#include "settings/config_file.h"
#include "settings/plain_line.h"

namespace {

using Settings = std::map<std::string, std::vector<std::string>>;

/// Nothing when there is any other line, or a name that no setting has.
Settings plain_settings(std::string_view text) {
  Settings settings;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (walrus::settings::is_blank_line(line)) continue;
    auto plain = walrus::settings::parse_plain_line(line);
    if (!plain || plain->name.find_first_of(".+") != std::string::npos) return {};
    if (!settings.emplace(plain->name, std::move(plain->values)).second) return {};
  }
  return settings;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto lines = walrus::settings::parse_config_file(text);
  const auto decoded = walrus::to_utf8(text);
  if (!decoded) return 0;
  const Settings plain = plain_settings(*decoded);
  if (plain.empty()) return 0;
  WALRUS_ASSERT(lines.has_value());
  WALRUS_ASSERT(lines->size() == plain.size());
  for (const walrus::settings::ConfigLine& line : *lines) {
    const auto& said = line.former.empty() ? line.values : line.former;
    WALRUS_ASSERT(said == plain.at(line.name));
  }
  return 0;
}
