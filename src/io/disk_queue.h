// One loop's requests to a disk that has a scheduler (disk_scheduler.h). A request is cut into pieces, and each piece
// waits for the turn of its class. The requests of one class start in order.
//
// The calls are those of File, with its guarantees: `done` never runs before the call returns, and it keeps the file
// and the memory alive. A request fails if one of its pieces does; other pieces may have been written.
//
// The queue has no bound of its own: each caller bounds the requests that it has in flight. Loop thread only.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/callback_guard.h"
#include "io/disk_scheduler.h"
#include "io/file.h"

namespace walrus::io {

class DiskQueue final : private DiskScheduler::Client {
 public:
  DiskQueue(Loop& loop, std::shared_ptr<DiskScheduler> scheduler);
  ~DiskQueue() override { close(); }
  DiskQueue(const DiskQueue&) = delete;
  DiskQueue& operator=(const DiskQueue&) = delete;

  /// What the page cache has is read in one of the next turns, and costs the disk nothing. With `reads_on`, a small
  /// read that needs the disk also brings the bytes after it into the page cache, up to one piece.
  void read(DiskClass disk_class, File& file, std::uint64_t position, char* into, std::size_t size, ReadDone done,
            bool reads_on = false);
  /// For files that bypass the page cache. A write to the page cache needs no turn; its write_back() or sync() does.
  void write(DiskClass disk_class, File& file, std::uint64_t position, std::string_view bytes, Done done);
  void write_back(DiskClass disk_class, File& file, std::uint64_t position, std::uint64_t size, Done done);
  /// `dirty` is what the sync has to write, besides the file's metadata.
  void sync(DiskClass disk_class, File& file, DiskCost dirty, Done done);
  /// `disk` outlives the request.
  void sync_directory(DiskClass disk_class, Disk& disk, std::string path, Done done);

  /// Writers wait for the flusher, or soon will: up to `bytes` of DiskClass::kFlush may be in flight without a turn.
  void set_urgent_flush_bytes(std::uint64_t bytes);
  bool is_flush_urgent() const { return max_urgent_ >= scheduler_->piece_bytes(DiskClass::kFlush); }

  const DiskScheduler& scheduler() const { return *scheduler_; }

  /// No callback runs from now on, and requests that have not started are dropped.
  void close();

 private:
  struct Request;
  using RequestPtr = std::shared_ptr<Request>;
  struct ClassQueue {
    std::deque<RequestPtr> requests;              // those with a part that has not started
    std::optional<DiskScheduler::Piece> waiting;  // the next piece of the first request, until its turn
  };
  /// A piece that the disk is working on.
  struct StartedPiece {
    std::uint64_t number = 0;
    DiskScheduler::Piece piece;
    std::uint64_t offset = 0;  // in its request
    std::uint64_t length = 0;
  };
  /// The piece whose latency is being measured.
  struct Probe {
    std::uint64_t piece = 0;
    TimePoint began;
    bool late = false;
  };

  void on_turn(DiskClass disk_class) override;
  void set_alarm(TimePoint at) override;

  void take_turns();
  void look_up_soon();
  void look_up_reads();
  void submit(DiskClass disk_class, Request request);
  void enqueue(DiskClass disk_class, RequestPtr request);
  void advance(DiskClass disk_class);
  DiskScheduler::Piece next_piece(DiskClass disk_class, const Request& request) const;
  void start(const DiskScheduler::Piece& piece);
  void begin_probe(std::uint64_t number, DiskOperation operation);
  void on_piece_done(Request& request, std::uint64_t number, Result<std::size_t> result);
  void finish(const DiskScheduler::Piece& piece, std::uint64_t number);

  Loop& loop_;
  const std::shared_ptr<DiskScheduler> scheduler_;
  std::array<ClassQueue, kDiskClasses> queues_;
  std::deque<std::pair<DiskClass, RequestPtr>> lookups_;  // reads that have not tried the page cache yet
  std::uint64_t max_urgent_ = 0;                          // set_urgent_flush_bytes()
  std::uint64_t urgent_ = 0;                              // the weight of the urgent pieces in flight
  std::uint64_t pieces_ = 0;                              // how many have started
  std::vector<StartedPiece> started_;                     // by number
  std::atomic<std::uint32_t> turns_{0};                   // a bit for each class whose turn has come; any thread
  std::optional<Probe> probe_;
  Timer probe_deadline_;
  Timer alarm_;
  bool closed_ = false;
  CallbackGuard guard_;
};

}  // namespace walrus::io
