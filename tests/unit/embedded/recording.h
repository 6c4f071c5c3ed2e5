// Records the changes that programs make to a disk, together with notes of the test, in one order. So any moment can be
// examined afterwards; see power_cuts.h.
//
// A change is recorded when it is requested. A write or sync is recorded again when it is done, before its caller
// knows. A note is a function that runs when a replay reaches it, such as "this append is requested" or "it is
// acknowledged". So at any point, the notes before it are all that anybody can know.
//
// Any thread. REQUIRES: nothing is recorded any more when it is replayed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace walrus::test {

struct DiskEvent {
  enum class Kind {
    kOpen,  ///< creates the file when it is not there
    kWrite,
    kWriteDone,
    kZeros,  ///< from the current end up to `size`
    kSync,
    kSyncDone,
    kTruncate,
    kRename,
    kRemove,
    kMakeDirectories,
    kSyncDirectory,
    kNote
  };
  Kind kind = Kind::kNote;
  std::uint64_t file = 0;       ///< number of the open file; each open gets its own
  std::uint64_t operation = 0;  ///< joins a write or sync with its completion
  std::string path{};           ///< from the root of the disk; kRename: the old name
  std::string to{};             ///< kRename: the new name
  std::uint64_t position = 0;
  std::uint64_t size = 0;
  bool direct_sync = false;  ///< durable when done
  std::string bytes{};
  std::function<void()> note{};
};

const char* name_of(DiskEvent::Kind kind);

class Recording {
 public:
  void add(DiskEvent event) {
    const std::lock_guard lock(mutex_);
    events_.push_back(std::move(event));
  }
  void note(std::function<void()> run) { add({.kind = DiskEvent::Kind::kNote, .note = std::move(run)}); }

  /// For changes that take effect at once: nothing else is recorded between `change` and its event.
  template <class Change>
  auto add_with(Change change, DiskEvent event) {
    const std::lock_guard lock(mutex_);
    auto result = change();
    if (result) events_.push_back(std::move(event));
    return result;
  }

  std::uint64_t next_number() {
    const std::lock_guard lock(mutex_);
    return ++numbers_;
  }

  /// REQUIRES: nothing is recorded any more.
  const std::vector<DiskEvent>& events() const { return events_; }

 private:
  std::mutex mutex_;  // guards all members below
  std::vector<DiskEvent> events_;
  std::uint64_t numbers_ = 0;
};

}  // namespace walrus::test
