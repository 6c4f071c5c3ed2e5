#include "server/local_risks.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <set>
#include <string>
#include <string_view>
#include <system_error>

#include "admin/mirrors.h"
#include "base/limits.h"
#include "base/text_encoding.h"
#include "base/text_file.h"
#include "metadata/state/access/provider_prefix.h"
#include "mirror/credentials.h"
#include "oidc/settings.h"
#include "storage/layout.h"

namespace walrus::server {
namespace {

constexpr auto kDirectoriesReadEvery = std::chrono::seconds(10);
constexpr std::size_t kMaxRisksOfKind = 10;
constexpr std::size_t kMaxCredentialFiles = 256;
constexpr std::size_t kMaxQuarantinedFiles = 10'000;

/// The first names of a directory; none if it cannot be read.
std::vector<std::string> first_names(io::Disk& disk, const std::string& directory, std::size_t count) {
  std::vector<std::string> names = disk.list(directory).value_or(std::vector<std::string>());
  names.resize(std::min(names.size(), count));
  return names;
}

std::vector<health::UnsafeSetting> denials_without_provider(const metadata::Access& access, const Config& config) {
  std::set<std::string_view> unknown;
  for (const metadata::Acl& acl : access.acls) {
    std::string_view name = acl.user;
    if (name.starts_with(metadata::kGroupPrefix)) name.remove_prefix(metadata::kGroupPrefix.size());
    const std::string_view prefix = metadata::provider_prefix_in(name);
    if (!acl.deny || prefix.empty() || access.users.contains(acl.user)) continue;
    const auto has_prefix = [prefix](const oidc::Settings& one) {
      return metadata::provider_prefix(one.name) == prefix;
    };
    if (unknown.size() < kMaxRisksOfKind && std::ranges::none_of(config.oidc_providers, has_prefix)) {
      unknown.insert(prefix.substr(1, prefix.size() - 2));
    }
  }
  std::vector<health::UnsafeSetting> found;
  found.reserve(unknown.size());
  for (const std::string_view provider : unknown) {
    found.push_back(
        {fmt::format("a DENY names the identity provider {}, which the node does not have", printable(provider)),
         "It denies nobody. Correct its spelling, or remove it: `walrus-cli acl list` shows it."});
  }
  return found;
}

std::vector<health::UnsafeSetting> credentials_without_servers(io::Disk& disk, const std::string& directory) {
  std::vector<health::UnsafeSetting> found;
  if (directory.empty()) return found;
  for (const std::string& name : first_names(disk, directory, kMaxCredentialFiles)) {
    const std::filesystem::path path = std::filesystem::path(directory) / name;
    std::error_code unreadable;
    if (!admin::is_plain_name(name) || !std::filesystem::is_regular_file(path, unreadable)) continue;
    const auto parsed = mirror::parse_credentials(read_text_file(path, 64 * limits::kKiB).value_or(""));
    if (!parsed || !parsed->servers.empty() || (parsed->mechanism.empty() && parsed->certificate.empty())) continue;
    found.push_back({fmt::format("the mirror credentials {} have no bootstrap.servers", name),
                     "A user with `alter cluster` can have them used with any server. Add that property to the file."});
    if (found.size() == kMaxRisksOfKind) break;
  }
  return found;
}

std::uint64_t bytes_of_files(io::Disk& disk, const std::string& directory) {
  std::uint64_t bytes = 0;
  for (const std::string& name : first_names(disk, directory, kMaxQuarantinedFiles)) {
    std::error_code gone;
    const std::uintmax_t size = std::filesystem::file_size(std::filesystem::path(directory) / name, gone);
    if (!gone) bytes += size;
  }
  return bytes;
}

}  // namespace

void LocalRisks::refresh(const metadata::AccessPtr& access, io::TimePoint now) {
  if (access && access != access_) {
    access_ = access;
    of_acls_ = denials_without_provider(*access, config_);
  }
  if (now < read_again_at_) return;
  read_again_at_ = now + kDirectoriesReadEvery;
  of_credentials_ = credentials_without_servers(disk_, config_.mirror_credentials_dir);
  quarantine_bytes_ = bytes_of_files(disk_, storage::layout::quarantine_directory(config_.node_directory()));
}

std::vector<health::UnsafeSetting> LocalRisks::unsafe_settings() const {
  std::vector<health::UnsafeSetting> all = of_acls_;
  all.insert(all.end(), of_credentials_.begin(), of_credentials_.end());
  const auto check_fallback = [&all](const oidc::Settings& provider) {
    if (provider.fallback_user_claim.empty() || !provider.fallback_clients.empty()) return;
    all.push_back({oidc::setting_name(provider, "fallback-user-claim") + " applies to every client",
                   fmt::format("A person whose token lacks the user claim gets the client's rights. Name the "
                               "applications with {}.",
                               oidc::setting_name(provider, "fallback-client"))});
  };
  check_fallback(config_.oidc);
  std::ranges::for_each(config_.oidc_providers, check_fallback);
  return all;
}

}  // namespace walrus::server
