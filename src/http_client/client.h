// A blocking HTTP/1.1 client of one server, over libcurl. It keeps its connections, and follows no redirect.
//
// Failure: kUnavailable, also when a transfer has been slower than 16 KiB/s for 20 s. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http_client/url.h"

namespace walrus::http_client {

struct Request {
  std::string method;
  std::string path;     ///< encoded
  Fields query = {};    ///< not encoded
  Fields headers = {};  ///< names in lower case
  std::string_view body = {};
  std::size_t max_response_bytes = std::size_t{8} << 20;
  std::chrono::seconds timeout{0};  ///< for the whole exchange; 0: none
};

struct Response {
  unsigned status = 0;
  std::string body;
};

/// Who signs the server's certificate.
struct Trust {
  std::string ca_file;  ///< empty: the system's CAs
  std::string flag;     ///< the flag that names the file, for errors
};

class Client {
 public:
  enum class Route : std::uint8_t {
    kByEnvironment,  ///< through the proxy of https_proxy or http_proxy, unless no_proxy names the server
    kDirect,
  };

  /// Connects to nobody yet. kUnsupported without libcurl.
  static Result<std::unique_ptr<Client>> open(Url url, const Trust& trust, Route route);
  ~Client();

  const Url& url() const { return url_; }
  Result<Response> send(Request request);
  /// Calls in flight fail within a second, and later ones at once.
  void interrupt() { interrupted_ = true; }
  bool interrupted() const { return interrupted_; }

 private:
  class Handle;
  Client(Url url, Route route);

  const Url url_;
  const Route route_;
  std::string authorities_;  // PEM; empty: the system's
  std::string ca_flag_;
  std::atomic<bool> interrupted_ = false;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Handle>> idle_;  // at most one for each thread that has called
};

}  // namespace walrus::http_client
