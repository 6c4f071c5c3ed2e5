// walrus-cli redrive: sends the records of a dead-letter topic back to the topics that they came from. Main thread.
//
// The group kRedriveGroup remembers how far it has come, unless single records are chosen. It is committed after the
// records are stored, so an interrupted run may repeat some, and never skips one.
#pragma once

#include <string>

#include "cli/exit_status.h"
#include "cli/record_filter.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

inline constexpr const char* kRedriveGroup = "walrus-redrive";

struct RedriveOptions {
  std::string topic{};     ///< or one partition
  std::string to{};        ///< empty: as the headers of each record say
  std::string fallback{};  ///< the topic for records whose headers name no origin
  bool skips_without_origin = false;
  std::string from{};
  std::string until{};
  RecordFilter filter{};
  bool dry_run = false;
  bool yes = false;
  bool json = false;
};

ExitStatus run_redrive(client::Options connection, const RedriveOptions& options);

}  // namespace walrus::cli
