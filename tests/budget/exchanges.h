// The requests of the workloads, and the checks of their responses.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tests/budget/lockstep_clients.h"
#include "tests/budget/workload.h"

namespace walrus::budget {

std::string kafka_frame(std::int16_t key, std::int16_t version, std::string_view body);

/// One exchange for each topic of the workload. A request of Kafka's protocol has a record for each partition.
std::vector<Exchange> exchanges(const Workload& workload, Verb verb);

}  // namespace walrus::budget
