// Copies a segment to the bucket up to an offset, and records that in the metadata. Open and sealed segments are
// treated alike: it continues the recorded upload, and writes a new index. A small tail can go into a shared object
// instead; the next upload then has it again, so that none depends on an earlier shared object.
//
// Failure: kConflict when the segment or its upload has changed meanwhile. What was written in vain is deleted here, or
// by the sweep. Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup/format/upload_index.h"
#include "backup/service/context.h"
#include "backup/service/shared_object.h"
#include "io/rate_limit.h"
#include "storage/record_batch.h"

namespace walrus::backup {

/// Adds the batch at `position` of an object to the last block, or begins the next one with it.
void add_to_blocks(std::vector<Block>& blocks, const DataName& object, std::size_t position,
                   const storage::BatchHeader& header, std::string_view batch);

class SegmentUpload {
 public:
  /// At least one batch with the record at this offset, or an error.
  using Read = std::function<void(Offset from, std::size_t max_bytes, storage::BatchesDone)>;

  /// `segment` is from the current view. `index` is the index of its recorded upload, if the caller has it, and saves a
  /// request.
  SegmentUpload(const Context& context, io::RateLimit& limit, PartitionId partition, metadata::SegmentInfo segment,
                Offset end, Read read, SharedBytes index);

  /// The snapshot is stored after the index.
  void add_producers(std::string snapshot);
  /// Nothing if the tail is worth objects of its own. Writes nothing, and run() may follow.
  io::Flow<Result<std::optional<Tail>>> read_tail();
  io::Flow<Status> run();
  /// The index of the upload that run() has recorded.
  const SharedBytes& index() const { return index_; }

 private:
  io::Flow<Result<storage::Batches>> read(Offset from, std::size_t max_bytes);
  enum class SmallObjects : std::uint8_t { kKeep, kMerge };
  io::Flow<Status> resume(SmallObjects small);
  io::Flow<Status> write_records();
  io::Flow<Status> copy();
  Status add(std::string_view batch);
  io::Flow<Status> put(std::uint32_t number, std::string bytes);
  void add_up_blocks();
  io::Flow<Status> record();
  Offset next() const { return blocks_.empty() ? segment_.base : blocks_.back().end; }

  const Context& context_;
  io::RateLimit& limit_;
  const metadata::SegmentInfo segment_;
  const Offset end_;
  const Read read_;
  SharedBytes index_;
  metadata::Upload upload_;
  std::vector<Block> blocks_;
  std::string producers_;
  std::string object_;  // not written yet
  std::uint32_t object_number_ = 1;
};

}  // namespace walrus::backup
