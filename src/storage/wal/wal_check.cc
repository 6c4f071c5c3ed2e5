#include "storage/wal/wal_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "storage/direct_read.h"

namespace walrus::storage {
namespace {

using LiveFile = WalFiles::LiveFile;

bool is_still_live(const WalWriter& wal, const LiveFile& file) {
  return std::ranges::count(wal.written_files(), file.number, &LiveFile::number) > 0;
}

/// Moves `position` past the whole groups in `bytes`, which begin there. Returns the size of the group after them, if
/// `bytes` have only a part of it.
Result<std::size_t> pass_groups(const LiveFile& file, std::string_view bytes, std::uint64_t& position) {
  while (!bytes.empty()) {
    const auto header = wal::peek_group(bytes);
    const bool fits = header && header->file == file.number && header->size() <= file.end - position;
    if (fits && header->size() > bytes.size()) return header->size();
    if (!fits || !wal::group_is_whole(*header, bytes.substr(0, header->size()))) {
      return fail(ErrorCode::kCorrupt, fmt::format("{} at {}: the group is damaged", file.path, position));
    }
    bytes.remove_prefix(header->size());
    position += header->size();
  }
  return 0;
}

io::Flow<Status> check_live_file(io::Loop& loop, io::Disk& disk, const WalWriter& wal, io::DiskQueue& queue,
                                 LiveFile file) {
  if (!is_still_live(wal, file)) co_return Status();
  auto opened = disk.open(file.path, {.direct = true}, &loop);
  if (!opened && opened.error().code == ErrorCode::kNotFound) {
    co_return fail(ErrorCode::kCorrupt, file.path + " is gone");
  }
  if (!opened) co_return fail(opened.error());
  const std::shared_ptr<io::File> handle = *std::move(opened);
  std::size_t needed = 0;
  for (std::uint64_t position = 0; position < file.end;) {
    const std::size_t size = std::min<std::uint64_t>(std::max(needed, limits::kRepairChunkBytes), file.end - position);
    const auto piece = co_await io::completion<Result<SharedBytes>>(
        [&](auto done) { read_direct(queue, io::DiskClass::kScrub, handle, position, size, done); });
    if (!is_still_live(wal, file)) break;  // it may have been reused
    if (!piece) co_return fail(piece.error());
    if (piece->size() < size) {
      co_return fail(ErrorCode::kCorrupt, fmt::format("{} ends before {}", file.path, file.end));
    }
    WALRUS_CO_ASSIGN(needed, pass_groups(file, piece->view(), position));
  }
  co_return Status();
}

}  // namespace

io::Flow<Status> check_live_wal(io::Loop& loop, io::Disk& disk, WalWriter& wal, io::DiskQueue& queue) {
  const std::vector<LiveFile> files = wal.written_files();
  for (const LiveFile& file : files) {
    const Status checked = co_await check_live_file(loop, disk, wal, queue, file);
    if (checked) continue;
    if (!is_fault_of_file(checked.error())) co_return checked;
    wal.replace_files();
    const io::TimePoint deadline = loop.now() + std::chrono::minutes(1);
    while (wal.has_file(files.back().number) && loop.now() < deadline) {
      co_await io::delay(loop, std::chrono::milliseconds(20));
    }
    co_return checked;
  }
  co_return Status();
}

}  // namespace walrus::storage
