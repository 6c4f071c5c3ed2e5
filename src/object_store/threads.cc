#include "object_store/threads.h"

#include <sys/resource.h>

#include <pthread.h>
#include <unistd.h>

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

void BucketThreads::add(Job job) {
  const bool writes = job.request.kind != Request::Kind::kGet;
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
    Job job = std::move(lane.jobs.front());
    lane.jobs.pop_front();
    lock.unlock();
    io::on_loop(*job.loop, std::move(job.done))(backend_->execute(job.request));
  }
}

}  // namespace walrus::object_store
