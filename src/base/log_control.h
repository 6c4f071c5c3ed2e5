// What an operator can do with the log of a running node (implemented in log.cc). Thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"

namespace walrus::log {

std::string_view name_of(Level level);
/// The level of configure() or set_level().
Level configured_level();
/// Applies in place of the configured level, except to audit lines. Nothing: the configured level applies again.
void override_level(std::optional<Level> level);

/// The last thousand lines of level info or higher since configure(), oldest first. Long lines are cut.
std::vector<std::string> recent_lines();

}  // namespace walrus::log
