// Opening and closing a store.
#include <fmt/core.h>
#include <sys/types.h>

#include <algorithm>
#include <filesystem>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "embedded/cursor_state.h"
#include "embedded/engine.h"
#include "embedded/engine_call.h"
#include "embedded/stored_catalog.h"
#include "io/disk_scheduler.h"
#include "io/posix_disk.h"
#include "storage/layout.h"
#include "storage/volume.h"

namespace walrus::embedded {
namespace {

storage::EngineOptions engine_options(const store::Options& options, const StoreEnvironment& environment) {
  storage::EngineOptions engine = environment.storage;
  engine.sync = sync_policy(options.fsync, options.fsync_interval);
  engine.loop_writes = storage::LoopWrites::kSmall;
  engine.fenced = false;
  engine.max_segment_files = storage::share_of_open_files(*environment.disk, options.shards);
  engine.scheduler = std::make_shared<io::DiskScheduler>();
  engine.volume = std::make_shared<storage::Volume>(*environment.disk, options.directory + "/" + options.name_space,
                                                    limits::kStoreReserveBytes);
  return engine;
}

Status check(const store::Options& options) {
  const auto wrong = [](std::string text) { return fail(ErrorCode::kInvalidArgument, std::move(text)); };
  constexpr std::size_t kMaxNameSpaceBytes = 100;
  const std::string& name = options.name_space;
  const bool allowed = std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
           c == '.';
  });
  if (options.directory.empty()) return wrong("directory is empty");
  if (name.empty() || name.size() > kMaxNameSpaceBytes || !allowed || name == "." || name == "..") {
    return wrong(
        fmt::format("name_space '{}': only letters, digits, '-', '_' and '.', at most {}", name, kMaxNameSpaceBytes));
  }
  if (options.shards < 1 || options.shards > limits::kMaxShards) {
    return wrong(fmt::format("shards: {}, not in 1 to {}", options.shards, limits::kMaxShards));
  }
  if (options.segment_bytes == 0 || options.segment_records == 0) {
    return wrong("segment_bytes and segment_records must not be 0");
  }
  if (options.staging_bytes == 0) return wrong("staging_bytes is 0");
  if (options.fsync == store::Fsync::kInterval && options.fsync_interval.count() < 1) {
    return wrong("fsync_interval must be at least 1 ms");
  }
  return {};
}

}  // namespace

Engine::Engine(const store::Options& options, StoreEnvironment environment)
    : options_(options),
      directory_(options.directory + "/" + options.name_space),
      storage_(engine_options(options, environment)),
      catalog_segment_bytes_(environment.catalog_segment_bytes),
      disk_(std::move(environment.disk)) {}

StoreEnvironment environment_of(const store::Options& options) {
  return {.disk = std::make_unique<io::PosixDisk>(io::PosixDisk::Options{.use_io_uring = options.io_uring})};
}

Result<std::shared_ptr<Engine>> Engine::open(const store::Options& options, StoreEnvironment environment) {
  WALRUS_TRY(check(options));
  // Files are opened by their paths at any time, and the program may change its working directory.
  store::Options fixed = options;
  std::error_code error;
  fixed.directory = std::filesystem::absolute(options.directory, error).string();
  if (error) return fail(ErrorCode::kIo, options.directory + ": " + error.message());
  std::shared_ptr<Engine> engine(new Engine(fixed, std::move(environment)));
  WALRUS_TRY(engine->start());
  return engine;
}

Status Engine::start() {
  WALRUS_TRY(disk_->make_durable_directories(directory_));
  WALRUS_TRY(lock_directory());
  if (const Status intact = check_stored_catalog(*disk_, directory_); !intact) {
    return fail(with_catalog_remedy(intact.error(), directory_));
  }

  WALRUS_ASSIGN(storage::RecoveryReport report, storage::recover(*disk_, directory_));
  damage_ = std::move(report.damage);
  WALRUS_TRY(open_shards());
  const Result<Catalog> catalog = load_catalog();
  if (!catalog) return fail(with_catalog_remedy(catalog.error(), directory_));
  WALRUS_TRY(remove_leftovers(*catalog));
  return open_topics(*catalog);
}

/// The lock file holds the process id of the owner, for the error message of a process that is refused.
Status Engine::lock_directory() {
  const std::string path = directory_ + "/lock";
  auto lock = disk_->lock(path);
  if (!lock && lock.error().code == ErrorCode::kLocked) {
    const auto owner = disk_->read_file(path);
    return fail(ErrorCode::kLocked, fmt::format("{} is open in process {}", directory_,
                                                owner && !owner->empty() ? *owner : std::string("(unknown)")));
  }
  if (!lock) return fail(lock.error());
  lock_ = *std::move(lock);
  WALRUS_ASSIGN(const auto file, disk_->open(path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr));
  WALRUS_TRY(file->truncate(0));
  const Status written = file->write(0, std::to_string(::getpid()));
  return !written && written.error().code == ErrorCode::kDiskFull ? Status() : written;
}

Status Engine::open_shards() {
  for (unsigned i = 0; i < options_.shards; ++i) {
    auto shard = std::make_unique<Shard>(ShardOptions{.directory = directory_,
                                                      .number = i,
                                                      .staging_bytes = options_.staging_bytes,
                                                      .segment_bytes = options_.segment_bytes,
                                                      .segment_records = options_.segment_records,
                                                      .engine = storage_});
    io::Loop& loop = shard->loop();
    shards_.push_back(std::move(shard));
    WALRUS_TRY(shards_.back()->open(*disk_, [this, &loop](std::vector<catalog::Record> records, io::Done done) {
      auto on_recorded = [&loop, done = std::move(done)](Status status) mutable {
        loop.post([status = std::move(status), done = std::move(done)]() mutable { done(std::move(status)); });
      };
      shards_.front()->loop().post(
          [this, records = std::move(records), on_recorded = std::move(on_recorded)]() mutable {
            catalog_->append(std::move(records), std::move(on_recorded));
          });
    }));
  }
  Shard& first = *shards_.front();
  catalog_ = std::make_unique<CatalogLog>(first.loop(), first.store(), catalog_segment_bytes_);
  for (const auto& shard : shards_) shard->start();
  return {};
}

Result<Catalog> Engine::load_catalog() {
  Shard& first = *shards_.front();
  WALRUS_TRY(first.call_on_loop<void>([this](auto done) { catalog_->load(std::move(done)); }));
  WALRUS_ASSIGN(Catalog catalog, first.call_on_loop<Catalog>([this](auto done) { done(catalog_->catalog()); }));
  // Checks again: recovery cuts a damaged file at its first bad batch, while check_stored_catalog() has read past it.
  WALRUS_ASSIGN(const auto keys, storage::list_segments(*disk_, directory_));
  WALRUS_TRY(check_segments_are_known(catalog, keys, directory_));
  WALRUS_TRY(first.call_on_loop<void>([this](auto done) { catalog_->start(std::move(done)); }));
  return catalog;
}

Status Engine::open_topics(const Catalog& catalog) {
  next_topic_ = catalog.next_topic();
  for (const auto& [id, known] : catalog.topics()) {
    topics_.emplace(known.name, std::make_shared<Topic>(known.name, id, shard_of(id)));
  }
  // changed_ms() is the wall time of the catalog's last change. If it is later than now, the clock was ahead then.
  WALRUS_ASSIGN(const std::int64_t known_ms, shards_.front()->call_on_loop<std::int64_t>([this](auto done) {
    done(std::min(catalog_->changed_ms(), shards_.front()->loop().wall_ms()));
  }));
  for (const auto& shard : shards_) {
    WALRUS_TRY(shard->call_on_loop<void>([this, &catalog, &shard, known_ms](auto done) {
      shard->context().known_ms = known_ms;
      Status status;
      for (const auto& [name, topic] : topics_) {
        if (&topic->shard == shard.get() && status) status = topic->log->open(catalog.topics().at(topic->id), damage_);
      }
      done(std::move(status));
    }));
  }
  return open_cursors(catalog);
}

/// Under a weaker policy records that a cursor has read may be lost, while its position never is. Such a cursor rewinds
/// to the end of the topic. The catalog records that before the first append, so that the cursor skips no new record.
Status Engine::open_cursors(const Catalog& catalog) {
  std::vector<catalog::Record> moved;
  for (const auto& [name, topic] : topics_) {
    const auto& known = catalog.topics().at(topic->id).cursors;
    if (known.empty()) continue;
    WALRUS_ASSIGN(const auto end, topic->shard.call_on_loop<std::optional<Offset>>(
                                      [log = topic->log](auto done) { done(log->known_end()); }));
    for (const auto& [cursor, position] : known) {
      const Offset from = std::min(position, end.value_or(position));
      if (from < position) moved.emplace_back(catalog::CursorMoved{topic->id, cursor, from});
      topic->cursors.emplace(cursor, std::make_shared<CursorState>(*topic, cursor, from));
    }
  }
  return write_catalog(std::move(moved));
}

/// Deletes files of segments and directories of topics whose removal the catalog records: a crash came before they
/// were deleted.
Status Engine::remove_leftovers(const Catalog& catalog) {
  WALRUS_ASSIGN(const auto keys, storage::list_segments(*disk_, directory_));
  for (const storage::SegmentKey key : keys) {
    if (key.partition == kCatalogTopic || !catalog.has_removed(key.partition, key.segment)) continue;
    const Status removed =
        shard_of(key.partition).call_on_loop<void>([&shard = shard_of(key.partition), key](auto done) {
          done(shard.store().remove(key));
        });
    if (removed) continue;
    log::warn("cannot delete topic {} segment {}, which is not needed any more: {}; the next start tries again",
              key.partition, key.segment, removed.error().message());
  }
  WALRUS_ASSIGN(const auto names, disk_->list(storage::layout::topics_directory(directory_)));
  for (const std::string& name : names) {
    const auto number = storage::layout::parse_topic(name);
    if (!number) continue;
    const PartitionId topic(*number);
    if (topic == kCatalogTopic || !catalog.has_removed(topic)) continue;
    WALRUS_TRY(shard_of(topic).call_on_loop<void>([&shard = shard_of(topic), topic](auto done) {
      remove_directory(shard.store(), topic);
      done({});
    }));
  }
  return {};
}

Status Engine::write_cursors() {
  std::vector<catalog::Record> moved;
  for (const auto& [name, topic] : topics_) {
    const std::lock_guard lock(topic->mutex);
    for (const auto& [cursor_name, cursor] : topic->cursors) {
      if (auto record = cursor->unwritten()) moved.push_back(*std::move(record));
    }
  }
  const bool any_moved = !moved.empty();
  // The catalog also gets the time of the close: at the next start retention counts the time since then.
  using Mark = std::optional<catalog::Record>;
  WALRUS_ASSIGN(Mark mark, shards_.front()->call_on_loop<Mark>([this](auto done) { done(catalog_->time_mark()); }));
  if (mark) moved.push_back(*std::move(mark));
  const Status written = write_catalog(std::move(moved));
  return any_moved ? written : Status();
}

Status Engine::write_catalog(std::vector<catalog::Record> records) {
  if (records.empty()) return {};
  return shards_.front()->call_on_loop<void>([this, records = std::move(records)](auto done) mutable {
    catalog_->append(std::move(records), std::move(done));
  });
}

Status Engine::close() {
  if (!shards_.empty() && (calls_ & kClosed) == 0) shards_.front()->refuse_own_threads();
  const std::lock_guard closing(closing_mutex_);
  if ((calls_.fetch_or(kClosed, std::memory_order_acq_rel) & kClosed) != 0) return {};
  for (const auto& shard : shards_) shard->stop_appends();
  for (auto calls = calls_.load(); calls != kClosed; calls = calls_.load()) calls_.wait(calls);

  Status result;
  const auto note = [&result](Status status) {  // keeps the first error
    if (!status && result) result = std::move(status);
  };
  if (catalog_) note(write_cursors());
  // The first shard comes last: it holds the catalog, which rolls of the others may still need.
  for (std::size_t i = shards_.size(); i-- > 0;) {
    if (shards_[i]->running()) note(shards_[i]->close());
  }
  for (const auto& shard : shards_) shard->stop();
  // Lost records that no appender waited for: this is the last call that can report them.
  for (const auto& [name, topic] : topics_) {
    if (auto lost = topic->shard.staging().take_unreported_loss(topic->log->staging)) note(fail(*std::move(lost)));
  }
  catalog_.reset();
  for (const auto& shard : shards_) shard->destroy_store();
  disk_.reset();
  lock_.reset();
  return result;
}

Engine::~Engine() {
  if (const Status closed = close(); !closed) log::warn("store {}: {}", directory_, closed.error().message());
}

}  // namespace walrus::embedded
