// Lists and changes Kafka's client quotas (docs/operating/quotas.md). Works on any node.
//
// A user can also have a user rate, which limits its reads and writes together, in all protocols. Kafka's tools see and
// change that rate as the user's `producer_byte_rate`, unless the user has a quota of this name.
//
// Failure: those of call.h; kInvalidArgument with the reason; kUnsupported without Feature::kQuotas.
#pragma once

#include <map>

#include "admin/call.h"
#include "metadata/state/access/quotas.h"

namespace walrus::admin {

std::map<metadata::QuotaEntity, metadata::QuotaRates> quotas_of(const metadata::View& view);

io::Flow<Status> alter_quota(Call call, metadata::SetQuota change);

}  // namespace walrus::admin
