// The command line of walrus-cli. Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "cli/acl_command.h"
#include "cli/apply/commands.h"
#include "cli/bucket_command.h"
#include "cli/client_command.h"
#include "cli/export.h"
#include "cli/group_command.h"
#include "cli/inspect.h"
#include "cli/mirror_command.h"
#include "cli/node_command.h"
#include "cli/on_call.h"
#include "cli/produce.h"
#include "cli/quota_command.h"
#include "cli/reading.h"
#include "cli/redrive.h"
#include "cli/scrub.h"
#include "cli/status.h"
#include "cli/top.h"
#include "cli/topic_command.h"
#include "cli/transaction_command.h"
#include "cli/user_command.h"
#include "cli/write_command.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

enum class Command : std::uint8_t {
  kShell,
  kRegister,
  kPut,
  kWrite,
  kGet,
  kState,
  kMetrics,
  kStatus,
  kScrub,
  kTop,
  kProduce,
  kConsume,
  kInspect,
  kExport,
  kImport,
  kBucket,
  kCheckpoint,
  kTopic,
  kNode,
  kTransaction,
  kMirror,
  kGroup,
  kUser,
  kAcl,
  kTail,
  kRedrive,
  kQuota,
  kClient,
  kApply,
  kDump,
  kLogLevel,
  kSupportBundle,
  kCheck,
  kProfile,
};

struct CommandLine {
  Command command = Command::kShell;
  client::Options connection;
  std::string topic{};
  std::optional<std::uint32_t> import_partition{};
  std::optional<std::string> payload{};  ///< for put, append and expect: the words joined by blanks; none: stdin
  WriteOptions write{};
  ProduceOptions produce{};
  InspectOptions inspect{};
  ExportOptions exporting{};
  BucketCommandOptions bucket{};
  TopicCommandOptions topics{};
  NodeOptions node{};
  TransactionOptions transactions{};
  MirrorOptions mirrors{};
  StatusOptions status{};
  ScrubOptions scrub{};
  TopOptions top{};
  GroupCommandOptions groups{};
  UserCommandOptions users{};
  AclCommandOptions acls{};
  ReadingOptions reading{};  ///< tail and consume
  RedriveOptions redrive{};
  QuotaOptions quotas{};
  ClientOptions clients{};
  ApplyOptions apply{};
  OnCallOptions on_call{};
  bool profiles_as_json = false;
};

/// The parsed arguments; or an exit status when nothing is left to do: help, the version or an error has been printed.
std::variant<CommandLine, int> parse_command_line(int argc, const char* const* argv);
/// For a line of the shell, which has its connection already.
std::variant<CommandLine, int> parse_command_line(const std::vector<std::string>& words,
                                                  const client::Options& connection);

ExitStatus run_command(const CommandLine& line);

}  // namespace walrus::cli
