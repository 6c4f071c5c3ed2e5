// Authentication (SASL), users' credentials (SCRAM) and ACLs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_protocol/errors.h"
#include "kafka_protocol/wire.h"

namespace walrus::kafka {

struct SaslHandshakeRequest {  // key 17
  std::string_view mechanism = {};
  void fields(auto& wire) { wire(mechanism); }
};

struct SaslHandshakeResponse {
  KafkaError error = KafkaError::kNone;
  std::vector<std::string> mechanisms = {};
  void fields(auto& wire) { wire(error, mechanisms); }
};

struct SaslAuthenticateRequest {  // key 36
  Bytes message = {};
  void fields(auto& wire) { wire(message); }
};

struct SaslAuthenticateResponse {
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> why = {};
  Bytes message = {};
  std::int64_t lifetime_ms = 0;  // 0: as long as the connection
  void fields(auto& wire) {
    wire(error, why, message);
    wire.since(1, lifetime_ms);
  }
};

/// In a filter, kAny and kAnyNumber match every value; kMatch selects every ACL that applies to the name.
enum class PatternType : std::int8_t { kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4 };
inline constexpr std::int8_t kAnyNumber = 1;
enum class Permission : std::int8_t { kAny = 1, kDeny = 2, kAllow = 3 };

struct AclFilter {
  std::int8_t resource = kAnyNumber;
  std::optional<std::string_view> name = {};
  PatternType pattern = PatternType::kLiteral;
  std::optional<std::string_view> principal = {};
  std::optional<std::string_view> host = {};
  std::int8_t operation = kAnyNumber;
  Permission permission = Permission::kAny;
  void fields(auto& wire) {
    wire(resource, name);
    wire.since(1, pattern);
    wire(principal, host, operation, permission);
  }
};

struct DescribeAclsRequest {  // key 29
  AclFilter filter = {};
  void fields(auto& wire) { filter.fields(wire); }
};

struct DescribeAclsResponse {
  struct Acl {
    std::string principal = {};
    std::string host = {};
    std::int8_t operation = 0;
    Permission permission = Permission::kAllow;
    void fields(auto& wire) { wire(principal, host, operation, permission); }
  };
  struct Resource {
    std::int8_t type = 0;
    std::string name = {};
    PatternType pattern = PatternType::kLiteral;
    std::vector<Acl> acls = {};
    void fields(auto& wire) {
      wire(type, name);
      wire.since(1, pattern);
      wire(acls);
    }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<Resource> resources = {};
  void fields(auto& wire) { wire(throttle_ms, error, message, resources); }
};

struct CreateAclsRequest {  // key 30
  struct Acl {
    std::int8_t resource = 0;
    std::string_view name = {};
    PatternType pattern = PatternType::kLiteral;
    std::string_view principal = {};
    std::string_view host = {};
    std::int8_t operation = 0;
    Permission permission = Permission::kAllow;
    void fields(auto& wire) {
      wire(resource, name);
      wire.since(1, pattern);
      wire(principal, host, operation, permission);
    }
  };
  std::vector<Acl> acls = {};
  void fields(auto& wire) { wire(acls); }
};

struct CreateAclsResponse {
  struct Result {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    void fields(auto& wire) { wire(error, message); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Result> results = {};
  void fields(auto& wire) { wire(throttle_ms, results); }
};

struct DeleteAclsRequest {  // key 31
  std::vector<AclFilter> filters = {};
  void fields(auto& wire) { wire(filters); }
};

struct DeleteAclsResponse {
  struct Deleted {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::int8_t resource = 0;
    std::string name = {};
    PatternType pattern = PatternType::kLiteral;
    std::string principal = {};
    std::string host = {};
    std::int8_t operation = 0;
    Permission permission = Permission::kAllow;
    void fields(auto& wire) {
      wire(error, message, resource, name);
      wire.since(1, pattern);
      wire(principal, host, operation, permission);
    }
  };
  struct Result {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::vector<Deleted> deleted = {};
    void fields(auto& wire) { wire(error, message, deleted); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Result> results = {};
  void fields(auto& wire) { wire(throttle_ms, results); }
};

struct DescribeUserScramCredentialsRequest {  // key 50
  struct User {
    std::string_view name = {};
    void fields(auto& wire) { wire(name); }
  };
  std::optional<std::vector<User>> users = {};  // null or empty: all
  void fields(auto& wire) { wire(users); }
};

struct DescribeUserScramCredentialsResponse {
  struct Credential {
    std::int8_t mechanism = 0;
    std::int32_t iterations = 0;
    void fields(auto& wire) { wire(mechanism, iterations); }
  };
  struct User {
    std::string name = {};
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::vector<Credential> credentials = {};
    void fields(auto& wire) { wire(name, error, message, credentials); }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<User> users = {};
  void fields(auto& wire) { wire(throttle_ms, error, message, users); }
};

struct AlterUserScramCredentialsRequest {  // key 51
  struct Deletion {
    std::string_view name = {};
    std::int8_t mechanism = 0;
    void fields(auto& wire) { wire(name, mechanism); }
  };
  struct Upsertion {
    std::string_view name = {};
    std::int8_t mechanism = 0;
    std::int32_t iterations = 0;
    Bytes salt = {};
    Bytes salted_password = {};
    void fields(auto& wire) { wire(name, mechanism, iterations, salt, salted_password); }
  };
  std::vector<Deletion> deletions = {};
  std::vector<Upsertion> upsertions = {};
  void fields(auto& wire) { wire(deletions, upsertions); }
};

struct AlterUserScramCredentialsResponse {
  struct Result {
    std::string user = {};
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    void fields(auto& wire) { wire(user, error, message); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Result> results = {};
  void fields(auto& wire) { wire(throttle_ms, results); }
};

}  // namespace walrus::kafka
