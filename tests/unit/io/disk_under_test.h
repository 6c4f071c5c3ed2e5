// The disks that implement io/file.h, each with its own loop and directory, so that one suite tests them all.
#pragma once

#include <functional>
#include <iosfwd>
#include <memory>
#include <string>
#include <vector>

#include "io/file.h"

namespace walrus::io {

class DiskUnderTest {
 public:
  virtual ~DiskUnderTest() = default;

  virtual Disk& disk() = 0;
  virtual Loop* loop() = 0;
  /// An empty directory.
  virtual std::string directory() = 0;
  /// Runs `work` as a task of the loop, and waits for its end.
  virtual void on_loop(std::function<void()> work) = 0;
  /// Runs the loop until `predicate` (evaluated on the loop) is true. Returns false on a timeout.
  virtual bool run_until(std::function<bool()> predicate) = 0;
};

struct DiskKind {
  std::string name;
  std::function<std::unique_ptr<DiskUnderTest>()> make;  ///< null if this machine has no such disk
};

void PrintTo(const DiskKind& kind, std::ostream* out);

/// SimDisk, and PosixDisk with io_uring and without it, on a real filesystem and on tmpfs where there is one.
std::vector<DiskKind> disk_kinds();

}  // namespace walrus::io
