// The requests that describe and alter quotas.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_protocol/errors.h"

namespace walrus::kafka {

/// One component of the entity that a quota applies to: a user, a client id or an address.
struct QuotaEntity {
  std::string type = {};
  std::optional<std::string> name = {};  ///< null: all entities that have no quota of their own
  void fields(auto& wire) { wire(type, name); }
};

struct DescribeClientQuotasRequest {  // key 48
  enum class Match : std::int8_t { kExact = 0, kDefault = 1, kAny = 2 };
  struct Component {
    std::string_view type = {};
    Match match = Match::kExact;
    std::optional<std::string_view> name = {};
    void fields(auto& wire) { wire(type, match, name); }
  };
  std::vector<Component> components = {};
  bool strict = false;  ///< only entities without further parts
  void fields(auto& wire) { wire(components, strict); }
};

struct DescribeClientQuotasResponse {
  struct Value {
    std::string key = {};
    double value = 0;
    void fields(auto& wire) { wire(key, value); }
  };
  struct Entry {
    std::vector<QuotaEntity> entity = {};
    std::vector<Value> values = {};
    void fields(auto& wire) { wire(entity, values); }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::optional<std::vector<Entry>> entries = {};
  void fields(auto& wire) { wire(throttle_ms, error, message, entries); }
};

struct AlterClientQuotasRequest {  // key 49
  struct Change {
    std::string_view key = {};
    double value = 0;
    bool remove = false;
    void fields(auto& wire) { wire(key, value, remove); }
  };
  struct Entry {
    std::vector<QuotaEntity> entity = {};
    std::vector<Change> changes = {};
    void fields(auto& wire) { wire(entity, changes); }
  };
  std::vector<Entry> entries = {};
  bool only_validate = false;
  void fields(auto& wire) { wire(entries, only_validate); }
};

struct AlterClientQuotasResponse {
  struct Entry {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::vector<QuotaEntity> entity = {};
    void fields(auto& wire) { wire(error, message, entity); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Entry> entries = {};
  void fields(auto& wire) { wire(throttle_ms, entries); }
};

}  // namespace walrus::kafka
