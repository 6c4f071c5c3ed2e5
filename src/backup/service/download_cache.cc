#include "backup/service/download_cache.h"

#include "base/code_probe.h"
#include "base/log.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kMaxDownloads = 32;
constexpr std::size_t kMaxDownloadWaiters = 65'536;
constexpr std::size_t kEntryOverheadBytes = 512;
constexpr auto kUnusedTime = std::chrono::seconds(2);
/// Otherwise a small cache would serve a long queue at only a few extents in kUnusedTime.
constexpr io::Duration kUnusedTimeWhenStarved = std::chrono::milliseconds(200);
constexpr auto kFailureTime = std::chrono::seconds(1);
constexpr auto kQueuePoll = std::chrono::milliseconds(10);
constexpr auto kWarningInterval = std::chrono::seconds(10);

std::size_t cost_of(const Extent& extent) { return extent.size + kEntryOverheadBytes; }

}  // namespace

bool DownloadCache::fits(const Extent& extent) const { return cost_of(extent) <= max_bytes_; }

std::optional<DownloadCache::Position> DownloadCache::find(const Extent& extent) {
  const auto found = entries_.find({extent.key, extent.position});
  if (found == entries_.end()) return std::nullopt;
  const Position entry = found->second;
  if (!entry->result || *entry->result || context_.loop.now() < entry->used + kFailureTime) return entry;
  erase(entry);
  return std::nullopt;
}

std::optional<Result<SharedBytes>> DownloadCache::peek(const Extent& extent) {
  if (const auto entry = find(extent); entry && (*entry)->result) {
    if (*(*entry)->result) move(*entry, wanted_);
    return (*entry)->result;
  }
  if (waiters_ < kMaxDownloadWaiters) return std::nullopt;
  return fail(ErrorCode::kUnavailable, "too many reads wait for the bucket");
}

void DownloadCache::get(const Extent& extent, Done done) {
  if (const auto known = peek(extent)) return done(*known);
  const auto entry = find(extent);
  (entry ? *entry : add(extent))->waiters.push_back(std::move(done));
  ++waiters_;
  start_queued();
}

bool DownloadCache::prefetch(const Extent& extent) {
  if (find(extent)) return true;
  if (!fits(extent) || !queued_.empty() || loading_.size() >= kMaxDownloads * 3 / 4 ||
      !make_space(cost_of(extent), max_bytes_ / 4 * 3, false)) {
    return false;
  }
  add(extent);
  start_queued();
  return true;
}

void DownloadCache::release(const Extent& extent) {
  if (const auto entry = find(extent); entry && (*entry)->list == &wanted_) move(*entry, released_);
}

DownloadCache::Position DownloadCache::add(const Extent& extent) {
  const auto entry = queued_.emplace(queued_.end(), extent);
  entry->list = &queued_;
  entry->used = context_.loop.now();
  return entries_[{extent.key, extent.position}] = entry;
}

void DownloadCache::move(Position entry, std::list<Entry>& to) {
  to.splice(to.end(), *std::exchange(entry->list, &to), entry);
  entry->used = context_.loop.now();
}

void DownloadCache::erase(Position entry) {
  bytes_ -= cost_of(entry->extent);
  context_.counters.cache_bytes -= cost_of(entry->extent);
  entries_.erase({entry->extent.key, entry->extent.position});
  entry->list->erase(entry);
}

bool DownloadCache::make_space(std::size_t bytes, std::size_t bound, bool for_reader) {
  const io::TimePoint now = context_.loop.now();
  const bool is_starved = for_reader && now >= queued_.front().used + 2 * kUnusedTime;
  const auto has_unused = [&](const std::list<Entry>& list) {
    return !list.empty() &&
           now >= list.front().used + (is_starved ? kUnusedTimeWhenStarved : io::Duration(kUnusedTime));
  };
  while (bytes_ + bytes > bound) {
    if (!released_.empty()) {
      erase(released_.begin());
    } else if (has_unused(wanted_)) {
      erase(wanted_.begin());
    } else if (has_unused(prefetched_) || (for_reader && !prefetched_.empty())) {
      erase(prefetched_.begin());
    } else {
      return for_reader && bytes_ == 0;
    }
  }
  return true;
}

void DownloadCache::start_queued() {
  while (!queued_.empty() && loading_.size() < kMaxDownloads &&
         make_space(cost_of(queued_.front().extent), max_bytes_, true)) {
    const auto entry = queued_.begin();
    bytes_ += cost_of(entry->extent);
    context_.counters.cache_bytes += cost_of(entry->extent);
    move(entry, loading_);
    entry->download.start(download(entry));
  }
  if (!queued_.empty() && !retry_.armed()) retry_ = context_.loop.after(kQueuePoll, [this] { start_queued(); });
}

io::Flow<> DownloadCache::download(Position entry) {
  Result<SharedBytes> result = co_await backup::download(context_.bucket, entry->extent);
  if (result) {
    context_.counters.downloaded_bytes += result->size();
  } else {
    ++context_.counters.failures;
    if (context_.loop.now() >= next_warning_) {
      next_warning_ = context_.loop.now() + kWarningInterval;
      code_probe<"a read from the bucket fails">();
      log::warn("bucket: a read has failed: {}", result.error().message());
    }
    const char* const cause = is_damage(result.error()) ? ": an object is missing or damaged" : "";
    result = fail(ErrorCode::kUnavailable, std::string("the bucket cannot be read") + cause);
  }
  entry->result = result;
  std::vector<Done> waiters = std::exchange(entry->waiters, {});
  waiters_ -= waiters.size();
  move(entry, !result ? released_ : waiters.empty() ? prefetched_ : wanted_);
  for (Done& done : waiters) done(result);  // the callbacks may erase the entry
}

}  // namespace walrus::backup
