#include "server/status_only.h"

#include "base/state_files.h"

namespace walrus::server {

Result<bool> mark_status_only(io::Disk& disk, const std::string& directory, const Identity& identity,
                              const metadata::View* stored) {
  const std::string path = state_path(directory, StateFile::kHttpStatusOnly);
  const auto text = disk.read_file(path);
  if (text) return true;
  if (text.error().code != ErrorCode::kNotFound) return fail(text.error());
  const metadata::NodeInfo* self = stored != nullptr ? stored->find_node(identity.node_id) : nullptr;
  if (self == nullptr || level_has(self->level, metadata::Feature::kHttpApi)) return false;
  WALRUS_TRY(disk.replace_file(path, ""));  // empty, so that it fits on a full disk
  return true;
}

}  // namespace walrus::server
