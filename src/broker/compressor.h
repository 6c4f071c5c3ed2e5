// Gives the batches of one shard the codec of their topic's compression.type, on the shard's helper thread
// (docs/internals/adr/0066-the-write-queue-compresses.md).
//
// Happy path: start() takes the bytes of a batch, and returns a job. Jobs finish in the order of the calls. The helper
// gets a few at a time, owns their bytes meanwhile, and shares nothing else with the loop.
//
// A batch can grow. While the jobs that still exist have grown by `max_grown_bytes`, no other one begins.
// Failure: a job has the errors of storage::recompress(). Loop thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/memory_pools.h"
#include "base/result.h"
#include "io/callback_guard.h"
#include "io/loop.h"
#include "metadata/state/partitions/topics.h"
#include "storage/recompress.h"

namespace walrus::broker {

/// What the topic asks of a batch; none if the batch is stored as it is.
std::optional<storage::CompressionTarget> compression_target(const metadata::TopicInfo& topic, const std::string& batch,
                                                             bool from_kafka_client);

/// Destroying a job cancels it. It may outlive its compressor.
class CompressionJob {
 public:
  CompressionJob() = default;
  ~CompressionJob() {
    if (all_grown_bytes_) *all_grown_bytes_ -= grown_bytes_;
  }
  CompressionJob(const CompressionJob&) = delete;
  CompressionJob& operator=(const CompressionJob&) = delete;

  /// None until the job has finished.
  const std::optional<Status>& outcome() const { return outcome_; }
  std::size_t original_bytes() const { return original_bytes_; }

 private:
  friend class Compressor;
  std::shared_ptr<std::string> batch_;
  storage::CompressionTarget target_;
  io::Task done_;
  std::optional<Status> outcome_;
  std::size_t original_bytes_ = 0;
  std::size_t grown_bytes_ = 0;
  std::shared_ptr<std::size_t> all_grown_bytes_;
};

class Compressor {
 public:
  /// `helper` is LeaderOptions::helper. `loop` outlives the tasks that it gets.
  Compressor(io::Loop& loop, std::function<void(io::Task)> helper,
             std::size_t max_grown_bytes = kLargestMemory.recompressed)
      : loop_(loop), helper_(std::move(helper)), max_grown_bytes_(max_grown_bytes) {}

  /// The caller must not use `*batch` until the job has finished. `done` runs then, after this call has returned.
  std::shared_ptr<CompressionJob> start(std::shared_ptr<std::string> batch, const storage::CompressionTarget& target,
                                        io::Task done);
  std::size_t grown_bytes() const { return *grown_bytes_; }

 private:
  /// A job on its way to the helper and back.
  struct Work {
    std::weak_ptr<CompressionJob> job;  // only the loop locks it
    std::string batch;
    storage::CompressionTarget target;
    std::optional<Status> outcome = {};  // none if the round ended before it
  };

  void begin_round();
  /// Runs on the helper thread.
  static void run_round(std::vector<Work>& round);
  void end_round(std::vector<Work> round);

  io::Loop& loop_;
  const std::function<void(io::Task)> helper_;
  const std::size_t max_grown_bytes_;
  std::deque<std::weak_ptr<CompressionJob>> waiting_;
  const std::shared_ptr<std::size_t> grown_bytes_ = std::make_shared<std::size_t>(0);
  bool busy_ = false;  // a round is scheduled or running
  io::Timer memory_check_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::broker
