// How a mirror logs in to its source: a file of client properties, as librdkafka or Kafka's Java client reads them.
//
// Failure: kInvalidArgument names the line or the property, and never a value. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace walrus::mirror {

struct Credentials {
  bool tls = false;
  std::string ca = {};  ///< this and the next two: paths of PEM files
  std::string certificate = {};
  std::string key = {};
  std::string mechanism = {};  ///< empty: no login
  std::string user = {};
  std::string password = {};
  std::vector<std::string> servers = {};  ///< if there are any, no mirror of another source may use the file
};

/// Safe with any bytes.
Result<Credentials> parse_credentials(std::string_view text);

}  // namespace walrus::mirror
