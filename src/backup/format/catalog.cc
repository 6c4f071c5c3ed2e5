#include "backup/format/catalog.h"

#include <fmt/core.h>

#include <charconv>
#include <ranges>

#include "base/crc32c.h"
#include "metadata/state/feature_level.h"

namespace walrus::backup {
namespace {

constexpr std::string_view kCheckpointMagic = "WALRUSC1";
constexpr std::size_t kCheckpointHeadBytes = 12;
constexpr std::string_view kSharedWords = "shares checkpoints up to ";
constexpr std::string_view kBeganWords = "its own history since ";
constexpr std::string_view kPartialLine = "restored from a partial checkpoint";
constexpr std::string_view kRestoredLine = "begun by a restore";

/// 0 unless the text is a number.
template <class Number>
Number number_in(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? number : 0;
}

}  // namespace

std::string encode_checkpoint(const metadata::StoredCheckpoint& checkpoint) {
  const std::string body = checkpoint.SerializeAsString();
  std::string bytes(kCheckpointMagic);
  append_little(bytes, crc32c(body));
  return bytes + body;
}

Result<metadata::StoredCheckpoint> decode_checkpoint(std::string_view bytes) {
  if (bytes.size() < kCheckpointHeadBytes || !bytes.starts_with(kCheckpointMagic)) {
    return fail(ErrorCode::kCorrupt, "not a checkpoint");
  }
  const std::string_view body = bytes.substr(kCheckpointHeadBytes);
  metadata::StoredCheckpoint checkpoint;
  if (crc32c(body) != load_little<std::uint32_t>(bytes.data() + kCheckpointMagic.size()) ||
      !checkpoint.ParseFromArray(body.data(), static_cast<int>(body.size()))) {
    return fail(ErrorCode::kCorrupt, "the checkpoint is damaged");
  }
  const std::uint32_t level = checkpoint.state().level();
  if (level > metadata::kKnownLevel) {
    return fail(ErrorCode::kUnsupported, metadata::newer_program_needed(level, metadata::kKnownLevel));
  }
  return checkpoint;
}

io::Flow<Result<metadata::StoredCheckpoint>> read_checkpoint(object_store::Bucket& bucket, CheckpointName name) {
  WALRUS_CO_ASSIGN(const SharedBytes bytes, co_await bucket.get(name.key()));
  auto checkpoint = co_await bucket.compute([bytes] { return decode_checkpoint(bytes.view()); });
  if (!checkpoint) co_return fail(checkpoint.error().code, name.key() + ": " + checkpoint.error().detail);
  if (checkpoint->state().version() == name.version && checkpoint->state().backup().timeline() == name.timeline) {
    co_return checkpoint;
  }
  co_return fail(ErrorCode::kCorrupt, name.key() + " was written under another name");
}

std::vector<const metadata::Upload*> uploads_in(const metadata::Snapshot& snapshot) {
  std::vector<const metadata::Upload*> uploads;
  for (const auto& partition : snapshot.topics()) {
    for (const auto& segment : partition.segments()) {
      if (segment.upload().objects() > 0) uploads.push_back(&segment.upload());
    }
  }
  return uploads;
}

io::Flow<Result<std::vector<CheckpointName>>> list_checkpoints(object_store::Bucket& bucket, Timeline timeline) {
  WALRUS_CO_ASSIGN(const auto keys, co_await bucket.list(checkpoints_of(timeline)));
  std::vector<CheckpointName> names;
  for (const std::string& key : keys) {
    if (const auto name = CheckpointName::parse(key)) names.push_back(*name);
  }
  co_return names;
}

TimelineListing parse_marker(std::string_view text) {
  TimelineListing listing;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    if (const auto ancestor = parse_timeline(line)) listing.ancestors.push_back(*ancestor);
    if (line.starts_with(kSharedWords)) listing.shared = number_in<std::uint64_t>(line.substr(kSharedWords.size()));
    if (line.starts_with(kBeganWords)) listing.began_ms = number_in<std::int64_t>(line.substr(kBeganWords.size()));
    if (line == kPartialLine) listing.from_partial = true;
    if (line == kRestoredLine) listing.restored = true;
  }
  return listing;
}

io::Flow<Result<Catalog>> read_catalog(object_store::Bucket& bucket) {
  Catalog catalog;
  // Before the markers are listed, so that a timeline that begins meanwhile does not seem to lack its marker.
  WALRUS_CO_ASSIGN(const auto folders, co_await bucket.top_folders());
  WALRUS_CO_ASSIGN(const auto markers, co_await bucket.list(kMarkers));
  for (const std::string& key : markers) {
    const auto timeline = parse_timeline(key.substr(key.find('/') + 1));
    if (!timeline) continue;
    WALRUS_CO_ASSIGN(const SharedBytes text, co_await bucket.get(key));
    catalog[*timeline] = parse_marker(text.view());
    WALRUS_CO_ASSIGN(catalog[*timeline].checkpoints, co_await list_checkpoints(bucket, *timeline));
  }
  for (const std::string& folder : folders) {
    const auto timeline = parse_timeline(folder);
    if (!timeline || catalog.contains(*timeline)) continue;
    WALRUS_CO_ASSIGN(auto checkpoints, co_await list_checkpoints(bucket, *timeline));
    if (!checkpoints.empty()) catalog[*timeline] = {.checkpoints = std::move(checkpoints), .has_marker = false};
  }
  co_return catalog;
}

std::string lost_marker_text(Timeline timeline) {
  return fmt::format("{} is missing, so it is unknown how that timeline began. A restore may need --timeline",
                     marker_key(timeline));
}

io::Flow<Status> create_timeline(object_store::Bucket& bucket, Timeline timeline, metadata::BackupState before,
                                 Origin origin, std::set<Timeline> needed) {
  for (const Timeline held : needed) WALRUS_CO_TRY(co_await bucket.put(hold_key(held, timeline), "walrus hold 1\n"));
  std::string text = "walrus timeline 1\n";
  if (before.timeline() != 0) before.add_ancestors(before.timeline());
  for (const Timeline ancestor : before.ancestors()) text += timeline_name(ancestor) + "\n";
  if (before.timeline() != 0) text += fmt::format("{}{}\n", kSharedWords, origin.shared);
  text += fmt::format("{}{}\n", kBeganWords, origin.began_ms);
  if (origin.from_partial) text += fmt::format("{}\n", kPartialLine);
  if (origin.restored) text += fmt::format("{}\n", kRestoredLine);
  co_return co_await bucket.put(marker_key(timeline), text);
}

}  // namespace walrus::backup
