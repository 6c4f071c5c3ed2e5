// Decodes keys and values that begin with a zero byte and the id of a registry's schema. The schemas come through the
// node, or from a registry that was named. Main thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/decode/schema.h"
#include "schema_registry/registry.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

class RegistryDecoder {
 public:
  /// Nothing is in flight on `connection` when it is used.
  RegistryDecoder(client::Connection& connection, std::string topic, schema_registry::Settings registry)
      : connection_(connection), topic_(std::move(topic)), settings_(std::move(registry)) {}

  /// One line of JSON; nothing if the bytes have no schema id. kNotFound if the registry has no such schema.
  Result<std::optional<std::string>> decode(std::string_view bytes);

 private:
  struct Known {
    Result<Decode> decode;
    std::chrono::steady_clock::time_point read_at;
  };
  Result<std::string> download(std::uint32_t id);
  Result<Decode> read_schema(std::uint32_t id);

  client::Connection& connection_;
  const std::string topic_;
  const schema_registry::Settings settings_;
  std::unique_ptr<schema_registry::Registry> registry_;
  std::map<std::uint32_t, Known> known_;
  std::size_t misses_ = 0;  // ids in known_ without a schema
};

}  // namespace walrus::cli
