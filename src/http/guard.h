// Keeps web pages of other sites away from the admin port, and decides how much of the API the port serves
// (docs/operating/security.md). Users and ACLs are checked after that. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/api_mode.h"
#include "http/message.h"

namespace walrus::http {

struct PortOptions {
  ApiMode mode = ApiMode::kAuto;
  bool upgraded = false;                ///< from a version whose admin port served only monitoring
  bool loopback = true;                 ///< the port listens only on a loopback address
  std::vector<std::string> names = {};  ///< lower-case host names that clients may use for the node without TLS
  bool needs_tls = false;
  bool needs_certificate = false;
  std::size_t max_connections = 0;
};

/// Guards against DNS rebinding, in which a foreign name is pointed at this node. With TLS the certificate does that.
Status check_host(const Request& request, const PortOptions& options);
/// Refuses requests that a browser makes for a page of another origin.
Status check_origin(const Request& request);
/// A proxy has forwarded the request: its client is not on this machine, even if the connection is.
bool is_forwarded(const Request& request);
/// Whether records and changes are served. `open_to_all`: clients without a login may do something.
Status check_full_api(const Request& request, const PortOptions& options, bool open_to_all);

}  // namespace walrus::http
