#include "cli/node_directory.h"

#include <algorithm>
#include <sstream>

namespace walrus::cli {

Result<std::vector<std::string>> node_directories(io::Disk& disk, std::string directory) {
  while (directory.size() > 1 && directory.ends_with('/')) directory.pop_back();
  WALRUS_ASSIGN(const std::vector<std::string> names, disk.list(directory));
  std::vector<std::string> found;
  for (const std::string& name : names) {
    const bool is_node = name.starts_with("node_") && name.find_first_not_of("0123456789", 5) == std::string::npos;
    if (is_node) found.push_back(directory + "/" + name);
    if (name == "topics" || name == "identity" || name.starts_with("shard_")) return std::vector{directory};
  }
  if (found.empty()) {
    return fail(ErrorCode::kNotFound, directory + " is not a data directory of walrusd: it has no node_<id>");
  }
  return found;
}

bool is_running(io::Disk& disk, const std::string& directory) {
  const std::string path = directory + "/lock";
  const auto exists = disk.exists(path);
  if (!exists || !*exists) return false;
  const auto lock = disk.lock(path);
  return !lock && lock.error().code == ErrorCode::kLocked;
}

std::optional<NodeId> owner_of(io::Disk& disk, const std::string& directory) {
  const auto text = disk.read_file(directory + "/identity");
  if (!text) return std::nullopt;
  std::istringstream lines(text->substr(std::min(text->find('\n'), text->size())));
  std::string word;
  std::uint64_t number = 0;
  if (!(lines >> word >> number) || word != "node") return std::nullopt;
  return NodeId(number);
}

}  // namespace walrus::cli
