#include "controller/deletion/expired_transactions.h"

#include <utility>

#include "base/limits.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::controller {
namespace {

constexpr int kExpiriesOfACommand = 200;
static_assert(kExpiriesOfACommand * (limits::kMaxTransactionalIdBytes + 64) < limits::kMaxCommandBytes);

metadata::ChangeTransactions::Change& add_change(const metadata::TransactionalId& id,
                                                 std::vector<metadata::Command>& commands) {
  if (commands.empty() || commands.back().change_transactions().changes_size() == kExpiriesOfACommand) {
    commands.emplace_back();
  }
  auto& change = *commands.back().mutable_change_transactions()->add_changes();
  *change.mutable_producer() = metadata::producer_message(*id.name, id.producer);
  return change;
}

}  // namespace

std::vector<metadata::Command> plan_timeouts(const metadata::View& view, const PassedTime& time) {
  std::vector<metadata::Command> commands;
  view.transactions().each_unfinished([&](const metadata::TransactionalId& id) {
    if (id.open() == nullptr || time.ms_since(id.begun) <= id.timeout_ms) return;
    add_change(id, commands).mutable_abort()->set_serial(id.serial);
  });
  return commands;
}

std::vector<metadata::Command> plan_expired_ids(const metadata::View& view, std::size_t stripe, const PassedTime& time,
                                                std::chrono::milliseconds life) {
  std::vector<metadata::Command> commands;
  for (const auto& [name, id] : view.transactions().ids.stripe(stripe)) {
    if (!id->unfinished.empty() || std::cmp_less_equal(time.ms_since(id->changed), life.count())) continue;
    add_change(*id, commands).mutable_expire()->set_changed(id->changed);
  }
  return commands;
}

}  // namespace walrus::controller
