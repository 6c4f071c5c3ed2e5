// Finds the intact batches in a damaged part of a segment file, as `export` does, for reads that cannot walk to their
// batch. A survey may cover a whole file or meet bad sectors, so a worker makes it off the loop, one at a time. The
// last few are kept for a while, since readers and the scrubber ask again and again.
//
// Loop thread only.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/disk_worker.h"
#include "io/file.h"
#include "storage/segment/segment_scan.h"

namespace walrus::storage {

class DamageSurveys {
 public:
  struct FilePart {
    std::string path;
    OffsetPosition begin;
    std::optional<std::uint64_t> end;  ///< of a batch; nothing: the end of the file
  };
  using Done = std::move_only_function<void(Result<std::optional<IntactRun>>)>;

  DamageSurveys(io::Disk& disk, io::Loop& loop) : disk_(disk), loop_(loop) {}
  ~DamageSurveys() { close(); }
  DamageSurveys(const DamageSurveys&) = delete;
  DamageSurveys& operator=(const DamageSurveys&) = delete;

  /// The run that has `offset`, or else the next one; nothing if the part has neither. kOverloaded if too many wait.
  /// `done` may run before the call returns.
  void find(FilePart part, Offset offset, Done done);
  /// The file has changed.
  void forget(const std::string& path);
  /// No `done` runs from now on.
  void close();

 private:
  struct Request {
    FilePart part;
    Offset offset;
    Done done;
  };
  struct Survey {
    FilePart part;
    std::vector<IntactRun> runs;
    io::TimePoint expires;
  };

  const Survey* kept(const FilePart& part) const;
  void start_next();
  void on_surveyed(const Status& status);

  io::Disk& disk_;
  io::Loop& loop_;
  std::deque<Survey> kept_;
  std::deque<Request> waiting_;
  std::optional<Request> current_;
  bool has_current_changed_ = false;
  std::vector<IntactRun> found_;  // the worker's while there is a current request
  std::atomic<bool> closed_{false};
  std::unique_ptr<io::DiskWorker> worker_;  // made when it is first needed
};

}  // namespace walrus::storage
