// A segment of this node (the contract is segment.h): its end, its durable end, the batches that are not in its file
// yet, and its watcher.
//
// A batch goes through three places: the tail (in memory, from append()), the shard's WAL (durable), the segment file
// (written by the flusher, later). It leaves the tail when it is durable and in the file.
//
//   synced in the file <= written to the file <= durable <= end
//
// Only a run that bypasses the WAL (wal_bypass.h) is written and synced before it counts as durable.
//
// A promise is only a WAL entry here (shard_promises.h has the rest). A cut (truncation) is a WAL entry first, and
// then a change of the file (local_segment_cut.cc).
//
// Loop thread only.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "storage/segment/flush_state.h"
#include "storage/segment/segment_cuts.h"
#include "storage/segment/segment_file.h"
#include "storage/segment/segment_tail.h"
#include "storage/segment/segment_watcher.h"
#include "storage/wal/wal_writer.h"

namespace walrus::storage {

class SegmentFlusher;
class WalBypass;

class LocalSegment final : public Segment, public std::enable_shared_from_this<LocalSegment> {
 public:
  /// `bypass` and `flusher` outlive the segment's last call. Completions that may come later check context->gone.
  LocalSegment(std::shared_ptr<SegmentContext> context, WalBypass& bypass, SegmentFlusher& flusher, SegmentKey key,
               Offset base);

  /// Blocking. Finds what the disk has of the segment.
  Status open();

  SegmentKey key() const override { return key_; }
  Offset base() const override { return base_; }
  Offset end() const override { return end_.location.offset; }
  Offset durable_end() const override { return std::max(weak_durable_end_, durable_.offset); }
  Offset logged_end() const override { return durable_.offset; }
  std::uint64_t bytes() const override { return status_ ? end_.location.position : durable_.position; }
  Status status() const override { return status_; }
  bool damaged() const override { return damaged_; }
  bool sealed() const override { return seal_ != Seal::kOpen; }

  Status append(SharedBytes batch) override;
  void set_sync(SyncPolicy policy) override { sync_ = policy; }
  void set_vital() override { vital_ = true; }
  void set_space_use(SpaceUse use) override { space_use_ = use; }
  void set_copied_by(io::DiskClass disk_class) override { file_->writer().set_class(disk_class); }
  void expect_readers() override { file_->writer().expect_readers(); }
  void when_caught_up(std::uint64_t max_bytes, io::Task done) override;
  void watch(std::move_only_function<void()> changed) override { watcher_.set(std::move(changed)); }
  void read(Offset from, Offset limit, std::size_t max_bytes, BatchesDone done) override {
    read_for({}, from, limit, max_bytes, std::move(done));
  }
  void read_for(ReadPurpose purpose, Offset from, Offset limit, std::size_t max_bytes, BatchesDone done) override;
  Status overwrite(std::uint64_t position, const Batches& batches) override;
  Status examine_again() override;
  void find_past_damage(Offset offset, BoundaryDone done) override;
  Result<std::string> mend_index(const SegmentIndex& rebuilt) override;
  std::optional<TimeRange> times() const override;
  void find_time(std::int64_t timestamp_ms, Offset limit, OffsetDone done) override;
  std::uint64_t hash() const override { return end_.hash; }
  std::optional<std::uint64_t> hash_at(Offset offset) const override;
  Epoch promised() const override { return promised_; }
  void promise(Epoch epoch, io::Done done) override;
  void truncate(Offset end, io::Done done) override;
  void seal() override;

  // For the shard's store.
  /// The WAL has made a batch, or its reference, durable. False when the segment has failed meanwhile: durable_end()
  /// then stays as it is.
  bool on_durable(const WalEntry& entry);
  /// The WAL has made the oldest truncate() durable.
  void on_truncated();
  /// The callback of the oldest promise() or truncate() that has not completed yet.
  io::Done take_callback();
  bool has_callbacks() const { return !callbacks_.empty(); }
  /// The WAL may have entries of the segment.
  bool logged() const { return logged_; }
  /// The segment accepts no more appends, and durable_end() never moves again.
  void poison(Error error);
  void notify();
  /// True for the first WAL entry of a write that concerns the segment, so that the watcher runs once for all of them.
  bool mark_notice_due() { return watcher_.mark_due(); }
  void deliver_notice() {
    watcher_.taken();
    notify();
  }
  /// The segment accepts no more calls, and its watcher does not run any more.
  void close(Error reason);
  Status remove_files();

  // For the flusher.
  const OffsetPosition& durable() const { return durable_; }
  const OffsetPosition& written() const {
    const std::optional<OffsetPosition>& cut = cuts_.of_file();
    return cut && cut->position < file_->written().position ? *cut : file_->written();
  }
  const OffsetPosition& synced() const { return file_->synced(); }
  /// Bytes that are durable, and not in the file.
  std::uint64_t unwritten() const { return durable_.position - std::min(durable_.position, written().position); }
  /// The position up to which batches may be written to the file.
  std::uint64_t write_limit() const { return std::max(durable_.position, flush_state_.run_end); }
  /// Writes the next batches, up to kSegmentReadBytes; `done` with the bytes written.
  void write_some(std::move_only_function<void(Result<std::uint64_t>)> done);
  void sync(io::Done done) { file_->sync(std::move(done)); }
  void sync_name(io::Done done) { file_->sync_name(std::move(done)); }
  bool is_name_synced() const { return file_->is_name_synced(); }
  /// The next durable batches; see SegmentFile::write_now().
  Result<std::string> write_now() {
    return file_->write_now(tail_.next_to_write(written().position, durable_.position));
  }
  void on_synced_together() {
    file_->on_synced_together(tail_.next_to_write(written().position, durable_.position));
    tail_.drop_before(written().position);
  }
  const SegmentTail& tail() const { return tail_; }
  bool is_copy() const { return file_->writer().is_copy(); }
  bool file_failed() const { return file_->failed(); }
  bool wants_footer() const;
  void write_footer(io::Done done);
  /// The file is to be cut before anything else is written to it. The cut is due once it is durable in the WAL and no
  /// sync is in flight.
  bool cutting() const { return cuts_.of_file().has_value(); }
  bool cut_due() const { return cutting() && cuts_.durable() && flush_state_.syncing != FlushState::Work::kRunning; }
  bool cut_unsynced() const { return file_->cut_unsynced(); }

  FlushState& flush_state() { return flush_state_; }

 private:
  enum class Seal : std::uint8_t {
    kOpen,
    kSealed,
    kIndexed,  ///< sealed, and the index has its footer, or soon will have
  };

  /// A call of when_caught_up().
  struct CatchUp {
    std::uint64_t max_bytes = 0;
    io::Task done;
  };

  bool is_at_rest() const;
  bool has_caught_up(std::uint64_t max_bytes) const;
  void end_catch_up();
  void continue_in_tail(Batches& batches, Offset limit, std::size_t max_bytes) const;
  void count_as_durable();
  void notify_later();
  Result<SegmentEnd> find_end(Offset end);
  void drop_after(const SegmentEnd& cut);

  FlushState flush_state_;

  const std::shared_ptr<SegmentContext> context_;
  WalBypass& bypass_;
  SegmentFlusher& flusher_;
  const SegmentKey key_;
  const Offset base_;

  // The fields that each append and its completion use are adjacent: when thousands of segments are written in turn,
  // none of them is in the CPU cache.
  SegmentEnd end_;
  OffsetPosition durable_;
  Epoch promised_;
  SegmentTail tail_;
  std::shared_ptr<SegmentFile> file_;
  SegmentWatcher watcher_;
  SyncPolicy sync_;
  Seal seal_ = Seal::kOpen;
  bool notify_posted_ = false;  // the watcher will run at the end of this turn
  bool logged_ = false;
  bool vital_ = false;  // set_vital()
  SpaceUse space_use_ = SpaceUse::kRecords;
  bool damaged_ = false;
  Offset transactional_end_;  // end of the last transactional batch; up to there, only the WAL makes records durable
  Offset weak_durable_end_;   // end of the records that count as durable by the segment's policy, weaker than the WAL's
  std::int64_t first_ms_ = 0;
  SegmentCuts cuts_;
  std::unique_ptr<CatchUp> catch_up_;
  Status status_;                    // why the segment accepts no appends
  std::optional<Error> closed_;      // why the segment accepts no calls at all
  std::vector<io::Done> callbacks_;  // of promise() and truncate(), in the order of the WAL
};

}  // namespace walrus::storage
