// A small file that says how far other files must reach (docs/internals/format/witness.md).
//
// It has two blocks, which are overwritten in turn. So a write needs no space and one sync, and a crash in the middle
// of it leaves the content from before. The intact block with the higher number counts.
//
// One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "base/result.h"
#include "io/callback_guard.h"
#include "io/file.h"

namespace walrus::io {

class WitnessFile {
 public:
  static constexpr std::size_t kBlockBytes = limits::kDirectAlignment;
  static constexpr std::size_t kHeaderBytes = 20;
  static constexpr std::size_t kMaxContentBytes = kBlockBytes - kHeaderBytes;

  /// `disk` and `loop` outlive the object. Only async_write() needs a loop.
  WitnessFile(Disk& disk, std::string path, Loop* loop = nullptr) : disk_(disk), path_(std::move(path)), loop_(loop) {}

  /// Blocking. Nothing if there is no file; kCorrupt with the path if neither block is whole.
  Result<std::optional<std::string>> read() const;
  /// Blocking; durable when it returns. Makes the file and its directory if it is missing or damaged.
  Status write(std::string_view content);
  /// REQUIRES: is_open(), and no other write is in flight.
  void async_write(std::string_view content, Done done);

  /// The last write() has succeeded.
  bool is_open() const { return file_ != nullptr; }
  /// The next write() looks at the file anew. The `done` of a write in flight does not run.
  void close();
  const std::string& path() const { return path_; }

 private:
  struct Newest {
    std::uint64_t number = 0;
    std::string content;
    bool has_both_blocks = false;
  };
  Result<Newest> read_newest() const;
  Status open(std::string_view content);

  Disk& disk_;
  const std::string path_;
  Loop* const loop_;
  std::shared_ptr<File> file_;
  std::uint64_t number_ = 0;  // of the newest durable block
  CallbackGuard guard_;
};

}  // namespace walrus::io
