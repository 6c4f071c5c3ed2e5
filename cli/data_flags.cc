// The command line of the commands that work on data directories and backups.
#include "base/limits.h"
#include "cli/command_line.h"
#include "cli/flag_helpers.h"
#include "protocol/text.h"

namespace walrus::cli {

void add_offline_commands(CLI::App& app, CommandLine& line) {
  auto* inspect = add_command(app, line.command, Command::kInspect, "inspect",
                              "show the contents of a data directory, offline and without changing it");
  inspect->add_option("directory", line.inspect.directory, "a --data-dir of walrusd, or a node_<id> in it")->required();
  inspect->add_flag("--verify", line.inspect.verify, "read everything and check every CRC");
  inspect->add_flag("--batches", line.inspect.batches, "list the batches of every segment");
  inspect->add_flag("--json", line.inspect.json, "as one JSON object");

  auto* exporting = add_command(app, line.command, Command::kExport, "export",
                                "write the records of a data directory as lines of JSON, offline");
  exporting
      ->add_option("directory", line.exporting.directory,
                   "a --data-dir of walrusd, a node_<id> in it, a folder in its topics, or a .log file")
      ->required();
  exporting->add_option("--topic", line.exporting.topic, "only this topic")->check(reject_empty);
  exporting->add_flag("--allow-missing", line.exporting.allow_missing,
                      "exit with 0 although offsets are missing on this node; they are still named");
}

void add_backup_commands(CLI::App& app, CommandLine& line) {
  auto* importing = add_command(app, line.command, Command::kImport, "import",
                                "append the lines of export from stdin, with keys, headers and times");
  importing->add_option("--topic", line.topic, "all records go to this topic")->check(reject_empty);
  importing->add_option("--partition", line.import_partition, "all records go to this partition")
      ->check(CLI::Range(0U, static_cast<unsigned>(limits::kMaxPartitions - 1)));

  auto* bucket = app.add_subcommand("bucket", "the backup in a bucket: list, check, checkpoint");
  bucket->require_subcommand(1)->ignore_case();
  auto* list = bucket->add_subcommand("list", "print the timelines and their checkpoints")->alias("ls");
  auto* check = bucket->add_subcommand("check", "prove that every checkpoint can be restored; exit with 1 if not");
  auto* checkpoint = bucket->add_subcommand(
      "checkpoint", "have the cluster take a checkpoint now, and wait until it is complete; exit with 1 if it is not");
  checkpoint->add_flag("--only-writer", line.bucket.is_only_writer,
                       "confirm that no copy of the cluster uses the bucket, so that it may delete from a full one");
  checkpoint->add_option("--wait", line.bucket.wait_seconds, "seconds to wait at most (300)")
      ->transform(with_unit(Unit::kSeconds))
      ->check(CLI::Range(1U, protocol::CheckpointWait::kMaxMs / 1'000));
  bucket->callback(
      [&line, checkpoint] { line.command = checkpoint->parsed() ? Command::kCheckpoint : Command::kBucket; });
  check->callback([&line] { line.bucket.check = true; });
  check->add_flag("--newest", line.bucket.newest_only, "only the newest checkpoint of each timeline");
  check->add_flag("--quick", line.bucket.quick, "read no records: their objects only have to exist");
  for (CLI::App* sub : {list, check, checkpoint}) add_json_flag(sub, line.bucket.json);
  object_store::Settings& settings = line.bucket.bucket;
  for (CLI::App* sub : {list, check}) {
    sub->add_option("location", settings.location, "s3://NAME/PREFIX or a directory; by default the cluster's")
        ->check(reject_empty);
    sub->add_option("--bucket-endpoint", settings.endpoint, "the URL of the S3 server");
    sub->add_option("--bucket-credentials", settings.credentials, "the source of the keys, as for walrusd");
    sub->add_option("--bucket-region", settings.region, "the region that requests are signed for");
    sub->add_option("--bucket-ca", settings.ca_file, "the CA that signs the server's certificate");
  }
}

}  // namespace walrus::cli
