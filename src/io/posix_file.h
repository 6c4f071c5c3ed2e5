// An open file of a PosixDisk. See io/file.h for its guarantees.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "io/file.h"
#include "io/file_queue.h"

namespace walrus::io {

class PosixFile final : public File {
 public:
  /// Takes ownership of `fd`. `queue` may be null when no asynchronous call is made.
  PosixFile(int fd, bool direct, std::string path, FileQueue* queue)
      : handle_(fd, direct, std::move(path)), queue_(queue) {}
  ~PosixFile() override;

  Result<std::size_t> read(std::uint64_t position, char* into, std::size_t size) override;
  Status write(std::uint64_t position, std::string_view bytes) override;
  Status sync() override;
  Status truncate(std::uint64_t size) override;
  Result<std::uint64_t> size() override;
  Status prewrite(std::uint64_t size) override;
  std::optional<std::size_t> read_cached(std::uint64_t position, char* into, std::size_t size) override;
  void will_read(std::uint64_t position, std::uint64_t size) override;
  void drop_cached(std::uint64_t position, std::uint64_t size) override;

  void async_write(std::uint64_t position, std::string_view bytes, Done done) override;
  bool async_write_alone(std::uint64_t position, std::string_view bytes, Done done) override;
  void async_write_back(std::uint64_t position, std::uint64_t size, Done done) override;
  void async_read(std::uint64_t position, char* into, std::size_t size, ReadDone done) override;
  void async_sync(Done done) override;
  bool async_allocate(std::uint64_t position, std::uint64_t size, Done done) override;
  /// REQUIRES: the descriptor is that of a directory.
  void async_sync_directory(Done done);
  /// As OpenOptions::no_read_ahead. The kernel is told at the first read, since many files are only written.
  void turn_off_read_ahead() { read_ahead_to_turn_off_ = true; }

 private:
  void before_read();
  FileOperation write_operation(std::uint64_t position, std::string_view bytes, Done done);
  void submit(FileOperation operation);

  FileHandle handle_;
  FileQueue* const queue_;
  std::atomic<bool> read_ahead_to_turn_off_{false};
};

}  // namespace walrus::io
