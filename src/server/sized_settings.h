// The settings whose defaults follow from --memory-bytes and from the processors.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "server/config.h"
#include "server/process_limits.h"

namespace walrus::server {

/// Fills in those for which `is_given` is false, and Config::memory. A given one keeps its value, with a warning if the
/// node may then exceed its memory.
void size_settings(Config& config, const ProcessLimits& granted, const std::function<bool(const char*)>& is_given);
/// The configuration of this process if nothing is given.
const Config& sized_defaults();

/// What the node counts for each client connection.
std::size_t connection_bytes(const Config& config);
/// For the log: the size of each pool.
std::string describe_memory(const Config& config);

}  // namespace walrus::server
