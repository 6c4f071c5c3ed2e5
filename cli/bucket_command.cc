#include "cli/bucket_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/format/check.h"
#include "backup/format/choice.h"
#include "backup/format/damage_notes.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "object_store/parallel_bucket.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

/// `rows` begin with the table's heading.
ExitStatus print_checkpoint_json(const std::vector<TableRow>& rows, std::string_view notes) {
  OrderedJson json{{"checkpoints", OrderedJson::array()}, {"notes", OrderedJson::array()}};
  for (std::size_t i = 1; i < rows.size(); ++i) {
    json["checkpoints"].push_back({{"timeline", rows[i][0]}, {"checkpoint", rows[i][1]}, {"state", rows[i][2]}});
  }
  while (!notes.empty()) json["notes"].push_back(protocol::take_until(notes, '\n'));
  return print_json(json);
}

ExitStatus print_check_json(const backup::CheckReport& report) {
  OrderedJson newest_intact = OrderedJson::object();
  for (const auto& [timeline, name] : report.newest_intact) {
    newest_intact[backup::timeline_name(timeline)] = backup::time_text(name.time_ms);
  }
  return print_json({{"checkpoints", report.checkpoints},
                     {"objects", report.objects},
                     {"bytes_read", report.bytes_read},
                     {"unneeded", report.unneeded},
                     {"unknown", report.unknown},
                     {"faults", report.faults},
                     {"faulty_checkpoints", report.faulty_checkpoints},
                     {"newest_intact", newest_intact}});
}

io::Flow<Result<ExitStatus>> print_checkpoints(object_store::Bucket& bucket, bool as_json) {
  WALRUS_CO_ASSIGN(const backup::Catalog catalog, co_await backup::read_histories(bucket));
  std::vector<TableRow> rows{{"TIMELINE", "CHECKPOINT", "STATE"}};
  std::string notes;
  for (const auto& [timeline, listing] : catalog) {
    const std::string name = backup::timeline_name(timeline);
    WALRUS_CO_ASSIGN(const auto damaged, co_await backup::find_damaged_checkpoints(bucket, listing.checkpoints));
    for (const auto& each : listing.checkpoints) {
      const char* const state = each.complete ? "complete" : "partial";
      rows.push_back({name, backup::time_text(each.time_ms), damaged.contains(each.version) ? "damaged" : state});
    }
    if (!listing.has_marker) notes += backup::lost_marker_text(timeline) + ".\n";
    if (listing.from_partial) notes += name + " may lack records: it was restored from a partial checkpoint.\n";
    for (const backup::Timeline ancestor : listing.ancestors) {
      const auto found = catalog.find(ancestor);
      if (found == catalog.end()) continue;
      const std::vector<backup::CheckpointName>& theirs = found->second.checkpoints;
      const bool continues = theirs.empty() || backup::includes(catalog, timeline, theirs.back());
      notes += fmt::format("{} {} {}.\n", name, continues ? "continues" : "has parted from",
                           backup::timeline_name(ancestor));
    }
    WALRUS_CO_ASSIGN(const auto holds, co_await bucket.list(backup::holds_of(timeline)));
    for (const std::string& hold : holds) {
      notes += fmt::format("{} is still needed by {}.\n", name, printable(hold.substr(hold.rfind('/') + 1)));
    }
  }
  co_return as_json ? print_checkpoint_json(rows, notes) : print_text(table_text(rows) + notes);
}

io::Flow<Result<ExitStatus>> print_check(object_store::Bucket& bucket, backup::CheckOptions options, bool as_json) {
  WALRUS_CO_ASSIGN(const backup::CheckReport report, co_await backup::check_bucket(bucket, options));
  std::string text = fmt::format("{} checkpoints need {} objects; {} bytes of records were read.\n", report.checkpoints,
                                 report.objects, report.bytes_read);
  if (report.unneeded > 0) {
    text += fmt::format("{} more objects are newer than these checkpoints, or wait for a sweep.\n", report.unneeded);
  }
  for (const std::string& key : report.unknown) text += "Not written by Walrus: " + printable(key) + "\n";
  for (const std::string& fault : report.faults) text += "! " + printable(fault) + "\n";
  if (report.faults.empty()) {
    text += options.quick ? "No object is missing.\n" : "Each of these checkpoints can be restored.\n";
  }
  if (report.faulty_checkpoints > 0) {
    text += fmt::format("Checkpoints with a fault: {} of {}.\n", report.faulty_checkpoints, report.checkpoints);
    for (const auto& [timeline, name] : report.newest_intact) {
      text += fmt::format("The newest without one in timeline {}: {}\n", backup::timeline_name(timeline),
                          backup::time_text(name.time_ms));
    }
  }
  const ExitStatus printed = as_json ? print_check_json(report) : print_text(text);
  co_return report.faults.empty() ? printed : ExitStatus::kRefused;
}

}  // namespace

ExitStatus run_bucket(client::Connection& connection, BucketCommandOptions options) {
  if (options.bucket.location.empty()) {
    const auto metrics = ask_json(connection, "METRICS");
    if (!metrics) {
      print_error("the cluster has not named its bucket; give s3://NAME/PREFIX or a directory");
      return report(metrics.error(), RequestKind::kOther, {});
    }
    options.bucket.location = metrics->value("backup", OrderedJson::object()).value("bucket", "");
    if (options.bucket.location.empty()) {
      return report(ExitStatus::kRefused, "the cluster uses no bucket so far; give s3://NAME/PREFIX or a directory");
    }
    print_error(
        printable(fmt::format("the cluster's bucket is {}; it is read from this machine", options.bucket.location)));
  }
  const auto location = object_store::canonical_location(options.bucket.location);
  options.bucket.location = location.value_or("");
  const auto backend =
      location ? object_store::open_backend(options.bucket, object_store::Retries::kPatient) : fail(location.error());
  if (!backend) return report(ExitStatus::kUsage, backend.error().detail);
  object_store::ParallelBucket bucket(**backend);
  const auto status = bucket.run(options.check ? print_check(bucket, {options.newest_only, options.quick}, options.json)
                                               : print_checkpoints(bucket, options.json));
  return status ? *status : report(ExitStatus::kUnreachable, "the bucket cannot be read: " + status.error().detail);
}

ExitStatus run_checkpoint(client::Connection& connection, const BucketCommandOptions& options) {
  const std::chrono::milliseconds wait = std::chrono::seconds(options.wait_seconds);
  const auto reply =
      ask(connection, fmt::format("CHECKPOINT wait={}{}", wait.count(), options.is_only_writer ? " only_writer=1" : ""),
          wait);
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const std::size_t blank = reply->find(' ');
  if (options.json) {
    return print_json({{"timeline", reply->substr(0, blank)}, {"checkpoint", reply->substr(blank + 1)}});
  }
  return print_text(fmt::format("The checkpoint is complete: timeline {}, recovery point {}\n", reply->substr(0, blank),
                                reply->substr(blank + 1)));
}

}  // namespace walrus::cli
