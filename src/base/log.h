// Logging for people: one line per event, "time level message", to stderr or a file. Levels by `WALRUS_LOG`.
// Thread-safe. Never on the hot path.
#pragma once

#include <fmt/core.h>

#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus::log {

enum class Level { kTrace, kDebug, kInfo, kWarn, kError, kOff };

/// Parses "trace", "debug", "info", "warn", "error" or "off".
Result<Level> parse_level(std::string_view text);

/// Sends all that follows to `file` (appended; created) or, when empty, to stderr. Call once, at start.
Status configure(Level level, const std::string& file);
void set_level(Level level);
/// From now on `sink` gets the lines, on the thread that writes each; an empty sink restores the default.
using Sink = std::function<void(Level level, std::string_view message)>;
void redirect(Sink sink);
/// Reopens the files by name, after they were rotated. Any thread.
Status reopen();

/// From now on audit() writes to `file`, and not to the log. Call once, at start.
Status configure_audit(const std::string& file);
/// Writes a line to the audit log; without an audit file, to the main log at level info.
void audit(std::string_view message);

bool enabled(Level level);
void write(Level level, std::string_view message);

/// What the functions below share, so that each call of them compiles to little code.
void write_formatted(Level level, fmt::string_view format, fmt::format_args args);

template <class... Args>
void debug(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kDebug)) write_formatted(Level::kDebug, format, fmt::make_format_args(args...));
}
template <class... Args>
void info(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kInfo)) write_formatted(Level::kInfo, format, fmt::make_format_args(args...));
}
template <class... Args>
void warn(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kWarn)) write_formatted(Level::kWarn, format, fmt::make_format_args(args...));
}
template <class... Args>
void error(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kError)) write_formatted(Level::kError, format, fmt::make_format_args(args...));
}

}  // namespace walrus::log
