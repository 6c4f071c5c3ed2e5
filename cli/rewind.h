// Rewinds a group, or the shared cursor, to the first record that was consumed but not read because the reader of
// stdout exited, so that those records are delivered again.
//
// That works only if the group's position is just after them. If other consumers have advanced it, a rewind would
// repeat their records, so the offsets are reported as lost instead. A concurrent consumer may get some records twice.
// If the cluster has no leader, this waits a few seconds for one. Main thread.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/progress.h"
#include "cli/record_output.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

/// GET's cursor as a group.
inline constexpr const char* kSharedGroup = "_shared";

struct Unprinted {
  std::uint64_t rewound = 0;  ///< records that will be redelivered
  std::uint64_t next = 0;     ///< the offset of the first rewound record, if all are in one partition
  bool one_partition = true;
  std::vector<OffsetRange> lost{};  ///< records that will not be redelivered
  std::string reason{};             ///< why the lost records will not be redelivered
};

std::uint64_t records_in(const std::vector<OffsetRange>& ranges);

/// REQUIRES: `ranges` are in the order in which they were consumed.
Unprinted rewind(client::Connection& connection, const std::string& topic, const std::string& group,
                 const std::vector<OffsetRange>& ranges);

/// GET does not tell the place of its record. This finds the records with its value that lie just before the shared
/// cursor, in any partition. None if others have read on.
std::vector<OffsetRange> find_last_got(client::Connection& connection, const std::string& topic,
                                       std::string_view value);

/// One or two lines for people; empty when nothing was rewound or lost.
std::string unprinted_text(const Unprinted& unprinted, const std::string& topic);
/// Prints the summary of consume on stderr; lost records are named in every style. `last_fields` is a JSON object.
void print_consumed(const Progress& progress, const RecordOutput& output, const Unprinted& unprinted,
                    const std::string& topic, const nlohmann::ordered_json& last_fields);

}  // namespace walrus::cli
