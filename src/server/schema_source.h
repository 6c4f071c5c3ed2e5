// Reads schemas from the node's --schema-registry-url, one at a time, on a thread of its own. Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "io/disk_worker.h"
#include "io/flow_set.h"
#include "schema_registry/registry.h"

namespace walrus::server {

class SchemaSource {
 public:
  SchemaSource(io::Loop& loop, schema_registry::Settings settings) : loop_(loop), settings_(std::move(settings)) {}
  ~SchemaSource() { interrupt(); }

  /// Makes downloads fail within a second, so that a stop does not wait for the registry.
  void interrupt();
  /// As schema_registry::Registry::schema().
  io::Flow<Result<std::string>> schema(std::uint32_t id);

 private:
  static constexpr std::size_t kMaxWaiting = 64;

  io::Flow<Result<std::string>> download(std::uint32_t id);

  io::Loop& loop_;
  const schema_registry::Settings settings_;
  std::unique_ptr<schema_registry::Registry> registry_;  // opened at its first use, since that loads libcurl
  std::unique_ptr<io::DiskWorker> worker_;
  bool is_busy_ = false;
  io::FlowSet downloads_{kMaxWaiting};
};

}  // namespace walrus::server
