#include "storage/segment/read_ahead.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace walrus::storage {
namespace {

/// After a read that the page cache has not kept: the file system bypasses it, or memory is short.
constexpr auto kPauseAfterUncachedRead = std::chrono::seconds(10);

bool is_byte_cached(io::File& file, std::uint64_t position) {
  char byte = 0;
  return file.read_cached(position, &byte, 1).has_value();
}

}  // namespace

void ReadAhead::start(std::shared_ptr<io::File> file, io::DiskClass disk_class, std::uint64_t position,
                      std::size_t size) {
  const Range range{file.get(), disk_class, position, size};
  const std::uint64_t last = position + size - 1;
  if (bytes_ + size > max_bytes_ || loop_.turn_time() < paused_until_) return;
  if (waiters_for(range) != nullptr || is_byte_cached(*file, last)) return;
  bytes_ += size;
  auto memory = std::make_unique_for_overwrite<char[]>(size);
  char* const into = memory.get();
  io::File& source = *file;
  queue_.read(disk_class, source, position, into, size,
              [this, read = reads_.insert(reads_.end(), {range}), file = std::move(file), memory = std::move(memory),
               last](const Result<std::size_t>& result) {
                if (result && !is_byte_cached(*file, last)) paused_until_ = loop_.turn_time() + kPauseAfterUncachedRead;
                bytes_ -= read->range.size;
                std::vector<io::Task> waiters = std::move(read->waiters);
                reads_.erase(read);
                for (io::Task& waiter : waiters) waiter();
              });
}

/// Only reads of the same class count, so that a consumer never waits for the turn of background work.
std::vector<io::Task>* ReadAhead::waiters_for(const Range& range) {
  const auto found = std::ranges::find_if(reads_, [&range](const Read& read) {
    return read.range.file == range.file && read.range.disk_class == range.disk_class &&
           read.range.position < range.position + range.size && range.position < read.range.position + read.range.size;
  });
  return found == reads_.end() ? nullptr : &found->waiters;
}

}  // namespace walrus::storage
