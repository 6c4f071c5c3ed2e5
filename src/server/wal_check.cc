#include "server/wal_check.h"

#include <fmt/core.h>

#include <optional>
#include <string_view>

#include "base/checksummed_text.h"
#include "base/log.h"
#include "base/state_files.h"
#include "storage/layout.h"
#include "storage/wal/wal_reader.h"

namespace walrus::server {
namespace {

constexpr std::string_view kWalOwnerName = "wal_owner";

std::string wal_owner_file(const std::string& log) { return state_path_in(log, StateFile::kWalOwner); }

std::optional<std::uint64_t> read_wal_owner(io::Disk& disk, const std::string& log) {
  return parse_number_file(kWalOwnerName, disk.read_file(wal_owner_file(log)).value_or(""));
}

/// Damage with intact groups after it is no sign of a wrong volume.
bool ends_early(const storage::wal::Survey& survey) {
  const storage::wal::Plan plan = storage::wal::plan(survey);
  if (plan.damage.empty()) return false;
  return plan.replay.empty() || plan.replay.back().header.group < plan.damage.back().first_group;
}

}  // namespace

Status WalCheck::check_owner(const std::string& log, std::uint64_t shard) const {
  if (read_wal_owner(disk_, log).value_or(mark_of(shard)) == mark_of(shard)) return {};
  return fail(
      ErrorCode::kIdentityRefused,
      fmt::format("{} is the write-ahead log of another node or shard. Put the right one there. If that is lost, move "
                  "this one away, and the node treats its log as damaged",
                  log));
}

Result<std::optional<storage::wal::Witness>> WalCheck::witness_to_check(std::uint64_t shard) const {
  WALRUS_ASSIGN(const bool is_accepted, disk_.exists(acceptance_file()));
  if (is_accepted) return std::optional<storage::wal::Witness>();
  return storage::wal::read_witness(disk_, node_, shard).value_or(std::nullopt);
}

Status WalCheck::check_end(const std::string& log, std::uint64_t shard) const {
  WALRUS_ASSIGN(const auto witness, witness_to_check(shard));
  if (!witness) return {};
  WALRUS_ASSIGN(const auto names, disk_.list(log));
  WALRUS_ASSIGN(const storage::wal::Survey survey, storage::wal::survey(disk_, log, witness));
  if (!names.empty() && !ends_early(survey)) return {};
  return fail(
      ErrorCode::kIdentityRefused,
      fmt::format("the write-ahead log {} lacks its last writes: its volume is outdated, emptied or damaged. Mount the "
                  "right volume. If there is no better one, create the empty file {}, and start again",
                  log, acceptance_file()));
}

Status WalCheck::check_begin(const std::string& log, std::uint64_t shard) const {
  WALRUS_ASSIGN(const auto witness, witness_to_check(shard));
  if (!witness) return {};
  const auto survey = storage::wal::survey(disk_, log, witness);
  if (!survey || survey->checkpoint.first_group <= witness->checkpoint.first_group) return {};
  return fail(
      ErrorCode::kIdentityRefused,
      fmt::format("the write-ahead log {} is newer than the data directory, which may lack records that the log "
                  "has dropped. Copy both at one instant, or while the node is stopped. To start without those "
                  "records, create the empty file {}",
                  log, acceptance_file()));
}

void WalCheck::mark(std::uint64_t shard) {
  const std::string log = storage::layout::wal_directory(node_, shard);
  if (read_wal_owner(disk_, log)) return;
  Status marked = disk_.make_durable_directories(log);
  if (marked) marked = disk_.replace_file(wal_owner_file(log), number_file(kWalOwnerName, mark_of(shard)));
  if (!marked) log::warn("cannot mark the write-ahead log as this node's: {}", marked.error().message());
}

Status WalCheck::end_acceptance() {
  WALRUS_ASSIGN(const bool is_accepted, disk_.exists(acceptance_file()));
  if (!is_accepted) return {};
  WALRUS_TRY(disk_.remove(acceptance_file()));
  return disk_.sync_directory(node_);
}

}  // namespace walrus::server
