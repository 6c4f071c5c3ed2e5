#include "embedded/shard.h"

#include <fmt/core.h>

#include <utility>

#include "base/assert.h"
#include "base/limits.h"
#include "embedded/catalog_log.h"

namespace walrus::embedded {

Shard::Shard(const ShardOptions& options)
    : options_(options), loop_(fmt::format("walrus {}", options.number)), staging_(options.staging_bytes) {}

Shard::~Shard() { stop(); }

Status Shard::open(io::Disk& disk, std::function<void(std::vector<catalog::Record>, io::Done)> record) {
  const storage::ShardStoreOptions store{
      .directory = options_.directory, .shard = options_.number, .engine = options_.engine};
  WALRUS_ASSIGN(store_, storage::open_shard_store(disk, loop_, store));
  context_ =
      std::make_unique<TopicContext>(TopicContext{.loop = loop_,
                                                  .store = *store_,
                                                  .staging = staging_,
                                                  .record = std::move(record),
                                                  .segment_bytes = options_.segment_bytes,
                                                  .segment_records = options_.segment_records,
                                                  .sync = options_.engine.sync,
                                                  .sync_wal = [this](io::Done done) { sync_wal(std::move(done)); }});
  return {};
}

thread_local const Shard* Shard::of_this_thread = nullptr;

void Shard::start() {
  thread_ = std::thread([this] {
    of_this_thread = this;
    loop_.run();
  });
}

void Shard::refuse_own_threads() const {
  WALRUS_ASSERT(!on_own_threads(),
                "a `done` must not wait for its own store: use try_append() there, or another thread");
}

void Shard::stop() {
  if (!thread_.joinable()) return;
  loop_.stop();
  thread_.join();
}

void Shard::destroy_store() {
  soon_.cancel();
  store_.reset();
}

Result<Offset> Shard::append(const std::shared_ptr<TopicLog>& topic, std::span<const NewRecord> records) {
  const bool wait = topic->waits();
  if (wait) refuse_own_threads();
  auto added = staging_.add(topic, topic->staging, records, wait, when_full());
  if (!added) return fail(added.error());
  wake(added->wake);
  if (!wait) return added->offset;
  appenders_wait_.wait_for(added->round->done);
  if (added->batch->error) return fail(*added->batch->error);
  return added->offset;
}

void Shard::append(const std::shared_ptr<TopicLog>& topic, std::span<const NewRecord> records, OffsetDone done) {
  // Under a weaker policy the append is over once the WAL has accepted the records, and there is no hurry.
  const bool awaited = topic->waits();
  auto shared = std::make_shared<OffsetDone>(std::move(done));
  auto added = staging_.add(topic, topic->staging, records, awaited, when_full(),
                            [shared](Result<Offset> result) { (*shared)(std::move(result)); });
  if (!added) return (*shared)(fail(added.error()));
  wake(added->wake);
}

Status Shard::try_append(const std::shared_ptr<TopicLog>& topic, std::span<const NewRecord> records, OffsetDone done) {
  WALRUS_ASSIGN(const Staging::Added added, staging_.add(topic, topic->staging, records, topic->waits(),
                                                         Staging::WhenFull::kRefuse, std::move(done)));
  wake(added.wake);
  return {};
}

void Shard::wake(Staging::WakeLoop when) {
  if (when == Staging::WakeLoop::kNow) loop_.post([this] { take_when_writable(); });
  if (when == Staging::WakeLoop::kSoon) loop_.post([this] { take_soon(); });
}

/// No thread waits for the staged records, so more may gather before they are taken.
void Shard::take_soon() {
  if (soon_.armed()) return;
  soon_ = loop_.after(limits::kLazyHandoverDelay, [this] { take_when_writable(); });
}

void Shard::take_when_writable() {
  if (awaiting_slot_) return;
  if (store_->writable()) return take_now();
  awaiting_slot_ = true;
  store_->when_writable([this] {
    awaiting_slot_ = false;
    take_when_writable();
  });
}

void Shard::take_now() {
  const RoundPtr round = staging_.take();
  if (!round) return;
  soon_.cancel();
  round->unfinished = round->used;
  round->mark = context_->rounds.begin();
  for (const auto& batch : round->batches()) {
    const std::shared_ptr<TopicLog> topic = std::exchange(batch->topic, nullptr);
    topic->take(StagedBatchPtr(round, batch.get()));
  }
}

Status Shard::sync() {
  return call_on_loop<void>([this](auto done) {
    take_now();
    context_->rounds.when_ended([this, done = std::move(done)]() mutable { sync_wal(std::move(done)); });
  });
}

/// Makes everything in the WAL durable by logging a promise: a promise is synced whatever the policy, and the WAL is
/// written in order. The promise is that of a dummy segment, which has no other use and no file.
void Shard::sync_wal(io::Done done) {
  const storage::SegmentKey key{kCatalogTopic, SegmentId(UINT64_MAX - options_.number)};
  const auto marker = store_->open_segment(key, Offset());
  if (!marker) return done(fail(marker.error()));
  (*marker)->promise(Epoch((*marker)->promised().value() + 1), std::move(done));
}

void Shard::stop_appends() {
  staging_.close();
  if (running()) loop_.post([this] { store_->stop_waiting_for_space(); });
}

Status Shard::close() {
  return call_on_loop<void>([this](auto done) {
    take_now();
    context_->rounds.when_ended([this, done = std::move(done)]() mutable {
      // This may run while topics learn of a failed write. The post lets the rest learn of it before the close.
      loop_.post([this, done = std::move(done)]() mutable {
        store_->close([done = std::move(done)](Status status) mutable { done(std::move(status)); });
      });
    });
  });
}

}  // namespace walrus::embedded
