// walrus-cli group list, and the commands of earlier versions for a group in one topic. Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct GroupCommandOptions {
  enum class Action : std::uint8_t { kList, kDescribe, kSeek, kDelete };
  Action action = Action::kList;
  std::string topic{};                ///< list: empty for all topics
  std::string group{};                ///< for all but list
  std::string position{};             ///< seek
  std::string kind{};                 ///< seek, delete: "cursor", "kafka", or empty
  bool is_across_topics = false;      ///< see group_across_topics.h, which has the following members
  std::vector<std::string> topics{};  ///< empty: all that the group reads
  std::optional<std::uint32_t> partition{};
  std::optional<std::int64_t> shift{};  ///< in place of `position`
  bool dry_run = false;
  bool json = false;
  bool yes = false;        ///< delete: do not ask at a terminal
  bool if_exists = false;  ///< delete: it is no failure if there is no such group
};

ExitStatus run_group(client::Connection& connection, const GroupCommandOptions& options);

/// The JSON of CURSORS as a table, with one group only if `only` names it. Returns unexpected JSON unchanged.
std::string group_table(const std::string& json, const std::string& only = {});

}  // namespace walrus::cli
