#include "server/temporary_directory.h"

#include <fmt/core.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "base/log.h"

namespace walrus::server {

Result<std::string> TemporaryDirectory::create() {
  const char* const variable = std::getenv("TMPDIR");
  const std::string parent = variable != nullptr && *variable != '\0' ? variable : "/tmp";
  std::string path = parent + "/walrus-dev-XXXXXX";
  if (::mkdtemp(path.data()) == nullptr) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("cannot create a directory in {}: {}; set TMPDIR or --data-dir", parent,
                            std::generic_category().message(errno)));
  }
  path_ = path;
  return path;
}

TemporaryDirectory::~TemporaryDirectory() {
  if (path_.empty()) return;
  std::error_code error;
  std::filesystem::remove_all(path_, error);
  if (error) log::warn("cannot remove {}: {}", path_, error.message());
}

}  // namespace walrus::server
