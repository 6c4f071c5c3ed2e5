#include "leader/state_json.h"

#include <fmt/compile.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <string_view>
#include <vector>

namespace walrus::leader {

namespace {

using namespace std::string_view_literals;
using Fields = nlohmann::ordered_json;

constexpr std::uint64_t kChunk = metadata::SegmentList::kChunk;

/// The fields of the first Walrus count segments from 1.
std::uint64_t number_from_one(const metadata::SegmentInfo& segment) { return segment.number().value() + 1; }

void append_row(fmt::memory_buffer& text, const metadata::SegmentInfo& segment, std::uint64_t entries) {
  const auto out = std::back_inserter(text);
  fmt::format_to(out,
                 FMT_COMPILE("{{\"segment_id\":{},\"leader_node\":{},\"sealed\":{},\"entry_count\":{},"
                             "\"base_offset\":{},\"epoch\":{},\"replicas\":["),
                 segment.number().value(), segment.leader.value(), segment.sealed(), entries, segment.base.value(),
                 segment.epoch.value());
  for (std::size_t i = 0; i < segment.replicas.size(); ++i) {
    if (i > 0) text.push_back(',');
    fmt::format_to(out, FMT_COMPILE("{}"), segment.replicas[i].value());
  }
  text.push_back(']');
  if (segment.cleaned()) fmt::format_to(out, FMT_COMPILE(",\"cleaned_id\":{}"), segment.id.value());
  text.append(segment.lost() ? ",\"lost\":true}"sv : "}"sv);
}

void append_leader(fmt::memory_buffer& text, const metadata::SegmentInfo& segment) {
  fmt::format_to(std::back_inserter(text), FMT_COMPILE("\"{}\":{}"), number_from_one(segment), segment.leader.value());
}

/// The members of `fields`, without the braces round them.
std::string members(const Fields& fields) {
  const std::string object = fields.dump(-1, ' ', false, Fields::error_handler_t::replace);
  return object.substr(1, object.size() - 2);
}

std::string fields_after_segments(const metadata::PartitionInfo& partition, const OpenSegmentState& open) {
  const metadata::TopicOptions& options = partition.topic->options;
  const SyncPolicy fsync = options.fsync.value_or(open.default_fsync);
  Fields fields{{"cursor_position", open.cursor.value()},
                {"total_entries", open.high_watermark.value()},
                {"fsync", to_string(fsync)}};
  if (!fsync.always()) fields["weaker_than_fsync_always"] = true;
  if (options.retention_ms != 0) fields["retention_ms"] = options.retention_ms;
  if (options.retention_bytes != 0) fields["retention_bytes"] = options.retention_bytes;
  if (options.retention_records != 0) fields["retention_records"] = options.retention_records;
  fields["start_offset"] = partition.start().value();
  if (open.last_stable < open.high_watermark) fields["last_stable_offset"] = open.last_stable.value();
  if (!open.held_back_by.empty()) fields["held_back_by"] = open.held_back_by;
  if (!open.damage.empty()) fields["damage"] = open.damage;
  fields["current_segment"] = number_from_one(partition.last());
  fields["leader_node"] = partition.last().leader.value();
  fields["last_sealed_entry_offset"] = partition.last().base.value();
  return members(fields);
}

std::string state_of(const metadata::PartitionInfo& partition, const OpenSegmentState& open,
                     const SegmentTexts& sealed) {
  using Lists = SegmentTexts::Lists;
  const metadata::SegmentInfo& last = partition.last();
  std::string text;
  text.reserve(sealed.bytes() + 1024 + partition.name.size());
  text += "{" + members({{"topic", partition.name}}) + ",\"segments\":[";
  sealed.append_to(text, &Lists::rows);
  fmt::memory_buffer row;
  append_row(row, last, open.high_watermark - last.base);
  text.append(row.data(), row.size()) += "]," + fields_after_segments(partition, open) + ",\"sealed_segments\":{";
  sealed.append_to(text, &Lists::counts);
  if (text.back() == ',') text.pop_back();
  text += "},\"segment_leaders\":{";
  sealed.append_to(text, &Lists::leaders);
  fmt::memory_buffer leader;
  append_leader(leader, last);
  text.append(leader.data(), leader.size()) += '}';
  if (partition.index == 0 && partition.topic->partitions > 1) {
    text += fmt::format(",\"partitions\":{}", partition.topic->partitions);
  }
  return text += '}';
}

}  // namespace

Result<OpenSegmentState> parse_open_state(std::string_view json) try {
  // The lists of segments may have megabytes, so only the members between them are parsed. Quotes within a JSON string
  // are escaped.
  json.remove_prefix(std::min(json.find(R"("cursor_position":)"), json.size()));
  json = json.substr(0, std::min(json.find(R"(,"sealed_segments":)"), json.rfind('}')));
  const Fields fields = Fields::parse(fmt::format("{{{}}}", json));
  const auto end = fields.at("total_entries").get<std::uint64_t>();
  WALRUS_ASSIGN(const SyncPolicy fsync, parse_sync_policy(fields.value("fsync", "always")));
  return OpenSegmentState{.high_watermark = Offset(end),
                          .cursor = Offset(fields.at("cursor_position").get<std::uint64_t>()),
                          .default_fsync = fsync,
                          .damage = fields.value("damage", ""),
                          .last_stable = Offset(fields.value("last_stable_offset", end)),
                          .held_back_by = fields.value("held_back_by", "")};
} catch (const Fields::exception&) {
  return fail(ErrorCode::kCorrupt, "malformed answer from the topic's leader");
}

void SegmentTexts::follow(const metadata::PartitionPtr& partition) {
  if (partition == partition_) return;
  const metadata::SegmentList& now = partition->segments;
  if (partition_ && now.first_uncleaned().id < partition_->segments.first_uncleaned().id) {
    *this = {};  // a trim was undone
  }
  const metadata::SegmentList* const before = partition_ ? &partition_->segments : nullptr;
  const std::uint64_t first = now.first_uncleaned().id.value() / kChunk;
  if (before == nullptr) first_ = first;
  for (; first_ < first && !chunks_.empty(); ++first_) {
    bytes_ -= chunks_.front().size();
    chunks_.pop_front();
  }
  first_ = first;
  chunks_.resize(now.back().id.value() / kChunk - first + 1);
  std::vector<std::uint64_t> changed;
  if (before != nullptr && before->front().id != now.front().id) changed.push_back(first);  // trimmed
  now.each_changed(before, [&](const metadata::SegmentInfo& segment, const metadata::SegmentInfo*) {
    const std::uint64_t chunk = segment.cleaned() ? first : segment.id.value() / kChunk;
    if (changed.empty() || changed.back() != chunk) changed.push_back(chunk);
  });
  for (const std::uint64_t chunk : changed) rewrite(now, chunk);
  partition_ = partition;
}

void SegmentTexts::rewrite(const metadata::SegmentList& segments, std::uint64_t chunk) {
  Lists& lists = chunks_[chunk - first_];
  bytes_ -= lists.size();
  fmt::memory_buffer rows;
  fmt::memory_buffer counts;
  fmt::memory_buffer leaders;
  // The text of the first chunk also has the cleaned segments.
  const auto begin = chunk == first_ ? segments.begin() : segments.from_number(SegmentId(chunk * kChunk));
  const std::uint64_t end = std::min((chunk + 1) * kChunk, segments.back().id.value());  // the last one is not sealed
  for (auto next = begin; next->number().value() < end; ++next) {
    const metadata::SegmentInfo& segment = *next;
    const std::uint64_t entries = segment.end - segment.base;
    append_row(rows, segment, entries);
    rows.push_back(',');
    fmt::format_to(std::back_inserter(counts), FMT_COMPILE("\"{}\":{},"), number_from_one(segment), entries);
    append_leader(leaders, segment);
    leaders.push_back(',');
  }
  lists = {.rows = fmt::to_string(rows), .counts = fmt::to_string(counts), .leaders = fmt::to_string(leaders)};
  bytes_ += lists.size();
}

void SegmentTexts::append_to(std::string& text, std::string Lists::* list) const {
  for (const Lists& lists : chunks_) text += lists.*list;
}

std::string PartitionStateTexts::json(const metadata::PartitionPtr& partition, const OpenSegmentState& open) {
  if (partition->segments.size() < kFewSegments) {
    SegmentTexts texts;
    texts.follow(partition);
    return state_of(*partition, open, texts);
  }
  Cached& cached = cache_[partition->id];
  cached.last_request = loop_.now();
  cached.texts.follow(partition);
  std::string text = state_of(*partition, open, cached.texts);
  while (cached_bytes() > max_cached_bytes_) drop_oldest();
  if (!drop_timer_.armed()) drop_timer_ = loop_.after(kCacheTime, [this] { drop_unused(); });
  return text;
}

std::size_t PartitionStateTexts::cached_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [id, cached] : cache_) bytes += cached.texts.bytes();
  return bytes;
}

void PartitionStateTexts::drop_oldest() {
  cache_.erase(std::ranges::min_element(cache_, {}, [](const auto& entry) { return entry.second.last_request; }));
}

void PartitionStateTexts::drop_unused() {
  std::erase_if(cache_, [this](const auto& entry) { return loop_.now() - entry.second.last_request >= kCacheTime; });
  if (!cache_.empty()) drop_timer_ = loop_.after(kCacheTime, [this] { drop_unused(); });
}

}  // namespace walrus::leader
