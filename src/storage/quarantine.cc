#include "storage/quarantine.h"

#include <fmt/core.h>

#include <cstdint>

#include "base/log.h"
#include "storage/layout.h"
#include "storage/lengths/length_table.h"

namespace walrus::storage {

Result<std::string> quarantine_segment_file(io::Disk& disk, const std::string& directory, SegmentKey key) {
  const std::string quarantine = layout::quarantine_directory(directory);
  WALRUS_TRY(disk.make_directories(quarantine));
  std::string path;
  for (std::uint64_t number = 1;; ++number) {
    path = fmt::format("{}/topic_{}-segment_{}-copy_{}.log", quarantine, key.partition, key.segment, number);
    WALRUS_ASSIGN(const bool taken, disk.exists(path));
    if (!taken) break;
  }
  WALRUS_TRY(disk.rename(layout::segment_log(directory, key), path));
  if (const Status synced = disk.sync_directory(quarantine); !synced) log::warn("{}", synced.error().message());
  return path;
}

Result<std::string> quarantine_segment(io::Disk& disk, const std::string& directory, SegmentKey key) {
  WALRUS_ASSIGN(LengthTable lengths, read_lengths(disk, layout::node_lengths(directory)));
  if (lengths.erase(key) > 0) WALRUS_TRY(save_lengths(disk, layout::node_lengths(directory), lengths));
  for (const std::string& path : {layout::segment_index(directory, key), layout::segment_suspect(directory, key)}) {
    const Status removed = disk.remove(path);
    if (!removed && removed.error().code != ErrorCode::kNotFound) return fail(removed.error());
  }
  WALRUS_TRY(disk.make_durable_directories(layout::quarantine_directory(directory)));
  WALRUS_ASSIGN(std::string path, quarantine_segment_file(disk, directory, key));
  WALRUS_TRY(disk.sync_directory(layout::topic_directory(directory, key.partition)));
  return path;
}

Result<std::string> quarantine_batches(io::Disk& disk, const std::string& directory, SegmentKey key, Offset from,
                                       const Batches& batches) {
  const std::string quarantine = layout::quarantine_directory(directory);
  WALRUS_TRY(disk.make_durable_directories(quarantine));
  std::string bytes;
  for (const SharedBytes& batch : batches) bytes += batch.view();
  std::string path = fmt::format("{}/topic_{}-segment_{}-from_{}.log", quarantine, key.partition, key.segment, from);
  WALRUS_TRY(disk.replace_file(path, bytes));
  return path;
}

}  // namespace walrus::storage
