#include "metadata/state/access/quotas.h"

#include <fmt/core.h>

#include "metadata/state/access/subject.h"

namespace walrus::metadata {

std::string QuotaEntity::text() const {
  std::string text;
  const auto add = [&](std::string_view type, const std::optional<std::string>& name) {
    if (name) text += fmt::format("{}{} {}", text.empty() ? "" : ", ", type, name->empty() ? "<default>" : *name);
  };
  add("user", user);
  add("client-id", client_id);
  add("ip", address);
  return text;
}

std::uint64_t Quotas::rate_of(const QuotaEntity& entity, QuotaKind kind) const {
  const QuotaRates* const rates = entities.find(entity);
  return rates != nullptr ? (*rates)[std::to_underlying(kind)] : 0;
}

std::optional<Quota> Quotas::for_client(QuotaKind kind, const std::string& user, const std::string& subject,
                                        const std::string& client_id) const {
  // The user decides first, and then the client id. For each, a name goes before the default, and that before none.
  using Name = std::optional<std::string>;
  const auto or_user = [&user](std::string_view name) { return Name(name.empty() ? user : name); };
  for (const Name& of_user :
       {Name(user), or_user(subject), or_user(without_alternative_name(subject)), Name(""), Name()}) {
    for (const Name& of_client : {Name(client_id), Name(""), Name()}) {
      const QuotaEntity entity{.user = of_user, .client_id = of_client};
      if (const std::uint64_t rate = rate_of(entity, kind); rate != 0) return Quota{entity, rate};
    }
  }
  return std::nullopt;
}

std::optional<Quota> Quotas::for_address(const std::string& address) const {
  for (const QuotaEntity& entity : {QuotaEntity{.address = address}, QuotaEntity{.address = ""}}) {
    if (const std::uint64_t rate = rate_of(entity, QuotaKind::kConnect); rate != 0) return Quota{entity, rate};
  }
  return std::nullopt;
}

}  // namespace walrus::metadata
