// walrus-cli redrive: sends the records of a dead-letter topic back to the topics that they came from. Main thread.
//
// The group kRedriveGroup remembers how far it has come, unless single records are chosen. It is committed after the
// records are stored, so an interrupted run may repeat some, and never skips one.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/exit_status.h"
#include "cli/record_filter.h"
#include "cli/record_output.h"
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
  std::vector<OffsetRange> offsets{};  ///< sorted and apart; empty: all
  RecordFilter filter{};
  bool dry_run = false;
  bool yes = false;
  bool json = false;
};

/// Reads "0:3,0:7-9,1:4". Empty if the text is no such list.
std::vector<OffsetRange> parse_offset_ranges(std::string_view text);

ExitStatus run_redrive(client::Options connection, const RedriveOptions& options);

}  // namespace walrus::cli
