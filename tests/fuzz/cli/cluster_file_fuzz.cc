// Any bytes are either refused with a message, or a file for `apply` that `dump` can write, and that then reads the
// same from TOML and from JSON.
#include <algorithm>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "cli/api.h"
#include "cli/apply/cluster_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const auto file = cli::parse_cluster_file({reinterpret_cast<const char*>(data), size});
  if (!file) {
    WALRUS_ASSERT(!file.error().detail.empty());
    return 0;
  }
  WALRUS_ASSERT(std::ranges::none_of(file->topics, [](const auto& topic) { return topic.name.contains(' '); }));
  const auto from_toml = cli::parse_cluster_file(cli::cluster_file_toml(*file));
  const auto from_json = cli::parse_cluster_file(cli::json_line(cli::cluster_file_json(*file)));
  WALRUS_ASSERT(from_toml.has_value() == from_json.has_value());
  if (!from_toml) return 0;
  WALRUS_ASSERT(from_toml->topics.size() == file->topics.size() && from_toml->quotas.size() == file->quotas.size());
  WALRUS_ASSERT(cli::cluster_file_toml(*from_toml) == cli::cluster_file_toml(*from_json));
  return 0;
}
