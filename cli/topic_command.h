// walrus-cli topic list|describe|create|alter|trim|delete|restore|recover, and walrus-cli defaults. Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/deletion_preview.h"
#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct TopicCommandOptions {
  enum class Action : std::uint8_t { kList, kDescribe, kCreate, kAlter, kTrim, kDelete, kRestore, kRecover, kDefaults };
  Action action = Action::kList;
  std::string topic{};
  std::vector<std::string> options{};  ///< create, alter, defaults: name=value
  std::string before{};                ///< trim: the position of the first record to keep
  std::string at{};                    ///< restore: the time, as typed
  std::string new_name{};              ///< restore
  bool with_later_records = false;     ///< restore
  PreviewOptions preview{};
  bool skips_backup = false;                 ///< delete
  std::optional<std::uint32_t> partition{};  ///< trim
  bool is_exact = false;                     ///< trim: in all partitions, and not only whole segments
  bool if_not_exists = false;                ///< create
  bool segments = false;                     ///< describe
  bool all = false;                          ///< describe: also the settings that have their built-in default
  bool lose_data = false;                    ///< recover: confirms the loss
  bool json = false;
};

ExitStatus run_topic(client::Connection& connection, const TopicCommandOptions& options);

}  // namespace walrus::cli
