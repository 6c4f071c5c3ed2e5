// One read of a segment file: finds the batch that holds an offset, and collects batches from there on, without
// blocking the loop. The batches are slices of the pieces that were read. Each is checked before it is returned.
//
// Damage fails only the reads that begin with a damaged batch. After an I/O error the read goes on in small pieces, up
// to the bad sector. If damage lies between the entry of the index and the wanted batch, a survey finds that batch
// (damage_surveys.h). So it does past the damage at which open() has ended the segment.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "storage/segment/segment_file.h"

namespace walrus::storage {

class SegmentRead : public std::enable_shared_from_this<SegmentRead> {
 public:
  SegmentRead(std::shared_ptr<SegmentFile> segment, io::DiskClass disk_class, Offset from, Offset limit,
              std::size_t max_bytes, BatchesDone done);
  void start();
  /// For ReadPurpose::uncached.
  void start_uncached();

 private:
  void open_and_read();
  void read_piece(std::size_t size);
  void reserve_piece(std::size_t size);
  void queue_piece(std::size_t size);
  void on_short_file();
  void on_piece(const Result<SharedBytes>& read, std::size_t wanted);
  void take_batches(const SharedBytes& piece);
  void on_fault(Error error);
  void ask_survey(Error cause);
  enum class Step { kNext, kDone, kNeedMore };
  Result<Step> take_batch(const SharedBytes& piece, std::size_t at);
  std::unexpected<Error> damaged(const std::string& what) const;
  void finish(Status status);
  void report(Status status);
  void read_ahead();

  const std::shared_ptr<SegmentFile> segment_;
  const io::DiskClass class_;
  const Offset from_;
  const Offset limit_;
  const std::size_t max_bytes_;
  BatchesDone done_;

  bool uncached_ = false;
  FileCache::FilePtr file_;
  OffsetPosition location_;    // of the next batch
  bool sequential_ = false;    // the read begins at a known batch, probably where another one has ended
  std::uint64_t written_ = 0;  // end of the file's batches when the read started
  std::uint64_t end_ = 0;      // end of those that it may read
  std::size_t needed_ = 0;     // size of a batch that the last piece had only a part of
  std::size_t collected_ = 0;  // bytes in batches_
  Batches batches_;

  bool by_sectors_ = false;       // after an I/O error, a piece ends with the last sector that is needed
  int surveys_ = 0;               // how many were asked
  std::optional<IntactRun> run_;  // the one that has `from_`, by the last survey
};

}  // namespace walrus::storage
