// An HTTP request and its response, as values. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/shared_forms.h"
#include "base/result.h"

namespace walrus::http {

using api::Json;

struct Request {
  std::string method = {};
  std::string target = {};  ///< path and query, as they were sent
  std::map<std::string, std::string, std::less<>> headers =
      {};  ///< names in lower case; repeated ones joined by commas
  bool keep_alive = false;
  bool has_body = false;
  std::optional<std::uint64_t> body_bytes = {};  ///< unless it comes in chunks
  std::string body = {};

  /// Empty when there is none.
  std::string_view header(std::string_view name) const {
    const auto found = headers.find(name);
    return found != headers.end() ? found->second : std::string_view();
  }
  std::string_view path() const { return std::string_view(target).substr(0, target.find('?')); }
  std::string_view query() const { return std::string_view(target).substr(std::min(path().size() + 1, target.size())); }
  bool changes_nothing() const { return method == "GET" || method == "HEAD" || method == "OPTIONS"; }
};

struct Response {
  int status = 200;
  std::string_view content_type = "text/plain; charset=utf-8";
  std::string body = {};
  std::vector<std::pair<std::string_view, std::string>> headers = {};
};

Response json_response(const Json& json, int status = 200);
Response json_text_response(std::string json, int status = 200);
inline Response no_content() { return {.status = 204}; }

/// The status line and the headers. A stream has no length, and ends with its connection.
enum class Framing : std::uint8_t { kKeepAlive, kClose, kStream };
std::string head_of(const Response& response, Framing framing);

/// The status that tells a client what became of its request.
int status_of(ErrorCode code);
/// The members of an application/problem+json (RFC 9457).
Json problem_json(const Error& error, int status);
Response problem_response(const Json& problem);

}  // namespace walrus::http
