// For `walrus-cli bucket check`: reads the uploads of checkpoints, many requests at a time and nothing twice.
//
// Failure: damage is a fault in the list. Only a bucket that cannot be read gives an error.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "backup/format/upload_index.h"

namespace walrus::backup {

/// A check reports such an error, and goes on. kIo is a file that cannot be read, in a bucket that is a directory.
inline bool is_fault_of_object(const Error& error) { return is_damage(error) || error.code == ErrorCode::kIo; }

class UploadCheck {
 public:
  /// All keys of uploads in the bucket. A key's value is true once a checkpoint needs that object.
  using Objects = std::map<std::string, bool>;

  UploadCheck(object_store::Bucket& bucket, Objects& objects, bool reads_records)
      : bucket_(bucket), objects_(objects), reads_records_(reads_records) {}

  /// Adds a fault for each segment of the state whose upload is damaged.
  io::Flow<Status> check(const metadata::Snapshot& state, std::vector<std::string>& faults);
  /// Counts only the bytes of records.
  std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  using Place = std::pair<std::string, std::uint64_t>;  // an extent's key and position
  struct Segment {
    const metadata::Snapshot::Topic* partition;
    const metadata::Snapshot::Segment* segment;
    Status outcome = {};
  };
  struct DueBlock {
    Segment* of;
    Block before;
    Block block;
  };

  Status earlier_outcome(const Extent& extent) const;
  io::Flow<Status> check_indexes(std::span<Segment> segments);
  io::Flow<Status> check_producers(std::span<Segment> segments);
  io::Flow<Status> check_blocks();
  Status note_needs(const metadata::Upload& upload, const UploadIndex& index);
  io::Flow<std::vector<Result<SharedBytes>>> read(std::vector<Extent> extents);

  object_store::Bucket& bucket_;
  Objects& objects_;
  const bool reads_records_;
  std::set<Place> checked_;
  std::map<Place, Error> damaged_;  // blocks, and the indexes of uploads with any damage
  std::vector<DueBlock> due_;
  std::map<std::string, SharedBytes> shared_;  // the shared objects that were last read, each as a whole
  std::uint64_t bytes_read_ = 0;
};

}  // namespace walrus::backup
