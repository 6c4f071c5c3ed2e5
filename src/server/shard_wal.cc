#include "server/shard_wal.h"

#include <fmt/core.h>

#include <filesystem>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/limits.h"
#include "base/log.h"
#include "storage/layout.h"
#include "storage/wal_start.h"

namespace walrus::server {
namespace {

namespace fs = std::filesystem;

Status status_of(const std::error_code& error, const std::string& path) {
  if (!error) return {};
  return fail(ErrorCode::kIo, fmt::format("{}: {}", path, error.message()));
}

/// What is at `path` itself, also if it is a link.
Result<fs::file_type> type_of(const std::string& path) {
  std::error_code error;
  const fs::file_type type = fs::symlink_status(path, error).type();
  if (type != fs::file_type::not_found) WALRUS_TRY(status_of(error, path));
  return type;
}

/// Of a link, removes only the link.
Status remove_all(const std::string& path) {
  std::error_code error;
  fs::remove_all(path, error);
  return status_of(error, path);
}

Status copy_file(io::Disk& disk, const std::string& from, const std::string& to) {
  WALRUS_ASSIGN(const auto source, disk.open(from, {}, nullptr));
  WALRUS_ASSIGN(const auto copy, disk.open(to, {.mode = io::OpenOptions::Mode::kCreateNew}, nullptr));
  std::string piece(limits::kMiB, '\0');
  for (std::uint64_t position = 0;; position += piece.size()) {
    WALRUS_ASSIGN(const std::size_t read, source->read(position, piece.data(), piece.size()));
    WALRUS_TRY(copy->write(position, std::string_view(piece).substr(0, read)));
    if (read < piece.size()) return copy->sync();
  }
}

/// The start id belongs to the place of a log, and is no part of it.
Result<std::vector<std::string>> list_log(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(auto names, disk.list(directory));
  std::erase(names, storage::kStartIdName);
  return names;
}

/// Replaces what is at `to`. Durable when it returns.
Status copy_directory(io::Disk& disk, const std::string& from, const std::string& to) {
  WALRUS_TRY(remove_all(to));
  WALRUS_TRY(disk.make_durable_directories(to));
  WALRUS_ASSIGN(const auto names, list_log(disk, from));
  for (const std::string& name : names) {
    const std::string source = fmt::format("{}/{}", from, name);
    const std::string copy = fmt::format("{}/{}", to, name);
    WALRUS_ASSIGN(const fs::file_type type, type_of(source));
    WALRUS_TRY(type == fs::file_type::directory ? copy_directory(disk, source, copy) : copy_file(disk, source, copy));
  }
  return disk.sync_directory(to);
}

/// A part of a copy would keep a volume full that was too small for it.
Status copy_or_leave_nothing(io::Disk& disk, const std::string& from, const std::string& to) {
  Status copied = copy_directory(disk, from, to);
  if (!copied) (void)remove_all(to);
  return copied;
}

void warn_of_former_log(const std::string& former, const std::string& now) {
  log::warn(
      "the write-ahead log is in {} now. If this data directory is a copy, its original needs {}; otherwise you can "
      "delete that",
      now, former);
}

}  // namespace

ShardWal::ShardWal(io::Disk& disk, const std::string& node, std::uint64_t shard)
    : disk_(disk),
      directory_(storage::layout::shard_directory(node, shard)),
      path_(storage::layout::wal_directory(node, shard)) {}

std::string ShardWal::target() const {
  std::error_code is_no_link;
  const fs::path target = fs::read_symlink(path_, is_no_link);
  return is_no_link ? std::string() : (directory_ / target).string();
}

bool ShardWal::is_at(const std::string& directory) const {
  std::error_code missing;
  return fs::equivalent(path_, directory, missing);
}

Result<bool> ShardWal::equals(const std::string& directory) const {
  WALRUS_ASSIGN(const auto names, list_log(disk_, path_));
  if (list_log(disk_, directory) != names) return false;
  for (const std::string& name : names) {
    const std::string own = fmt::format("{}/{}", path_, name);
    WALRUS_ASSIGN(const fs::file_type type, type_of(own));
    if (type == fs::file_type::directory) continue;  // the quarantine
    WALRUS_ASSIGN(const std::string content, disk_.read_file(own));
    if (disk_.read_file(fmt::format("{}/{}", directory, name)) != content) return false;
  }
  return true;
}

Status ShardWal::finish_replacement() {
  WALRUS_ASSIGN(const fs::file_type own, type_of(path_));
  WALRUS_ASSIGN(const fs::file_type old, type_of(old_));
  WALRUS_ASSIGN(const fs::file_type next, type_of(new_));
  if (old == fs::file_type::not_found && next == fs::file_type::not_found) return {};
  if (own == fs::file_type::not_found && old != fs::file_type::not_found) {
    WALRUS_TRY(disk_.rename(next != fs::file_type::not_found ? new_ : old_, path_));
  }
  WALRUS_TRY(disk_.sync_directory(directory_));
  WALRUS_TRY(remove_all(new_));
  WALRUS_TRY(remove_all(old_));
  return disk_.sync_directory(directory_);
}

Status ShardWal::move_to(const std::string& directory) {
  const std::string former = target();
  const std::string unfinished = directory + ".new";
  WALRUS_TRY(copy_or_leave_nothing(disk_, path_, unfinished));
  WALRUS_TRY(disk_.rename(unfinished, directory));
  WALRUS_TRY(link_to(directory));
  if (former.empty()) {
    log::info("the write-ahead log {} was moved to {}", path_, directory);
  } else {
    warn_of_former_log(former, directory);
  }
  return {};
}

Status ShardWal::link_to(const std::string& directory) {
  WALRUS_TRY(disk_.make_durable_directories(directory));  // also syncs the parent of one that exists
  WALRUS_TRY(disk_.make_durable_directories(directory_));
  std::error_code error;
  fs::create_directory_symlink(directory, new_, error);
  WALRUS_TRY(status_of(error, new_));
  return replace();
}

Status ShardWal::move_back() {
  const std::string former = target();
  WALRUS_TRY(copy_or_leave_nothing(disk_, path_, new_));
  WALRUS_TRY(replace());
  warn_of_former_log(former, path_);
  return {};
}

Status ShardWal::replace() {
  WALRUS_ASSIGN(const fs::file_type own, type_of(path_));
  WALRUS_TRY(disk_.sync_directory(directory_));
  if (own != fs::file_type::not_found) WALRUS_TRY(disk_.rename(path_, old_));
  WALRUS_TRY(disk_.sync_directory(directory_));
  WALRUS_TRY(disk_.rename(new_, path_));
  WALRUS_TRY(disk_.sync_directory(directory_));
  return finish_replacement();
}

}  // namespace walrus::server
