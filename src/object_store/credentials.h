// The keys of a bucket, from the one source that the operator names (docs/operating/backup.md). No other source is
// tried, and no address is built in. Keys are loaded again at half their life, each minute if they have none, and after
// the server has rejected them.
//
// No error repeats a key, nor the text that should have had one. Blocking; any thread.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>

#include "object_store/signer.h"

namespace walrus::object_store {

/// From Amazon's credentials file (the profile `default`, or the only one), a file of variables, or JSON. Safe with any
/// bytes.
Result<Keys> parse_keys(std::string_view text);

class Credentials {
 public:
  /// Checks a local source, and contacts nobody.
  static Result<std::unique_ptr<Credentials>> open(const std::string& source, const std::string& ca_file);

  Result<Keys> keys();
  void note_rejected();
  void interrupt() {
    if (server_) server_->interrupt();
  }

 private:
  Result<Keys> load();
  Result<Keys> load_web_identity();
  Result<Keys> load_container();
  Result<Keys> load_instance();
  Result<std::string> ask(HttpRequest request);

  std::string kind_;
  std::string argument_;
  std::unique_ptr<HttpClient> server_;
  std::mutex mutex_;
  Result<Keys> keys_ = fail(ErrorCode::kUnavailable);
  std::chrono::steady_clock::time_point loaded_;
  std::chrono::steady_clock::time_point renew_;
};

}  // namespace walrus::object_store
