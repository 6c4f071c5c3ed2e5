#include "metadata/state/partitions/segments.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/assert.h"

namespace walrus::metadata {

bool SegmentInfo::has_replica(NodeId node) const { return std::ranges::find(replicas, node) != replicas.end(); }

const Discard* SegmentInfo::discard_of(NodeId node) const {
  const auto found = std::ranges::find(discards, node, &Discard::node);
  return found == discards.end() ? nullptr : &*found;
}

SegmentList::SegmentList(std::vector<SegmentInfo> segments) {
  if (segments.empty()) return;
  const auto others = std::find_if_not(segments.begin(), segments.end() - 1, std::mem_fn(&SegmentInfo::cleaned));
  if (others != segments.begin()) cleaned_for_writing().assign(segments.begin(), others);
  segments.erase(segments.begin(), others);
  skip_ = position_in_chunk(segments.front().id);
  Chunk chunk(skip_);
  for (SegmentInfo& segment : segments) {
    if (chunk.size() == kChunk) chunks_.push_back(std::make_shared<const Chunk>(std::exchange(chunk, {})));
    chunk.push_back(std::move(segment));
  }
  chunks_.push_back(std::make_shared<const Chunk>(std::move(chunk)));
  extend_evicted_run();
}

void SegmentList::extend_evicted_run() {
  for (; evicted_ + 1 < uncleaned_size() && uncleaned(evicted_).evicted; ++evicted_) {
    const SegmentInfo& segment = uncleaned(evicted_);
    evicted_bytes_ += segment.bytes;
    evicted_latest_ms_.resize((skip_ + evicted_) / kChunk + 1);
    if (segment.end == segment.base) continue;
    std::int64_t& latest_ms = evicted_latest_ms_.back();
    latest_ms = std::max(latest_ms, segment.latest_ms > 0 ? segment.latest_ms : INT64_MAX);
  }
}

std::uint64_t SegmentList::bytes() const {
  std::uint64_t sum = evicted_bytes_;
  for (const SegmentInfo& segment : local()) sum += segment.bytes;
  return sum;
}

std::size_t SegmentList::skip_older(std::size_t position, std::int64_t time_ms) const {
  const std::size_t split = cleaned().size();
  if (position < split) return position;
  std::size_t i = position - split;
  while (i < evicted_ && evicted_latest_ms_[(skip_ + i) / kChunk] < time_ms) {
    i = std::min(evicted_, i + kChunk - (skip_ + i) % kChunk);
  }
  return split + i;
}

const SegmentInfo* SegmentList::find(SegmentId id) const {
  const std::optional<std::size_t> position = position_of(id);
  return position ? &(*this)[*position] : nullptr;
}

std::optional<std::size_t> SegmentList::position_of(SegmentId id) const {
  if (id >= kFirstCleanedId) {
    const auto found = std::ranges::find(cleaned(), id, &SegmentInfo::id);
    return found != cleaned().end() ? std::optional<std::size_t>(found - cleaned().begin()) : std::nullopt;
  }
  if (empty() || id < first_uncleaned().id) return std::nullopt;
  const std::size_t i = id.value() - first_uncleaned().id.value();
  return i < uncleaned_size() && uncleaned(i).id == id ? std::optional(cleaned().size() + i) : std::nullopt;
}

SegmentList::Iterator SegmentList::from_number(SegmentId number) const {
  return std::partition_point(begin(), end(), [number](const SegmentInfo& each) { return each.number() < number; });
}

void SegmentList::push_back(SegmentInfo segment) {
  if (empty()) {
    *this = SegmentList(std::vector{std::move(segment)});
    return;
  }
  if (chunks_.back()->size() == kChunk) {
    chunks_.push_back(std::make_shared<const Chunk>(1, std::move(segment)));
    return;
  }
  Chunk chunk;
  chunk.reserve(chunks_.back()->size() + 1);
  chunk = *chunks_.back();
  chunk.push_back(std::move(segment));
  chunks_.back() = std::make_shared<const Chunk>(std::move(chunk));
}

SegmentInfo& SegmentList::change(std::size_t position) {
  WALRUS_ASSERT(position < size());
  if (position < cleaned().size()) return cleaned_for_writing()[position];
  position -= cleaned().size();
  const auto copy = std::make_shared<Chunk>(*chunks_[(skip_ + position) / kChunk]);
  chunks_[(skip_ + position) / kChunk] = copy;
  return (*copy)[(skip_ + position) % kChunk];
}

void SegmentList::evict(std::size_t position) {
  SegmentInfo& segment = change(position);
  segment.evicted = true;
  segment.replicas = std::vector<NodeId>();
  segment.discards = std::vector<Discard>();
  extend_evicted_run();
}

void SegmentList::recall(std::size_t position) {
  change(position).evicted = false;
  if (position < cleaned().size()) return;
  for (; evicted_ > position - cleaned().size(); --evicted_) evicted_bytes_ -= uncleaned(evicted_ - 1).bytes;
}

void SegmentList::drop_front(std::size_t count) {
  WALRUS_ASSERT(count <= size());
  if (count == size()) {
    *this = SegmentList();
    return;
  }
  erase(0, count);
}

void SegmentList::replace(std::size_t first, std::size_t end, SegmentInfo segment) {
  WALRUS_ASSERT(first <= cleaned().size() && first < end && end < size());
  erase(first, end);
  std::vector<SegmentInfo>& list = cleaned_for_writing();
  list.insert(list.begin() + static_cast<std::ptrdiff_t>(first), std::move(segment));
}

std::vector<SegmentInfo>& SegmentList::cleaned_for_writing() {
  const auto copy = std::make_shared<std::vector<SegmentInfo>>(cleaned().begin(), cleaned().end());
  cleaned_ = copy;
  return *copy;
}

void SegmentList::erase(std::size_t first, std::size_t end) {
  const std::size_t cleaned_end = std::min(end, cleaned().size());
  if (first < cleaned_end) {
    std::vector<SegmentInfo>& list = cleaned_for_writing();
    list.erase(list.begin() + static_cast<std::ptrdiff_t>(first),
               list.begin() + static_cast<std::ptrdiff_t>(cleaned_end));
  }
  const std::size_t of_run = std::min(evicted_, end - cleaned_end);
  for (std::size_t i = 0; i < of_run; ++i) evicted_bytes_ -= uncleaned(i).bytes;
  evicted_ -= of_run;
  skip_ += end - cleaned_end;
  const auto chunks = static_cast<std::ptrdiff_t>(skip_ / kChunk);
  chunks_.erase(chunks_.begin(), chunks_.begin() + chunks);
  evicted_latest_ms_.erase(evicted_latest_ms_.begin(),
                           evicted_latest_ms_.begin() + std::min(chunks, std::ssize(evicted_latest_ms_)));
  skip_ %= kChunk;
  extend_evicted_run();
}

}  // namespace walrus::metadata
