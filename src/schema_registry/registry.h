// Reads schemas from a registry with Confluent's REST API. Blocking; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"

namespace walrus::http_client {
class Client;
}

namespace walrus::schema_registry {

struct Settings {
  std::string url;        ///< empty: there is no registry
  std::string user_file;  ///< has NAME:PASSWORD; it is read for each schema
  std::string ca_file;
};

Status check_url(const std::string& url);

class Registry {
 public:
  /// Connects to nobody yet.
  static Result<std::unique_ptr<Registry>> open(const Settings& settings);
  ~Registry();

  /// The JSON of the HTTP API's Schema: the schema with all that it refers to, each reference after its own. kNotFound
  /// if the registry has no such id; otherwise kUnavailable, with the cause.
  Result<std::string> schema(std::uint32_t id);
  /// Calls in flight fail within a second, and later ones at once.
  void interrupt();

 private:
  Registry(std::unique_ptr<http_client::Client> client, std::string user_file);

  const std::unique_ptr<http_client::Client> client_;
  const std::string user_file_;
};

}  // namespace walrus::schema_registry
