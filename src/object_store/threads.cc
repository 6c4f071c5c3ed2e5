#include "object_store/threads.h"

#include <sys/resource.h>

#include <pthread.h>
#include <unistd.h>
#include <utility>

#include "io/shard_directory.h"

namespace walrus::object_store {
namespace {

constexpr std::size_t kMaxLaneThreads = 32;
constexpr int kUploadNiceness = 10;  // clients get the processor first

}  // namespace

BucketThreads::~BucketThreads() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  backend_->interrupt();
  for (Lane& lane : lanes_) {
    lane.wake.notify_all();
    for (std::thread& thread : lane.threads) thread.join();
  }
}

Bucket& BucketThreads::bucket_for(io::Loop& loop) {
  const std::lock_guard lock(mutex_);
  return buckets_.emplace_back(*this, loop);
}

void BucketThreads::OnLoop::submit(Request request, Done done) {
  const bool writes = request.kind != Request::Kind::kGet;
  threads_.add(writes, [this, request = std::move(request), done = std::move(done)]() mutable {
    io::on_loop(loop_, std::move(done))(threads_.backend_->execute(request));
  });
}

void BucketThreads::OnLoop::submit_work(io::Task work, io::Task done) {
  threads_.add(true, [this, work = std::move(work), done = std::move(done)]() mutable {
    std::exchange(work, nullptr)();
    loop_.post(std::move(done));
  });
}

void BucketThreads::add(bool writes, io::Task job) {
  Lane& lane = lanes_[writes ? 1 : 0];
  const std::lock_guard lock(mutex_);
  lane.jobs.push_back(std::move(job));
  if (lane.jobs.size() > lane.idle && lane.threads.size() < kMaxLaneThreads) {
    lane.threads.emplace_back([this, &lane, writes] { work(lane, writes); });
  }
  lane.wake.notify_one();
}

void BucketThreads::work(Lane& lane, bool writes) {
  ::pthread_setname_np(::pthread_self(), writes ? "bucket write" : "bucket read");
  if (writes) ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kUploadNiceness);
  for (;;) {
    std::unique_lock lock(mutex_);
    ++lane.idle;
    lane.wake.wait(lock, [&] { return stopping_ || !lane.jobs.empty(); });
    --lane.idle;
    if (stopping_) return;
    io::Task job = std::move(lane.jobs.front());
    lane.jobs.pop_front();
    lock.unlock();
    job();
  }
}

}  // namespace walrus::object_store
