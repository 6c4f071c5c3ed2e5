// Which records and segments of a topic retention and trims remove. Pure decisions; topic_changes.cc executes them.
#pragma once

#include <cstdint>
#include <span>

#include "base/ids.h"
#include "embedded/catalog_format.h"

namespace walrus::embedded {

/// What retention has to know of one segment.
struct SegmentUsage {
  Offset base;
  std::uint64_t bytes = 0;   ///< counts only bytes that no failed write can lose
  std::uint64_t age_ms = 0;  ///< of its last record
};

/// Whether retention by time removes a segment whose last record is `age_ms` old.
bool is_expired(std::uint64_t age_ms, const catalog::Retention& retention);

/// Where a topic begins once retention has removed whole segments from the front. Limits by bytes and by records keep
/// at least as much as they say, and the last segment always stays. REQUIRES: at least one segment.
Offset start_after_retention(std::span<const SegmentUsage> segments, Offset end, const catalog::Retention& retention);

/// What a trim has to know of the topic and of its open segment.
struct TrimFacts {
  Offset start;            ///< of the topic
  Offset visible_end;      ///< of the topic, for readers
  Offset open_base;        ///< first offset of the open segment
  Offset open_end;         ///< after the last record of the open segment
  Offset logged_end;       ///< after the last record that a failed write cannot lose
  bool appending = false;  ///< more records wait for the open segment
};

/// A topic must not begin after a record that can still be lost: the next record would get the same offset and be
/// hidden. So a trim may have to move the start in two steps.
struct TrimPlan {
  enum class Between : std::uint8_t { kNothing, kSync, kRoll };
  Offset first;                         ///< the start that is safe at once
  Between between = Between::kNothing;  ///< what makes the second step safe; kRoll also frees the open segment
  Offset last;                          ///< the start that was asked for
  friend bool operator==(const TrimPlan&, const TrimPlan&) = default;
};

TrimPlan plan_trim(const TrimFacts& topic, Offset before);

}  // namespace walrus::embedded
