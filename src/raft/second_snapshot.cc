#include "raft/second_snapshot.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>

#include "base/limits.h"
#include "base/log.h"

namespace walrus::raft {
namespace {

constexpr std::size_t kCopyStepBytes = 4 * limits::kMiB;
constexpr auto kCopyStepPause = std::chrono::milliseconds(5);

/// The index in the header of the copy; 0 without a copy.
std::uint64_t index_of_second_snapshot(io::Disk& disk, const std::string& directory) {
  std::array<char, 16> head{};
  const auto file = disk.open(second_snapshot_path(directory), {}, nullptr);
  if (!file || (*file)->read(0, head.data(), head.size()).value_or(0) < head.size()) return 0;
  return load_little<std::uint64_t>(head.data() + 8);
}

io::Flow<Status> copy_in_steps(io::Loop& loop, io::Disk& disk, std::string from_path, std::string to_path) {
  WALRUS_CO_ASSIGN(const auto from, disk.open(from_path, {}, nullptr));
  WALRUS_CO_ASSIGN(const std::uint64_t size, from->size());
  if (disk.free_bytes(from_path).value_or(UINT64_MAX) < size + limits::kLastReserveBytes) {
    co_return fail(ErrorCode::kDiskFull, to_path);
  }
  WALRUS_CO_ASSIGN(const std::shared_ptr<io::File> to,
                   disk.open(to_path, {.mode = io::OpenOptions::Mode::kCreate}, &loop));
  WALRUS_CO_TRY(to->truncate(0));
  std::string piece;
  for (std::uint64_t at = 0;; at += kCopyStepBytes) {
    piece.resize(std::min<std::uint64_t>(size - at, kCopyStepBytes));
    WALRUS_CO_TRY(from->read(at, piece.data(), piece.size()));  // a short read fails the copy's checksum
    WALRUS_CO_TRY(to->write(at, piece));
    WALRUS_CO_TRY(co_await io::completion<Status>(
        [&](auto done) { to->async_sync([to, done](Status synced) { done(std::move(synced)); }); }));
    if (at + piece.size() == size) co_return Status();
    co_await io::delay(loop, kCopyStepPause);
  }
}

}  // namespace

std::string second_snapshot_path(const std::string& directory) { return directory + "/second-snapshot"; }

std::optional<Snapshot> read_second_snapshot(io::Disk& disk, const std::string& directory,
                                             const Result<std::optional<Snapshot>>& first) {
  if (!first && first.error().code != ErrorCode::kCorrupt) return std::nullopt;
  const std::uint64_t index = index_of_second_snapshot(disk, directory);
  const std::uint64_t newest = newest_snapshot_index(disk, directory).value_or(UINT64_MAX);
  if (index == 0 || index < newest || (index == newest && first)) return std::nullopt;
  auto snapshot = decode_snapshot(disk.read_file(second_snapshot_path(directory)).value_or(""));
  return snapshot ? std::optional(*std::move(snapshot)) : std::nullopt;
}

Status promote_second_snapshot(io::Disk& disk, const std::string& directory, std::uint64_t index) {
  WALRUS_TRY(disk.rename(second_snapshot_path(directory), snapshot_path(directory, index)));
  return disk.sync_directory(directory);
}

Status remove_second_snapshot(io::Disk& disk, const std::string& directory) {
  for (const std::string& path : {second_snapshot_path(directory), second_snapshot_path(directory) + ".new"}) {
    if (disk.exists(path).value_or(true)) WALRUS_TRY(disk.remove(path));
  }
  return {};
}

io::Flow<> write_second_snapshot(io::Loop& loop, io::Disk& disk, std::string directory, std::uint64_t index) {
  if (index_of_second_snapshot(disk, directory) == index) co_return;
  const std::string path = second_snapshot_path(directory);
  Status copied = remove_second_snapshot(disk, directory);
  if (copied) copied = co_await copy_in_steps(loop, disk, snapshot_path(directory, index), path + ".new");
  if (copied) copied = disk.rename(path + ".new", path);
  if (copied) {
    copied = co_await io::completion<Status>([&](auto done) { disk.async_sync_directory(directory, loop, done); });
  }
  if (copied) co_return;
  (void)remove_second_snapshot(disk, directory);
  log::warn("raft: the snapshot has no second copy until the next one or a restart: {}", copied.error().message());
}

}  // namespace walrus::raft
