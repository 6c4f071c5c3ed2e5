#include "storage/wal/wal_files.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "io/disk_scheduler.h"
#include "storage/layout.h"
#include "storage/volume.h"

namespace walrus::storage {
namespace {

alignas(limits::kDirectAlignment) constinit char zeros[limits::kWalPrewriteStepBytes] = {};

/// Min size of a file that replaces the current one on a full volume: space for the entries that delete segments.
constexpr std::uint64_t kMinReplacementBytes = 256 * limits::kKiB;

/// The size of a write of zeros while enough space is ready. It is small because groups wait for all earlier I/O.
constexpr std::uint64_t kGentleStepBytes = 256 * limits::kKiB;

/// Files are released in bunches, so a busy WAL can tell only after this many which spare ones it does not need.
constexpr std::uint64_t kFilesPerTrim = 2 * limits::kWalBusySpareFiles;

constexpr std::uint64_t round_up(std::uint64_t bytes) {
  constexpr std::uint64_t kBlock = limits::kDirectAlignment;
  return (bytes + kBlock - 1) / kBlock * kBlock;
}

}  // namespace

WalFiles::WalFiles(io::Disk& disk, io::Loop& loop, std::string directory, const EngineOptions& options, io::Task ready)
    : disk_(disk),
      loop_(loop),
      directory_(std::move(directory)),
      file_bytes_(options.wal_file_bytes),
      large_group_bytes_(options.saturated_bypass_bytes),
      spare_files_(options.wal_spare_files),
      quiet_delay_(options.wal_quiet_delay),
      direct_sync_(options.sync.always()),
      volume_(options.volume),
      scheduler_(options.wal_scheduler),
      on_write_error_(options.on_write_error),
      ready_(std::move(ready)) {
  WALRUS_ASSERT(file_bytes_ > 0 && file_bytes_ % limits::kDirectAlignment == 0);
}

Status WalFiles::open(std::uint64_t first_file) {
  next_number_ = first_file;
  WALRUS_ASSIGN(const auto names, disk_.list(directory_));
  for (const std::string& name : names) {
    const auto number = layout::parse_slot(name);
    if (!number) continue;
    next_slot_ = std::max(next_slot_, *number + 1);
    auto slot = std::make_shared<Slot>();
    slot->id = *number;
    slot->path = directory_ + "/" + name;
    if (spare_.size() == spare_files_) {
      discard(slot);
      continue;
    }
    WALRUS_ASSIGN(slot->file, open_file(slot->path, io::OpenOptions::Mode::kReadWrite));
    WALRUS_ASSIGN(const std::uint64_t size, slot->file->size());
    slot->limit = file_bytes_;
    slot->prewritten = std::min(size / limits::kDirectAlignment * limits::kDirectAlignment, file_bytes_);
    spare_.push_back(std::move(slot));
  }
  work();
  return {};
}

/// Writes bypass the page cache, also when they need not be synced: a copy into it would cost more than all else that
/// an append does.
Result<std::unique_ptr<io::File>> WalFiles::open_file(const std::string& path, io::OpenOptions::Mode mode) {
  return disk_.open(path, {.mode = mode, .direct_sync = direct_sync_, .direct = !direct_sync_}, &loop_);
}

std::optional<WalFiles::Location> WalFiles::take(std::size_t bytes, std::uint64_t group) {
  WALRUS_ASSERT(bytes % limits::kDirectAlignment == 0 && bytes <= file_bytes_);
  last_group_bytes_ = bytes;
  if (!make_ready(bytes, group)) {
    work();
    retry_while_wanted();
    return std::nullopt;
  }
  wanted_ = 0;
  wanted_in_spare_ = false;
  Location location{current_->file, current_->number, current_->position, current_->prewritten};
  current_->position += bytes;
  work();
  return location;
}

bool WalFiles::make_ready(std::size_t bytes, std::uint64_t group) {
  wanted_ = bytes;
  wanted_in_spare_ = !current_ || current_->position + bytes > current_->limit || ends_on_full_volume(bytes);
  const bool leaves = can_leave_current() && spare_.front()->prewritten >= bytes;
  if (!leaves && !wanted_in_spare_ && current_->position + bytes <= current_->prewritten) return true;
  // When the current file cannot grow the WAL continues in the space that the next one has.
  const bool may_go_on = leaves || wanted_in_spare_ || blocked_;
  if (!may_go_on || spare_.empty() || spare_.front()->prewritten < bytes) return false;
  if (current_) live_.push_back(std::move(current_));
  current_ = std::move(spare_.front());
  spare_.pop_front();
  current_->used = true;
  current_->number = next_number_++;
  current_->first_group = group;
  current_->position = 0;
  trim_unused_spares();
  return true;
}

/// Whether a small group goes to the next file since the volume is full. A large group has records, for which disk
/// space was set aside.
bool WalFiles::ends_on_full_volume(std::size_t bytes) const {
  return current_->position + bytes > current_->prewritten && current_->prewritten >= kMinReplacementBytes &&
         bytes <= kMinReplacementBytes / 4 && volume_ && volume_->available().bytes < bytes;
}

void WalFiles::abandon_from(std::uint64_t number) {
  for (const SlotPtr& slot : live_) slot->abandoned |= slot->number >= number;
  if (!current_) return;
  current_->limit = current_->position;
  current_->abandoned = true;
}

void WalFiles::replace_all() {
  for (const auto* slots : {&live_, &retired_}) {
    for (const SlotPtr& slot : *slots) slot->abandoned = true;
  }
  if (current_) current_->abandoned = current_->replaced = true;
  std::erase_if(spare_, [this](const SlotPtr& slot) {
    if (slot->used) discard(slot);
    return slot->used;
  });
  work();
}

bool WalFiles::contains(std::uint64_t number) const {
  const auto is_it = [number](const SlotPtr& slot) { return slot && slot->number == number; };
  return is_it(current_) || std::ranges::any_of(live_, is_it) || std::ranges::any_of(retired_, is_it);
}

std::vector<WalFiles::LiveFile> WalFiles::live_files() const {
  std::vector<LiveFile> files;
  const auto add = [&files](const SlotPtr& slot) {
    if (slot && !slot->abandoned) files.push_back({slot->path, slot->number, slot->position});
  };
  for (const SlotPtr& slot : live_) add(slot);
  add(current_);
  return files;
}

std::vector<wal::Witness::File> WalFiles::files_in_use() const {
  std::vector<wal::Witness::File> files;
  for (const SlotPtr& slot : live_) {
    if (files.size() + 1 < wal::Witness::kMaxFiles) files.push_back({slot->id, slot->number, slot->prewritten});
  }
  if (current_) files.push_back({current_->id, current_->number, current_->prewritten});
  return files;
}

void WalFiles::release_below(std::uint64_t number) {
  while (!live_.empty() && live_.front()->number < number) {
    retired_.push_back(std::move(live_.front()));
    live_.pop_front();
  }
}

WalFiles::FirstLive WalFiles::first_live(std::uint64_t next_group) const {
  const Slot* first = live_.empty() ? current_.get() : live_.front().get();
  if (first == nullptr) return {next_number_, next_group};
  return {first->number, first->first_group};
}

void WalFiles::announced(std::uint64_t first_live_file) {
  while (!retired_.empty() && retired_.front()->number < first_live_file) {
    const SlotPtr slot = std::move(retired_.front());
    retired_.pop_front();
    if (slot->abandoned || spare_.size() >= std::max(spare_files_, limits::kWalBusySpareFiles)) {
      discard(slot);
    } else {
      slot->position = 0;
      // It goes before spare files with less space: those would have to grow first, and perhaps cannot.
      const auto smaller = [&](const SlotPtr& other) { return other->prewritten < slot->prewritten; };
      spare_.insert(std::ranges::find_if(spare_, smaller), slot);
    }
  }
  trim_when_quiet();
}

/// While small writes go on, the last full file stays needed until the next one is full. It then becomes spare.
std::size_t WalFiles::spares_at_rest() const {
  const std::size_t full = live_.size() + retired_.size();
  return full < spare_files_ ? spare_files_ - full : std::min<std::size_t>(spare_files_, 1);
}

void WalFiles::trim_when_quiet() {
  if (spare_.empty() || trim_timer_.armed() || spare_.size() <= spares_at_rest()) return;
  trim_timer_ = loop_.after(quiet_delay_, [this, begun = next_number_] {
    if (begun != next_number_) return trim_when_quiet();
    for (; spare_.size() > spares_at_rest(); spare_.pop_back()) discard(spare_.back());
  });
}

void WalFiles::trim_unused_spares() {
  fewest_spares_ = std::min(fewest_spares_, spare_.size());
  if (next_number_ % kFilesPerTrim != 0) return;
  for (std::size_t unused = std::exchange(fewest_spares_, SIZE_MAX); unused > spare_files_; --unused) {
    discard(spare_.back());
    spare_.pop_back();
  }
}

/// A file that cannot be deleted now is found by the next start, which retries.
void WalFiles::discard(const SlotPtr& slot) {
  if (const Status removed = disk_.remove(slot->path); !removed) {
    log::warn("write-ahead log: {}", removed.error().message());
  }
}

Status WalFiles::status() const {
  if (blocked_) return fail(*blocked_);
  return {};
}

void WalFiles::retry() {
  if (!blocked_ || loop_.now() < next_attempt_) return;
  work();
  // No file has to grow now, so the old error does not apply any more.
  if (!extending_ && wanted_ == 0 && loop_.now() >= next_attempt_) blocked_.reset();
}

std::uint64_t WalFiles::available_bytes() const {
  std::uint64_t bytes = 0;
  if (current_) bytes += std::min(current_->prewritten, current_->limit) - current_->position;
  for (const SlotPtr& slot : spare_) bytes += slot->prewritten;
  return bytes;
}

std::uint64_t WalFiles::contiguous_bytes() const {
  const std::uint64_t here = current_ ? std::min(current_->prewritten, current_->limit) - current_->position : 0;
  return std::max(here, spare_.empty() ? 0 : spare_.front()->prewritten);
}

void WalFiles::work() {
  if (extending_ || (blocked_ && loop_.now() < next_attempt_)) return;
  if (const SlotPtr slot = next_to_extend()) extend(slot);
}

WalFiles::SlotPtr WalFiles::next_to_extend() {
  const bool replaces = current_ && current_->replaced && wanted_ == 0;
  if (current_ && !replaces && !wanted_in_spare_ && worth_extending(*current_, current_target())) return current_;
  const bool half_used = !current_ || replaces || current_->position >= current_->limit / 2;
  if (!half_used && !wanted_in_spare_) return nullptr;
  if (spare_.empty()) {
    SlotPtr slot = make_slot();
    if (!slot) return nullptr;
    spare_.push_back(std::move(slot));
  }
  return worth_extending(*spare_.front(), spare_target()) ? spare_.front() : nullptr;
}

/// Each write of zeros costs the disk a flush, and groups that are written meanwhile wait for it. So the min step grows
/// with the file, unless a group waits for the space.
bool WalFiles::worth_extending(const Slot& slot, std::uint64_t target) const {
  if (slot.prewritten >= target) return false;
  const std::uint64_t step =
      std::clamp<std::uint64_t>(slot.prewritten / 2, limits::kWalPrewriteChunkBytes / 2, limits::kWalPrewriteStepBytes);
  return wanted_ > 0 || target == slot.limit || target - slot.prewritten >= step;
}

/// How far zeros should reach in the current file: as far ahead as the file has been used so far, but at least one
/// chunk and at most kWalPrewriteAheadBytes; and far enough for the group that waits.
std::uint64_t WalFiles::current_target() const {
  const std::uint64_t min_ahead = limits::kWalPrewriteChunkBytes;
  const std::uint64_t max_ahead = limits::kWalPrewriteAheadBytes;
  std::uint64_t target = current_->position + std::clamp(current_->position, min_ahead, max_ahead);
  if (!wanted_in_spare_) target = std::max(target, current_->position + wanted_);
  return std::min(target, current_->limit);
}

/// How far zeros should reach in the first spare file: one chunk when half of the current file is used, and all of the
/// spare file when the current one is full.
std::uint64_t WalFiles::spare_target() const {
  std::uint64_t target = limits::kWalPrewriteChunkBytes;
  if (current_ && current_->position > current_->limit / 2) target += 2 * (current_->position - current_->limit / 2);
  if (wanted_in_spare_) target = std::max(target, wanted_);
  return std::min(target, file_bytes_);
}

WalFiles::SlotPtr WalFiles::make_slot() {
  if (live_.size() >= limits::kWalMaxLiveFiles) {
    block(Error{ErrorCode::kDiskFull, "too many files of the log wait for segment files to be written"});
    return nullptr;
  }
  auto slot = std::make_shared<Slot>();
  slot->id = next_slot_;
  slot->path = layout::wal_slot(directory_, next_slot_);
  slot->used = false;
  slot->limit = file_bytes_;
  auto file = open_file(slot->path, io::OpenOptions::Mode::kCreateNew);
  if (file) {
    ++next_slot_;
    slot->file = std::move(*file);
    // The name must be durable before the first group in the file is.
    if (const Status synced = disk_.sync_directory(directory_); synced) return slot;
    discard(slot);
    block(Error{ErrorCode::kIo, "sync " + directory_});
    return nullptr;
  }
  if (file.error().code == ErrorCode::kExists) ++next_slot_;
  block(file.error());
  return nullptr;
}

void WalFiles::extend(const SlotPtr& slot) {
  const std::uint64_t target = slot == current_ ? current_target() : spare_target();
  std::uint64_t bytes = std::min<std::uint64_t>(round_up(target - slot->prewritten), sizeof zeros);
  const bool has_time = wanted_ == 0 && available_bytes() >= limits::kWalPrewriteAheadBytes / 2;
  // With a weaker policy the WAL's own syncs must be the first to see a file's errors.
  const bool allocates = direct_sync_ && zeros_cost_more();
  if (has_time && !allocates) bytes = std::min(bytes, kGentleStepBytes);
  // On a nearly full volume the WAL grows only by what a waiting group needs, or to test whether there is space again.
  if (volume_ && volume_->available().bytes < bytes) {
    const bool replaces = current_ && current_->replaced && slot != current_ && slot->prewritten == 0;
    const std::uint64_t unasked = replaces ? kMinReplacementBytes : blocked_ ? limits::kDirectAlignment : 0;
    bytes = std::min<std::uint64_t>(bytes, wanted_ == 0 ? unasked : wanted_);
    if (bytes == 0) return;
  }
  extending_ = true;
  const std::uint64_t zero_bytes = has_time ? std::min(bytes, kGentleStepBytes) : bytes;
  if (!(allocates && allocate(slot, bytes, zero_bytes))) write_zeros(slot, zero_bytes);
}

/// Zeros take as much of the disk's bandwidth as the groups that follow, and save each group a commit of the journal.
bool WalFiles::zeros_cost_more() const {
  return last_group_bytes_ >= large_group_bytes_ || (scheduler_ && scheduler_->is_saturated(loop_.turn_time()));
}

/// If the allocation fails, the zeros either succeed or give the error: not every file system can allocate.
bool WalFiles::allocate(const SlotPtr& slot, std::uint64_t bytes, std::uint64_t zero_bytes) {
  return slot->file->async_allocate(
      slot->prewritten, bytes, guard_.wrap([this, slot, bytes, zero_bytes](const Status& allocated) {
        if (!allocated) return write_zeros(slot, zero_bytes);
        if (scheduler_) scheduler_->charge(io::DiskClass::kWal, io::DiskOperation::kSync, {.operations = 1});
        slot->file->async_sync(
            guard_.wrap([this, slot, bytes](Status synced) { extended(slot, bytes, std::move(synced)); }));
      }));
}

void WalFiles::write_zeros(const SlotPtr& slot, std::uint64_t bytes) {
  if (scheduler_) scheduler_->charge(io::DiskClass::kWal, io::DiskOperation::kWrite, io::DiskCost::of_transfer(bytes));
  slot->file->async_write(
      slot->prewritten, std::string_view(zeros, bytes),
      guard_.wrap([this, slot, bytes](Status status) { extended(slot, bytes, std::move(status)); }));
}

void WalFiles::extended(const SlotPtr& slot, std::uint64_t bytes, Status status) {
  extending_ = false;
  if (status) {
    slot->prewritten += bytes;
    blocked_.reset();
    disk_errors_ = 0;
    ready_();
    work();
    return;
  }
  if (status.error().code != ErrorCode::kDiskFull) {
    // No group goes past this point; the space before it was written and stays in use.
    slot->limit = std::min(slot->limit, slot->prewritten);
    if (std::erase(spare_, slot) > 0) discard(slot);
  }
  block(std::move(status.error()));
}

void WalFiles::block(Error error) {
  disk_errors_ = error.code == ErrorCode::kIo ? disk_errors_ + 1 : 0;
  // Callers treat kOverloaded as "retry at once".
  if (error.code == ErrorCode::kOverloaded) error.code = ErrorCode::kIo;
  if (!blocked_) log::error("write-ahead log: cannot make space: {}", error.message());
  on_write_error_(error);
  blocked_ = std::move(error);
  next_attempt_ = loop_.now() + limits::kStorageRetryInterval;
  retry_while_wanted();
  ready_();
}

void WalFiles::retry_while_wanted() {
  if (!blocked_ || wanted_ == 0 || retry_timer_.armed()) return;
  retry_timer_ = loop_.after(limits::kStorageRetryInterval, [this] { ready_(); });
}

}  // namespace walrus::storage
