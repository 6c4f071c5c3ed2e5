// ApiVersions: which requests a node understands, in which versions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_protocol/errors.h"

namespace walrus::kafka {

struct ApiVersionsRequest {  // key 18
  std::string_view software;
  std::string_view software_version;

  void fields(auto& wire) { wire.since(3, software, software_version); }
};

struct ApiVersionsResponse {
  struct Range {
    std::int16_t key = 0;
    std::int16_t oldest = 0;
    std::int16_t newest = 0;
    void fields(auto& wire) { wire(key, oldest, newest); }
  };
  struct Feature {
    std::string name = {};
    std::int16_t min = 0;
    std::int16_t max = 0;
    void fields(auto& wire) { wire(name, min, max); }
  };
  struct FinalizedFeature {
    std::string name = {};
    std::int16_t max = 0;
    std::int16_t min = 0;
    void fields(auto& wire) { wire(name, max, min); }
  };
  KafkaError error = KafkaError::kNone;
  std::vector<Range> apis = {};
  std::int32_t throttle_ms = 0;
  std::optional<std::vector<Feature>> features = {};
  std::optional<std::int64_t> features_epoch = {};
  std::optional<std::vector<FinalizedFeature>> finalized = {};

  void fields(auto& wire) {
    wire(error, apis);
    wire.since(1, throttle_ms);
  }
  void tags(auto& tagged) {
    tagged(0, 3, features);
    tagged(1, 3, features_epoch);
    tagged(2, 3, finalized);
  }
};

}  // namespace walrus::kafka
