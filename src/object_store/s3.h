// A bucket on a server with S3's protocol. It uses only what all such servers have: PUT with Content-MD5, GET with a
// range, DELETE of one object, and ListObjectsV2. A request is tried four times, with growing random pauses.
// A patient backend goes on for two minutes, once the server has shown that it speaks S3.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "object_store/bucket.h"
#include "object_store/credentials.h"

namespace walrus::object_store {

/// A page of a listing, without `prefix` in its keys. Safe with any bytes. kUnavailable unless the page is complete.
Result<Response> parse_listing(std::string_view text, const std::string& prefix);

class S3Backend : public Backend {
 public:
  struct Parts {
    std::unique_ptr<http_client::Client> server;
    std::unique_ptr<Credentials> credentials;
    std::string path;    ///< the bucket's path on the server; empty if the host names the bucket
    std::string prefix;  ///< empty, or with a slash at its end
    std::string region;
    http_client::Fields put_headers;
    bool patient = false;
  };

  explicit S3Backend(Parts parts) : parts_(std::move(parts)) {}
  Result<Response> execute(const Request& request) override;
  void interrupt() override;

 private:
  http_client::Request translate(const Request& request) const;
  Result<Response> attempt(const Request& request, http_client::Request http);
  Error error_of(const http_client::Response& response, const Keys& keys);

  const Parts parts_;
  std::atomic<bool> reached_ = false;
};

}  // namespace walrus::object_store
