#include "io/disk_worker.h"

#include <condition_variable>
#include <mutex>
#include <optional>
#include <pthread.h>
#include <thread>
#include <utility>

#include "io/callback_guard.h"
#include "io/file.h"

namespace walrus::io {
namespace {

class ThreadWorker final : public DiskWorker {
 public:
  explicit ThreadWorker(Loop& loop) : loop_(loop) {}

  ~ThreadWorker() override {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
    }
    changed_.notify_all();
    if (thread_.joinable()) thread_.join();
  }

  void start(Work work, Done done) override {
    Task report = guard_.wrap([this, done = std::move(done)]() mutable { done(take_result()); });
    {
      const std::lock_guard lock(mutex_);
      work_ = std::move(work);
      report_ = std::move(report);
    }
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    changed_.notify_all();
  }

  Status wait() override {
    guard_.drop_all();
    return take_result();
  }

 private:
  Status take_result() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return result_.has_value(); });
    return std::exchange(result_, std::nullopt).value_or(Status());
  }

  void run() {
    pthread_setname_np(pthread_self(), "disk worker");
    for (;;) {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return stopping_ || work_ != nullptr; });
      if (stopping_) return;
      Work work = std::exchange(work_, nullptr);
      Task report = std::exchange(report_, nullptr);
      lock.unlock();
      Status result = work();
      work = nullptr;
      lock.lock();
      result_ = std::move(result);
      lock.unlock();
      changed_.notify_all();
      loop_.post(std::move(report));
    }
  }

  Loop& loop_;
  CallbackGuard guard_;
  std::mutex mutex_;  // guards the members below, except the thread
  std::condition_variable changed_;
  Work work_;
  Task report_;
  std::optional<Status> result_;
  bool stopping_ = false;
  std::thread thread_;  // started by the first work
};

class TaskWorker final : public DiskWorker {
 public:
  explicit TaskWorker(std::function<void(Task)> schedule) : schedule_(std::move(schedule)) {}

  void start(Work work, Done done) override {
    work_ = std::move(work);
    schedule_(guard_.wrap([this, done = std::move(done)]() mutable { done(std::exchange(work_, nullptr)()); }));
  }

  Status wait() override {
    guard_.drop_all();
    return std::exchange(work_, nullptr)();
  }

 private:
  const std::function<void(Task)> schedule_;
  Work work_;
  CallbackGuard guard_;
};

}  // namespace

std::unique_ptr<DiskWorker> make_thread_worker(Loop& loop) { return std::make_unique<ThreadWorker>(loop); }

std::unique_ptr<DiskWorker> make_task_worker(std::function<void(Task)> schedule) {
  return std::make_unique<TaskWorker>(std::move(schedule));
}

}  // namespace walrus::io
