// The table of a node's state files: all files of its directory but the logs, the segments and Raft's snapshots.
// Their writers take the paths from here. The scrub and `inspect` check them by it (storage/state_file_checks.h), the
// simulator damages them by it, and a test compares it with the manual. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace walrus {

enum class StateFile : std::uint8_t {
  kIdentity,
  kIdentityCopy,
  kPassedTime,
  kScrubTime,
  kPromisesLostAt,
  kNodeLengths,
  kNodePromises,
  kShardLengths,
  kShardWitness,
  kShardPromises,
  kWalCheckpoint,
  kWalOwner,
  kWalStart,
  kNextWalStart,
  kShardWalStart,
  kWalRootStart,
  kWalRootOwner,
  kWalRootLock,
  kLocation,
  kWalLocation,
  kClusterSecret,
  kTestCopy,
  kFormerAddresses,
  kLastAddresses,
  kOidcKeys,
  kNamedOidcKeys,
  kRaftVote,
  kRaftMember,
  kRaftWitness,
  kProducers,
  kDamageMark,
  kLock,
  kRestored,
  kHttpStatusOnly,
  kAcceptWalLoss,
};

struct StateFileRow {
  /// How the file is told to be intact.
  enum class Codec : std::uint8_t {
    kText,  ///< base/checksummed_text.h
    kPromises,
    kLengths,
    kCheckpoint,
    kWitness,
    kJson,       ///< behind a line with its checksum
    kRaft,       ///< only together with Raft's log, by raft/file_check.h
    kProducers,  ///< by the partition's leader, which has other sources for it
    kMark,       ///< has no checksum
  };
  /// What a running node does about a damaged file.
  enum class Repair : std::uint8_t {
    kFromCopy,
    kFromMemory,  ///< the file's writer has its content
    kAsLastSeen,  ///< the scrub has kept the bytes
    kRemove,      ///< the node can do without the file
    kNone,
  };

  StateFile file;
  /// Below the node's directory, or beginning with kWalRootPrefix. `<name>` stands for a word, and any other
  /// placeholder for a number.
  std::string_view name;
  Codec codec;
  Repair repair;
  /// While the node runs, the absence of a file that it had is damage.
  bool must_stay = false;
  /// Says how far another file must reach. One fault is assumed not to hit both.
  bool is_witness = false;
  std::optional<StateFile> copy = std::nullopt;
};

inline constexpr std::string_view kWalRootPrefix = "<wal-dir>/node_<id>/";

std::span<const StateFileRow> state_files();
const StateFileRow& row_of(StateFile file);
/// `name` is a path below the node's directory. Null if it is no state file.
const StateFileRow* find_state_file(std::string_view name);

/// `part` replaces the placeholder of the file's name, if that has one.
std::string state_path(const std::string& node, StateFile file, std::string_view part = {});
/// For code that knows only the directory that holds the file.
std::string state_path_in(const std::string& directory, StateFile file);

}  // namespace walrus
