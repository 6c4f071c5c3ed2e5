// Runs the command of a parsed command line (command_line.h).
#include "cli/api.h"
#include "cli/command_line.h"
#include "cli/console.h"
#include "cli/consume.h"
#include "cli/import.h"
#include "cli/one_off.h"
#include "cli/profile.h"
#include "cli/shell.h"

namespace walrus::cli {
namespace {

ExitStatus dispatch(const CommandLine& line) {
  if (line.command == Command::kInspect) return run_inspect(line.inspect);  // needs no server
  if (line.command == Command::kExport) return run_export(line.exporting);
  if (line.command == Command::kProfile) return list_profiles(line.profiles_as_json);
  client::Connection connection(line.connection);
  switch (line.command) {
    case Command::kShell:
      return run_shell(connection, line.connection);
    case Command::kRegister:
      return run_register(connection, line.topic);
    case Command::kPut:
      return run_put(line.connection, line.topic, line.payload, line.write.binary);
    case Command::kWrite:
      return run_write(line.connection, line.write, line.topic, line.payload);
    case Command::kGet:
      return run_get(connection, line.topic);
    case Command::kState:
      return run_state(connection, line.topic);
    case Command::kMetrics:
      return run_metrics(connection);
    case Command::kStatus:
      return run_status(line.connection, line.status);
    case Command::kScrub:
      return run_scrub(line.connection, line.scrub);
    case Command::kTop:
      return run_top(connection, line.top);
    case Command::kProduce:
      return run_produce(line.connection, line.produce);
    case Command::kConsume:
      if (!line.reading.group.empty()) return run_group_consume(connection, line.reading);
      return run_consume(connection, line.reading);
    case Command::kImport:
      return run_import(line.connection, line.topic, line.import_partition);
    case Command::kTail:
      return run_tail(connection, line.reading);
    case Command::kGroup:
      return run_group(connection, line.groups);
    case Command::kInspect:
    case Command::kExport:
    case Command::kProfile:
      break;
    case Command::kBucket:
      return run_bucket(connection, line.bucket);
    case Command::kCheckpoint:
      return run_checkpoint(connection, line.bucket);
    case Command::kTopic:
      return run_topic(connection, line.topics);
    case Command::kUser:
      return run_user(connection, line.users);
    case Command::kAcl:
      return run_acl(connection, line.acls);
    case Command::kTransaction:
      return run_transaction(connection, line.transactions);
    case Command::kMirror:
      return run_mirror(connection, line.mirrors);
    case Command::kNode:
      return run_node(connection, line.node);
    case Command::kRedrive:
      return run_redrive(line.connection, line.redrive);
    case Command::kQuota:
      return run_quota(connection, line.quotas);
    case Command::kClient:
      return run_client(connection, line.clients);
    case Command::kApply:
      return run_apply(connection, line.apply, line.connection.security);
    case Command::kDump:
      return run_dump(connection, line.apply.json);
    case Command::kLogLevel:
      return run_log_level(connection, line.on_call);
    case Command::kSupportBundle:
      return run_support_bundle(line.connection, line.on_call);
    case Command::kCheck:
      return run_check(line.connection, line.on_call);
  }
  return ExitStatus::kUsage;
}

}  // namespace

ExitStatus run_command(const CommandLine& line) {
  try {
    return dispatch(line);
  } catch (const OrderedJson::exception& error) {
    return report(ExitStatus::kRefused, std::string("a reply of the node was not understood: ") + error.what());
  }
}

}  // namespace walrus::cli
