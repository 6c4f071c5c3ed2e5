// A blocking HTTP/1.1 client of one server, over libcurl. It keeps its connections, and follows no redirect.
//
// Failure: kUnavailable, also when a transfer has been slower than 16 KiB/s for 20 s. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "object_store/url.h"

namespace walrus::object_store {

struct HttpRequest {
  std::string method;
  std::string path;     ///< encoded
  Fields query = {};    ///< not encoded
  Fields headers = {};  ///< names in lower case
  std::string_view body = {};
  std::size_t max_response_bytes = std::size_t{8} << 20;
};

struct HttpResponse {
  unsigned status = 0;
  std::string body;
};

/// The value of an environment variable, without quotes and blanks around it; empty if it is not set.
std::string environment_value(const char* name);
std::string without_quotes(std::string_view text);

class HttpClient {
 public:
  enum class Route : std::uint8_t {
    kByEnvironment,  ///< through the proxy of https_proxy or http_proxy, unless no_proxy names the server
    kDirect,
  };

  /// `ca_file`: who signs the server's certificate; empty: the system's CAs. Connects to nobody yet. kUnsupported
  /// without libcurl.
  static Result<std::unique_ptr<HttpClient>> open(Url url, const std::string& ca_file, Route route);
  ~HttpClient();

  const Url& url() const { return url_; }
  Result<HttpResponse> send(HttpRequest request);
  /// Calls in flight fail within a second, and later ones at once.
  void interrupt() { interrupted_ = true; }
  bool interrupted() const { return interrupted_; }

 private:
  class Handle;
  HttpClient(Url url, Route route);

  const Url url_;
  const Route route_;
  std::string authorities_;  // PEM; empty: the system's
  std::atomic<bool> interrupted_ = false;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Handle>> idle_;  // at most one for each thread that has called
};

}  // namespace walrus::object_store
