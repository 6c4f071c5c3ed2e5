// A PartitionState as the JSON of STATE. It is here because nodes of earlier versions exchange it: they ask the leader
// for the whole text, and pass it on to their clients. The text front end uses the same code.
//
// A partition may have a hundred thousand segments, and monitors ask every few seconds. So the text about sealed
// segments is cached, in the same chunks of segments as the metadata (metadata/state/partitions/segments.h), and only
// changed chunks are written again. A reply then costs no more than copying its text.
//
// The cache has a bound. The text of a partition is dropped if no request has needed it for a while. Loop thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/memory_pools.h"
#include "io/loop.h"
#include "leader/partition_state.h"

namespace walrus::leader {

/// Takes what only the leader knows out of its JSON. kCorrupt when malformed.
Result<OpenSegmentState> parse_open_state(std::string_view json);

/// The text of STATE about the sealed segments of one partition.
class SegmentTexts {
 public:
  /// Brings the text up to date. REQUIRES: the same partition each time.
  void follow(const metadata::PartitionPtr& partition);

  /// Rows of `segments`, members of `sealed_segments` and of `segment_leaders`, each followed by a comma.
  struct Lists {
    std::string rows;
    std::string counts;
    std::string leaders;
    std::size_t size() const { return rows.size() + counts.size() + leaders.size(); }
  };
  void append_to(std::string& text, std::string Lists::* list) const;
  std::size_t bytes() const { return bytes_; }

 private:
  void rewrite(const metadata::SegmentList& segments, std::uint64_t chunk);

  metadata::PartitionPtr partition_;  // the version that the text describes
  std::deque<Lists> chunks_;          // each begins at a segment id that is a multiple of SegmentList::kChunk
  std::uint64_t first_ = 0;           // number of the first chunk
  std::size_t bytes_ = 0;
};

class PartitionStateTexts {
 public:
  /// The text of partitions with fewer segments is not cached.
  static constexpr std::size_t kFewSegments = 256;
  static constexpr std::chrono::seconds kCacheTime{60};

  explicit PartitionStateTexts(io::Loop& loop, std::size_t max_cached_bytes = kLargestMemory.state_texts)
      : loop_(loop), max_cached_bytes_(max_cached_bytes) {}

  std::string json(const metadata::PartitionPtr& partition, const OpenSegmentState& open);
  std::size_t cached_bytes() const;

 private:
  struct Cached {
    SegmentTexts texts;
    io::TimePoint last_request;
  };
  void drop_oldest();
  void drop_unused();

  io::Loop& loop_;
  const std::size_t max_cached_bytes_;
  std::unordered_map<PartitionId, Cached> cache_;
  io::Timer drop_timer_;
};

}  // namespace walrus::leader
