#include "node/node_scrub.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/checksummed_text.h"
#include "base/log.h"
#include "metadata/await_barrier.h"
#include "raft/file_check.h"
#include "raft/snapshot.h"
#include "storage/layout.h"

namespace walrus::node {
namespace {

constexpr io::Duration kLatestFirstRound = std::chrono::hours(1);
constexpr io::Duration kFileRecheckDelay = std::chrono::minutes(1);
constexpr io::Duration kScrubWait = std::chrono::seconds(1);
constexpr std::string_view kScrubTimeName = "scrubbed";
constexpr auto kRaftPausePoll = std::chrono::milliseconds(10);
constexpr int kRaftPausePolls = 500;

}  // namespace

void NodeScrub::start(bool found_damage) {
  const std::string saved = parts_.disk.read_file(storage::layout::scrub_time(parts_.directory)).value_or("");
  finished_ms_ = static_cast<std::int64_t>(parse_number_file(kScrubTimeName, saved).value_or(0));
  state_files_.start();
  had_raft_witness_ = parts_.disk.exists(storage::layout::raft_witness(parts_.directory)).value_or(false);
  follows_damage_ = found_damage;
  if (found_damage) return begin_round();
  if (parts_.interval <= io::Duration(0)) return;
  const auto latest = static_cast<std::uint64_t>(std::min(parts_.interval, kLatestFirstRound).count());
  const io::Duration delay(static_cast<std::int64_t>(parts_.loop.random() % latest));
  next_round_ = parts_.loop.after(delay, [this] { begin_round(); });
}

void NodeScrub::stop() {
  stopped_ = true;
  next_round_.cancel();
  round_.cancel();
  recheck_.cancel();
  (void)writes_.finish();
}

void NodeScrub::begin_round() {
  next_round_.cancel();
  round_.cancel();
  if (!stopped_) round_.start(run_round());
}

io::Flow<> NodeScrub::run_round() {
  const io::TimePoint began = parts_.loop.now();
  co_await mend_own_files();
  while (!parts_.metadata.ready()) co_await io::delay(parts_.loop, kScrubWait);
  co_await parts_.scrub_shards();
  follows_damage_ = false;
  finished_ms_ = parts_.loop.wall_ms();
  writes_.add([&parts = parts_, finished_ms = static_cast<std::uint64_t>(finished_ms_)] {
    const Status saved =
        parts.disk.replace_file(storage::layout::scrub_time(parts.directory), number_file(kScrubTimeName, finished_ms));
    if (!saved) log::warn("scrub: cannot save when it was finished: {}", saved.error().message());
    return Status();
  });
  const io::Duration passed = parts_.loop.now() - began;
  log::debug("scrub: finished after {} s", std::chrono::floor<std::chrono::seconds>(passed).count());
  if (parts_.interval <= io::Duration(0)) co_return;
  next_round_ = parts_.loop.after(std::max(io::Duration(0), parts_.interval - passed), [this] { begin_round(); });
}

io::Flow<> NodeScrub::mend_own_files() {
  co_await check_own_files();
  const std::size_t found = damage_.size();
  if (found == 0) co_return;
  if (state_file_is_damaged_) {
    if (const Status repaired = state_files_.repair(); !repaired) log::warn("scrub: {}", repaired.error().message());
    co_await parts_.rewrite_state_files();
  }
  if (raft_is_damaged_) {
    const Status written = parts_.metadata.rewrite_files();
    if (!written) log::warn("scrub: {}", written.error().message());
    // The snapshot follows the next entry, in the background.
    (void)co_await metadata::await_barrier(parts_.metadata.client());
    co_await io::delay(parts_.loop, kScrubWait);
  }
  co_await check_own_files();
  parts_.counters.healed += found - std::min(found, damage_.size());
  if (damage_.empty()) log::info("scrub: the damaged files are written anew, and nothing is lost");
}

io::Flow<> NodeScrub::check_own_files() {
  std::vector<Error> errors = co_await find_errors();
  while (std::ranges::count(errors, ErrorCode::kOverloaded, &Error::code) > 0) {
    co_await io::delay(parts_.loop, kScrubWait);
    errors = co_await find_errors();
  }
  const std::set<std::string> known = std::exchange(damage_, {});
  for (const Error& error : errors) {
    if (!damage_.insert(error.detail).second || known.contains(error.detail)) continue;
    ++parts_.counters.damage_found;
    log::error("scrub: {}", error.detail);
  }
  if (!damage_.empty() && !recheck_.in_flight()) recheck_.start(recheck_while_damaged());
}

io::Flow<> NodeScrub::recheck_while_damaged() {
  while (!damage_.empty()) {
    co_await io::delay(parts_.loop, kFileRecheckDelay);
    co_await mend_own_files();
  }
}

/// The checks block. So each file is first read from the disk into the page cache, in the background.
io::Flow<std::vector<Error>> NodeScrub::find_errors() {
  io::Disk& disk = parts_.disk;
  std::vector<Error> errors;
  const auto files = state_files_.list();
  if (!files) co_return std::vector{files.error()};
  const auto ignore = [](std::string_view) {};
  for (const storage::StoredStateFile& file : *files) {
    (void)co_await read_from_disk(file.path, ignore);
    if (const Status checked = state_files_.check(file); !checked) errors.push_back(checked.error());
  }

  const std::size_t of_state_files = errors.size();
  state_file_is_damaged_ = of_state_files > 0;
  if (parts_.metadata.status().damaged) co_return errors;  // the start has already found Raft's files damaged

  const std::string raft = parts_.directory + "/raft";
  const std::vector<std::string> snapshots = raft::snapshot_files(disk, raft);
  for (const std::string& path : snapshots) {
    raft::SnapshotCheck check;
    Status checked = co_await read_from_disk(path, [&check](std::string_view piece) { check.add(piece); });
    if (checked) checked = check.finish(path);
    if (!checked && raft::snapshot_files(disk, raft) == snapshots) errors.push_back(checked.error());
  }
  const std::vector<std::string> names = disk.list(raft).value_or(std::vector<std::string>());
  for (const std::string& name : names) {
    if (!name.contains("snapshot")) (void)co_await read_from_disk(raft + "/" + name, ignore);
  }
  // A file that is being written looks damaged. Without a pause in Raft's writes, the loop has to wait for them.
  for (int i = 0; i < kRaftPausePolls && parts_.metadata.status().writing; ++i) {
    co_await io::delay(parts_.loop, kRaftPausePoll);
  }
  parts_.metadata.finish_writes();
  const raft::Metrics member = parts_.metadata.status();
  const std::string witness = storage::layout::raft_witness(parts_.directory);
  const std::uint64_t last_index = member.suspended.empty() ? member.last_log_index : 0;
  for (Error& error : raft::check_vote_and_log(disk, raft, witness, last_index)) errors.push_back(std::move(error));
  const bool has_witness = disk.exists(witness).value_or(true);
  if (had_raft_witness_ && !has_witness) errors.push_back({ErrorCode::kCorrupt, witness + " is gone"});
  had_raft_witness_ = had_raft_witness_ || has_witness;
  raft_is_damaged_ = errors.size() > of_state_files;
  co_return errors;
}

io::Flow<Status> NodeScrub::read_from_disk(std::string path, std::function<void(std::string_view)> visit) {
  WALRUS_CO_ASSIGN(const std::shared_ptr<io::File> file, parts_.disk.open(path, {.no_read_ahead = true}, &parts_.loop));
  WALRUS_CO_ASSIGN(const std::uint64_t size, file->size());
  const auto piece = std::make_shared<std::string>(std::min<std::uint64_t>(size, limits::kRepairChunkBytes), '\0');
  for (std::uint64_t at = 0; at < size; at += piece->size()) {
    file->drop_cached(at, limits::kRepairChunkBytes);
    // The callback shares ownership of the file and the buffer, since the flow may be cancelled.
    const auto read = co_await io::completion<Result<std::size_t>>([&](auto done) {
      queue_.read(io::DiskClass::kScrub, *file, at, piece->data(), piece->size(),
                  [file, piece, done](Result<std::size_t> bytes) { done(std::move(bytes)); });
    });
    if (!read) co_return fail(read.error());
    visit(std::string_view(*piece).substr(0, *read));
    parts_.counters.scrubbed_bytes += *read;
    co_await io::delay(parts_.loop, io::Duration(0));
  }
  co_return Status();
}

void NodeScrub::report(Problems& problems) const {
  for (const std::string& damage : damage_) {
    problems.add({ProblemKind::kDamagedFile, "a file that the next start reads is damaged: " + damage,
                  "The node writes it anew each minute. If the damage stays, its log tells why: check the disk."});
  }
}

}  // namespace walrus::node
