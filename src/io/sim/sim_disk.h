// A disk in memory that forgets what was not synced: io::Disk for simulated nodes and for every test of storage.
//
// Asynchronous calls complete after a random virtual latency, in any order. A direct_sync write is durable when it
// completes (a blocking one when it returns); buffered writes after sync(); names after sync_directory(). Memory of a
// write that changes while the write is in flight is caught (WALRUS_ASSERT).
//
// Crashing, in this order, so that nothing from before the crash acts after it:
//   disk.power_off();       every call fails and changes nothing from here on; may come from a hook, deep inside a node
//   ... destroy the node ...
//   disk.crash(model);      what was not durable is gone as the model says; power is back; old files stay dead
// kill_process() is the milder crash: the page cache lives on and writes in flight still complete.
//
// Crash points: set_hook() is called before each change (and each completion of an asynchronous one), and
// image_after_power_cut() gives a second disk as a power cut at that moment could leave it, without disturbing the run.
//
// Faults: fail_nth(), set_capacity(), set_inodes(), set_latency(), set_bandwidth(), flip_bits(), add_bad_sector(),
// wipe().
//
// One thread; outlives its files.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/file.h"
#include "io/sim/sim_file_tree.h"
#include "io/sim/sim_loop.h"

namespace walrus::io {

/// The time from one crash to the next. Files and locks refer to the life in which they were created.
struct SimDiskLife {
  bool over = false;
  std::size_t open_files = 0;
};

class SimDisk final : public Disk {
 public:
  enum class Operation {
    kCreate,
    kOpen,
    kRead,
    kWrite,
    kWriteDone,  ///< an asynchronous write becomes durable or visible to sync; not a target of fail_nth()
    kSync,
    kSyncDone,  ///< an asynchronous sync takes effect; not a target of fail_nth()
    kTruncate,
    kRename,
    kRemove,
    kMakeDirectory,
    kSyncDirectory
  };
  struct Event {
    Operation operation;
    std::string path;
    std::uint64_t position = 0;
    std::uint64_t size = 0;
  };
  using Hook = std::function<void(const Event&)>;

  /// `seed` decides latencies and what crashes leave; it is drawn from the world when not given.
  explicit SimDisk(SimWorld& world, std::optional<std::uint64_t> seed = {});
  ~SimDisk() override;

  // Crashes.
  void power_off();
  void crash(CrashModel model);
  void kill_process();
  /// All data is gone, as after the exchange of the device. Implies power_off() and crash().
  void wipe();
  std::unique_ptr<SimDisk> image_after_power_cut(SimWorld& world, CrashModel model, std::uint64_t seed) const;

  // Faults.
  /// The nth (1 = the next) operation of this kind on a path that contains `path_part` fails with `code`, and so do the
  /// `times` - 1 after it. A failed write leaves a random part of its bytes; a failed sync drops what it should have
  /// written (it stays visible until the power cut), as Linux does.
  void fail_nth(Operation operation, std::uint64_t nth, std::string path_part = {}, std::uint64_t times = 1,
                ErrorCode code = ErrorCode::kIo);
  void clear_faults() { faults_.clear(); }
  /// Total bytes of files (a sparse one counts whole); growth beyond it is kDiskFull.
  void set_capacity(std::uint64_t bytes) { capacity_ = bytes; }
  std::uint64_t capacity() const { return capacity_; }
  std::uint64_t used_bytes() const { return tree_.used_bytes(); }
  /// space() does not show the capacity, as with a quota that the kernel does not tell.
  void hide_capacity() { capacity_hidden_ = true; }
  /// Total of files and directories; making one more is kDiskFull.
  void set_inodes(std::uint64_t inodes) { inodes_ = inodes; }
  void set_max_open_files(std::size_t files) { max_open_files_ = files; }
  /// Range of the virtual latency of asynchronous calls. Default 50 µs to 500 µs.
  void set_latency(Duration low, Duration high);
  /// From now on, the work of a DiskWorker has no latency, as if Raft's files were on another volume.
  void spare_workers() { spares_workers_ = true; }
  /// The disk serves writes and asynchronous reads in order, at this rate. A blocking sync holds its loop until the
  /// queue is empty. 0: no limit.
  void set_bandwidth(std::uint64_t bytes_per_second);
  void flip_bits(const std::string& path, std::uint64_t position, std::uint8_t mask = 1);
  /// Reads of the 4 KiB around `position` fail, also after a crash, until all of them are written anew.
  void add_bad_sector(const std::string& path, std::uint64_t position);
  /// For a checker: what can be read of the file after a power cut now. No fault applies; empty without the file.
  std::string durable_content(const std::string& path) const;

  void set_hook(Hook hook) { hook_ = std::move(hook); }
  /// Changes (all operations but kOpen, which covers all metadata reads, and kRead) since the disk was made.
  std::uint64_t changes() const { return changes_; }
  /// The bytes that reads have asked for. The hook does not see reads.
  std::uint64_t bytes_read() const { return bytes_read_; }

  Result<std::unique_ptr<File>> open(const std::string& path, OpenOptions options, Loop* loop) override;
  Status make_directories(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& path) override;
  Result<bool> exists(const std::string& path) override;
  Status sync_directory(const std::string& path) override;
  void async_sync_directory(const std::string& path, Loop& loop, Done done) override;
  std::unique_ptr<DiskWorker> make_worker(Loop& loop) override;
  Result<DiskSpace> space(const std::string& path) override;
  Result<std::unique_ptr<DirectoryLock>> lock(const std::string& path) override;
  std::size_t max_open_files() const override { return max_open_files_; }

 private:
  friend class SimFile;
  friend class SimDirectoryLock;

  struct Fault {
    Operation operation;
    std::uint64_t after;  ///< matching operations that still succeed
    std::string path_part;
    std::uint64_t times;
    ErrorCode code;
  };

  SimDisk(SimWorld& world, SimFileTree tree, std::uint64_t seed);

  /// Before every operation: tells the hook, then fails if the power is off or a fault is due.
  Status begin(Operation operation, const std::string& path, std::uint64_t position = 0, std::uint64_t size = 0);
  Status due_fault(Operation operation, const std::string& path);
  /// `wanted`, or less when the capacity does not let the file grow to that size.
  std::uint64_t max_size(const SimInode& inode, std::uint64_t wanted) const;
  std::uint64_t free_inodes() const;
  /// Runs `effect` (the hook and what the device does) after a latency, unless the power goes before.
  void complete_later(Task effect);
  /// Adds a transfer to the queue of a disk whose bandwidth is limited.
  void enqueue(std::uint64_t bytes);
  void block_until_idle() {
    if (!in_worker_) world_.block_until(idle_at_);
  }
  void end_life();

  SimWorld& world_;
  Random random_;
  SimFileTree tree_;
  std::list<Fault> faults_;
  Hook hook_;
  std::set<std::string> locks_;
  std::uint64_t capacity_ = UINT64_MAX;
  bool capacity_hidden_ = false;
  std::uint64_t inodes_ = UINT64_MAX;
  std::size_t max_open_files_ = SIZE_MAX;
  std::uint64_t changes_ = 0;
  std::uint64_t bytes_read_ = 0;
  bool powered_ = true;
  bool spares_workers_ = false;
  bool in_worker_ = false;  // a worker's task runs, which has waited for the disk already
  Duration latency_low_ = std::chrono::microseconds(50);
  Duration latency_high_ = std::chrono::microseconds(500);
  std::uint64_t bytes_per_second_ = 0;
  TimePoint idle_at_{};
  std::shared_ptr<SimDiskLife> life_ = std::make_shared<SimDiskLife>();
  std::map<std::uint64_t, Timer> in_flight_;
  std::uint64_t next_in_flight_ = 0;
};

}  // namespace walrus::io
