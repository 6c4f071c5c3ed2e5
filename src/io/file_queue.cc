#include "io/file_queue.h"

#include <cerrno>
#include <unistd.h>

#include "base/limits.h"
#include "io/system_error.h"

namespace walrus::io {
namespace {

/// A write counts as fast below this time. It is longer than a write to a fast disk with its flush, and shorter than a
/// delay that other work on the loop would notice.
constexpr Duration kBrief = std::chrono::milliseconds(1);

std::int64_t attempt(const FileOperation& operation) {
  const std::size_t size = operation.size - operation.transferred;
  char* memory = operation.memory + operation.transferred;
  const auto position = static_cast<off_t>(operation.position + operation.transferred);
  std::int64_t result = 0;
  switch (operation.kind) {
    case FileOperation::Kind::kRead:
      result = pread(operation.file->fd, memory, size, position);
      break;
    case FileOperation::Kind::kWrite:
      result = pwrite(operation.file->fd, memory, size, position);
      break;
    case FileOperation::Kind::kSync:
      result = fdatasync(operation.file->fd);
      break;
    case FileOperation::Kind::kWriteBack:
      result = sync_file_range(operation.file->fd, position, static_cast<off_t>(size), kWriteBackFlags);
      break;
    case FileOperation::Kind::kSyncDirectory:
      result = fsync(operation.file->fd);
      break;
    case FileOperation::Kind::kAllocate:
      result = fallocate(operation.file->fd, 0, position, static_cast<off_t>(size));
      break;
  }
  return result < 0 ? -errno : result;
}

}  // namespace

FileHandle::~FileHandle() { close(fd); }

bool FileOperation::advance(std::int64_t result) {
  if (result == -EINTR || result == -EAGAIN) return false;
  if (result < 0) {
    error = static_cast<int>(-result);
    return true;
  }
  if (kind != Kind::kRead && kind != Kind::kWrite) return true;
  transferred += static_cast<std::size_t>(result);
  if (transferred == size) return true;
  if (kind == Kind::kWrite) {
    if (result == 0) error = EIO;  // the kernel wrote nothing and reported no error
    return result == 0;
  }
  // A short read is the end of the file, unless it was interrupted; reading again tells which. A direct read cannot
  // continue from an unaligned end.
  return result == 0 || (file->direct && static_cast<std::size_t>(result) % limits::kDirectAlignment != 0);
}

void FileOperation::execute() {
  while (!advance(attempt(*this))) {
  }
}

void FileOperation::finish() {
  static constexpr const char* kNames[] = {"read", "write", "sync", "write back", "sync directory", "allocate"};
  Status status;
  if (error != 0) status = fail(system_error(error, kNames[static_cast<int>(kind)], file->path));
  if (auto* read_done = std::get_if<ReadDone>(&done)) {
    if (status) return (*read_done)(transferred);
    return (*read_done)(fail(std::move(status.error())));
  }
  std::get<Done>(done)(std::move(status));
}

bool FileQueue::submit_alone(FileOperation operation) {
  if (!brief_.should_try()) {
    submit(std::move(operation));
    return false;
  }
  // What this turn still has to send goes out first.
  loop_.post([this, operation = std::move(operation)]() mutable { execute(std::move(operation)); });
  return true;
}

void FileQueue::execute(FileOperation operation) {
  const TimePoint began = loop_.now();
  operation.execute();
  operation.leave_kernel();
  if (loop_.now() - began < kBrief) {
    brief_.paid_off();
    loop_.expect_soon();
  } else {
    brief_.did_not_pay();
  }
  operation.finish();
}

}  // namespace walrus::io
