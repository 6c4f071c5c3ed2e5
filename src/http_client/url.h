// The URL of a server, and the encoding of paths and queries. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus::http_client {

struct Url {
  bool tls = false;
  std::string authority;  ///< as in the Host header
  std::string host;
  std::string port;
  std::string path;  ///< without a slash at its end

  /// kInvalidArgument. The error does not repeat the text, which may have a password in it.
  static Result<Url> parse(std::string_view text);
};

using Fields = std::map<std::string, std::string>;

std::string url_encoded(std::string_view text, bool keep_slashes = false);
/// Encoded, and sorted by name.
std::string query_text(const Fields& query);

}  // namespace walrus::http_client
