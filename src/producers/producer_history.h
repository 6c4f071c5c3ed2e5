// Fills the ProducerTable of a partition's new leader from the partition. It reads the last sealed segments, and the
// records that this node had appended to the open one before a restart (docs/internals/adr/0006-producers.md).
//
// Happy path: read() goes through this window from front to back, reads batch headers only, and passes the table to
// `done`. The window begins with a whole segment, whose epoch is the table's horizon: a producer that wrote before it
// got its producer epoch before it. The window reaches back to the first segment with an unfinished transaction.
//
// Failure: the error of the failed read (kUnavailable if no holder responds); read() may then be called again. A lost
// segment, or one whose replicas are all damaged, ends the window. Loop thread only. Its callbacks keep it alive.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "producers/producer_table.h"
#include "sealed/sealed_reader.h"

namespace walrus::producers {

class ProducerHistory : public std::enable_shared_from_this<ProducerHistory> {
 public:
  using Done = std::move_only_function<void(Result<ProducerTable>)>;
  /// Batches of the open segment from an offset on; see storage::Segment::read.
  using ReadOpen = std::function<void(Offset from, storage::BatchesDone done)>;

  /// `loop`, `reader` and `metadata` outlive the object. `read_open` reads the open segment of `partition`, up to
  /// `open_end`.
  ProducerHistory(io::Loop& loop, sealed::SealedReader& reader, metadata::MetadataClient& metadata,
                  metadata::PartitionPtr partition, Offset open_end, ReadOpen read_open);

  /// `known` is the table at the end of the last sealed segment. With it only the open segment is read.
  void read(Done done, std::optional<ProducerTable> known = {});

 private:
  void read_on();
  void read_next();
  void on_batches(Result<storage::Batches> batches);
  Status skip_damaged(const Error& error);
  Status note(std::string_view batch);

  io::Loop& loop_;
  sealed::SealedReader& reader_;
  metadata::MetadataClient& metadata_;
  const metadata::PartitionPtr partition_;
  const Offset open_end_;
  ReadOpen read_open_;
  Offset next_;  // to be read
  ProducerTable table_;
  Done done_;
  // A read may complete before it returns. read_on() then loops, so that many such reads do not recurse.
  bool in_call_ = false;
  bool completed_ = false;
};

/// The first segment of the window that a new leader of `partition` reads. It may be the open one.
const metadata::SegmentInfo& producer_window(const metadata::PartitionInfo& partition);

}  // namespace walrus::producers
