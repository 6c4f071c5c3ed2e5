#include "controller/deletion/expired_transactions.h"

#include "base/limits.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::controller {

std::optional<metadata::Command> plan_expired_transactions(const metadata::View& view, const PassedTime& time) {
  constexpr std::uint64_t kLifeMs = limits::kTransactionalIdLife / std::chrono::milliseconds(1);
  std::optional<metadata::Command> command;
  std::size_t changes = 0;
  std::size_t bytes = 0;
  view.transactions().ids.each([&](const metadata::TransactionalId& id) {
    if (changes == kIdsOfACommand || bytes > limits::kMaxCommandBytes / 2) return;
    const bool timed_out = id.open() != nullptr && time.ms_since(id.begun) > id.timeout_ms;
    if (!timed_out && (!id.unfinished.empty() || time.ms_since(id.changed) <= kLifeMs)) return;
    auto& change = *(command ? *command : command.emplace()).mutable_change_transactions()->add_changes();
    *change.mutable_producer() = metadata::producer_message(*id.name, id.producer);
    timed_out ? change.mutable_abort()->set_serial(id.serial) : change.mutable_expire()->set_changed(id.changed);
    ++changes;
    bytes += change.ByteSizeLong();
  });
  return command;
}

}  // namespace walrus::controller
