// A blocking HTTP/1.1 client of one server, which keeps its connections. It follows no redirect and uses no proxy, so
// it contacts nobody but that server.
//
// Failure: kUnavailable, also after 20 s of silence or when a transfer is slower than 16 KiB/s. Any thread.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "security/tls_context.h"

namespace walrus::object_store {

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

std::string url_encoded(std::string_view text, bool keep_slashes = false);
/// Encoded, and sorted by name.
std::string query_text(const Fields& query);

class HttpClient {
 public:
  /// `ca_file`: who signs the server's certificate; empty: the system's CAs. Connects to nobody yet.
  static Result<std::unique_ptr<HttpClient>> open(Url url, const std::string& ca_file);
  ~HttpClient();

  const Url& url() const { return url_; }
  Result<HttpResponse> send(HttpRequest request);
  void interrupt() { interrupted_ = true; }
  bool interrupted() const { return interrupted_; }

 private:
  class Connection;
  explicit HttpClient(Url url);
  std::unique_ptr<Connection> take_idle();

  const Url url_;
  std::shared_ptr<const security::TlsContext> tls_;
  std::atomic<bool> interrupted_ = false;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Connection>> idle_;
};

}  // namespace walrus::object_store
