#include "io/write_queue.h"

namespace walrus::io {

void WriteQueue::add(DiskWorker::Work write, Task then) {
  ++added_;
  if (!status_) return;
  waiting_.push_back({std::move(write), std::move(then)});
  start_next();
}

void WriteQueue::start_next() {
  if (in_flight_ || waiting_.empty()) return;
  Write next = std::move(waiting_.front());
  waiting_.pop_front();
  in_flight_ = std::move(next.then);
  begun_at_ = loop_.now();
  worker_->start(std::move(next.work), [this](Status result) {
    end(std::move(result));
    start_next();
    on_ended_();
  });
}

void WriteQueue::end(Status result) {
  Task then = std::exchange(in_flight_, nullptr);
  latency_ = loop_.now() - begun_at_;
  status_ = std::move(result);
  if (!status_) return waiting_.clear();
  succeeded_ = begun();
  then();
}

Status WriteQueue::finish() {
  if (idle()) return status_;
  for (; in_flight_; start_next()) end(worker_->wait());
  notice_ = loop_.after(Duration(0), [this] { on_ended_(); });
  return status_;
}

Status WriteQueue::cancel() {
  if (std::exchange(in_flight_, nullptr)) status_ = worker_->wait();
  waiting_.clear();
  notice_.cancel();
  return std::exchange(status_, {});
}

}  // namespace walrus::io
