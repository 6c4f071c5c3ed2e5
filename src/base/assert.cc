#include "base/assert.h"

#include <cstdlib>

#include "base/log.h"

namespace walrus {

// The reason why the process ends is logged at every log level, even with the log off.

void fatal(ExitCode code, std::string_view reason) {
  log::write(log::Level::kError, fmt::format("fatal: {}", reason));
  std::_Exit(static_cast<int>(code));
}

void assert_failed(const char* expression, const char* file, int line, std::string_view note) {
  log::write(log::Level::kError, fmt::format("assertion failed: {} at {}:{} {}", expression, file, line, note));
  std::abort();
}

}  // namespace walrus
