#include "backup/format/layout.h"

#include <fmt/core.h>

#include <array>
#include <charconv>
#include <ctime>

namespace walrus::backup {
namespace {

/// Consumes `before` and a number. Callers compare the key with the one that these numbers give.
std::uint64_t take_number(std::string_view& text, std::string_view before, int base = 10) {
  std::uint64_t number = 0;
  if (!text.starts_with(before)) return number;
  text = {std::from_chars(text.begin() + before.size(), text.end(), number, base).ptr, text.end()};
  return number;
}

}  // namespace

std::string timeline_name(Timeline timeline) { return fmt::format("{:016x}", timeline); }

std::optional<Timeline> parse_timeline(std::string_view text) {
  const Timeline timeline = take_number(text, "", 16);
  return text.empty() && timeline != 0 ? std::optional(timeline) : std::nullopt;
}

std::string CheckpointName::key() const {
  return fmt::format("{}{:020}-{}-{}{}", checkpoints_of(timeline), version, time_ms, passed_ms,
                     complete ? "" : "-partial");
}

std::optional<CheckpointName> CheckpointName::parse(std::string_view key) {
  std::string_view rest = key;
  const CheckpointName name{.timeline = take_number(rest, "", 16),
                            .version = take_number(rest, "/checkpoints/"),
                            .time_ms = static_cast<std::int64_t>(take_number(rest, "-")),
                            .passed_ms = take_number(rest, "-"),
                            .complete = rest.empty()};
  return name.key() == key ? std::optional(name) : std::nullopt;
}

std::string ClaimName::key() const { return fmt::format("{}{:020}-{:016x}", claims_of(timeline), number, token); }

std::optional<ClaimName> ClaimName::parse(std::string_view key) {
  std::string_view rest = key;
  const ClaimName name{.timeline = take_number(rest, "", 16),
                       .number = take_number(rest, "/claims/"),
                       .token = take_number(rest, "-", 16)};
  return name.key() == key || name.key() + ".new" == key ? std::optional(name) : std::nullopt;
}

std::string DamageNote::key() const {
  return fmt::format("{}{}-{}-{}-{}", damage_notes_of(timeline), partition, segment, first, last);
}

std::optional<DamageNote> DamageNote::parse(std::string_view key) {
  std::string_view rest = key;
  const DamageNote note{.timeline = take_number(rest, "", 16),
                        .partition = take_number(rest, "/damaged/"),
                        .segment = take_number(rest, "-"),
                        .first = take_number(rest, "-"),
                        .last = take_number(rest, "-")};
  return note.key() == key ? std::optional(note) : std::nullopt;
}

DataName DataName::index_of(const metadata::Upload& upload) {
  if (upload.has_shared()) return {upload.timeline(), kShared, 0, upload.version(), upload.nonce()};
  return {upload.timeline(), upload.partition(), upload.segment(), upload.version(), upload.nonce()};
}

std::string DataName::folder_of(const metadata::Upload& upload) {
  return DataName{upload.timeline(), upload.partition(), upload.segment()}.folder();
}

std::string DataName::folder() const {
  return shared() ? data_of(timeline) + "shared/" : fmt::format("{}{}/{}/", data_of(timeline), partition, segment);
}

std::string DataName::key() const { return fmt::format("{}{}-{:016x}.{}", folder(), version, nonce, number); }

std::optional<DataName> DataName::parse(std::string_view key) {
  std::string_view rest = key;
  const bool name_is_shared = key.contains("/data/shared/");
  const DataName name{.timeline = take_number(rest, "", 16),
                      .partition = take_number(rest, name_is_shared ? "/data/shared" : "/data/"),
                      .segment = name_is_shared ? 0 : take_number(rest, "/"),
                      .version = take_number(rest, "/"),
                      .nonce = take_number(rest, "-", 16),
                      .number = take_number(rest, ".")};
  return name.key() == key || name.key() + ".new" == key ? std::optional(name) : std::nullopt;
}

std::string time_text(std::int64_t ms) {
  const std::time_t seconds = ms / 1'000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  std::strftime(text.data(), text.size(), "%FT%T", &parts);
  return fmt::format("{}.{:03}Z", text.data(), ms % 1'000);
}

}  // namespace walrus::backup
