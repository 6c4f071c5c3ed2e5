#include "consumer_groups/group_budget.h"

namespace walrus::consumer_groups {

void GroupBudget::Charge::resize(std::size_t bytes) {
  if (bytes == bytes_) return;
  const auto update = [&](auto& held, const auto& key) {
    if ((held[key] += bytes - bytes_) == 0) held.erase(key);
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

bool GroupBudget::fits(const Sender& sender, std::size_t growth) const {
  const auto with_growth = [growth](const auto& held, const auto& key) {
    const auto found = held.find(key);
    return growth + (found == held.end() ? 0 : found->second);
  };
  const std::size_t counted =
      total_ + growth + with_growth(by_source_, sender.source) + with_growth(by_connection_, sender.connection);
  return counted <= kCapacity + (growth <= kSmallGrowth ? kReserve : 0);
}

}  // namespace walrus::consumer_groups
