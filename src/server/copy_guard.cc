#include "server/copy_guard.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "base/checksummed_text.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/state_files.h"
#include "metadata.pb.h"
#include "metadata/state/uuid_bytes.h"
#include "node/node_table.h"
#include "server/wal_directory.h"
#include "server/wal_root.h"

namespace walrus::server {
namespace {

namespace fs = std::filesystem;

using Addresses = std::set<std::string>;

Result<Addresses> read_former_addresses(io::Disk& disk, const std::string& path) {
  WALRUS_ASSIGN(const bool exists, disk.exists(path));
  if (!exists) return Addresses();
  WALRUS_ASSIGN(const std::string file, disk.read_file(path));
  const auto text = without_checksum(file);
  if (!text) {
    return fail(ErrorCode::kCorrupt,
                path + " is damaged. Delete it, and if this node is a copy of another, start it with --test-copy");
  }
  return net::parse_addresses(*text);
}

std::string test_copy_path(const Config& config) { return state_path(config.node_directory(), StateFile::kTestCopy); }

/// A damaged file counts as missing if --test-copy is given.
Result<std::string> read_test_copy(io::Disk& disk, const Config& config) {
  const std::string path = test_copy_path(config);
  WALRUS_ASSIGN(const bool exists, disk.exists(path));
  if (!exists) return std::string();
  WALRUS_ASSIGN(const std::string file, disk.read_file(path));
  const auto text = without_checksum(file);
  if (text) return std::string(text->substr(0, text->find('\n')));
  if (!config.test_copy.empty()) return std::string();
  return fail(ErrorCode::kCorrupt, path + " is damaged. Start this test copy with --test-copy and its name");
}

Status save_former_addresses(io::Disk& disk, const std::string& path, const Addresses& banned) {
  if (banned.empty()) return disk.remove(path);
  return disk.replace_file(path, with_checksum(fmt::format("{}\n", fmt::join(banned, "\n"))));
}

Addresses addresses_of_members(const metadata::View& stored) {
  Addresses addresses;
  for (const auto& [id, node] : stored.nodes()) {
    if (node.state != metadata::NodeState::kRemoved) addresses.insert(node.peer_address);
  }
  return addresses;
}

/// A copy of the files has another inode, and a snapshot of the volume is on another machine or at another path.
std::uint64_t location_of(io::Disk& disk, const std::string& directory) {
  struct stat status = {};
  (void)::stat(directory.c_str(), &status);
  std::error_code ignored;
  return crc32c(fmt::format("{} {} {}", disk.read_file("/etc/machine-id").value_or(""),
                            fs::canonical(directory, ignored).string(), status.st_ino));
}

std::string location_name() { return std::string(row_of(StateFile::kLocation).name); }

/// The directories whose location is noted, by the name of the file that has it.
std::map<std::string, std::string> located_directories(const Config& config) {
  std::map<std::string, std::string> directories{{location_name(), config.node_directory()}};
  if (!config.wal_dir.empty()) directories[std::string(row_of(StateFile::kWalLocation).name)] = wal_root(config);
  return directories;
}

std::optional<std::uint64_t> last_location(io::Disk& disk, const Config& config, const std::string& file) {
  return parse_number_file(file, disk.read_file(config.node_directory() + "/" + file).value_or(""));
}

bool was_last_started_with(io::Disk& disk, const Config& config, const std::string& file,
                           const std::string& directory) {
  return last_location(disk, config, file) == location_of(disk, directory);
}

/// Whether this is the first start of a test copy, which may be the copy of another. `saved`: the directory's mark.
bool is_new_test_copy(io::Disk& disk, const Config& config, const std::string& saved) {
  if (!config.test_copy.empty() && config.test_copy != saved) return true;
  return !saved.empty() && !was_last_started_with(disk, config, location_name(), config.node_directory());
}

bool is_link_to_wal_dir(io::Disk& disk, const fs::path& link, const Config& config) {
  std::error_code no_link;
  const fs::path target = link.parent_path() / fs::read_symlink(link, no_link);
  return link.filename() == "wal" && WalRoot(disk, target.parent_path(), config.node_directory()).has_owner();
}

/// The start turns the link to the copy of the log. The original's log would not do, even for reading: it drops records
/// once they are in the original's segment files.
Status check_log_is_copied(const Config& config, const fs::path& link, const fs::path& target) {
  std::error_code missing;
  if (!config.wal_dir.empty() && fs::exists(wal_root(config) / link.parent_path().filename(), missing)) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("--test-copy: {} is a link to the original's write-ahead log. Give the copy of {} that was "
                          "taken with this directory as --wal-dir. If there is none, take both copies again",
                          link.string(), target.parent_path().parent_path().string()));
}

/// Fails if a link in the directory, or on the way to it, may lead to the original's files.
Status check_links(io::Disk& disk, const Config& config, const std::string& directory) {
  const auto refuse = [](const fs::path& link, const std::string& what) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("--test-copy: {} is {}, which the original may use. Put a real copy in its place",
                            link.string(), what));
  };
  std::error_code error;
  const fs::path root = fs::canonical(directory, error);
  if (error == std::errc::no_such_file_or_directory) return {};
  for (fs::path part; const fs::path& name : fs::path(directory)) {
    part /= name;
    if (std::error_code missing; !fs::is_symlink(part, missing)) continue;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("--test-copy: {} is a link, and leads to {}, which the original may use. Put a real copy "
                            "in its place, or give the copy's path without links",
                            part.string(), root.string()));
  }
  for (fs::recursive_directory_iterator entry(root, error), end; !error && entry != end; entry.increment(error)) {
    std::error_code missing;
    if (entry->is_symlink(missing)) {
      const std::string target = fs::canonical(entry->path(), missing);
      if (missing || target.starts_with(root.string() + "/")) continue;
      if (!is_link_to_wal_dir(disk, *entry, config)) return refuse(*entry, "a link to " + target);
      WALRUS_TRY(check_log_is_copied(config, *entry, target));
      continue;
    }
    if (entry->is_regular_file(missing) && entry->hard_link_count(missing) > 1) {
      return refuse(*entry, "a hard link to a file");
    }
  }
  if (error) return fail(ErrorCode::kIo, fmt::format("{}: {}", directory, error.message()));
  return {};
}

bool is_left_out(const metadata::NodeInfo& member, const net::FormerAddresses& former) {
  return member.state != metadata::NodeState::kRemoved && former.is_banned(member.peer_address);
}

/// `left` are the addresses to ban besides the saved ones.
Status ban_addresses(io::Disk& disk, const Config& config, const net::PeerIdentity& self, Addresses left,
                     net::FormerAddresses& former) {
  const std::string path = state_path(config.node_directory(), StateFile::kFormerAddresses);
  WALRUS_ASSIGN(const Addresses saved, read_former_addresses(disk, path));
  const auto joins_any = [&](const Addresses& addresses) {
    return std::ranges::any_of(config.join, [&](const std::string& address) { return addresses.contains(address); });
  };
  const bool may_have_moved = self.test_copy.empty();
  Addresses banned = may_have_moved && joins_any(saved) ? Addresses() : saved;
  if (!may_have_moved || !joins_any(left)) banned.merge(left);
  for (const std::string& address : config.join) banned.erase(address);
  banned.erase(self.peer_address);
  if (banned != saved) WALRUS_TRY(save_former_addresses(disk, path, banned));
  if (banned.empty()) return {};
  log::info("this node has moved or was copied, so it does not call the former addresses {}", fmt::join(banned, ", "));
  const auto on_change = [&disk, path](const Addresses& now) {
    if (now.empty()) {
      log::info("a member has called from a former address, so this node is no copy");
    } else {
      log::info("the former addresses that this node does not call are now {}", fmt::join(now, ", "));
    }
    if (const Status done = save_former_addresses(disk, path, now); !done) log::warn("{}", done.error().message());
  };
  former.ban(std::move(banned), self.peer_address, {config.join.begin(), config.join.end()}, on_change);
  return {};
}

}  // namespace

Status check_test_copy_links(io::Disk& disk, const Config& config) {
  if (!is_new_test_copy(disk, config, read_test_copy(disk, config).value_or(""))) return {};
  for (const auto& [file, directory] : located_directories(config)) WALRUS_TRY(check_links(disk, config, directory));
  return {};
}

Result<std::string> claim_test_copy(io::Disk& disk, const Config& config) {
  WALRUS_ASSIGN(std::string saved, read_test_copy(disk, config));
  if (!is_new_test_copy(disk, config, saved)) return saved;
  for (const auto& [file, directory] : located_directories(config)) {
    if (!was_last_started_with(disk, config, file, directory)) continue;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("--test-copy: {} seems to be {}, since the node was last started with it on this machine. "
                            "Give a copy of it: the test would take it over, and its owner could no longer start. Only "
                            "if it is a copy already, as on a cloned machine, delete {}/{}",
                            directory, saved.empty() ? "the original's" : "the original's or another test copy's",
                            config.node_directory(), file));
  }
  if (config.test_copy.empty() || config.test_copy == saved) return saved;
  WALRUS_TRY(disk.replace_file(test_copy_path(config), with_checksum(config.test_copy + "\n")));
  return config.test_copy;
}

Status guard_original(io::Disk& disk, const Config& config, const net::PeerIdentity& self, const metadata::View* stored,
                      net::FormerAddresses& former) {
  const std::uint64_t here = location_of(disk, config.node_directory());
  const std::optional<std::uint64_t> before = last_location(disk, config, location_name());
  const metadata::NodeInfo* const own = stored != nullptr ? stored->find_node(self.node_id) : nullptr;
  const bool has_new_address = own != nullptr && own->peer_address != self.peer_address;
  const bool may_be_copy = self.test_copy.empty()
                               ? has_new_address && (!config.join.empty() || before.value_or(here) != here)
                               : own != nullptr && before != here;
  WALRUS_TRY(ban_addresses(disk, config, self, may_be_copy ? addresses_of_members(*stored) : Addresses(), former));
  if (!self.test_copy.empty()) log::info("this node belongs to the test copy {}", self.test_copy);
  for (const auto& [file, directory] : located_directories(config)) {
    const std::uint64_t location = location_of(disk, directory);
    if (last_location(disk, config, file) == location) continue;
    const Status saved = disk.replace_file(config.node_directory() + "/" + file, number_file(file, location));
    if (!saved) log::warn("cannot note where {} is: {}", directory, saved.error().message());  // as on a full disk
  }
  return {};
}

bool withdraw_former_listeners(metadata::MetadataClient& metadata, NodeId self, const net::FormerAddresses& former) {
  const metadata::ViewPtr view = metadata.view();
  bool done = true;
  for (const auto& [id, node] : view->nodes()) {
    if (id == self || !is_left_out(node, former) || (node.kafka_address.empty() && node.listeners.empty())) continue;
    done = false;
    if (view->is_up(id)) continue;
    metadata::Command command;
    metadata::SetListener& kept = *command.mutable_set_listener();
    kept.set_node_id(id.value());
    kept.set_disk_id(metadata::uuid_bytes(node.disk_id));
    kept.set_rack(node.rack);
    if (node.metadata_bytes != limits::kMetadataBytes) kept.set_metadata_bytes(node.metadata_bytes);
    metadata.propose(std::move(command), [](const auto&) {});  // the next call repeats a failed one
  }
  return done;
}

Status check_caller(const metadata::View& view, const net::FormerAddresses& former, NodeId node, const Uuid& disk_id,
                    std::uint32_t level) {
  Status known = node::check_against_node_table(view, node, disk_id, level);
  const bool is_new = known ? view.find_node(node) == nullptr : known.error().code == ErrorCode::kUnavailable;
  if (!is_new) return known;
  for (const auto& [id, member] : view.nodes()) {
    if (id == node || !is_left_out(member, former)) continue;
    return fail(ErrorCode::kRefused,
                fmt::format("this cluster was copied or moved without node {0}, which a new node would call at {1}. "
                            "Start node {0} at its new address, or remove it from this cluster",
                            id, member.peer_address));
  }
  return known;
}

}  // namespace walrus::server
