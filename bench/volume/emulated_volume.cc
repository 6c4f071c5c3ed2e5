// emulated-volume FILE [BYTES_PER_SECOND]: covers FILE with a sparse file in memory that has the limits of Amazon's
// default volume, gp3, or another bandwidth. tools/dev/launch/volume.py puts a loop device and a file system on it.
//
// Reads and writes share the limits, and are served in order. SIGUSR1 lifts the limits, so that data can be prepared
// quickly, and SIGUSR2 restores them. The program ends when FILE is unmounted.
#define FUSE_USE_VERSION 35
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <fuse_lowlevel.h>
#include <mutex>
#include <stop_token>
#include <thread>

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::nanoseconds;

constexpr std::size_t kVolumeBytes = std::size_t{16} << 30;
constexpr std::int64_t kBytesPerSecond = 125'000'000;
constexpr std::int64_t kOperationsPerSecond = 3'000;
constexpr auto kLatency = std::chrono::milliseconds(1);
constexpr auto kBurst = std::chrono::milliseconds(20);

std::atomic<bool> is_limited = true;

/// A token bucket that holds kBurst of its rate.
class Limit {
 public:
  explicit Limit(std::int64_t per_second) : per_second_(per_second) {}
  /// Returns when the bucket has had the tokens.
  Clock::time_point take(std::int64_t tokens, Clock::time_point now) {
    empty_at_ = std::max(empty_at_, now - kBurst) + nanoseconds(std::chrono::seconds(tokens)) / per_second_;
    return empty_at_;
  }

 private:
  const std::int64_t per_second_;
  Clock::time_point empty_at_;
};

class Volume {
 public:
  Volume(char* memory, std::int64_t bytes_per_second) : memory_(memory), bytes_(bytes_per_second) {}

  void read(fuse_req_t request, std::size_t size, off_t position) { delay({request, memory_ + position, size}); }
  void write(fuse_req_t request, const char* bytes, std::size_t size, off_t position) {
    std::memcpy(memory_ + position, bytes, size);
    delay({request, nullptr, size});
  }

 private:
  struct Reply {
    fuse_req_t request;
    const char* read;  // null for a write
    std::size_t size;
    Clock::time_point due = {};

    void send() const {
      if (read != nullptr) {
        fuse_reply_buf(request, read, size);
      } else {
        fuse_reply_write(request, size);
      }
    }
  };

  void delay(Reply reply) {
    if (!is_limited) return reply.send();
    const Clock::time_point now = Clock::now();
    reply.due =
        std::max({now, bytes_.take(static_cast<std::int64_t>(reply.size), now), operations_.take(1, now)}) + kLatency;
    const std::lock_guard lock(mutex_);
    replies_.push_back(reply);  // the kernel bounds the requests in flight
    added_.notify_one();
  }

  void send_replies(const std::stop_token& stop) {
    prctl(PR_SET_TIMERSLACK, 1);
    for (std::unique_lock lock(mutex_); added_.wait(lock, stop, [this] { return !replies_.empty(); }); lock.lock()) {
      const Reply reply = replies_.front();
      replies_.pop_front();
      lock.unlock();
      std::this_thread::sleep_until(reply.due);
      reply.send();
    }
  }

  char* const memory_;
  Limit bytes_;
  Limit operations_{kOperationsPerSecond};
  std::mutex mutex_;
  std::condition_variable_any added_;
  std::deque<Reply> replies_;
  std::jthread sender_{[this](const std::stop_token& stop) { send_replies(stop); }};
};

Volume& volume_of(fuse_req_t request) { return *static_cast<Volume*>(fuse_req_userdata(request)); }

/// The part of a request that lies within the volume.
std::size_t within(std::size_t size, off_t position) {
  return std::min(size, kVolumeBytes - std::min(kVolumeBytes, static_cast<std::size_t>(position)));
}

fuse_lowlevel_ops operations() {
  fuse_lowlevel_ops operations{};
  operations.init = [](void*, fuse_conn_info* connection) {
    connection->max_background = connection->congestion_threshold = 1'024;
  };
  operations.getattr = [](fuse_req_t request, fuse_ino_t inode, fuse_file_info*) {
    struct stat file{};
    file.st_ino = inode;
    file.st_mode = S_IFREG | S_IRUSR | S_IWUSR;
    file.st_nlink = 1;
    file.st_size = kVolumeBytes;
    fuse_reply_attr(request, &file, /*attr_timeout=*/1e6);
  };
  operations.open = [](fuse_req_t request, fuse_ino_t, fuse_file_info* file) {
    file->direct_io = 1;
    fuse_reply_open(request, file);
  };
  operations.read = [](fuse_req_t request, fuse_ino_t, std::size_t size, off_t position, fuse_file_info*) {
    volume_of(request).read(request, within(size, position), position);
  };
  operations.write = [](fuse_req_t request, fuse_ino_t, const char* bytes, std::size_t size, off_t position,
                        fuse_file_info*) {
    volume_of(request).write(request, bytes, within(size, position), position);
  };
  return operations;
}

}  // namespace

int main(int argc, char** argv) {
  const std::int64_t bytes_per_second = argc == 3 ? std::strtoll(argv[2], nullptr, 10) : kBytesPerSecond;
  if (argc < 2 || argc > 3 || bytes_per_second <= 0) {
    std::fputs("usage: emulated-volume FILE [BYTES_PER_SECOND]\n", stderr);
    return 2;
  }
  void* const memory =
      mmap(nullptr, kVolumeBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) {
    std::perror("emulated-volume: mmap");
    return 1;
  }
  std::signal(SIGUSR1, [](int) { is_limited = false; });
  std::signal(SIGUSR2, [](int) { is_limited = true; });
  Volume volume(static_cast<char*>(memory), bytes_per_second);
  fuse_args arguments = FUSE_ARGS_INIT(1, argv);
  const fuse_lowlevel_ops handlers = operations();
  fuse_session* const session = fuse_session_new(&arguments, &handlers, sizeof handlers, &volume);
  if (session == nullptr || fuse_session_mount(session, argv[1]) != 0) return 1;  // libfuse has said why
  return fuse_session_loop(session) == 0 ? 0 : 1;
}
