#include "raft/snapshot.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "io/stored_file.h"

namespace walrus::raft {
namespace {

constexpr std::string_view kSnapshotMagic = "WALSNAP1";
constexpr std::string_view kSnapshotPrefix = "snapshot-";
constexpr std::string_view kUnfinishedSnapshot = ".new";
constexpr std::size_t kHeaderBytes = 8 + 4 * 8 + 4;  // magic, three positions and the data's size, the members' size
constexpr std::size_t kTrailerBytes = 4;

std::string name_of(std::uint64_t index) { return fmt::format("{}{:016x}", kSnapshotPrefix, index); }

/// Names of the finished snapshots, oldest first.
Result<std::vector<std::string>> names_in(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(auto names, disk.list(directory));
  std::erase_if(names, [](const std::string& name) {
    return !name.starts_with(kSnapshotPrefix) || name.ends_with(kUnfinishedSnapshot);
  });
  return names;
}

Status remove_others(io::Disk& disk, const std::string& directory, const std::string& kept) {
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  for (const std::string& name : names) {
    if (name.starts_with(kSnapshotPrefix) && name != kept) WALRUS_TRY(disk.remove(directory + "/" + name));
  }
  return {};
}

/// The snapshot without its data, which is `data` of the file. REQUIRES: the file has a header and a trailer.
Result<Snapshot> decode_head(std::string_view file, std::uint32_t crc, std::string_view& data) {
  const std::size_t checked = file.size() - kTrailerBytes;
  if (crc != load_little<std::uint32_t>(file.data() + checked)) {
    return fail(ErrorCode::kCorrupt, fmt::format("the checksum at {} does not match", checked));
  }
  const auto data_size = load_little<std::uint64_t>(file.data() + 32);
  const auto members_size = load_little<std::uint32_t>(file.data() + 40);
  const std::size_t body = checked - kHeaderBytes;
  if (members_size > body || data_size != body - members_size) {
    return fail(ErrorCode::kCorrupt, "the sizes at 32 are not those of the file");
  }
  Snapshot snapshot{.index = load_little<std::uint64_t>(file.data() + 8),
                    .term = load_little<std::uint64_t>(file.data() + 16),
                    .members_index = load_little<std::uint64_t>(file.data() + 24)};
  if (snapshot.index == 0 || snapshot.term == 0 || snapshot.members_index > snapshot.index) {
    return fail(ErrorCode::kCorrupt, "the index or the term at 8 is not possible");
  }
  WALRUS_ASSIGN(snapshot.members, decode_members(file.substr(kHeaderBytes, members_size)));
  data = file.substr(kHeaderBytes + members_size, data_size);
  return snapshot;
}

Status expect_snapshot_file(std::string_view file) {
  if (file.size() >= kHeaderBytes + kTrailerBytes && file.starts_with(kSnapshotMagic)) return {};
  return fail(ErrorCode::kCorrupt, "not a snapshot file");
}

}  // namespace

std::string encode_snapshot_head(const Snapshot& snapshot, std::uint64_t data_bytes) {
  const std::string members = encode_members(snapshot.members);
  std::string head(kSnapshotMagic);
  append_little(head, snapshot.index);
  append_little(head, snapshot.term);
  append_little(head, snapshot.members_index);
  append_little(head, data_bytes);
  append_little(head, static_cast<std::uint32_t>(members.size()));
  return head + members;
}

std::string encode_snapshot(const Snapshot& snapshot) {
  std::string file = encode_snapshot_head(snapshot, snapshot.data.size());
  file.reserve(file.size() + snapshot.data.size() + kTrailerBytes);
  file.append(snapshot.data);
  append_little(file, crc32c(file));
  return file;
}

Result<Snapshot> decode_snapshot(std::string_view file) {
  WALRUS_TRY(expect_snapshot_file(file));
  std::string_view data;
  WALRUS_ASSIGN(Snapshot snapshot, decode_head(file, crc32c(file.substr(0, file.size() - kTrailerBytes)), data));
  snapshot.data = data;
  return snapshot;
}

io::Flow<Result<StoredSnapshot>> read_snapshot_in_steps(io::Loop& loop, io::Disk& disk, std::string directory,
                                                        std::uint64_t index) {
  constexpr std::size_t kReadBytes = 4 * limits::kMiB;
  const std::string path = snapshot_path(directory, index);
  WALRUS_CO_ASSIGN(const auto file, disk.open(path, {}, nullptr));  // it stays readable if a newer one replaces it
  WALRUS_CO_ASSIGN(const std::uint64_t size, file->size());
  std::string bytes;
  bytes.reserve(size);
  std::uint32_t crc = 0;
  for (std::size_t at = 0; at < size; at = bytes.size()) {
    if (at > 0) co_await io::delay(loop, std::chrono::milliseconds(1));
    bytes.resize(std::min(size, at + kReadBytes));
    WALRUS_CO_TRY(file->read(at, bytes.data() + at, bytes.size() - at));  // a short read fails the checksum
    crc = crc32c(std::string_view(bytes).substr(at, std::max(at + kTrailerBytes, size) - kTrailerBytes - at), crc);
  }
  const SharedBytes whole(std::move(bytes));
  std::string_view data;
  const Status framed = expect_snapshot_file(whole.view());
  auto head = framed ? decode_head(whole.view(), crc, data) : fail(framed.error());
  if (!head) co_return fail(head.error().code, path + ": " + head.error().detail);
  co_return StoredSnapshot{*std::move(head), whole.slice(size - kTrailerBytes - data.size(), data.size())};
}

Result<std::uint64_t> newest_snapshot_index(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(const auto names, names_in(disk, directory));
  std::uint64_t index = 0;
  if (names.empty()) return index;
  const std::string& name = names.back();
  std::from_chars(name.data() + kSnapshotPrefix.size(), name.data() + name.size(), index, 16);
  if (name == name_of(index)) return index;
  return fail(ErrorCode::kCorrupt, fmt::format("{}/{}: a start would take this file for a snapshot", directory, name));
}

std::string snapshot_path(const std::string& directory, std::uint64_t index) {
  return directory + "/" + name_of(index);
}

void SnapshotCheck::add(std::string_view piece) {
  size_ += piece.size();
  last_.append(piece);
  const std::size_t checked = last_.size() - std::min(last_.size(), kTrailerBytes);
  crc_ = crc32c(std::string_view(last_).substr(0, checked), crc_);
  last_.erase(0, checked);
}

Status SnapshotCheck::finish(const std::string& path) const {
  if (size_ < kHeaderBytes + kTrailerBytes) return fail(ErrorCode::kCorrupt, path + ": not a snapshot file");
  if (crc_ == load_little<std::uint32_t>(last_.data())) return {};
  return fail(ErrorCode::kCorrupt, fmt::format("{}: the checksum at {} does not match", path, size_ - kTrailerBytes));
}

std::string unfinished_snapshot_path(const std::string& directory, std::uint64_t index) {
  return snapshot_path(directory, index) + std::string(kUnfinishedSnapshot);
}

Status finish_snapshot(io::Disk& disk, const std::string& directory, std::uint64_t index) {
  WALRUS_TRY(disk.rename(unfinished_snapshot_path(directory, index), directory + "/" + name_of(index)));
  WALRUS_TRY(disk.sync_directory(directory));
  return remove_others(disk, directory, name_of(index));
}

Result<std::optional<Snapshot>> read_snapshot(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(const auto names, names_in(disk, directory));
  if (names.empty()) return std::nullopt;
  const std::string path = directory + "/" + names.back();
  WALRUS_ASSIGN(const std::string file, io::read_stored_file(disk, path));
  auto snapshot = decode_snapshot(file);
  if (!snapshot) return fail(snapshot.error().code, path + ": " + snapshot.error().detail);
  if (name_of(snapshot->index) != names.back()) {
    return fail(ErrorCode::kCorrupt, path + ": the file's name has another index than its content");
  }
  return std::move(*snapshot);
}

Result<std::optional<Snapshot>> load_snapshot(io::Disk& disk, const std::string& directory) {
  auto snapshot = read_snapshot(disk, directory);
  if (snapshot && *snapshot) WALRUS_TRY(remove_others(disk, directory, name_of((*snapshot)->index)));
  return snapshot;
}

Status save_snapshot(io::Disk& disk, const std::string& directory, const Snapshot& snapshot) {
  const std::string name = name_of(snapshot.index);
  WALRUS_TRY(disk.replace_file(directory + "/" + name, encode_snapshot(snapshot)));
  return remove_others(disk, directory, name);
}

}  // namespace walrus::raft
