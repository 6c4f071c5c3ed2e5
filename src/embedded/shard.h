// A thread with a loop, its own write-ahead log and its share of the topics. Any thread appends records through it.
//
// Happy path: the engine calls open() and start(). Threads call append(), and the loop takes the gathered records
// whenever the WAL can start a write. close() writes what is left; stop() ends the loop.
#pragma once

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "embedded/adaptive_wait.h"
#include "embedded/answer.h"
#include "embedded/staging.h"
#include "embedded/topic_log.h"
#include "io/asio_loop.h"
#include "storage/shard_store.h"

namespace walrus::embedded {

struct ShardOptions {
  std::string directory;
  std::uint32_t number = 0;
  std::size_t staging_bytes = 0;
  std::uint64_t segment_bytes = 0;
  std::uint64_t segment_records = 0;
  storage::EngineOptions engine;
};

class Shard {
 public:
  explicit Shard(const ShardOptions& options);
  ~Shard();
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  Status open(io::Disk& disk, std::function<void(std::vector<catalog::Record>, io::Done)> record);
  void start();

  // Any thread.
  /// Blocks until the records are durable, or staged under a weaker policy.
  Result<Offset> append(const std::shared_ptr<TopicLog>& topic, std::span<const NewRecord> records);
  void append(const std::shared_ptr<TopicLog>& topic, std::span<const NewRecord> records, OffsetDone done);
  /// Never waits. `done` does not run after an error.
  Status try_append(const std::shared_ptr<TopicLog>& topic, std::span<const NewRecord> records, OffsetDone done);
  /// Call before waiting for this shard. Aborts on a thread of the same store, where the wait could deadlock.
  void refuse_own_threads() const;
  /// Runs `call(callback)` on the loop and waits for the result.
  template <class T, class Call>
  Result<T> call_on_loop(Call call) {
    refuse_own_threads();
    Answer<T> answer;
    loop_.post([call = std::move(call), callback = answer.callback()]() mutable { call(std::move(callback)); });
    return answer.wait();
  }
  /// Makes everything appended so far durable.
  Status sync();
  /// Appends fail from now on, those that wait for space on the disk included.
  void stop_appends();
  /// Writes everything and closes the store. The loop continues until stop().
  Status close();
  void stop();
  bool running() const { return thread_.joinable(); }
  Staging& staging() { return staging_; }

  // Loop thread, or before start().
  io::AsioLoop& loop() { return loop_; }
  storage::ShardStore& store() { return *store_; }
  TopicContext& context() { return *context_; }
  /// Takes the gathered records now, whether or not the WAL is busy.
  void take_now();
  /// Runs `task` once every record whose append() has returned can be read.
  void when_readable(TopicLog& topic, io::Task task) {
    if (!topic.all_readable()) take_now();
    topic.when_appended(std::move(task));
  }
  /// Call it after stop(), before the disk is destroyed.
  void destroy_store();

 private:
  static thread_local const Shard* of_this_thread;

  bool on_own_threads() const {
    return of_this_thread != nullptr && of_this_thread->options_.directory == options_.directory;
  }
  Staging::WhenFull when_full() const {
    return on_own_threads() ? Staging::WhenFull::kRefuse : Staging::WhenFull::kWait;
  }
  void wake(Staging::WakeLoop when);
  void take_when_writable();
  void take_soon();
  void sync_wal(io::Done done);

  const ShardOptions options_;
  io::AsioLoop loop_;
  Staging staging_;
  AdaptiveWait appenders_wait_;
  std::unique_ptr<storage::ShardStore> store_;
  std::unique_ptr<TopicContext> context_;
  std::thread thread_;
  io::Timer soon_;
  bool awaiting_slot_ = false;
};

}  // namespace walrus::embedded
