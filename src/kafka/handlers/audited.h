// Tells the audit log what became of a change that a Kafka client has asked for.
#pragma once

#include <memory>
#include <string_view>

#include "access/audit.h"
#include "base/result.h"

namespace walrus::kafka {

/// `user` is null where there is no access control.
template <class Outcome>
void audit(const std::shared_ptr<access::Caller>& user, std::string_view change, const Outcome& outcome) {
  if (user) access::audit(*user, change, outcome ? std::string("OK") : outcome.error().message());
}

}  // namespace walrus::kafka
