// How a mirror logs in to its source: a file of client properties, as librdkafka or Kafka's Java client reads them.
//
// Failure: kInvalidArgument names the line or the property, and never a value. Pure; any thread.
#pragma once

#include <map>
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
  std::string user = {};       ///< with OAUTHBEARER: the client's id
  std::string password = {};   ///< with OAUTHBEARER: the client's secret
  // Only for OAUTHBEARER.
  std::string token_url = {};   ///< where the client gets a token
  std::string token_file = {};  ///< in place of token_url: the path of a file with a token
  std::string token_ca = {};    ///< the path of a PEM file with the CA for token_url
  std::string scope = {};
  std::map<std::string, std::string> extensions = {};
  std::vector<std::string> servers = {};  ///< if there are any, no mirror of another source may use the file
};

/// Safe with any bytes.
Result<Credentials> parse_credentials(std::string_view text);

}  // namespace walrus::mirror
