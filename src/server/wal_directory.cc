#include "server/wal_directory.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <system_error>
#include <utility>

#include "base/limits.h"
#include "base/log.h"
#include "io/posix_disk.h"
#include "server/shard_wal.h"
#include "server/wal_check.h"
#include "server/wal_root.h"
#include "storage/layout.h"

namespace walrus::server {
namespace {

namespace fs = std::filesystem;
namespace layout = storage::layout;

using Lock = std::unique_ptr<io::DirectoryLock>;

/// A shard's log cycles through this much at least. On a smaller volume it would refuse writers permanently.
constexpr std::uint64_t kMinBytesOfShard = (limits::kWalSpareFiles + 3) * limits::kWalFileBytes;

Status check_volume_size(std::uint64_t bytes, const Config& config) {
  if (bytes >= config.shards * kMinBytesOfShard) return {};
  return fail(ErrorCode::kDiskFull,
              fmt::format("the volume of --wal-dir has {} MiB, and needs {} MiB for each of {} shards",
                          bytes / limits::kMiB, kMinBytesOfShard / limits::kMiB, config.shards));
}

/// The path itself, or the nearest one above it that exists.
fs::path existing_part(const fs::path& path) {
  std::error_code missing;
  fs::path part = fs::absolute(path, missing);
  while (part.has_relative_path() && !fs::exists(fs::symlink_status(part, missing))) part = part.parent_path();
  return part;
}

bool is_same_directory(const std::string& one, const std::string& other) {
  std::error_code missing;
  return fs::equivalent(one, other, missing);
}

bool is_below(const std::string& path, const std::string& directory) {
  std::error_code missing;
  const fs::path outer = fs::canonical(directory, missing);
  if (missing) return false;
  const fs::path inner = fs::weakly_canonical(path, missing);
  return std::mismatch(outer.begin(), outer.end(), inner.begin(), inner.end()).first == outer.end();
}

Result<std::set<std::uint64_t>> shards_in(io::Disk& disk, const std::string& directory) {
  std::set<std::uint64_t> shards;
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  for (const std::string& name : names) {
    if (const auto shard = layout::parse_shard(name)) shards.insert(*shard);
  }
  return shards;
}

/// The root that a link leads into. REQUIRES: `wal` is a link.
WalRoot root_of(io::Disk& disk, const ShardWal& wal, const Config& config) {
  return {disk, fs::path(wal.target()).parent_path().string(), config.node_directory()};
}

/// A link that an operator has made by hand has no owner. Recovery checks its log against the witness all the same.
Status check_link(io::Disk& disk, const ShardWal& wal, std::uint64_t shard, const Config& config, const Identity& own) {
  const std::string way_out = fmt::format(
      "If that is not possible, delete the links {}/shard_*/wal and give an empty --wal-dir; see \"The volume of the "
      "write-ahead log\" in the "
      "guide to disk faults",
      config.node_directory());
  WALRUS_ASSIGN(const bool there, disk.exists(wal.path()));
  if (!there) {
    return fail(ErrorCode::kIdentityRefused,
                fmt::format("the write-ahead log {} is missing, and may have the only copy of acknowledged records. "
                            "Mount the volume of --wal-dir. {}",
                            wal.target(), way_out));
  }
  const WalRoot root = root_of(disk, wal, config);
  if (!root.has_owner()) return root.check_log(wal.target(), shard);
  WALRUS_TRY(root.check_owner(own));
  const WalRoot::Pairing pairing = root.pairing();
  if (pairing == WalRoot::Pairing::kUnknown) {
    log::warn("a file `wal_start` is missing or damaged, so it is not known whether {} was last used with {}",
              wal.target(), config.node_directory());
  }
  if (pairing != WalRoot::Pairing::kOtherStart) return root.check_log(wal.target(), shard);
  return fail(
      ErrorCode::kIdentityRefused,
      fmt::format("{} and {} were not last used together: one is an older copy, or another copy of the data directory "
                  "has taken these logs over. Start the two that belong together. {}",
                  root.path(), config.node_directory(), way_out));
}

/// One start's placement of the logs. Everything is checked before the first change.
class Placement {
 public:
  Placement(io::Disk& disk, const Config& config, const Identity& own) : disk_(disk), config_(config), own_(own) {}

  Result<Lock> run() {
    WALRUS_ASSIGN(Lock lock, place_all());
    WALRUS_TRY(check_.end_acceptance());
    return lock;
  }

 private:
  Result<Lock> place_all() {
    if (is_apart_ && disk_.exists(layout::identity(root_.path())).value_or(false)) {
      return fail(ErrorCode::kIdentityRefused,
                  root_.path() + " is a node's data directory, and cannot be used for --wal-dir");
    }
    WALRUS_ASSIGN(shards_, shards_in(disk_, node_));
    for (const std::uint64_t shard : shards_) WALRUS_TRY(check_source(shard));
    if (!is_apart_) {
      WALRUS_TRY(check_contents());
      for (const std::uint64_t shard : shards_) {
        ShardWal wal(disk_, node_, shard);
        if (is_managed_link(wal)) WALRUS_TRY(wal.move_back());
      }
      WALRUS_TRY(WalRoot::unpair(disk_, node_));
      return nullptr;
    }
    WALRUS_ASSIGN(Lock lock, open_root());
    WALRUS_TRY(check_contents());
    for (std::uint64_t shard = 0; shard < config_.shards; ++shard) shards_.insert(shard);
    for (const std::uint64_t shard : shards_) WALRUS_TRY(place(shard));
    const Status renewed = root_.renew_pairing(shards_);
    if (!renewed && renewed.error().code != ErrorCode::kDiskFull) return fail(renewed.error());
    if (!renewed) {
      log::warn("{}; until the next start, a copy of the data directory is not told from it",
                renewed.error().message());
    }
    if (wal_volume(config_).empty()) log::warn("--wal-dir is on the volume of the data, which makes nothing faster");
    return lock;
  }

  std::string place_of(std::uint64_t shard) const { return layout::shard_directory(root_.path(), shard); }
  bool is_managed_link(const ShardWal& wal) const {
    return !wal.target().empty() && root_of(disk_, wal, config_).has_owner();
  }

  /// Whether --wal-dir has the shard's log, wherever the link leads: the volume is mounted elsewhere now, both
  /// directories are copies, or a move was interrupted. Fails if two different logs may each be the right one.
  Result<bool> has_log_in_root(const ShardWal& wal, std::uint64_t shard) const {
    if (!is_apart_ || root_.pairing() != WalRoot::Pairing::kSameStart) return false;
    WALRUS_ASSIGN(const bool is_there, disk_.exists(place_of(shard)));
    WALRUS_ASSIGN(const bool has_log, disk_.exists(wal.path()));
    if (!is_there || !has_log || wal.is_at(place_of(shard))) return is_there;
    if (is_managed_link(wal) && !config_.test_copy.empty()) return true;  // the link leads to the original's log
    if (is_managed_link(wal) && root_of(disk_, wal, config_).pairing() == WalRoot::Pairing::kOtherStart) return true;
    WALRUS_ASSIGN(const bool is_equal, wal.equals(place_of(shard)));
    if (is_equal) return true;
    return fail(
        ErrorCode::kIdentityRefused,
        fmt::format("{0} and {1} are different copies of one write-ahead log. To move the first, give an empty "
                    "--wal-dir. If the second was copied together with this data directory, delete {2}/shard_*/wal",
                    wal.target().empty() ? wal.path() : wal.target(), place_of(shard), node_));
  }

  Status check_source(std::uint64_t shard) {
    ShardWal wal(disk_, node_, shard);
    WALRUS_TRY(wal.finish_replacement());
    if (is_apart_ && is_below(root_.path(), wal.path())) {
      return fail(ErrorCode::kInvalidArgument, "--wal-dir must not be within the write-ahead log " + wal.path());
    }
    is_linked_to_root_ |= is_apart_ && wal.is_at(place_of(shard));
    WALRUS_ASSIGN(const bool is_in_root, has_log_in_root(wal, shard));
    const bool has_other_log =
        is_apart_ && !is_in_root && !wal.is_at(place_of(shard)) && disk_.exists(place_of(shard)).value_or(false);
    if (has_other_log && !config_.test_copy.empty()) {
      return fail(ErrorCode::kIdentityRefused,
                  fmt::format("{} and {} were not last used together. Give the --wal-dir that was copied with this "
                              "directory. If there is none, take both copies again",
                              root_.path(), node_));
    }
    if (is_in_root || wal.target().empty()) return {};
    WALRUS_TRY(check_link(disk_, wal, shard, config_, own_));
    // The node of the original data directory may be running on these logs.
    const WalRoot source = root_of(disk_, wal, config_);
    if (!source.has_owner() || is_same_directory(source.path(), root_.path()) ||
        source_locks_.contains(source.path())) {
      return {};
    }
    auto lock = take_lock(disk_, source.path());
    if (!lock && lock.error().code == ErrorCode::kLocked) {
      return fail(ErrorCode::kLocked,
                  fmt::format("{}, and {} leads there. For a copy of a node, give the copy of its --wal-dir",
                              lock.error().detail, wal.path()));
    }
    source_locks_[source.path()] = lock ? *std::move(lock) : nullptr;  // a read-only volume has no writer
    return {};
  }

  /// REQUIRES: the logs are locked.
  Status check_contents() const {
    for (const std::uint64_t shard : shards_) {
      const ShardWal wal(disk_, node_, shard);
      WALRUS_ASSIGN(const bool is_in_root, has_log_in_root(wal, shard));
      const std::string elsewhere = is_in_root ? place_of(shard) : wal.target();
      WALRUS_TRY(check_.check_owner(elsewhere.empty() ? wal.path() : elsewhere, shard));
      if (!elsewhere.empty()) WALRUS_TRY(check_.check_end(elsewhere, shard));
      if (!config_.test_copy.empty()) WALRUS_TRY(check_.check_begin(elsewhere.empty() ? wal.path() : elsewhere, shard));
    }
    return {};
  }

  /// Creates or checks the root, and locks it. Afterwards each log in it is this data directory's.
  Result<Lock> open_root() {
    const std::string& root = root_.path();
    WALRUS_TRY(disk_.make_durable_directories(root));
    io::close_to_other_users(root);
    const auto space = disk_.space(root);
    if (!wal_volume(config_).empty() && space) WALRUS_TRY(check_volume_size(space->size_bytes, config_));
    WALRUS_ASSIGN(Lock lock, take_lock(disk_, root));
    WALRUS_ASSIGN(const auto logs, shards_in(disk_, root));
    if (!root_.has_owner() && !logs.empty()) {
      return fail(
          ErrorCode::kIdentityRefused,
          fmt::format(
              "{0} has write-ahead logs, but does not say whose. If they are this node's, copy {1} to {0}/owner", root,
              layout::identity(node_)));
    }
    WALRUS_TRY(root_.has_owner() ? root_.check_owner(own_) : root_.set_owner(own_));
    if (root_.pairing() != WalRoot::Pairing::kSameStart && !is_linked_to_root_ && !logs.empty()) {
      return fail(
          ErrorCode::kIdentityRefused,
          fmt::format(
              "{0} has write-ahead logs from an earlier time, or of another copy of the data directory. "
              "Give an empty --wal-dir, or delete {0} if no other data directory uses it. Keep the current logs, which "
              "{1}/shard_*/wal leads to",
              root, node_));
    }
    for (const std::uint64_t shard : logs) {
      if (shards_.contains(shard)) WALRUS_TRY(root_.check_log(place_of(shard), shard));
    }
    WALRUS_TRY(root_.pair());
    return lock;
  }

  Status place(std::uint64_t shard) {
    ShardWal wal(disk_, node_, shard);
    if (wal.is_at(place_of(shard))) return {};
    WALRUS_ASSIGN(const bool has_log, disk_.exists(wal.path()));
    WALRUS_ASSIGN(const bool is_in_root, has_log_in_root(wal, shard));
    return has_log && !is_in_root ? wal.move_to(place_of(shard)) : wal.link_to(place_of(shard));
  }

  io::Disk& disk_;
  const Config& config_;
  const Identity& own_;
  const std::string node_ = config_.node_directory();
  const bool is_apart_ = !config_.wal_dir.empty() && !is_same_directory(wal_root(config_), node_);
  WalRoot root_{disk_, is_apart_ ? wal_root(config_) : "", node_};
  WalCheck check_{disk_, node_, own_.disk_id};
  std::set<std::uint64_t> shards_;
  bool is_linked_to_root_ = false;
  std::map<std::string, Lock> source_locks_;  // of the roots that logs are copied from
};

}  // namespace

Result<std::unique_ptr<io::DirectoryLock>> place_wals(io::Disk& disk, const Config& config, const Identity& identity) {
  return Placement(disk, config, identity).run();
}

Status check_wal_dir(const Config& config) {
  if (config.wal_dir.empty()) return {};
  const fs::path part = existing_part(wal_root(config));
  struct stat of_wal{};
  struct stat of_data{};
  struct statvfs volume{};
  if (::stat(part.c_str(), &of_wal) != 0 || !S_ISDIR(of_wal.st_mode) || ::statvfs(part.c_str(), &volume) != 0) {
    return fail(ErrorCode::kIo, fmt::format("--wal-dir: {} is not a directory", part.string()));
  }
  if ((volume.f_flag & ST_RDONLY) != 0 || volume.f_blocks == 0) {
    return fail(ErrorCode::kIo, fmt::format("--wal-dir: {} is on a volume that takes no files", part.string()));
  }
  const bool is_apart =
      ::stat(existing_part(config.node_directory()).c_str(), &of_data) == 0 && of_data.st_dev != of_wal.st_dev;
  return is_apart ? check_volume_size(std::uint64_t{volume.f_blocks} * volume.f_frsize, config) : Status();
}

Status check_wal_links(io::Disk& disk, const Config& config) {
  const std::string node = config.node_directory();
  WALRUS_ASSIGN(const auto shards, shards_in(disk, node));
  for (const std::uint64_t shard : shards) {
    ShardWal wal(disk, node, shard);
    WALRUS_TRY(wal.finish_replacement());
    if (wal.target().empty()) continue;
    WALRUS_ASSIGN(const std::string text, disk.read_file(layout::identity(node)));
    WALRUS_ASSIGN(const Identity own, parse_identity(text));
    WALRUS_TRY(check_link(disk, wal, shard, config, own));
    WALRUS_TRY(WalCheck(disk, node, own.disk_id).check_end(wal.target(), shard));
  }
  return {};
}

std::string wal_root(const Config& config) {
  std::error_code ignored;
  return (fs::absolute(config.wal_dir, ignored) / fmt::format("node_{}", config.node_id)).string();
}

std::string wal_volume(const Config& config) {
  if (config.wal_dir.empty()) return {};
  struct stat of_wal{};
  struct stat of_data{};
  std::string root = wal_root(config);
  if (::stat(root.c_str(), &of_wal) != 0 || ::stat(config.node_directory().c_str(), &of_data) != 0) return {};
  return of_wal.st_dev == of_data.st_dev ? std::string() : root;
}

}  // namespace walrus::server
