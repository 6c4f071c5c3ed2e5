#include "net/peer/former_addresses.h"

#include <sstream>
#include <utility>

namespace walrus::net {
namespace {

constexpr std::size_t kMaxFormerAddresses = 4'096;

}  // namespace

FormerAddresses::Addresses parse_addresses(std::string_view text) {
  FormerAddresses::Addresses addresses;
  std::istringstream lines{std::string(text)};
  for (std::string address; addresses.size() < kMaxFormerAddresses && lines >> address;) addresses.insert(address);
  return addresses;
}

void FormerAddresses::ban(Addresses banned, std::string own_address, Addresses joined, OnChange on_change) {
  banned_ = std::move(banned);
  own_address_ = std::move(own_address);
  joined_ = std::move(joined);
  on_change_ = std::move(on_change);
  version_ = 1;
}

bool FormerAddresses::is_banned(const std::string& address) const {
  const std::scoped_lock lock(mutex_);
  return banned_.contains(address);
}

void FormerAddresses::note_member(const std::string& address) {
  const std::scoped_lock lock(mutex_);
  if (!banned_.contains(address)) return;
  banned_.clear();
  on_change_(banned_);
}

bool FormerAddresses::free_address(const std::string& address) {
  // Noted even without a ban, since the Raft leader may have one.
  if (freed_.size() < kMaxFormerAddresses && freed_.insert(address).second) ++version_;
  return banned_.erase(address) > 0;
}

void FormerAddresses::note_newcomer(const std::string& address) {
  const std::scoped_lock lock(mutex_);
  if (free_address(address)) on_change_(banned_);
}

std::size_t FormerAddresses::version() const {
  const std::scoped_lock lock(mutex_);
  return version_;
}

std::string FormerAddresses::text() const {
  const std::scoped_lock lock(mutex_);
  std::string lines;
  for (const std::string& address : banned_) lines += address + "\n";
  for (const std::string& address : freed_) lines += "+" + address + "\n";
  return lines;
}

void FormerAddresses::adopt(std::string_view text) {
  const Addresses offered = parse_addresses(text);
  const std::scoped_lock lock(mutex_);
  // A sender that bans this node's address has moved within the cluster, and only does not know it yet.
  if (banned_.empty() || offered.contains(own_address_)) return;
  const Addresses before = banned_;
  for (const std::string& line : offered) {
    if (line.starts_with('+')) {
      free_address(line.substr(1));
    } else if (!joined_.contains(line) && !freed_.contains(line) &&
               banned_.size() + freed_.size() < kMaxFormerAddresses) {
      version_ += banned_.insert(line).second ? 1 : 0;
    }
  }
  if (banned_ != before) on_change_(banned_);
}

}  // namespace walrus::net
