#include "storage/small_files.h"

#include <utility>

#include "base/checksummed_text.h"
#include "storage/layout.h"
#include "storage/promises/promise_table.h"
#include "storage/wal/wal_format.h"

namespace walrus::storage {
namespace {

Status check_content(SmallFileKind kind, std::string_view bytes) {
  if (kind == SmallFileKind::kPromises) WALRUS_TRY(PromiseTable::decode(bytes));
  if (kind == SmallFileKind::kCheckpoint) WALRUS_TRY(wal::decode_checkpoint(bytes));
  if (kind != SmallFileKind::kText || without_checksum(bytes)) return {};
  return fail(ErrorCode::kCorrupt, "its checksum does not match");
}

}  // namespace

Result<std::vector<SmallFile>> list_small_files(io::Disk& disk, const std::string& directory) {
  std::vector<SmallFile> possible{{directory + "/identity"},
                                  {directory + "/passed_time"},
                                  {layout::scrub_time(directory)},
                                  {layout::promises_lost_at(directory)},
                                  {layout::node_promises(directory), SmallFileKind::kPromises}};
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  for (const std::string& name : names) {
    const auto shard = layout::parse_shard(name);
    if (!shard) continue;
    possible.push_back({layout::shard_promises(directory, *shard), SmallFileKind::kPromises});
    possible.push_back({layout::wal_checkpoint(layout::wal_directory(directory, *shard)), SmallFileKind::kCheckpoint});
  }
  std::vector<SmallFile> files;
  for (SmallFile& file : possible) {
    WALRUS_ASSIGN(const bool there, disk.exists(file.path));
    if (there) files.push_back(std::move(file));
  }
  return files;
}

Status check_small_file(io::Disk& disk, const SmallFile& file) {
  const auto bytes = disk.read_file(file.path);
  if (!bytes && bytes.error().code == ErrorCode::kNotFound) return fail(ErrorCode::kCorrupt, file.path + " is gone");
  if (!bytes) return fail(bytes.error());
  const Status content = check_content(file.kind, *bytes);
  return content ? content : fail(ErrorCode::kCorrupt, file.path + ": " + content.error().detail);
}

}  // namespace walrus::storage
