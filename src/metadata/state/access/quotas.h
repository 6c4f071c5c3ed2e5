// Kafka's client quotas as a view has them, and which of them applies to a client. Immutable once it is part of a view.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "metadata/state/shared_map.h"

namespace walrus::metadata {

inline constexpr std::size_t kMaxQuotaEntities = 10'000;
inline constexpr std::size_t kMaxQuotaNameBytes = 1'024;

enum class QuotaKind : std::uint8_t { kProduce, kFetch, kConnect };
/// Kafka's key of each QuotaKind.
inline constexpr std::array<std::string_view, 3> kQuotaKeys = {"producer_byte_rate", "consumer_byte_rate",
                                                               "connection_creation_rate"};
inline std::string_view quota_key(QuotaKind kind) { return kQuotaKeys[std::to_underlying(kind)]; }

/// Whom a quota is for: a user, a client id, both, or only an address. An empty name is the default of its type.
struct QuotaEntity {
  std::optional<std::string> user = {};
  std::optional<std::string> client_id = {};
  std::optional<std::string> address = {};  ///< as canonical_address() spells it

  /// For logs: "user shop, client-id <default>".
  std::string text() const;
  friend auto operator<=>(const QuotaEntity&, const QuotaEntity&) = default;
};

/// Bytes or connections a second on each node, by QuotaKind; 0: not set.
using QuotaRates = std::array<std::uint64_t, kQuotaKeys.size()>;

struct Quota {
  QuotaEntity entity;
  std::uint64_t rate = 0;
};

struct Quotas {
  SharedMap<QuotaEntity, QuotaRates> entities;

  /// The rate that is set for exactly this entity, or 0.
  std::uint64_t rate_of(const QuotaEntity& entity, QuotaKind kind) const;
  /// The quota that applies by Kafka's order of precedence. `subject` is a second name of a user with a certificate.
  std::optional<Quota> for_client(QuotaKind kind, const std::string& user, const std::string& subject,
                                  const std::string& client_id) const;
  std::optional<Quota> for_address(const std::string& address) const;
};
using QuotasPtr = std::shared_ptr<const Quotas>;

}  // namespace walrus::metadata
