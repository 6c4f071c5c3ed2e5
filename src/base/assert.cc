#include "base/assert.h"

#include <cstdio>
#include <cstdlib>

#include "base/log.h"

namespace walrus {

namespace {

/// The reason why the process ends is logged at every log level, even with the log off.
void log_last_line(std::string_view line) {
  log::write(log::Level::kError, line);
  log::flush();
}

}  // namespace

void fatal(ExitCode code, std::string_view reason) {
  log_last_line(fmt::format("fatal: {}", reason));
  std::_Exit(static_cast<int>(code));
}

void assert_failed(const char* expression, const char* file, int line, std::string_view note) {
  log_last_line(fmt::format("assertion failed: {} at {}:{} {}", expression, file, line, note));
  std::abort();
}

}  // namespace walrus
