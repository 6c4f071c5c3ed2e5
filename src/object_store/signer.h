// Amazon's Signature Version 4, for S3. Pure; any thread.
#pragma once

#include <ctime>
#include <string>

#include "http_client/client.h"

namespace walrus::object_store {

struct Keys {
  std::string id;  ///< empty: requests are not signed
  std::string secret;
  std::string token = {};
  std::time_t expires = 0;  ///< 0: not known
};

std::string sha256_hex(std::string_view bytes);

/// Adds the date, the token and the signature of all headers. REQUIRES: `host` and `x-amz-content-sha256` are set.
void sign(http_client::Request& request, const Keys& keys, const std::string& region, std::time_t now);

}  // namespace walrus::object_store
