// Finds the addresses of another node's name, also while the name server fails: then the node is dialled where it was
// last known to be. The hello shows whether it is still there.
#pragma once

#include <boost/asio/ip/address.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "net/peer/name_lookup.h"

namespace walrus::net {

/// The last addresses of each name. The loops of a process share them, since a shard may need its first connection
/// during an outage. Any thread.
class KnownAddresses {
 public:
  /// Runs on the loop that has looked the name up, when the name has other addresses than before.
  using OnChange = std::function<void(const std::string& host, const std::string& first_address)>;
  explicit KnownAddresses(OnChange on_change = {}) : on_change_(std::move(on_change)) {}

  void note_lookup(const std::string& host, const NameLookup::Endpoints& endpoints);
  /// A member with this name has connected from `address`, or had it before a restart. That counts until the first
  /// lookup succeeds.
  void note_caller(const std::string& host, const std::string& address);
  /// Empty if nothing is known. Logs `why` they are needed, once for each outage.
  NameLookup::Endpoints recall(const std::string& host, std::uint16_t port, const std::string& why);

 private:
  struct Known {
    std::vector<boost::asio::ip::address> addresses;
    bool is_looked_up = false;
    bool is_logged = false;
  };
  /// REQUIRES: the mutex is held.
  Known& entry(const std::string& host);

  const OnChange on_change_;
  std::mutex mutex_;
  std::map<std::string, Known> known_;
};

/// Loop thread only.
class PeerLookup {
 public:
  /// The references outlive the object.
  PeerLookup(io::Loop& loop, KnownAddresses& known, NameLookup::Resolve resolve = NameLookup::ask_system)
      : loop_(loop), known_(known), lookup_(loop, std::move(resolve)) {}

  /// As NameLookup::start(). A lookup that is too slow for `done` still serves the next call.
  void start(const std::string& host, std::uint16_t port, NameLookup::Done done);
  bool in_flight() const { return done_ != nullptr; }

 private:
  void finish(const Result<NameLookup::Endpoints>& endpoints);

  io::Loop& loop_;
  KnownAddresses& known_;
  NameLookup lookup_;
  NameLookup::Done done_;
  io::Timer too_slow_;
};

}  // namespace walrus::net
