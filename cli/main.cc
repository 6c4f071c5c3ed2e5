// walrus-cli: the shell and the one-off commands of a Walrus cluster (docs/reference/cli.md).
#include "base/crash_report.h"
#include "base/standard_streams.h"
#include "cli/command_line.h"
#include "cli/console.h"

int main(int argc, char** argv) {
  using namespace walrus;
  report_crashes();
  if (open_closed_streams().output) {
    cli::print_error("stdout is closed: nothing is asked for, since the answer would be lost");
    return cli::value_of(cli::ExitStatus::kUsage);
  }
  const auto parsed = cli::parse_command_line(argc, argv);
  if (const int* status = std::get_if<int>(&parsed)) return *status;
  return cli::value_of(cli::run_command(std::get<cli::CommandLine>(parsed)));
}
