#include "mirror/record_digests.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <span>
#include <string_view>
#include <utility>

#include "storage/plain_batch.h"
#include "storage/record_batch.h"

namespace walrus::mirror {
namespace {

RecordDigest digest_of(const storage::RecordView& record) {
  constexpr std::uint64_t kOddMultiplier = 0x9e3779b97f4a7c15;
  const std::hash<std::string_view> hash;
  const auto time = static_cast<std::uint64_t>(record.timestamp_ms);
  return {.offset = record.offset,
          .key = record.key ? hash(*record.key) : 0,
          .content = (hash(record.value) * kOddMultiplier + hash(record.raw_headers)) * kOddMultiplier + time,
          .is_tombstone = record.null_value};
}

std::span<const RecordDigest> records_between(const Digests& side, Offset first, Offset end) {
  return {std::ranges::lower_bound(side.records, first, {}, &RecordDigest::offset),
          std::ranges::lower_bound(side.records, end, {}, &RecordDigest::offset)};
}

std::string only_on_one_side(Offset offset, bool at_source) {
  if (at_source) return fmt::format("the source's record at offset {} is missing here", offset);
  return fmt::format("the record at offset {} is not at the source", offset);
}

}  // namespace

Result<std::size_t> Digests::add(const SharedBytes& batch) {
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::check_batch(batch.view()));
  storage::DecompressionBudget budget;
  WALRUS_ASSIGN(const SharedBytes plain, storage::plain(batch, budget));
  storage::BatchReader reader(plain.view());
  for (;;) {
    WALRUS_ASSIGN(const auto record, reader.next());
    if (!record) break;
    if (record->offset >= end) records.push_back(digest_of(*record));
  }
  end = std::max(end, header.end_offset());
  return plain.size();
}

void RecordComparison::add(const Digests& source, const Digests& copy, Offset first, Offset end) {
  std::span there = records_between(source, first, end);
  std::span here = records_between(copy, first, end);
  while (!difference_ && !(there.empty() && here.empty())) {
    const bool at_source = !there.empty() && (here.empty() || there.front().offset <= here.front().offset);
    const bool in_copy = !here.empty() && (there.empty() || here.front().offset <= there.front().offset);
    if (at_source && in_copy) {
      add_pair(there.front(), here.front());
    } else if (at_source) {
      add_single(there.front(), /*at_source=*/true, copy.is_compacted);
    } else {
      add_single(here.front(), /*at_source=*/false, source.is_compacted);
    }
    if (at_source) there = there.subspan(1);
    if (in_copy) here = here.subspan(1);
  }
}

void RecordComparison::add_pair(const RecordDigest& source, const RecordDigest& copy) {
  if (source != copy) {
    difference_ = fmt::format("the record at offset {} is not the source's", copy.offset);
    return;
  }
  ++equal_records_;
  if (!unmatched_.empty()) unmatched_.erase(copy.key);
}

void RecordComparison::add_single(const RecordDigest& record, bool at_source, bool other_is_compacted) {
  if (!other_is_compacted) {
    difference_ = only_on_one_side(record.offset, at_source);
    return;
  }
  if (unmatched_.size() >= max_keys_ && !unmatched_.contains(record.key)) {
    has_overflowed_ = true;
    return;
  }
  Values& values = unmatched_[record.key];
  std::optional<Offset>& value = at_source ? values.at_source : values.in_copy;
  value = record.is_tombstone ? std::nullopt : std::optional(record.offset);
  if (!values.at_source && !values.in_copy) unmatched_.erase(record.key);
}

std::optional<std::string> RecordComparison::unreplaced() const {
  if (unmatched_.empty()) return std::nullopt;
  std::pair<Offset, bool> first(Offset(UINT64_MAX), false);
  for (const auto& [key, values] : unmatched_) {
    if (values.at_source) first = std::min(first, {*values.at_source, true});
    if (values.in_copy) first = std::min(first, {*values.in_copy, false});
  }
  return fmt::format("{} keys have another newest value than at the source: {}", unmatched_.size(),
                     only_on_one_side(first.first, first.second));
}

}  // namespace walrus::mirror
