#include "consumer_groups/group_budget.h"

namespace walrus::consumer_groups {
namespace {

std::size_t charged_to(const auto& charges, const auto& payer) {
  const auto found = charges.find(payer);
  return found == charges.end() ? 0 : found->second;
}

}  // namespace

void GroupBudget::Charge::resize(std::size_t bytes) {
  if (bytes == bytes_) return;
  const auto update = [&](auto& charges, const auto& key) {
    charges[key] += bytes - bytes_;
    if (charges[key] == 0) charges.erase(key);
  };
  update(budget_.by_source_, sender_.source);
  update(budget_.by_connection_, sender_.connection);
  budget_.total_ += bytes - bytes_;
  bytes_ = bytes;
}

void GroupBudget::Charge::transfer_to(const Sender& sender) {
  const std::size_t bytes = bytes_;
  resize(0);
  sender_ = sender;
  resize(bytes);
}

bool GroupBudget::is_own_excess(const Sender& sender, std::size_t growth, const Charge* group) const {
  const bool has_group = group != nullptr && group->sender_.connection == sender.connection;
  return fits_without(charged_to(by_connection_, sender.connection) - (has_group ? group->bytes_ : 0), sender, growth);
}

bool GroupBudget::fits_without(std::size_t forgiven, const Sender& sender, std::size_t growth) const {
  const std::size_t counted =
      total_ + charged_to(by_source_, sender.source) + charged_to(by_connection_, sender.connection);
  return counted - forgiven + 3 * growth <= (growth <= kSmallGrowth ? max_bytes_ : capacity());
}

}  // namespace walrus::consumer_groups
