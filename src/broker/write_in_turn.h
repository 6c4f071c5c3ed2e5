// Writes a batch once the shard admits it, for a front end whose connections do not belong to that shard.
// Loop thread of the broker only.
#pragma once

#include <string>

#include "broker/broker.h"

namespace walrus::broker {

/// REQUIRES: `batch` has `done` and `client`. It is dropped if its client is gone by then. `sender` is the name under
/// which health shows the client.
void write_in_turn(Broker& broker, std::string partition, FinishedBatch batch, std::string sender);

}  // namespace walrus::broker
