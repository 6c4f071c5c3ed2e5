// Remembers the addresses of the names that a node listens on or dials, so that it can start while the name server is
// down. Blocking; one thread.
#pragma once

#include <map>
#include <string>

#include "io/file.h"
#include "server/listen_host.h"

namespace walrus::server {

class LastAddresses {
 public:
  /// `directory` is the node's. A file that is missing or damaged remembers nothing.
  LastAddresses(io::Disk& disk, const std::string& directory, NameLookup names);

  /// `host` itself, unless it is a name that cannot be looked up now, and has had an address before.
  std::string host_to_bind(const std::string& host);
  /// A lookup has succeeded.
  void note(const std::string& name, const std::string& address);
  /// By name.
  const std::map<std::string, std::string>& all() const { return addresses_; }

 private:
  io::Disk& disk_;
  const std::string path_;
  const NameLookup names_;
  std::map<std::string, std::string> addresses_;
};

}  // namespace walrus::server
