#include "storage/small_files.h"

#include <utility>

#include "base/checksummed_text.h"
#include "io/stored_file.h"
#include "io/witness_file.h"
#include "storage/layout.h"
#include "storage/lengths/length_table.h"
#include "storage/promises/promise_table.h"
#include "storage/wal/wal_format.h"

namespace walrus::storage {
namespace {

Status check_content(SmallFileKind kind, std::string_view bytes) {
  if (kind == SmallFileKind::kPromises) WALRUS_TRY(PromiseTable::decode(bytes));
  if (kind == SmallFileKind::kCheckpoint) WALRUS_TRY(wal::decode_checkpoint(bytes));
  if (kind == SmallFileKind::kLengths) WALRUS_TRY(decode_lengths(bytes));
  if (kind != SmallFileKind::kText || without_checksum(bytes)) return {};
  return fail(ErrorCode::kCorrupt, "its checksum does not match");
}

}  // namespace

Result<std::vector<SmallFile>> list_small_files(io::Disk& disk, const std::string& directory) {
  std::vector<SmallFile> possible{{layout::identity(directory)},
                                  {layout::identity_copy(directory)},
                                  {directory + "/passed_time"},
                                  {layout::scrub_time(directory)},
                                  {layout::promises_lost_at(directory)},
                                  {layout::node_lengths(directory), SmallFileKind::kLengths},
                                  {layout::node_promises(directory), SmallFileKind::kPromises}};
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  for (const std::string& name : names) {
    const auto shard = layout::parse_shard(name);
    if (!shard) continue;
    possible.push_back({layout::shard_lengths(directory, *shard), SmallFileKind::kLengths});
    possible.push_back({layout::shard_witness(directory, *shard), SmallFileKind::kWitness});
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
  const auto bytes = io::read_stored_file(disk, file.path);
  if (!bytes && bytes.error().code == ErrorCode::kNotFound) return fail(ErrorCode::kCorrupt, file.path + " is gone");
  if (!bytes) return fail(bytes.error());
  if (file.kind == SmallFileKind::kWitness) WALRUS_TRY(io::WitnessFile(disk, file.path).read());
  const Status content = check_content(file.kind, *bytes);
  return content ? content : fail(ErrorCode::kCorrupt, file.path + ": " + content.error().detail);
}

Result<std::string> mend_identity(io::Disk& disk, const std::string& directory) {
  std::string whole = layout::identity(directory);
  std::string other = layout::identity_copy(directory);
  if (!check_small_file(disk, {whole})) std::swap(whole, other);
  const Status of_other = check_small_file(disk, {other});
  if (of_other || of_other.error().code != ErrorCode::kCorrupt || !check_small_file(disk, {whole})) return {};
  WALRUS_ASSIGN(const std::string text, disk.read_file(whole));
  WALRUS_TRY(disk.make_durable_directories(layout::witness_directory(directory)));
  WALRUS_TRY(disk.replace_file(other, text));
  return of_other.error().detail;
}

Status mend_text_files(io::Disk& disk, const std::string& directory) {
  WALRUS_TRY(mend_identity(disk, directory));
  WALRUS_ASSIGN(const auto files, list_small_files(disk, directory));
  for (const SmallFile& file : files) {
    if (file.kind != SmallFileKind::kText || file.path.ends_with("/identity")) continue;
    const Status checked = check_small_file(disk, file);
    if (!checked && checked.error().code == ErrorCode::kCorrupt) WALRUS_TRY(disk.remove(file.path));
  }
  return {};
}

}  // namespace walrus::storage
