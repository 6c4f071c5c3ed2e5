// The keys of a bucket, from the one source that the operator names (docs/operating/backup.md). No other source is
// tried. Keys are loaded again at half their lifetime, each minute if they have no expiry, and after the server has
// rejected them. While a server is asked for new keys, requests go on with those that are still valid.
//
// No error quotes a key, or the text that should have contained one. Blocking; any thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "object_store/signer.h"

namespace walrus::object_store {

/// The file of --bucket-ca, or else that of AWS_CA_BUNDLE.
http_client::Trust bucket_trust(const std::string& ca_file);

/// Parses Amazon's credentials file (without a `profile`: `default`, or the only one), a file of variables, or JSON.
/// Safe with any bytes.
Result<Keys> parse_keys(std::string_view text, const std::string& profile = {});

/// The URL for the source `container` or `container:URL`, from that URL and ECS's variables; empty if there is none.
std::string container_url(const std::string& named, const std::string& relative_uri, const std::string& full_uri);

class Credentials {
 public:
  /// Checks a local source, and contacts nobody.
  static Result<std::unique_ptr<Credentials>> open(const std::string& source, const std::string& ca_file);

  ~Credentials() { interrupt(); }

  Result<Keys> keys();
  void note_rejected();
  void interrupt() {
    if (server_) server_->interrupt();
  }

 private:
  void renew();
  Result<Keys> load();
  Result<Keys> load_web_identity();
  Result<Keys> load_container();
  Result<Keys> load_instance();
  Result<std::string> ask(http_client::Request request, std::string_view secret);

  std::string kind_;
  std::string argument_;
  std::unique_ptr<http_client::Client> server_;
  std::mutex mutex_;
  Result<Keys> keys_ = fail(ErrorCode::kUnavailable);
  std::chrono::steady_clock::time_point loaded_;
  std::chrono::steady_clock::time_point renew_;
  bool renewing_ = false;
  std::condition_variable renewed_;
  std::jthread renewal_;  // last, so that it ends first
};

}  // namespace walrus::object_store
