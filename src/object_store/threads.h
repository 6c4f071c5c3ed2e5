// Runs the blocking calls of a backend for the loops of a node. Reads and writes have separate threads, so a backlog of
// uploads delays no reader. Threads start when they are needed. The callers bound their requests in flight.
//
// Any thread. Destroy it after the loops have stopped, and before they are destroyed.
#pragma once

#include <array>
#include <condition_variable>
#include <deque>
#include <list>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "object_store/bucket.h"

namespace walrus::object_store {

class BucketThreads {
 public:
  explicit BucketThreads(std::unique_ptr<Backend> backend) : backend_(std::move(backend)) {}
  ~BucketThreads();

  /// Its callbacks run on `loop`, never within the call. It lives as long as this object.
  Bucket& bucket_for(io::Loop& loop);

 private:
  struct Lane {
    std::deque<io::Task> jobs;
    std::condition_variable wake;
    std::vector<std::thread> threads;
    std::size_t idle = 0;
  };
  class OnLoop : public Bucket {
   public:
    OnLoop(BucketThreads& threads, io::Loop& loop) : threads_(threads), loop_(loop) {}
    void submit(Request request, Done done) override;
    void submit_work(io::Task work, io::Task done) override;

   private:
    BucketThreads& threads_;
    io::Loop& loop_;
  };

  void add(bool writes, io::Task job);
  void work(Lane& lane, bool writes);

  const std::unique_ptr<Backend> backend_;
  std::mutex mutex_;
  std::list<OnLoop> buckets_;
  std::array<Lane, 2> lanes_;
  bool stopping_ = false;
};

}  // namespace walrus::object_store
