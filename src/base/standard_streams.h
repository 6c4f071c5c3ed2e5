// Guards stdin, stdout and stderr. If a program is started with one of them closed (`>&-`), the next file or socket
// that it opens gets that descriptor, and printed text would go there.
//
// open_closed_streams() is the first thing in main(), on the only thread.
#pragma once

#include <fmt/core.h>

#include <cstdio>
#include <string>
#include <utility>

namespace walrus {

struct ClosedStreams {
  bool input = false;
  bool output = false;
  bool error = false;
};

/// Opens /dev/null in place of each closed stream, and returns which were closed. Reads of such an input fail (EBADF);
/// what is written to such an output is discarded.
ClosedStreams open_closed_streams();

/// Formats onto stderr. When that cannot be written (a full disk, a closed pipe) the text is lost and the program
/// continues; fmt::print throws there.
template <class... Arguments>
void print_stderr(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  const std::string text = fmt::format(format, std::forward<Arguments>(arguments)...);
  (void)std::fwrite(text.data(), 1, text.size(), stderr);
}

}  // namespace walrus
