// The keys of the objects in a bucket (docs/internals/format/bucket.md). Pure; the parsers are safe with any text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "metadata.pb.h"

namespace walrus::backup {

/// A random number that names a timeline. A cluster writes and deletes only below its own timeline.
using Timeline = std::uint64_t;

inline const std::string kMarkers = "timelines/";

std::string timeline_name(Timeline timeline);
std::optional<Timeline> parse_timeline(std::string_view text);
inline std::string marker_key(Timeline timeline) { return kMarkers + timeline_name(timeline); }
inline std::string checkpoints_of(Timeline timeline) { return timeline_name(timeline) + "/checkpoints/"; }
inline std::string holds_of(Timeline timeline) { return timeline_name(timeline) + "/holds/"; }
inline std::string claims_of(Timeline timeline) { return timeline_name(timeline) + "/claims/"; }
inline std::string damage_notes_of(Timeline timeline) { return timeline_name(timeline) + "/damaged/"; }
inline std::string data_of(Timeline timeline) { return timeline_name(timeline) + "/data/"; }
inline std::string hold_key(Timeline held, Timeline by) { return holds_of(held) + timeline_name(by); }

struct CheckpointName {
  Timeline timeline = 0;
  std::uint64_t version = 0;    ///< Raft index of the command that began it
  std::int64_t time_ms = 0;     ///< when it was written; it shows nothing that happened later
  std::uint64_t passed_ms = 0;  ///< BackupState.passed_ms, by which it expires
  bool complete = true;         ///< no partition is behind

  std::string key() const;
  static std::optional<CheckpointName> parse(std::string_view key);
};

/// The key of a timeline's claim. The object's content is kClaimText.
struct ClaimName {
  Timeline timeline = 0;
  std::uint64_t number = 0;
  std::uint64_t token = 0;

  std::string key() const;
  /// Also accepts the ".new" file that an interrupted write leaves in a directory.
  static std::optional<ClaimName> parse(std::string_view key);
};
inline constexpr std::string_view kClaimText = "walrus claim 1\n";

/// The key of a note that an object was found missing or damaged, and could not be written again. The uploads of the
/// segment with versions from `first` to `last` need that object. The note's content is kDamageNoteText.
struct DamageNote {
  Timeline timeline = 0;  ///< whose checkpoints it concerns
  std::uint64_t partition = 0;
  std::uint64_t segment = 0;
  std::uint64_t first = 0;
  std::uint64_t last = 0;

  std::string key() const;
  static std::optional<DamageNote> parse(std::string_view key);
};
inline constexpr std::string_view kDamageNoteText = "walrus damage 1\n";

/// An object of an upload, or one that several share.
struct DataName {
  static constexpr std::uint64_t kShared = 0;  ///< in place of the partition

  Timeline timeline = 0;
  std::uint64_t partition = 0;
  std::uint64_t segment = 0;
  std::uint64_t version = 0;  ///< the version of the view in which the upload began
  std::uint64_t nonce = 0;
  std::uint64_t number = 0;  ///< 0: the index

  static DataName index_of(const metadata::Upload& upload);
  /// The folder of the upload's own objects, as opposed to shared ones.
  static std::string folder_of(const metadata::Upload& upload);
  bool shared() const { return partition == kShared; }
  std::string folder() const;
  std::string key() const;
  /// Also accepts the ".new" file that an interrupted write leaves in a directory.
  static std::optional<DataName> parse(std::string_view key);
};

/// How many objects the upload has in its own folder.
inline std::uint32_t own_objects(const metadata::Upload& upload) {
  return upload.objects() - (upload.has_shared() ? 1 : 0);
}

/// "2026-12-20T10:00:00.000Z"
std::string time_text(std::int64_t ms);

}  // namespace walrus::backup
