// What a bad disk does to one file.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "io/random.h"
#include "io/sim/sim_disk.h"

namespace walrus::sim {

enum class FileFault : std::uint8_t { kFlip, kZero, kTruncate, kDelete, kOlderCopy, kBadSector };
inline constexpr auto kFileFaultNames =
    std::to_array<std::string_view>({"flip", "zero", "truncate", "delete", "older copy", "bad sector"});

/// A flip, zeros, a cut or a bad sector at this position, or the deletion of the file. In place, and durable when it
/// returns, unless another fault makes the sync fail. The damage is done then, too, so that is no error.
inline Status damage_at(io::SimDisk& disk, const std::string& path, FileFault fault, std::uint64_t at) {
  constexpr std::uint64_t kBlock = 4'096;
  if (fault == FileFault::kDelete) {
    WALRUS_TRY(disk.remove(path));
    (void)disk.sync_directory(path.substr(0, path.rfind('/')));
    return {};
  }
  WALRUS_ASSIGN(const auto file, disk.open(path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, file->size());
  const std::uint64_t block = at / kBlock * kBlock;
  if (fault == FileFault::kFlip) disk.flip_bits(path, at, 0x10);
  if (fault == FileFault::kBadSector) disk.add_bad_sector(path, at);
  if (fault == FileFault::kZero) WALRUS_TRY(file->write(block, std::string(std::min(kBlock, size - block), '\0')));
  if (fault == FileFault::kTruncate) WALRUS_TRY(file->truncate(at % 2 == 0 ? at : block));
  (void)file->sync();
  return {};
}

/// Damages a random place in the part of the file that is in use. `older` is the content for kOlderCopy.
inline Status damage_file(io::SimDisk& disk, const std::string& path, FileFault fault, io::Random& random,
                          const std::string& older) {
  if (fault == FileFault::kOlderCopy) return disk.replace_file(path, older);
  WALRUS_ASSIGN(const std::string bytes, disk.read_file(path));
  const std::size_t used = bytes.find_last_not_of('\0') + 1;
  if (used == 0) return fail(ErrorCode::kNotFound, path + " is empty");
  return damage_at(disk, path, fault, bytes.find_first_not_of('\0', random.below(used)));
}

/// Any fault that damage_at() knows.
inline FileFault draw_file_fault(io::Random& random) {
  constexpr std::array kFaults = {FileFault::kFlip, FileFault::kZero, FileFault::kTruncate, FileFault::kDelete,
                                  FileFault::kBadSector};
  return kFaults.at(random.below(kFaults.size()));
}

/// These two damage one file of a node, which `choice` picks, and return its path; empty if there is none of that kind.
/// The first spares the witnesses, and the newest bytes of a log, whose loss no program could notice.
std::string damage_some_file(io::SimDisk& disk, std::uint64_t choice, bool also_raft_log);
/// Damages a witness: a file that only says how far other files must reach.
std::string damage_some_witness(io::SimDisk& disk, std::uint64_t choice);

}  // namespace walrus::sim
