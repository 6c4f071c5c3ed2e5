// Decides which requests one disk gets next, for all loops of the process (docs/internals/adr/0062).
//
// A disk serves its own queue in order, so a writer waits for all that was issued before it. The scheduler keeps that
// queue short. Requests that writers wait for are urgent: they start at once, and are only counted. The others wait
// here until they fit into the window (disk_window.h). Their classes take turns by weighted shares, so none starves.
//
// Each loop comes through a DiskQueue (disk_queue.h), which cuts requests into pieces. Any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>

#include "io/disk_class.h"
#include "io/disk_rates.h"
#include "io/disk_speed.h"
#include "io/disk_window.h"
#include "io/loop.h"
#include "io/wal_pacer.h"

namespace walrus::io {

struct DiskSchedulerOptions {
  std::uint64_t bytes_per_second = 0;       ///< the disk's limit; 0: not stated
  std::uint64_t operations_per_second = 0;  ///< the disk's limit; 0: not stated
  /// About 1 ms of a cloud volume. A multiple of limits::kDirectAlignment.
  std::uint64_t piece_bytes = 128 << 10;
};

class DiskScheduler {
 public:
  /// One loop's side. The scheduler calls it from any thread, with its lock held: the methods may only post.
  class Client {
   public:
    virtual ~Client() = default;
    /// The piece that ask() has made wait counts as in flight now.
    virtual void on_turn(DiskClass disk_class) = 0;
    /// The client is to call on_alarm() at this time.
    virtual void set_alarm(TimePoint at) = 0;

   private:
    friend class DiskScheduler;
    std::uint64_t scheduled_weight_ = 0;  // the client's parts of the scheduler's sums
    std::uint64_t urgent_weight_ = 0;
    std::uint64_t bytes_in_flight_ = 0;
  };

  struct Piece {
    DiskClass disk_class = DiskClass::kReads;
    DiskOperation operation = DiskOperation::kRead;
    DiskCost cost;
    bool urgent = false;
  };

  explicit DiskScheduler(DiskSchedulerOptions options = {});

  /// True if the piece may start now; otherwise Client::on_turn() follows. finish() must follow its start. REQUIRES: no
  /// other piece of this client and class waits.
  bool ask(Client& client, const Piece& piece, TimePoint now);
  /// Takes back the piece that waits. False if its turn has come already.
  bool withdraw(Client& client, DiskClass disk_class, TimePoint now);
  void finish(Client& client, const Piece& piece, const std::optional<DiskProbe>& probe, TimePoint now);
  void on_alarm(TimePoint now);
  /// Forgets the client's pieces, waiting or in flight. The client gets no more calls.
  void leave(Client& client, TimePoint now);

  // For the write-ahead log and Raft, which do their own I/O. These take no lock, except after a slow write.
  void charge(DiskClass disk_class, DiskOperation operation, DiskCost cost);
  void on_wal_write(std::uint64_t bytes);
  void on_wal_write_ended(std::uint64_t bytes) { wal_bytes_.fetch_sub(bytes, std::memory_order_relaxed); }
  /// For each write of the log that has succeeded.
  void on_wal_latency(Duration latency, TimePoint now);
  WalPacer& wal_pacer() { return wal_pacer_; }

  /// The cost of a piece in bytes of the window. A small request takes a volume as long as a quarter of a piece.
  std::uint64_t weight_of(DiskCost cost) const;
  /// The size to cut requests to. It grows with the window, and with the speed of the disk.
  std::uint64_t piece_bytes(DiskClass disk_class) const;
  Duration deadline(DiskOperation operation) const;

  bool is_fast() const { return speed_.is_fast(); }
  /// The disk's bandwidth is what limits the writers.
  bool is_saturated(TimePoint now) const { return now < saturated_until_.load(std::memory_order_relaxed); }
  /// The disk transfers so much within `latency` that a write which takes that long waits for others: for many writes,
  /// or for pieces of other work, such as a repair.
  bool has_queue_of(Duration latency) const;
  DiskFigures figures() const;

 private:
  struct Ticket {
    Client* client;
    Piece piece;
    TimePoint since;
  };
  struct ClassQueue {
    std::deque<Ticket> tickets;  // at most one of each client, so the shards take turns
    std::uint64_t progress = 0;  // the weight served, divided by the class's share; the class with the least is next
    TimePoint rests_until{};
    std::uint64_t wait_ns = 0;
  };
  struct Counters {
    std::atomic<std::uint64_t> read_bytes{0};
    std::atomic<std::uint64_t> written_bytes{0};
    std::atomic<std::uint64_t> operations{0};
  };

  bool dispatch(TimePoint now, const Client* asking = nullptr, DiskClass asking_class = {});
  ClassQueue* next_class(TimePoint now);
  bool fits(const Piece& piece) const;
  Ticket start_first_of(ClassQueue& queue, TimePoint now);
  void add_in_flight(Client& client, const Piece& piece);
  void set_alarm(TimePoint now);
  void fit_pieces_to_window();
  std::uint64_t window_bytes() const;
  bool writers_queue(TimePoint now) const;
  void learn(const std::optional<DiskProbe>& probe, TimePoint now);
  DiskCost total_cost() const;
  std::uint64_t bytes_of_other_work() const;
  std::uint64_t writers_weight() const { return urgent_weight_ + wal_bytes_.load(std::memory_order_relaxed); }

  const DiskSchedulerOptions options_;
  std::array<Counters, kDiskClasses> counters_;
  std::atomic<std::uint64_t> wal_bytes_{0};  // in flight
  std::atomic<std::uint64_t> piece_bytes_;
  std::atomic<Duration> wal_latency_{};  // of the last write
  std::atomic<TimePoint> saturated_until_{};
  DiskSpeed speed_{options_.bytes_per_second};
  WalPacer wal_pacer_{options_.operations_per_second, speed_};

  mutable std::mutex mutex_;  // guards the members below
  std::array<ClassQueue, kDiskClasses> queues_;
  std::uint64_t progress_ = 0;          // of the class that was served last
  std::uint64_t scheduled_weight_ = 0;  // in flight
  std::uint64_t urgent_weight_ = 0;     // in flight
  std::uint64_t bytes_in_flight_ = 0;
  TimePoint asked_at_{};                 // of the last piece that was not urgent
  std::optional<TimePoint> idle_since_;  // while no piece is in flight
  DiskWindow window_;
  bool window_was_full_ = false;  // since the last probe
  StatedRates stated_;
  RecentRate other_work_;
  Throughput throughput_;
  TimePoint alarm_at_{};
};

}  // namespace walrus::io
