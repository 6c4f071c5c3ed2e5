// A group is taken from the queue and given a location (start_write), written (issue), done in any order (on_written),
// and reported in order (deliver_in_order). A failed group also fails all later ones (fail_from_front).
#include "storage/wal/wal_writer.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/assert.h"
#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/planted_bug.h"
#include "storage/layout.h"
#include "storage/wal/wal_reader.h"

namespace walrus::storage {

WalWriter::WalWriter(io::Disk& disk, io::Loop& loop, const std::string& node, std::uint64_t shard,
                     const EngineOptions& options, WalListener& listener)
    : disk_(disk),
      loop_(loop),
      directory_(layout::wal_directory(node, shard)),
      options_(options),
      listener_(listener),
      files_(disk, loop, directory_, options,
             [this] {
               waits_for_file_ = false;
               hang_.clear();
               post_start();
             }),
      witness_(disk, loop, layout::shard_witness(node, shard), files_, options.sync.always()),
      pending_(options_),
      window_(options_),
      turn_(loop, options, [this] { post_start(); }),
      stalled_(loop, window_, [this](const WalGroupPtr& group) { write(group); }),
      syncs_(loop, window_, [this] { on_sync_round(); }),
      hang_(
          loop, [this] { return !writable_tasks_.empty() && (window_.writes() > 0 || waits_for_file_); },
          [this] { post_start(); }),
      idle_(
          loop, {pending_, window_, files_}, options.wal_quiet_delay, [this] { start_write_in_turn(); },
          [this] { listener_.on_quiet(); }),
      eraser_(loop, options.wal_erase_delay, [this] { replace_files(); }),
      loop_writes_(options.loop_writes) {}

Status WalWriter::open() {
  WALRUS_TRY(disk_.make_directories(directory_));
  wal::Checkpoint checkpoint;
  const std::string path = layout::wal_checkpoint(directory_);
  WALRUS_ASSIGN(const bool known, disk_.exists(path));
  if (known) {
    WALRUS_ASSIGN(const std::string bytes, disk_.read_file(path));
    WALRUS_ASSIGN(checkpoint, wal::decode_checkpoint(bytes));
    WALRUS_TRY(wal::expect_empty(disk_, directory_, checkpoint));
  }
  // A new id at each start: groups of an earlier run can never be mistaken for groups of this one.
  chain_.begin(loop_.random(), checkpoint.first_group);
  window_.begin_after(checkpoint.first_group - 1);
  syncs_.begin_after({checkpoint.first_group - 1, checkpoint.first_file});
  if (!options_.sync.always()) {
    log::warn("write-ahead log: fsync policy {}, weaker than always: a power cut may lose acknowledged records",
              to_string(options_.sync));
  }
  WALRUS_TRY(write_checkpoint({checkpoint.first_file, checkpoint.first_group}, !options_.sync.always()));
  witness_.write_now();
  if (known) eraser_.on_old_files();
  return files_.open(checkpoint.first_file);
}

Status WalWriter::write_checkpoint(WalFiles::FirstLive first_live, bool unsynced) {
  const wal::Checkpoint checkpoint{
      .log_id = chain_.log_id(), .first_file = first_live.file, .first_group = first_live.group, .unsynced = unsynced};
  WALRUS_TRY(disk_.replace_file(layout::wal_checkpoint(directory_), wal::encode_checkpoint(checkpoint)));
  witness_.on_checkpoint(checkpoint);
  return {};
}

Status WalWriter::rewrite_state_files() {
  witness_.write_anew();
  WALRUS_TRY(disk_.make_durable_directories(directory_));
  return disk_.replace_file(layout::wal_checkpoint(directory_), wal::encode_checkpoint(witness_.checkpoint()));
}

Status WalWriter::admit(const WalEntry& entry) {
  if (syncs_.failure()) return fail(*syncs_.failure());
  const std::uint64_t bytes = entry.bytes();
  if (wal::group_size(bytes) > options_.wal_file_bytes) {
    return fail(ErrorCode::kTooLarge, "batch does not fit into a file of the write-ahead log");
  }
  // Promises and removals are small, and a loaded node must be able to respond to a fence request.
  const bool bounded = entry.kind == wal::EntryKind::kBatch && !pending_.empty();
  if (bounded && pending_.bytes() + bytes > options_.wal_max_queued_bytes) {
    hang_.clear();  // there is something to wait for again
    if (const Status space = files_.status(); !space && !entry.vital) return space;
    return fail(ErrorCode::kOverloaded, "write-ahead log: queue is full");
  }
  if (stalled_.error() && !entry.vital) return fail(*stalled_.error());
  if (files_.is_blocked()) files_.retry();
  if (files_.is_blocked() && !has_space_for(entry)) return files_.status();
  return {};
}

/// Whether the entry fits into the existing files.
bool WalWriter::has_space_for(const WalEntry& entry) const {
  const std::uint64_t bytes = wal::group_size(entry.bytes());
  if (entry.vital) return bytes <= files_.contiguous_bytes();
  const std::uint64_t kept = entry.kind == wal::EntryKind::kBatch ? options_.wal_kept_bytes : 0;
  return pending_.bytes() + bytes + kept <= files_.available_bytes();
}

void WalWriter::append(WalEntry&& entry) {
  const bool goes_first = entry.vital && files_.is_blocked();
  pending_.add(std::move(entry));
  if (goes_first) (void)pending_.put_vital_first();
  post_start();
}

Status WalWriter::retry() {
  if (syncs_.failure()) return fail(*syncs_.failure());
  if (stalled_.error()) return fail(*stalled_.error());
  files_.retry();
  return files_.status();
}

std::optional<io::TimePoint> WalWriter::writing_since() const {
  if (window_.empty() || stalled_.error()) return std::nullopt;
  return window_.groups().front()->issued;
}

bool WalWriter::writable() const {
  if (stalled_.error() || files_.is_blocked()) return true;  // so that the caller gets the error from admit()
  // The loop's next turn begins after its own write; all records that arrive until then share the next write.
  if (loop_is_writing_ && loop_writes_ == LoopWrites::kSmall) return false;
  return hang_.hangs() || (window_.has_capacity_beyond(pending_.bytes()) && !waits_for_file_);
}

/// While the disk keeps up, waiting makes batches larger. Nobody waits for a disk that hangs: other nodes then notice
/// that this one does not keep up, and the partitions that it leads fail over.
void WalWriter::when_writable(io::Task task) {
  writable_tasks_.push_back(std::move(task));
  if (writable()) return post_start();
  hang_.watch();
}

void WalWriter::stop_waiting_for_space() {
  phase_ = std::max(phase_, Phase::kNoWaiting);
  fail_stalled();
  post_start();
}

void WalWriter::drain(io::Task task) {
  phase_ = Phase::kDraining;
  syncs_.cancel_planned();
  idle_.stop();
  eraser_.stop();
  hang_.stop();
  fail_stalled();
  drained_tasks_.push_back([this, task = std::move(task)]() mutable { witness_.stop(std::move(task)); });
  post_start();
}

Status WalWriter::close(std::uint64_t number) {
  WALRUS_ASSERT(phase_ == Phase::kDraining && pending_.empty() && window_.empty());
  files_.release_below(number);
  const std::uint64_t next_group = chain_.next_group();
  const bool is_empty = number >= files_.next_number();
  // What is still needed must be as durable as what is to be closed.
  if (!is_empty) WALRUS_TRY(syncs_.sync_now());
  WALRUS_TRY(
      write_checkpoint(is_empty ? WalFiles::FirstLive{number, next_group} : files_.first_live(next_group), false));
  witness_.write_now();
  return {};
}

/// The next group records the release. If nothing else is written, a mark (an empty group) does.
void WalWriter::release_below(std::uint64_t number) {
  files_.release_below(number);
  idle_.set_unmarked(true);
  post_start();
}

std::vector<WalFiles::LiveFile> WalWriter::written_files() const {
  std::vector<WalFiles::LiveFile> files = files_.live_files();
  for (const WalGroupPtr& group : window_.groups()) {
    const auto file = std::ranges::find(files, group->header.file, &WalFiles::LiveFile::number);
    if (file != files.end()) file->end = std::min(file->end, group->position);
  }
  return files;
}

/// Once the WAL has gone on to a new file, the listener syncs the segments of the old ones, and those are released.
void WalWriter::replace_files() {
  code_probe<"the files of a WAL are replaced after a deletion">();
  erased_below_ = files_.next_number();
  files_.replace_all();
  post_start();
}

void WalWriter::post_start() {
  if (std::exchange(start_posted_, true)) return;
  loop_.post(guard_.wrap([this] {
    start_posted_ = false;
    start_writes();
  }));
}

/// Starts the writes that can start, then runs the tasks that wait for writable(), or for the end of all writes.
void WalWriter::start_writes() {
  while (!stalled_.error() && window_.may_start(pending_.bytes()) && !pending_.empty() && start_write_in_turn()) {
  }
  if ((phase_ != Phase::kOpen || files_.disk_fails()) && waits_for_file_ && window_.empty()) fail_pending();
  if (pending_.empty() && window_.empty()) {
    if (files_.can_leave_current()) idle_.set_unmarked(true);  // the mark begins the next file
    idle_.mark_later();
    for (io::Task& task : std::exchange(drained_tasks_, {})) task();
  }
  if (!writable()) return;
  for (io::Task& task : std::exchange(writable_tasks_, {})) task();
}

/// Writes what is queued, as one group; a mark when nothing is. False when there is no space for it.
bool WalWriter::start_write() {
  const bool only_vital = pending_.begins_with_vital() && files_.is_blocked();
  const PendingEntries::Run run = pending_.next_run(only_vital);
  const auto location = files_.take(wal::group_size(run.bytes), chain_.next_group());
  if (!location) {
    const bool others_first = !pending_.empty() && !pending_.begins_with_vital();
    if (others_first && files_.is_blocked() && pending_.put_vital_first()) return start_write();
    if (!std::exchange(waits_for_file_, true) && window_.writes() == 0) hang_.on_progress();
    return false;
  }
  const WalGroupPtr group = window_.unused_group();
  pending_.move_to(*group, run);
  issue(group, *location);
  return true;
}

/// Neither a shutdown nor a failed disk waits for space. What is queued was never written, nor acknowledged.
void WalWriter::fail_pending() {
  const Status status = files_.status();
  if (status || pending_.empty()) return;
  log::error("write-ahead log: {} bytes cannot be written: {}", pending_.bytes(), status.error().message());
  std::vector<WalEntry> failed;
  pending_.move_all_to(failed);
  listener_.on_failed(failed, status.error());
}

void WalWriter::issue(const WalGroupPtr& group, const WalFiles::Location& location) {
  const std::uint64_t durable = options_.sync.always() ? window_.last_taken().group : syncs_.synced().group;
  chain_.append(group->buffer.data(), group->header, location.number, files_.first_live(chain_.next_group()), durable);
  group->writer = this;
  group->file = location.file;
  group->position = location.position;
  group->issued = loop_.turn_time();
  // The WAL stays unmarked until a later group calls this group durable. A mark itself needs no mark.
  idle_.set_unmarked(group->header.entries > 0 && options_.sync.always());
  if (window_.writes() == 0) hang_.on_progress();
  window_.add(group);
  write(group);
  witness_.on_placed(location);
  if (planted(PlantedBug::kAckBeforeSync)) listener_.on_durable(group->entries, group->header.file);
}

void WalWriter::write(const WalGroupPtr& group) {
  const std::string_view bytes(group->buffer.data(), group->header.size());
  auto done = [group](Status status) {
    if (group->writer != nullptr) group->writer->on_written(*group, std::move(status));
  };
  if (is_for_loop(*group)) {
    loop_is_writing_ = group->file->async_write_alone(group->position, bytes, std::move(done));
  } else {
    group->file->async_write(group->position, bytes, std::move(done));
  }
}

bool WalWriter::is_for_loop(const WalGroup& group) const {
  if (!options_.sync.always() || window_.groups().size() != 1) return false;
  switch (loop_writes_) {
    case LoopWrites::kNone:
      return false;
    case LoopWrites::kLone:  // one client that waits for each response: there is nothing else to do meanwhile
      return pending_.empty() && group.entries.size() == 1 && group.entries.front().offsets <= 1;
    case LoopWrites::kSmall:
      return group.header.payload_bytes < limits::kWalLoopWrite;
  }
  return false;
}

void WalWriter::on_written(WalGroup& group, Status status) {
  loop_is_writing_ = false;
  if (!status) options_.on_write_error(status.error());
  if (!status && status.error().code == ErrorCode::kDiskFull && phase_ == Phase::kOpen) {
    stalled_.add(group, std::move(status.error()));
    return post_start();
  }
  if (!status) {
    group.failure = std::move(status.error());
  } else if (!options_.sync.always()) {
    syncs_.on_written(group.file);
  }
  written_at_ = loop_.now();
  window_.on_done(group, written_at_);
  hang_.on_progress();
  hang_.clear();
  deliver_in_order();
  stalled_.on_done();
  post_start();
}

/// Shutdown must not wait for space: none of these groups was acknowledged.
void WalWriter::fail_stalled() {
  if (!stalled_.error()) return;
  stalled_.stop_retries();
  const Error error = *stalled_.error();
  const auto groups = window_.groups();  // a copy: the first failure also fails the later groups
  for (const WalGroupPtr& group : groups) {
    if (group->writer != nullptr && group->state == WalGroup::State::kStalled) on_written(*group, fail(error));
  }
}

void WalWriter::deliver_in_order() {
  while (!window_.empty() && window_.groups().front()->state == WalGroup::State::kDone) {
    const WalGroup& first = *window_.groups().front();
    if (first.failure) return fail_from_front();
    if (first.must_sync) return syncs_.start();
    deliver(window_.take_front());
  }
}

void WalWriter::deliver(const WalGroupPtr& group) {
  const wal::GroupHeader& header = group->header;
  chain_.on_durable(header);
  if (options_.sync.always()) {
    files_.announced(header.first_live_file);
  } else {
    plan_sync(*group);
  }
  const std::uint64_t before = std::exchange(last_file_, header.file);
  for (std::uint64_t file = before; file != 0 && file < header.file; ++file) listener_.on_file_complete(file);
  if (header.entries > 0) {
    idle_.watch_quiet();
    witness_.on_written(header.group);
  }
  if (!planted(PlantedBug::kAckBeforeSync)) listener_.on_durable(group->entries, header.file);
  window_.reuse(group);
}

/// The groups after a failed group may be on the disk or not. None of them counts, and the next group records that.
void WalWriter::fail_from_front() {
  const WalGroup& first = *window_.groups().front();
  const Error error = *first.failure;
  log::error("write-ahead log: {}; the segments with data in this write or a later one fail", error.message());
  chain_.fail_from(first.header.group);
  files_.abandon_from(first.header.file);

  std::vector<WalEntry> failed;
  for (const WalGroupPtr& group : window_.abandon_all()) {
    // With the planted bug the listener was already told that the entries are durable.
    if (!planted(PlantedBug::kAckBeforeSync)) std::ranges::move(group->entries, std::back_inserter(failed));
    group->entries.clear();
  }
  pending_.move_all_to(failed);
  listener_.on_failed(failed, error);
}

/// A file must not be reused before the disk records that it is not needed: in the group that says so, or, where
/// nothing else asks for a sync, in the checkpoint.
void WalWriter::plan_sync(const WalGroup& group) {
  if (phase_ == Phase::kDraining) return;
  const WalFiles::FirstLive first_live{group.header.first_live_file, group.header.first_live_group};
  if (first_live.file > syncs_.synced().first_live_file) {
    const bool synced_by_none = options_.sync.kind == SyncPolicy::Kind::kNever;
    const Status written = synced_by_none ? write_checkpoint(first_live, true) : Status();
    if (!written) log::warn("write-ahead log: {}", written.error().message());
    if (synced_by_none && written) {
      syncs_.on_checkpoint(first_live.file);
      files_.announced(first_live.file);
    } else {
      syncs_.start_within(std::chrono::milliseconds(0));
    }
  }
  if (group.sync_within) syncs_.start_within(*group.sync_within);
}

void WalWriter::on_sync_round() {
  if (syncs_.failure()) {
    options_.on_write_error(*syncs_.failure());
  } else {
    files_.announced(syncs_.synced().first_live_file);
  }
  deliver_in_order();
  post_start();
}

}  // namespace walrus::storage
