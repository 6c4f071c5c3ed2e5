#include "security/fair_worker.h"

#include <utility>

namespace walrus::security {

FairWorker::FairWorker(std::size_t max_jobs, std::size_t max_address_jobs)
    : max_jobs_(max_jobs), max_address_jobs_(max_address_jobs), thread_([this] {
        while (Job job = take_next()) job();
      }) {}

void FairWorker::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  work_.notify_one();
  if (thread_.joinable()) thread_.join();
}

Status FairWorker::post(const std::string& address, Job job) {
  const std::lock_guard lock(mutex_);
  const auto queue = waiting_.find(address);
  const bool queue_is_full = queue != waiting_.end() && queue->second.size() >= max_address_jobs_;
  if (queue_is_full || waiting_jobs_ >= max_jobs_) return fail(ErrorCode::kOverloaded, "too many logins");
  waiting_[address].push_back(std::move(job));
  ++waiting_jobs_;
  work_.notify_one();
  return {};
}

FairWorker::Job FairWorker::take_next() {
  std::unique_lock lock(mutex_);
  work_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
  if (stopping_) return {};
  auto queue = waiting_.upper_bound(last_address_);
  if (queue == waiting_.end()) queue = waiting_.begin();
  last_address_ = queue->first;
  Job next = std::move(queue->second.front());
  queue->second.pop_front();
  if (queue->second.empty()) waiting_.erase(queue);
  --waiting_jobs_;
  return next;
}

}  // namespace walrus::security
