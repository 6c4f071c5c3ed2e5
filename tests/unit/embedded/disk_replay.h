// Replays a recording into a simulated file tree, step by step. After each step it can tell what a power cut could
// leave.
//
// It is stricter than SimDisk in one point: a sync makes only those writes durable that were done when it was
// requested.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <vector>

#include "io/sim/sim_file_tree.h"
#include "tests/unit/embedded/recording.h"

namespace walrus::test {

class DiskReplay {
 public:
  /// `start`: the files when the recording began.
  explicit DiskReplay(io::SimFileTree start = {}) : tree_(std::move(start)) {}

  void apply(const DiskEvent& event);
  io::SimFileTree after_power_cut(io::CrashModel model, std::uint64_t seed) const;

 private:
  struct Write {
    std::shared_ptr<io::SimInode> file;
    std::uint64_t sequence = 0;
    bool direct_sync = false;
  };
  struct Sync {
    std::shared_ptr<io::SimInode> file;
    std::vector<std::uint64_t> sequences;
  };

  void open(const DiskEvent& event);
  void write(const DiskEvent& event);
  void zeros(const DiskEvent& event);
  void truncate(const DiskEvent& event);
  void write_done(const DiskEvent& event);
  void sync_done(const DiskEvent& event);

  io::SimFileTree tree_;
  std::map<std::uint64_t, std::shared_ptr<io::SimInode>> files_;        // by number of the open file
  std::map<std::uint64_t, Write> writes_;                               // in flight, by operation
  std::map<std::uint64_t, Sync> syncs_;                                 // in flight, by operation
  std::map<const io::SimInode*, std::vector<std::uint64_t>> unsynced_;  // done, through the page cache
};

/// A copy of a tree whose files are all durable.
io::SimFileTree copy_of(const io::SimFileTree& tree);

/// Writes the tree into a real directory. REQUIRES: the directory exists and is empty.
void materialize(const io::SimFileTree& tree, const std::filesystem::path& directory);

}  // namespace walrus::test
