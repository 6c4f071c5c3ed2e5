// Remembers the addresses of the names that a node listens on, so that it can start while the name server is down.
// Blocking; one thread.
#pragma once

#include <map>
#include <string>

#include "io/file.h"
#include "server/listen_host.h"

namespace walrus::server {

class ListenAddresses {
 public:
  /// `directory` is the node's. A file that is missing or damaged remembers nothing.
  ListenAddresses(io::Disk& disk, const std::string& directory, NameLookup names);

  /// `host` itself, unless it is a name that cannot be looked up now, and has had an address before.
  std::string host_to_bind(const std::string& host);

 private:
  void save();

  io::Disk& disk_;
  const std::string path_;
  const NameLookup names_;
  std::map<std::string, std::string> addresses_;  // by name
};

}  // namespace walrus::server
