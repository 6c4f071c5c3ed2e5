#include "sealed/abort_index.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/planted_bug.h"
#include "storage/transaction_batch.h"

namespace walrus::sealed {
namespace {

constexpr std::size_t kAbortEntryBytes = 3 * sizeof(std::uint64_t) + 1;
constexpr std::size_t kMaxStoredEntries = 1'024;   // in one marker
constexpr std::size_t kMaxCachedEntries = 65'536;  // 2 MiB

std::tuple<PartitionId, SegmentId, Offset> key_of_marker(const metadata::PartitionInfo& partition, Offset marker) {
  const metadata::SegmentInfo* const segment = partition.segment_at(marker);
  return {partition.id, segment != nullptr ? segment->id : SegmentId(), marker};
}

}  // namespace

metadata::AbortEntries entries_to_store(const metadata::AbortEntries& root) {
  std::map<std::uint32_t, metadata::AbortEntries> by_depth;
  for (const metadata::AbortEntry& entry : root) by_depth[entry.depth].push_back(entry);
  for (auto& [depth, entries] : by_depth | std::views::reverse) {
    if (entries.size() < kAbortIndexFanout) continue;
    entries.resize(std::min(entries.size(), kMaxStoredEntries));
    return std::move(entries);
  }
  return {};
}

std::string encode_abort_entries(const metadata::AbortEntries& entries) {
  std::string bytes(entries.size() * kAbortEntryBytes, '\0');
  char* at = bytes.data();
  for (const metadata::AbortEntry& entry : entries) {
    for (const std::uint64_t number : {entry.producer.value(), entry.first.value(), entry.marker.value()}) {
      store_big(at, number);
      at += sizeof number;
    }
    *at++ = static_cast<char>(entry.depth);
  }
  return bytes;
}

Result<metadata::AbortEntries> decode_abort_entries(std::string_view appendix) {
  if (appendix.empty() || appendix.size() % kAbortEntryBytes != 0) {
    return fail(ErrorCode::kCorrupt, "the marker has no list of aborted transactions");
  }
  metadata::AbortEntries entries;
  for (; !appendix.empty(); appendix.remove_prefix(kAbortEntryBytes)) {
    const auto number = [&](std::size_t i) {
      return load_big<std::uint64_t>(appendix.data() + i * sizeof(std::uint64_t));
    };
    entries.push_back({{ProducerId(number(0)), Offset(number(1)), Offset(number(2))},
                       static_cast<std::uint8_t>(appendix[kAbortEntryBytes - 1])});
  }
  return entries;
}

struct AbortIndex::Search {
  PartitionId id;
  Offset first;
  Offset end;
  Done done;
  metadata::PartitionPtr partition = {};
  AbortedRanges found = {};
  metadata::AbortEntries pointers = {};  // still to be followed

  void add(const metadata::AbortEntries& entries) {
    for (const metadata::AbortEntry& entry : entries) {
      if (entry.marker < first || entry.first >= end) continue;
      if (entry.depth == 0) {
        found.push_back(entry);
      } else {
        pointers.push_back(entry);
      }
    }
  }
};

void AbortIndex::find(PartitionId partition, const storage::Batches& batches, metadata::Version version, Done done) {
  if (!storage::any_transactional(batches)) return done(AbortedRanges());
  const auto first = storage::parse_batch_header(batches.front().view());
  const auto last = storage::parse_batch_header(batches.back().view());
  if (!first || !last) return done(fail((first ? last : first).error()));
  const auto search = std::make_shared<Search>(partition, first->base_offset, last->end_offset(), std::move(done));
  if (metadata_.view()->version() >= version) return begin(search);
  metadata_.wait_for(version, limits::kQuorumTimeout, [this, search](const Status& caught_up) {
    if (!caught_up) return search->done(fail(ErrorCode::kUnavailable, caught_up.error().message()));
    begin(search);
  });
}

void AbortIndex::begin(const SearchPtr& search) {
  const metadata::ViewPtr view = metadata_.view();
  search->partition = view->find_partition(search->id);
  // If the records were deleted or compacted, their aborted ranges are gone, too.
  if (!search->partition || search->first < search->partition->segments.first_uncleaned().base) {
    code_probe<"a committed read is overtaken by compaction">();
    return search->done(fail(ErrorCode::kUnavailable, "the records were deleted or compacted while they were read"));
  }
  if (const auto transactions = view->transactions().partitions.find(search->id)) search->add(*transactions->aborts);
  descend(search);
}

void AbortIndex::descend(const SearchPtr& search) {
  while (!search->pointers.empty() && !planted(PlantedBug::kAbortIndexIsFlat)) {
    const metadata::AbortEntry pointer = search->pointers.back();
    if (const auto cached = cache_.find(key_of_marker(*search->partition, pointer.marker)); cached != cache_.end()) {
      search->pointers.pop_back();
      search->add(cached->second);
      continue;
    }
    code_probe<"aborted ranges are read from a marker">();
    // A read that completes at once continues this loop, so that many of them do not recurse.
    const auto other_is_done = std::make_shared<bool>(false);
    read_(*search->partition, pointer.marker,
          [this, search, pointer, other_is_done](const Result<storage::Batches>& read) {
            if (Status stored = remember(*search->partition, pointer, read); !stored) {
              return search->done(fail(stored.error()));
            }
            if (std::exchange(*other_is_done, true)) descend(search);
          });
    if (!std::exchange(*other_is_done, true)) return;
  }
  // Two leaders may have stored the same entry.
  std::ranges::sort(search->found, {}, &AbortedRange::marker);
  search->found.erase(std::ranges::unique(search->found).begin(), search->found.end());
  search->done(std::move(search->found));
}

Status AbortIndex::remember(const metadata::PartitionInfo& partition, const metadata::AbortEntry& pointer,
                            const Result<storage::Batches>& read) {
  if (!read) return fail(read.error());
  if (read->empty()) return fail(ErrorCode::kUnavailable, "a marker cannot be read yet");
  WALRUS_ASSIGN(const storage::Marker marker, storage::parse_marker(read->front().view()));
  WALRUS_ASSIGN(metadata::AbortEntries entries, decode_abort_entries(marker.appendix));
  if (std::ranges::any_of(entries, [&](const auto& entry) { return entry.marker >= pointer.marker; })) {
    return fail(ErrorCode::kCorrupt, fmt::format("the marker at {} lists a later transaction", pointer.marker));
  }
  if (cached_entries_ > kMaxCachedEntries) {
    cache_.clear();
    cached_entries_ = 0;
  }
  cached_entries_ += entries.size();
  cache_[key_of_marker(partition, pointer.marker)] = std::move(entries);
  return {};
}

}  // namespace walrus::sealed
