#include "io/uring.h"

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <utility>

#include "base/assert.h"
#include "io/system_error.h"

namespace walrus::io {
namespace {

constexpr unsigned kSubmissionEntries = 256;
constexpr unsigned kKernelThreads = 40;
constexpr unsigned kOffloadedReadBytes = 64 << 10;
constexpr std::size_t kMaxInFlight = 2 * kSubmissionEntries;  // the kernel's default size of the completion queue

}  // namespace

Result<std::unique_ptr<Uring>> Uring::open(AsioLoop& loop) {
  auto ring = std::make_unique<Ring>();
  // Completions need no interrupt of a busy loop: it enters the kernel at the end of its turn anyway.
  int error = io_uring_queue_init(kSubmissionEntries, &ring->ring, IORING_SETUP_COOP_TASKRUN);
  if (error == -EINVAL) error = io_uring_queue_init(kSubmissionEntries, &ring->ring, 0);
  if (error < 0) return fail(ErrorCode::kUnsupported, system_error(-error, "set up", "io_uring").detail);
  ring->open = true;
  // Syncs and writes to the page cache block a thread of the kernel each. By default there are four for each core, and
  // syncs that wait for one cannot share a commit of the file system's journal. Before Linux 5.15 the call fails.
  std::array<unsigned, 2> workers{kKernelThreads, 0};
  (void)io_uring_register_iowq_max_workers(&ring->ring, workers.data());
  const int descriptor = fcntl(ring->ring.ring_fd, F_DUPFD_CLOEXEC, 0);
  if (descriptor < 0) return fail(ErrorCode::kUnsupported, system_error(errno, "duplicate", "io_uring").detail);
  return std::unique_ptr<Uring>(new Uring(loop, std::move(ring), descriptor));
}

Uring::Uring(AsioLoop& loop, std::unique_ptr<Ring> ring, int descriptor)
    : FileQueue(loop), loop_(loop), ring_(std::move(ring)), descriptor_(loop.context(), descriptor) {
  wait_for_completions();
}

Uring::~Uring() { drain(); }

void Uring::submit(FileOperation operation) {
  WALRUS_ASSERT(loop_.in_thread());
  if (free_.empty()) {
    memory_.push_back(std::make_unique<FileOperation>());
    free_.push_back(memory_.back().get());
  }
  FileOperation* slot = std::exchange(free_.back(), nullptr);
  free_.pop_back();
  *slot = std::move(operation);
  if (in_flight_ == kMaxInFlight) {
    waiting_.push_back(slot);
  } else {
    ++in_flight_;
    start(slot);
  }
}

void Uring::start(FileOperation* operation) {
  io_uring_sqe* entry = io_uring_get_sqe(&ring_->ring);
  if (entry == nullptr) {
    flush();
    entry = io_uring_get_sqe(&ring_->ring);
    WALRUS_ASSERT(entry != nullptr, "the kernel did not take the submission queue");
  }
  const auto size = static_cast<unsigned>(operation->size - operation->transferred);
  char* memory = operation->memory + operation->transferred;
  const std::uint64_t position = operation->position + operation->transferred;
  switch (operation->kind) {
    case FileOperation::Kind::kRead:
      io_uring_prep_read(entry, operation->file->fd, memory, size, position);
      // Otherwise this thread would allocate the pages of the cache and fill the buffer, while its clients wait.
      if (!operation->file->direct && size >= kOffloadedReadBytes) io_uring_sqe_set_flags(entry, IOSQE_ASYNC);
      break;
    case FileOperation::Kind::kWrite:
      io_uring_prep_write(entry, operation->file->fd, memory, size, position);
      break;
    case FileOperation::Kind::kSync:
      io_uring_prep_fsync(entry, operation->file->fd, IORING_FSYNC_DATASYNC);
      break;
    case FileOperation::Kind::kWriteBack:
      io_uring_prep_sync_file_range(entry, operation->file->fd, size, position, kWriteBackFlags);
      break;
    case FileOperation::Kind::kSyncDirectory:
      io_uring_prep_fsync(entry, operation->file->fd, 0);
      break;
    case FileOperation::Kind::kAllocate:
      io_uring_prep_fallocate(entry, operation->file->fd, 0, position, size);
      break;
  }
  io_uring_sqe_set_data(entry, operation);
  if (std::exchange(flush_posted_, true)) return;
  loop_.post([this] {
    flush_posted_ = false;
    flush();
  });
}

void Uring::flush() {
  while (io_uring_sq_ready(&ring_->ring) > 0) {
    const int taken = io_uring_submit(&ring_->ring);
    // EAGAIN and EBUSY are transient: they end as the kernel finishes other requests. Retry, since all else must wait.
    WALRUS_ASSERT(taken >= 0 || taken == -EINTR || taken == -EAGAIN || taken == -EBUSY);
  }
}

void Uring::wait_for_completions() {
  descriptor_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                         [this](const boost::system::error_code& error) {
                           if (error) return;  // the descriptor is closed at the end
                           loop_.run_as_task([this] {
                             reap();
                             wait_for_completions();
                           });
                         });
}

void Uring::reap() {
  io_uring_cqe* entry = nullptr;
  while (io_uring_peek_cqe(&ring_->ring, &entry) == 0) {
    auto* operation = static_cast<FileOperation*>(io_uring_cqe_get_data(entry));
    const int result = entry->res;
    io_uring_cqe_seen(&ring_->ring, entry);
    complete(operation, result, true);
  }
}

void Uring::complete(FileOperation* operation, int result, bool run_callback) {
  if (!operation->advance(result)) return start(operation);
  operation->leave_kernel();
  // The slot is free before the callback, which may submit the next operation.
  FileOperation done = std::move(*operation);
  free_.push_back(operation);
  if (waiting_.empty()) {
    --in_flight_;
  } else {
    FileOperation* next = waiting_.front();
    waiting_.pop_front();
    start(next);
  }
  if (run_callback) done.finish();
}

void Uring::drain() {
  WALRUS_ASSERT(in_flight_ == 0 || !loop_.running(), "a file was destroyed before its operations were done");
  while (in_flight_ > 0) {
    flush();
    io_uring_cqe* entry = nullptr;
    const int error = io_uring_wait_cqe(&ring_->ring, &entry);
    if (error == -EINTR) continue;
    WALRUS_ASSERT(error == 0);
    auto* operation = static_cast<FileOperation*>(io_uring_cqe_get_data(entry));
    const int result = entry->res;
    io_uring_cqe_seen(&ring_->ring, entry);
    complete(operation, result, false);
  }
}

}  // namespace walrus::io
