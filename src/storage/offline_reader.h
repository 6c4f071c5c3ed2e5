// Reads the batches of a directory as the next start would see them, and changes nothing. That includes batches that
// are only in the write-ahead logs so far; the reader keeps these in memory, as the node did.
//
// Damage does not end a read: it continues with the next whole batch. REQUIRES: no process has the directory open.
// Blocking; any one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/file.h"
#include "storage/inspect.h"
#include "storage/segment.h"

namespace walrus::storage {

class OfflineReader {
 public:
  /// `disk` outlives the reader.
  static Result<OfflineReader> open(io::Disk& disk, const std::string& directory);
  /// Reads only one partition, which spares the time and the memory for the batches of the others.
  static Result<OfflineReader> open_partition(io::Disk& disk, const std::string& directory, PartitionId partition);

  /// By partition and segment.
  std::vector<SegmentKey> segments() const;
  /// After open_partition(): the segments of the other partitions that have a file, or batches in a WAL.
  std::vector<SegmentKey> other_segments() const { return {others_.begin(), others_.end()}; }
  /// Visits the segment's batches in order, their CRCs checked. An error from `visit` ends the read.
  using Visit = std::function<Status(const SharedBytes& batch)>;
  Status read(SegmentKey key, const Visit& visit);
  /// As read(), for a single file of batches, such as one in quarantine/. Returns a sentence for each damaged part.
  static Result<std::vector<std::string>> read_loose_file(io::Disk& disk, const std::string& path, const Visit& visit);
  /// What was found damaged so far; a sentence for each.
  const std::vector<std::string>& damage() const { return damage_; }

 private:
  struct Parts {
    std::uint64_t file_size = 0;
    std::uint64_t file_bytes = 0;                 ///< valid bytes of the segment file
    Offset file_end;                              ///< batches from here on come from the WAL
    std::map<std::uint64_t, SharedBytes> logged;  ///< by their position in the file
  };

  OfflineReader(io::Disk& disk, std::string directory) : disk_(disk), directory_(std::move(directory)) {}
  void add_file(const SegmentInspection& segment);
  Status read_wal(std::uint64_t shard);
  Status read_file(const std::string& path, std::uint64_t size, const Visit& visit);

  io::Disk& disk_;
  std::string directory_;
  std::optional<PartitionId> only_;
  std::map<SegmentKey, Parts> segments_;
  std::set<SegmentKey> others_;
  std::vector<std::string> damage_;
};

}  // namespace walrus::storage
