// walrus-cli export: writes the records of a node's directory to stdout, each as a line of JSON. It needs no server and
// changes nothing. Damaged data and missing offsets are reported on stderr, and make it fail after it has written the
// rest. Main thread.
#pragma once

#include <string>

#include "cli/exit_status.h"

namespace walrus::cli {

struct ExportOptions {
  std::string directory;
  std::string topic;  ///< empty: all
  bool allow_missing = false;
};

ExitStatus run_export(const ExportOptions& options);

}  // namespace walrus::cli
