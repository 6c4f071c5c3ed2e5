// Addresses that a node must not call, because it may be a copy and its original cluster may be there
// (server/copy_guard.h). Any thread, once ban() has returned.
#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

namespace walrus::net {

class FormerAddresses {
 public:
  using Addresses = std::set<std::string>;
  /// Gets the banned addresses after each change; none: the ban is lifted. Any thread, but one call at a time.
  using OnChange = std::function<void(const Addresses&)>;

  /// `joined` are the addresses of --join.
  void ban(Addresses banned, std::string own_address, Addresses joined, OnChange on_change);
  bool is_banned(const std::string& address) const;

  /// An original never calls its copy. So a member at a former address shows that this node has only moved.
  void note_member(const std::string& address);
  /// A node that asks to join, or a node of the same test copy, frees only its own address.
  void note_newcomer(const std::string& address);

  /// Grows with each change of text(); 0 if there is nothing to tell.
  std::size_t version() const;
  /// One line for each banned address, and one with a `+` in front for each that a newcomer has freed.
  std::string text() const;
  /// Adds the text() of another node, whose snapshot may be newer. A node without a ban is no copy, and ignores it.
  void adopt(std::string_view text);

 private:
  /// REQUIRES: the lock is held. True if the address was banned.
  bool free_address(const std::string& address);

  mutable std::mutex mutex_;
  Addresses banned_;
  std::string own_address_;
  Addresses joined_;
  Addresses freed_;
  std::size_t version_ = 0;
  OnChange on_change_;
};

/// The words of `text`, up to the limit of a ban.
FormerAddresses::Addresses parse_addresses(std::string_view text);

}  // namespace walrus::net
