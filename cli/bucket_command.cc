#include "cli/bucket_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/format/check.h"
#include "backup/format/choice.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "object_store/parallel_bucket.h"

namespace walrus::cli {
namespace {

io::Flow<Result<ExitStatus>> print_checkpoints(object_store::Bucket& bucket) {
  WALRUS_CO_ASSIGN(const backup::Catalog catalog, co_await backup::read_histories(bucket));
  std::vector<TableRow> rows{{"TIMELINE", "CHECKPOINT", "STATE"}};
  std::string notes;
  for (const auto& [timeline, listing] : catalog) {
    const std::string name = backup::timeline_name(timeline);
    for (const auto& each : listing.checkpoints) {
      rows.push_back({name, backup::time_text(each.time_ms), each.complete ? "complete" : "partial"});
    }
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
      notes += fmt::format("{} is still needed by {}.\n", name, hold.substr(hold.rfind('/') + 1));
    }
  }
  co_return print_text(table_text(rows) + printable(notes));
}

io::Flow<Result<ExitStatus>> print_check(object_store::Bucket& bucket, backup::CheckOptions options) {
  WALRUS_CO_ASSIGN(const backup::CheckReport report, co_await backup::check_bucket(bucket, options));
  std::string text = fmt::format("{} checkpoints need {} objects; {} bytes of records were read.\n", report.checkpoints,
                                 report.objects, report.bytes_read);
  if (report.unneeded > 0) text += fmt::format("{} more objects are newer, or older.\n", report.unneeded);
  for (const std::string& key : report.unknown) text += "Not written by Walrus: " + key + "\n";
  for (const std::string& fault : report.faults) text += "! " + fault + "\n";
  if (report.faults.empty()) {
    text += options.quick ? "No object is missing.\n" : "Each of these checkpoints can be restored.\n";
  }
  const ExitStatus printed = print_text(printable(text));
  co_return report.faults.empty() ? printed : ExitStatus::kRefused;
}

}  // namespace

ExitStatus run_bucket(BucketCommandOptions options) {
  const auto location = object_store::canonical_location(options.bucket.location);
  options.bucket.location = location.value_or("");
  const auto backend =
      location ? object_store::open_backend(options.bucket, object_store::Retries::kPatient) : fail(location.error());
  if (!backend) return report(ExitStatus::kUsage, backend.error().detail);
  object_store::ParallelBucket bucket(**backend);
  const auto status =
      bucket.run(options.check ? print_check(bucket, {options.newest_only, options.quick}) : print_checkpoints(bucket));
  return status ? *status : report(ExitStatus::kUnreachable, "the bucket cannot be read: " + status.error().detail);
}

ExitStatus run_checkpoint(client::Connection& connection, const BucketCommandOptions& options) {
  const std::chrono::milliseconds wait = std::chrono::seconds(options.wait_seconds);
  const auto reply = ask(connection, fmt::format("CHECKPOINT wait={}", wait.count()), wait);
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const std::size_t blank = reply->find(' ');
  return print_text(fmt::format("The checkpoint is complete: timeline {}, recovery point {}\n", reply->substr(0, blank),
                                reply->substr(blank + 1)));
}

}  // namespace walrus::cli
