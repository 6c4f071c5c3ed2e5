// A whole store: its directory, shards, catalog and topics by name. The public classes are thin wrappers of it.
//
// Happy path: open() locks the directory, checks the catalog (stored_catalog.h), replays the write-ahead logs, starts
// the shards, reads the catalog and opens the topics. Calls find their topic and go to its shard. close() waits for
// calls in flight, writes everything, ends the threads, and unlocks the directory.
//
// Any thread, unless noted. Calls after close() return kShuttingDown.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "embedded/catalog_log.h"
#include "embedded/read_batches.h"
#include "embedded/shard.h"
#include "embedded/store_environment.h"
#include "walrus/options.h"

namespace walrus::embedded {

class CursorState;

SyncPolicy sync_policy(store::Fsync fsync, std::chrono::milliseconds interval);

/// A topic as the public handles share it.
class Topic {
 public:
  Topic(std::string topic_name, PartitionId topic_id, Shard& its_shard)
      : name(std::move(topic_name)),
        id(topic_id),
        shard(its_shard),
        log(std::make_shared<TopicLog>(its_shard.context(), topic_id)) {}

  const std::string name;
  const PartitionId id;
  Shard& shard;
  const std::shared_ptr<TopicLog> log;  // call its methods on the shard's loop

  std::mutex mutex;  ///< guards `cursors`
  std::map<std::string, std::shared_ptr<CursorState>, std::less<>> cursors;
};

class Engine : public std::enable_shared_from_this<Engine> {
 public:
  static Result<std::shared_ptr<Engine>> open(const store::Options& options, StoreEnvironment environment);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  /// Creates the topic when there is none. `sync`, when given, is the policy of its appends from now on.
  Result<std::shared_ptr<Topic>> topic(std::string_view name, const std::optional<SyncPolicy>& sync = {});
  Result<std::shared_ptr<Topic>> find_topic(std::string_view name) const;
  std::chrono::milliseconds fsync_interval() const { return options_.fsync_interval; }
  std::vector<std::string> topic_names() const;
  Status remove_topic(std::string_view name);

  Result<std::shared_ptr<const ReadBatches>> read(Topic& topic, Offset from, std::size_t max_bytes);
  /// As read() above, without waiting; `done` runs on the topic's loop.
  void read(Topic& topic, Offset from, std::size_t max_bytes,
            std::move_only_function<void(Result<std::shared_ptr<const ReadBatches>>)> done);
  Result<TopicNumbers> numbers(Topic& topic);
  Status seal(Topic& topic);
  Status trim(Topic& topic, Offset before);
  Status set_retention(Topic& topic, const catalog::Retention& retention);
  Result<catalog::Retention> retention(Topic& topic);

  /// Makes changes of the catalog durable, all or none.
  Status record(std::vector<catalog::Record> records);

  Status sync();
  Status close();
  const std::vector<std::string>& damage() const { return damage_; }

  class Call;  // engine_call.h

 private:
  Engine(const store::Options& options, StoreEnvironment environment);

  Status start();
  Status lock_directory();
  Status open_shards();
  Result<Catalog> load_catalog();
  Status open_topics(const Catalog& catalog);
  Status remove_leftovers(const Catalog& catalog);
  Shard& shard_of(PartitionId topic) { return *shards_[topic.value() % shards_.size()]; }
  Result<std::shared_ptr<Topic>> create(std::string_view name);
  template <class Change>
  Status call_topic(Topic& topic, Change change);
  Status open_cursors(const Catalog& catalog);
  Status write_cursors();
  Status write_catalog(std::vector<catalog::Record> records);

  const store::Options options_;
  const std::string directory_;
  const storage::EngineOptions storage_;
  const std::uint64_t catalog_segment_bytes_;
  std::unique_ptr<io::Disk> disk_;
  std::unique_ptr<io::DirectoryLock> lock_;
  std::vector<std::unique_ptr<Shard>> shards_;
  std::unique_ptr<CatalogLog> catalog_;  // on the first shard's loop
  std::vector<std::string> damage_;

  mutable std::mutex names_mutex_;
  std::map<std::string, std::shared_ptr<Topic>, std::less<>> topics_;
  std::mutex creating_mutex_;  // one topic is created or removed at a time
  PartitionId next_topic_;     // guarded by creating_mutex_

  std::mutex closing_mutex_;
  mutable std::atomic<std::uint32_t> calls_{0};  // calls in flight; kClosed is set once no more may begin
  static constexpr std::uint32_t kClosed = 1u << 31;
};

}  // namespace walrus::embedded
