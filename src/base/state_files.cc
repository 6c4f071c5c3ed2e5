#include "base/state_files.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace walrus {
namespace {

constexpr auto kStateFiles = [] {
  using enum StateFile;
  using Codec = StateFileRow::Codec;
  using enum StateFileRow::Repair;
  constexpr bool kStays = true;
  constexpr bool kIsWitness = true;
  return std::to_array<StateFileRow>({
      {kIdentity, "identity", Codec::kText, kFromCopy, kStays, !kIsWitness, kIdentityCopy},
      {kIdentityCopy, "witness/identity", Codec::kText, kFromCopy, kStays, kIsWitness, kIdentity},
      {kPassedTime, "passed_time", Codec::kText, kRemove},
      {kScrubTime, "scrubbed", Codec::kText, kRemove},
      {kPromisesLostAt, "promises_lost_at", Codec::kText, kRemove},
      {kNodeLengths, "lengths", Codec::kLengths, kFromMemory, kStays, kIsWitness},
      {kNodePromises, "promises", Codec::kPromises, kFromMemory, kStays},
      {kShardLengths, "shard_<k>/lengths", Codec::kLengths, kFromMemory, kStays, kIsWitness},
      {kShardWitness, "witness/shard_<k>", Codec::kWitness, kFromMemory, kStays, kIsWitness},
      {kShardPromises, "shard_<k>/promises", Codec::kPromises, kFromMemory, kStays},
      {kWalCheckpoint, "shard_<k>/wal/checkpoint", Codec::kCheckpoint, kFromMemory, kStays},
      {kWalOwner, "shard_<k>/wal/wal_owner", Codec::kText, kAsLastSeen, kStays},
      {kWalStart, "wal_start", Codec::kText, kAsLastSeen, kStays},
      {kNextWalStart, "wal_start_next", Codec::kText, kRemove},
      {kShardWalStart, "shard_<k>/wal/wal_start", Codec::kText, kAsLastSeen, kStays},
      {kWalRootStart, "<wal-dir>/node_<id>/wal_start", Codec::kText, kAsLastSeen, kStays},
      {kWalRootOwner, "<wal-dir>/node_<id>/owner", Codec::kText, kAsLastSeen, kStays},
      {kWalRootLock, "<wal-dir>/node_<id>/lock", Codec::kMark, kNone},
      {kLocation, "location", Codec::kText, kAsLastSeen},
      {kWalLocation, "wal_location", Codec::kText, kAsLastSeen},
      {kClusterSecret, "cluster_secret", Codec::kText, kAsLastSeen, kStays},
      {kTestCopy, "test_copy", Codec::kText, kAsLastSeen},
      {kFormerAddresses, "former_addresses", Codec::kText, kAsLastSeen},
      {kLastAddresses, "last_addresses", Codec::kText, kRemove},
      {kOidcKeys, "oidc_keys", Codec::kJson, kRemove},
      {kNamedOidcKeys, "oidc_keys_<name>", Codec::kJson, kRemove},
      {kRaftVote, "raft/vote", Codec::kRaft, kFromMemory, kStays},
      {kRaftMember, "raft/member", Codec::kRaft, kFromMemory, kStays},
      {kRaftWitness, "witness/raft", Codec::kRaft, kFromMemory, kStays, kIsWitness},
      {kProducers, "topics/<topic-id>/producers.<n>", Codec::kProducers, kNone},
      {kDamageMark, "damaged/<topic-id>-<segment>.log", Codec::kMark, kNone},
      {kLock, "lock", Codec::kMark, kNone},
      {kRestored, "restored", Codec::kMark, kNone},
      {kHttpStatusOnly, "http_status_only", Codec::kMark, kNone},
      {kAcceptWalLoss, "accept_wal_loss", Codec::kMark, kNone},
  });
}();

constexpr bool has_a_row_for_each_file() {
  std::size_t next = 0;
  const auto is_next = [&next](const StateFileRow& row) { return std::to_underlying(row.file) == next++; };
  return std::ranges::all_of(kStateFiles, is_next) && kStateFiles.back().file == StateFile::kAcceptWalLoss;
}
static_assert(has_a_row_for_each_file());

bool fits_pattern(std::string_view name, std::string_view pattern) {
  for (std::size_t open = pattern.find('<'); open != std::string_view::npos; open = pattern.find('<')) {
    if (!name.starts_with(pattern.substr(0, open))) return false;
    name.remove_prefix(open);
    const bool is_word = pattern.substr(open).starts_with("<name>");
    const std::size_t end = is_word ? name.find_first_of("./") : name.find_first_not_of("0123456789");
    if (end == 0 || name.empty()) return false;
    name.remove_prefix(std::min(end, name.size()));
    pattern.remove_prefix(pattern.find('>') + 1);
  }
  return name == pattern;
}

}  // namespace

std::span<const StateFileRow> state_files() { return kStateFiles; }

const StateFileRow& row_of(StateFile file) { return kStateFiles[std::to_underlying(file)]; }

const StateFileRow* find_state_file(std::string_view name) {
  for (const StateFileRow& row : kStateFiles) {
    if (fits_pattern(name, row.name)) return &row;
  }
  return nullptr;
}

std::string state_path(const std::string& node, StateFile file, std::string_view part) {
  const std::string_view name = row_of(file).name;
  const std::size_t open = name.find('<');
  if (open == std::string_view::npos) return fmt::format("{}/{}", node, name);
  return fmt::format("{}/{}{}{}", node, name.substr(0, open), part, name.substr(name.find('>') + 1));
}

std::string state_path_in(const std::string& directory, StateFile file) {
  const std::string_view name = row_of(file).name;
  return fmt::format("{}/{}", directory, name.substr(name.rfind('/') + 1));
}

}  // namespace walrus
