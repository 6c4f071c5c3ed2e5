// Joins the parts: when WAL entries are durable the segments are notified, then the flusher, and finally the watchers,
// once all state is consistent.
#include "storage/shard_store.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "storage/layout.h"
#include "storage/producers_file.h"
#include "storage/quarantine.h"
#include "storage/segment/local_segment.h"
#include "storage/segment/lost_records.h"
#include "storage/segment/segment_flusher.h"
#include "storage/segment/wal_bypass.h"
#include "storage/wal/wal_check.h"
#include "storage/wal/wal_writer.h"

namespace walrus::storage {
namespace {

class LocalShardStore final : public ShardStore, private WalListener {
 public:
  LocalShardStore(io::Disk& disk, io::Loop& loop, const ShardStoreOptions& options)
      : context_(std::make_shared<SegmentContext>(
            disk, loop, options.directory, options.engine,
            FileCache(disk, loop, options.engine.open_segment_files, options.engine.max_segment_files),
            ShardPromises(disk, options.directory, options.shard),
            ShardLengths(disk, options.directory, options.shard))),
        wal_(disk, loop, options.directory, options.shard, options.engine, *this),
        wal_queue_(loop, options.engine.wal_scheduler),
        flusher_(context_, wal_),
        bypass_(context_, wal_, flusher_),
        shard_directory_(layout::shard_directory(options.directory, options.shard)) {
    flusher_.on_caught_up([this] {
      for (io::Task& task : std::exchange(waiting_for_flusher_, {})) wal_.when_writable(std::move(task));
    });
  }

  ~LocalShardStore() override {
    context_->close();
    for (auto& [key, segment] : segments_) segment->close({ErrorCode::kShuttingDown, {}});
  }

  Status open() {
    WALRUS_TRY(context_->disk.make_durable_directories(layout::topics_directory(context_->directory)));
    WALRUS_TRY(context_->disk.make_durable_directories(shard_directory_ + "/wal"));
    WALRUS_TRY(context_->promises.open());
    WALRUS_TRY(context_->lengths.open());
    wal_.witness().set_promise_files(context_->promises.files());
    return wal_.open();
  }

  Result<Segment*> open_segment(SegmentKey key, Offset base) override {
    if (const auto known = segments_.find(key); known != segments_.end()) {
      if (known->second->base() == base) return known->second.get();
      return fail(ErrorCode::kConflict, fmt::format("topic {} segment {}: begins with offset {}, not {}", key.partition,
                                                    key.segment, known->second->base(), base));
    }
    if (closing_) return fail(ErrorCode::kShuttingDown);
    auto segment = std::make_shared<LocalSegment>(context_, bypass_, flusher_, key, base);
    WALRUS_TRY(segment->open());
    return segments_.emplace(key, std::move(segment)).first->second.get();
  }

  Segment* find(SegmentKey key) override {
    const auto known = segments_.find(key);
    return known == segments_.end() ? nullptr : known->second.get();
  }

  Epoch promised(SegmentKey key) const override { return context_->promises.look_up(key).epoch; }

  std::vector<SegmentKey> poisoned() const override {
    std::vector<SegmentKey> keys;
    for (const auto& [key, segment] : segments_) {
      if (!segment->status()) keys.push_back(key);
    }
    return keys;
  }

  Status remove(SegmentKey key) override {
    if (closing_) return fail(ErrorCode::kShuttingDown);
    const bool promised = context_->promises.remove(key);
    const auto segment = close_segment(key);
    // Logged only after it has worked: files that cannot be removed would also fail the next start.
    const Status removed = remove_files(key, segment);
    if (removed && (!segment || segment->logged() || promised)) {
      log_removal(key, segment);
    } else if (segment) {
      flusher_.release_wal_of(segment);
    }
    return removed;
  }

  Result<std::vector<SegmentKey>> list(PartitionId partition) override {
    const std::vector<SegmentKey> with_length = context_->lengths.list(partition);
    std::set<SegmentKey> keys(with_length.begin(), with_length.end());
    const auto first = segments_.lower_bound({partition, SegmentId(0)});
    for (auto known = first; known != segments_.end() && known->first.partition == partition; ++known) {
      keys.insert(known->first);
    }
    const auto names = context_->disk.list(layout::topic_directory(context_->directory, partition));
    if (!names && names.error().code != ErrorCode::kNotFound) return fail(names.error());
    for (const std::string& name : names ? *names : std::vector<std::string>{}) {
      if (const auto segment = layout::parse_segment(name)) keys.insert({partition, SegmentId(*segment)});
    }
    return std::vector<SegmentKey>(keys.begin(), keys.end());
  }

  bool may_have_lost(SegmentKey key) const override { return was_open_at_loss(*context_, key); }

  Status remove_topic(PartitionId partition) override {
    bypass_.forget(partition);
    for (const SegmentKey key : context_->lengths.list(partition)) context_->lengths.lower(key, 0);
    const std::string directory = layout::topic_directory(context_->directory, partition);
    const auto names = context_->disk.list(directory);
    if (!names && names.error().code == ErrorCode::kNotFound) return {};
    if (!names) return fail(names.error());
    for (const std::string& name : *names) WALRUS_TRY(context_->disk.remove(directory + "/" + name));
    WALRUS_TRY(context_->disk.remove(directory));
    context_->files.forget_directory(directory);
    return context_->disk.sync_directory(layout::topics_directory(context_->directory));
  }

  /// The file is moved before the removal is logged. Otherwise, if the segment was reused, recovery would delete the
  /// file.
  Status set_aside(SegmentKey key, Offset base) override {
    if (closing_) return fail(ErrorCode::kShuttingDown);
    // If the WAL admits the entry now, append() also accepts it later in this turn of the loop.
    WALRUS_TRY(wal_.admit({nullptr, wal::EntryKind::kRemove, key, Offset(), 0, SharedBytes()}));
    WALRUS_TRY(SegmentFile(context_, key, base).move_to_quarantine());
    return remove_but_keep_promise(key);
  }

  Result<std::string> quarantine_batches(SegmentKey key, Offset from, const Batches& batches) override {
    Space needed{.bytes = 0, .inodes = 2};
    for (const SharedBytes& batch : batches) needed.bytes += batch.size();
    if (const auto& volume = context_->options.volume) WALRUS_TRY(volume->left_after(needed, SpaceUse::kFailover));
    return storage::quarantine_batches(context_->disk, context_->directory, key, from, batches);
  }

  Status discard(SegmentKey key) override {
    if (closing_) return fail(ErrorCode::kShuttingDown);  // allowed with a full WAL, since it frees space
    const Status removed = context_->disk.remove(layout::segment_log(context_->directory, key));
    if (!removed && removed.error().code != ErrorCode::kNotFound) return removed;
    if (removed) context_->files.needs_sync(layout::topic_directory(context_->directory, key.partition));
    return remove_but_keep_promise(key);
  }

  void observe_appends(AppendObserver* observer) override { context_->observer = observer; }

  Result<std::string> read_producers(PartitionId partition, std::size_t slot) override {
    return read_producers_file(*context_, partition, slot);
  }

  void write_producers(PartitionId partition, std::size_t slot, SharedBytes bytes, io::Done done) override {
    if (closing_) return done(fail(ErrorCode::kShuttingDown));
    write_producers_file(context_, partition, slot, std::move(bytes), std::move(done));
  }

  Status remove_producers(PartitionId partition, std::size_t slot) override {
    return remove_producers_file(*context_, partition, slot);
  }

  bool writable() const override { return wal_.writable() && !flusher_.behind(); }

  void when_writable(io::Task task) override {
    if (!flusher_.behind()) return wal_.when_writable(std::move(task));
    waiting_for_flusher_.push_back(std::move(task));
  }

  void refuse_appends(Status error) override { context_->takes_appends = std::move(error); }

  Status retry_writes() override {
    if (closing_) return fail(ErrorCode::kShuttingDown);
    const Status flushing = flusher_.retry();
    WALRUS_TRY(wal_.retry());
    return flushing;
  }

  bool awaits_segment_writes() const override { return flusher_.is_awaited(); }
  bool has_queue_of(io::Duration time) const override { return context_->options.wal_scheduler->has_queue_of(time); }
  MemoryAmounts memory() const override { return flusher_.memory() += context_->memory(); }
  io::TimePoint written_at() const override { return wal_.written_at(); }
  std::optional<io::TimePoint> writing_since() const override { return wal_.writing_since(); }

  io::Flow<Status> check_wal() override { return check_live_wal(context_->loop, context_->disk, wal_, wal_queue_); }

  Status rewrite_state_files() override {
    if (closing_) return {};
    WALRUS_TRY(wal_.rewrite_state_files());
    WALRUS_TRY(context_->files.sync_directories());
    context_->lengths.rewrite();
    return context_->promises.rewrite();
  }

  void flush_witness(io::Task done) override {
    if (closing_) return done();
    wal_.witness().flush(std::move(done));
  }

  void enable_wal_bypass() override { bypass_.enable(); }

  void set_loop_writes(LoopWrites writes) override { wal_.set_loop_writes(writes); }

  void stop_waiting_for_space() override { wal_.stop_waiting_for_space(); }

  void close(io::Done done) override {
    WALRUS_ASSERT(!closing_);
    closing_ = true;
    for (auto& [key, segment] : segments_) segment->close({ErrorCode::kShuttingDown, {}});
    bypass_.fall_back_all();
    wal_.drain([this, done = std::move(done)]() mutable {
      flusher_.flush_all([this, done = std::move(done)](Status flushed) mutable {
        NeededLogFiles& files = flusher_.log_files();
        files.stop();
        const std::uint64_t needed = files.none() ? wal_.end_file() : files.first();
        Status status = files.before_release(needed);
        if (status) status = wal_.close(needed);
        if (status && unreported_failure_) status = fail(*unreported_failure_);
        done(flushed ? std::move(status) : std::move(flushed));
      });
    });
  }

 private:
  /// Ends a segment: it is not found any more, and the flusher does nothing more for it. Null when it was not open.
  std::shared_ptr<LocalSegment> close_segment(SegmentKey key) {
    std::shared_ptr<LocalSegment> segment;
    if (auto known = segments_.extract(key)) {
      segment = std::move(known.mapped());
      segment->close({ErrorCode::kNotFound, "segment was removed"});
      flusher_.forget(segment);
    }
    bypass_.exclude(key);
    const bool in_flight = segment && segment->durable_end() < segment->end();
    wal_.erase_later(in_flight ? UINT64_MAX : segment ? segment->flush_state().last_wal_file : 0);
    return segment;
  }

  /// One WAL entry removes the records and keeps the promise, so that no crash comes between the two.
  Status remove_but_keep_promise(SegmentKey key) {
    const auto segment = close_segment(key);
    log_removal(key, segment, context_->promises.look_up(key).epoch);
    return remove_files(key, segment);
  }

  Status remove_files(SegmentKey key, const std::shared_ptr<LocalSegment>& segment) {
    return segment ? segment->remove_files() : SegmentFile(context_, key, Offset()).remove();
  }

  /// Logs the removal, so that recovery neither restores the segment's batches from the WAL, nor adds a new replica's
  /// batches to files whose removal was not durable. If the WAL has no space, higher modules remove the segment again
  /// at the next start.
  void log_removal(SegmentKey key, std::shared_ptr<LocalSegment> segment, Epoch promised = {}) {
    const Status logged =
        bypass_.append({segment, wal::EntryKind::kRemove, key, Offset(), promised.value(), SharedBytes()});
    if (logged) return;
    log::warn("topic {} segment {}: cannot record the removal in the write-ahead log: {}",
              PartitionNames::of(key.partition), key.segment, logged.error().message());
    if (segment) flusher_.release_wal_of(segment);
  }

  void on_durable(std::vector<WalEntry>& entries, std::uint64_t file) override {
    Notices notices = std::exchange(spare_notices_, {});  // a watcher may append, and cause a nested call
    for (const WalEntry& entry : entries) {
      switch (entry.kind) {
        case wal::EntryKind::kBatch:
          on_durable_batch(entry, file, notices);
          break;
        case wal::EntryKind::kReference:
          bypass_.on_reference(*entry.segment, file);
          if (entry.offsets > 0) on_durable_batch(entry, file, notices);
          break;
        case wal::EntryKind::kRemove:
          context_->promises.logged(file);
          if (entry.segment) flusher_.release_wal_of(entry.segment);
          break;
        case wal::EntryKind::kPromise:
          context_->promises.logged(file);
          notices.callbacks.push_back(entry.segment->take_callback());
          break;
        case wal::EntryKind::kTruncate:
          entry.segment->on_truncated();
          if (!entry.segment->flush_state().forgotten) flusher_.on_truncated(entry.segment, file);
          notices.callbacks.push_back(entry.segment->take_callback());
          break;
      }
    }
    bypass_.wake();
    send(notices, {});
    notices.clear();
    spare_notices_ = std::move(notices);
  }

  void on_failed(std::vector<WalEntry>& entries, const Error& error) override {
    Notices notices;
    for (const WalEntry& entry : entries) {
      if (entry.kind == wal::EntryKind::kRemove) {
        if (entry.segment) flusher_.release_wal_of(entry.segment);
        continue;
      }
      const bool of_records = entry.kind == wal::EntryKind::kBatch || entry.kind == wal::EntryKind::kReference;
      if (!of_records) notices.callbacks.push_back(entry.segment->take_callback());
      // A promise that failed says nothing about the records.
      if (entry.kind == wal::EntryKind::kPromise) continue;
      entry.segment->poison(error);
      notices.add(entry.segment);
      const bool watched = !closing_ || !of_records || entry.segment->flush_state().forgotten;
      if (!watched) unreported_failure_ = error;
    }
    bypass_.wake();
    send(notices, fail(error));
  }

  void on_file_complete(std::uint64_t file) override { flusher_.log_files().on_file_complete(file); }
  void on_quiet() override { flusher_.on_quiet(); }

  /// The watchers and callbacks to run once all state is consistent.
  struct Notices {
    std::vector<std::shared_ptr<LocalSegment>> segments;
    std::vector<io::Done> callbacks;

    void add(const std::shared_ptr<LocalSegment>& segment) {
      if (segment->mark_notice_due()) segments.push_back(segment);
    }
    void clear() {
      segments.clear();
      callbacks.clear();
    }
  };

  void on_durable_batch(const WalEntry& entry, std::uint64_t file, Notices& notices) {
    const auto& segment = entry.segment;
    if (!segment->on_durable(entry)) return;
    if (!segment->flush_state().forgotten) flusher_.on_durable(segment, file, entry.batch.size());
    notices.add(segment);
  }

  static void send(Notices& notices, const Status& status) {
    for (const auto& segment : notices.segments) segment->deliver_notice();
    for (io::Done& callback : notices.callbacks) callback(status);
  }

  const std::shared_ptr<SegmentContext> context_;
  WalWriter wal_;
  io::DiskQueue wal_queue_;  // for the scrub of the WAL
  SegmentFlusher flusher_;
  WalBypass bypass_;
  const std::string shard_directory_;
  std::map<SegmentKey, std::shared_ptr<LocalSegment>> segments_;
  std::vector<io::Task> waiting_for_flusher_;
  Notices spare_notices_;  // empty; kept for its memory
  bool closing_ = false;
  std::optional<Error> unreported_failure_;  // of records that failed while closing_, when no watcher runs any more
};

}  // namespace

Result<std::vector<SegmentKey>> ShardStore::list(PartitionId /*partition*/) { return std::vector<SegmentKey>(); }

io::Flow<Status> ShardStore::check_wal() { co_return Status(); }

Result<std::unique_ptr<ShardStore>> open_shard_store(io::Disk& disk, io::Loop& loop, ShardStoreOptions options) {
  EngineOptions& engine = options.engine;
  if (!engine.scheduler) engine.scheduler = std::make_shared<io::DiskScheduler>();
  if (!engine.wal_scheduler) engine.wal_scheduler = engine.scheduler;
  auto store = std::make_unique<LocalShardStore>(disk, loop, options);
  WALRUS_TRY(store->open());
  return store;
}

Result<std::vector<SegmentKey>> list_segments(io::Disk& disk, const std::string& directory) {
  std::vector<SegmentKey> segments;
  const std::string root = layout::topics_directory(directory);
  WALRUS_ASSIGN(const bool there, disk.exists(root));
  if (!there) return segments;
  WALRUS_ASSIGN(const auto partitions, disk.list(root));
  for (const std::string& partition_name : partitions) {
    const auto partition = layout::parse_topic(partition_name);
    if (!partition) continue;
    WALRUS_ASSIGN(const auto files, disk.list(root + "/" + partition_name));
    for (const std::string& file : files) {
      if (const auto segment = layout::parse_segment(file)) {
        segments.push_back({PartitionId(*partition), SegmentId(*segment)});
      }
    }
  }
  std::ranges::sort(segments);
  return segments;
}

}  // namespace walrus::storage
