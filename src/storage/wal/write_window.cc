#include "storage/wal/write_window.h"

#include <algorithm>
#include <memory>

#include "io/disk_scheduler.h"

namespace walrus::storage {

WriteWindow::~WriteWindow() { abandon_all(); }

/// A small write costs the disk as much as a larger one, and clients that wait for each response have nothing to add
/// meanwhile. So a small write starts beside another only if it is at least as large as the last one.
bool WriteWindow::may_start(std::uint64_t pending_bytes) const {
  if (writes_ >= options_.wal_writes_in_flight || groups_.size() >= limits::kWalMaxGroups) return false;
  if (writes_ == 0 || groups_.empty() || pending_bytes >= options_.wal_small_write) return true;
  return writes_ < limits::kWalSmallWritesInFlight && pending_bytes >= groups_.back()->header.payload_bytes;
}

WalGroupPtr WriteWindow::unused_group() {
  if (unused_.empty()) return std::make_shared<WalGroup>();
  WalGroupPtr group = std::move(unused_.back());
  unused_.pop_back();
  return group;
}

void WriteWindow::add(const WalGroupPtr& group) {
  group->state = WalGroup::State::kWriting;
  groups_.push_back(group);
  ++writes_;
  if (options_.wal_scheduler) options_.wal_scheduler->on_wal_write(group->header.size());
}

void WriteWindow::on_done(WalGroup& group, io::TimePoint now) {
  const io::Duration latency = now - group.issued;
  if (options_.wal_write_times != nullptr) options_.wal_write_times->add(latency);
  if (options_.wal_scheduler && !group.failure) options_.wal_scheduler->on_wal_latency(latency, now);
  WALRUS_ASSERT(group.state != WalGroup::State::kDone && writes_ > 0);
  group.state = WalGroup::State::kDone;
  group.file.reset();
  end_write(group);
}

void WriteWindow::end_write(const WalGroup& group) {
  --writes_;
  if (options_.wal_scheduler) options_.wal_scheduler->on_wal_write_ended(group.header.size());
}

void WriteWindow::reuse(const WalGroupPtr& group) {
  file_taken_.reset();
  group->entries.clear();
  // The buffer of a very large batch is not kept, nor is every group that has piled up behind one slow write.
  if (group->buffer.capacity() > 2 * options_.wal_max_write_bytes) group->buffer = {};
  const std::size_t affordable =
      std::max<std::size_t>(options_.wal_max_queued_bytes / (4 * options_.wal_max_write_bytes), 2);
  if (unused_.size() < std::min(2 * options_.wal_writes_in_flight, affordable)) unused_.push_back(group);
}

std::size_t WriteWindow::buffer_bytes() const {
  std::size_t bytes = 0;
  for (const WalGroupPtr& group : groups_) bytes += group->buffer.capacity();
  for (const WalGroupPtr& group : unused_) bytes += group->buffer.capacity();
  return bytes;
}

std::deque<WalGroupPtr> WriteWindow::abandon_all() {
  for (const WalGroupPtr& group : groups_) {
    if (group->state == WalGroup::State::kDone) continue;
    group->writer = nullptr;
    end_write(*group);
  }
  return std::exchange(groups_, {});
}

WriteWindow::Point WriteWindow::written_through() const {
  Point last = last_taken_;
  for (const WalGroupPtr& group : groups_) {
    if (group->state != WalGroup::State::kDone || group->failure) break;
    last = {group->header.group, group->header.first_live_file};
  }
  return last;
}

}  // namespace walrus::storage
