#include "raft/log.h"

#include <vector>

#include "base/assert.h"

namespace walrus::raft {

Result<Log> Log::open(io::Disk& disk, LogOptions options) {
  Log log(disk, std::move(options));
  WALRUS_ASSIGN(LogFiles found, log.writer_.open());
  log.first_index_ = found.first_index;
  log.entries_ = std::move(found.entries);
  for (const Entry& entry : log.entries_) log.bytes_ += entry.payload.size();
  return log;
}

const Entry* Log::find(std::uint64_t index) const {
  if (index < first_index_ || index > last_index()) return nullptr;
  return &entries_[index - first_index_];
}

std::uint64_t Log::term_of(std::uint64_t index) const {
  const Entry* entry = find(index);
  return entry == nullptr ? 0 : entry->term;
}

Status Log::append(std::uint64_t first, std::span<const Entry> entries) {
  WALRUS_TRY(writer_.append(first, entries));
  append_in_memory(first, entries);
  return {};
}

Status Log::restart(std::uint64_t next_index) {
  WALRUS_TRY(writer_.replace(next_index, {}));
  entries_.clear();
  bytes_ = 0;
  first_index_ = next_index;
  return {};
}

Status Log::rewrite() { return writer_.replace(first_index_, std::vector<Entry>(entries_.begin(), entries_.end())); }

void Log::append_in_memory(std::uint64_t first, std::span<const Entry> entries) {
  WALRUS_ASSERT(first >= first_index_ && first <= last_index() + 1 && !entries.empty());
  while (last_index() >= first) {
    bytes_ -= entries_.back().payload.size();
    entries_.pop_back();
  }
  for (const Entry& entry : entries) {
    bytes_ += entry.payload.size();
    entries_.push_back(entry);
  }
}

void Log::remove_prefix_in_memory(std::uint64_t keep_from) {
  WALRUS_ASSERT(keep_from <= last_index() + 1);
  for (; first_index_ < keep_from; ++first_index_) {
    bytes_ -= entries_.front().payload.size();
    entries_.pop_front();
  }
}

}  // namespace walrus::raft
