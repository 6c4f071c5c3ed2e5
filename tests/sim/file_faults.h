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

/// Somewhere in the part of the file that is in use; durable when it returns. `older`: for kOlderCopy.
inline Status damage_file(io::SimDisk& disk, const std::string& path, FileFault fault, io::Random& random,
                          const std::string& older) {
  constexpr std::size_t kBlock = 4'096;
  if (fault == FileFault::kOlderCopy) return disk.replace_file(path, older);
  if (fault == FileFault::kBadSector) {
    disk.fail_nth(io::SimDisk::Operation::kRead, 1, path, 2);  // a read, and the one that repeats it
    return {};
  }
  if (fault == FileFault::kDelete) {
    WALRUS_TRY(disk.remove(path));
    return disk.sync_directory(path.substr(0, path.rfind('/')));
  }
  WALRUS_ASSIGN(std::string bytes, disk.read_file(path));
  const std::size_t used = bytes.find_last_not_of('\0') + 1;
  if (used == 0) return fail(ErrorCode::kNotFound, path + " is empty");
  const std::size_t at = bytes.find_first_not_of('\0', random.below(used));
  const std::size_t block = at / kBlock * kBlock;
  if (fault == FileFault::kFlip) bytes[at] = static_cast<char>(bytes[at] ^ 0x10);
  if (fault == FileFault::kZero) std::fill_n(bytes.data() + block, std::min(kBlock, bytes.size() - block), '\0');
  if (fault == FileFault::kTruncate) bytes.resize(random.chance(0.5) ? at : block);
  return disk.replace_file(path, bytes);
}

}  // namespace walrus::sim
