#include "stats/backup.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/backup_notices.h"
#include "metadata/state/backup/lost_records.h"

namespace walrus::stats {
namespace {

/// The next checkpoint begins one interval after the last, and may take another interval. This margin on top of the two
/// intervals allows for a failover.
constexpr auto kLateMargin = std::chrono::minutes(2);

std::vector<std::string> problems_of(const BackupFigures& figures, const metadata::BackupState& state,
                                     std::int64_t now_ms) {
  std::vector<std::string> problems;
  if (state.upload_given_up() > state.last_complete()) {
    problems.emplace_back("The last checkpoint needs objects that are missing or damaged. They are uploaded again.");
  }
  if (figures.lacks_records && !figures.drill) {
    problems.emplace_back(
        "No checkpoint is complete, and none expires, while the bucket lacks records that no node has.");
  } else if (figures.late && figures.recovery_point_ms == 0) {
    problems.emplace_back("The backup has no complete checkpoint yet.");
  } else if (figures.late) {
    problems.push_back(fmt::format("The backup is late: its recovery point is {} minutes old.",
                                   (now_ms - figures.recovery_point_ms) / 60'000));
  }
  for (const std::uint64_t timeline : state.successors()) {
    problems.push_back(fmt::format(
        "Another cluster was restored or copied from this one, and continues its backup in timeline {0:016x}. If it "
        "has "
        "replaced this one, stop this one. If it is gone, delete timelines/{0:016x} and {0:016x}/ from the bucket.",
        timeline));
  }
  return problems;
}

}  // namespace

std::optional<BackupFigures> backup_figures(const metadata::View& view, const metadata::PartitionHealth& health,
                                            std::int64_t now_ms, std::chrono::milliseconds interval) {
  const bool configured = metadata::has_bucket(view);
  if (!configured && health.remote_bytes == 0) return std::nullopt;
  const metadata::BackupState& state = view.backup().state;
  const std::chrono::milliseconds age(now_ms - state.recovery_point_ms());
  BackupFigures figures{
      .location = state.location(),
      .timeline = state.timeline(),
      .drill = state.drill(),
      .recovery_point_ms = state.recovery_point_ms(),
      .backlog_bytes = health.backlog_bytes,
      .remote_bytes = health.remote_bytes,
      .error =
          configured ? metadata::bucket_error(view) : "some records are only in the bucket, and no node has --bucket",
      .fork_ms = state.fork().time_ms(),
      .held = !state.holds().empty(),
      .late = configured && !state.drill() && (state.recovery_point_ms() == 0 || age > 2 * interval + kLateMargin),
      .successors = static_cast<std::uint64_t>(state.successors_size()),
      .notices = metadata::bucket_notices(view)};
  figures.lacks_records = !metadata::all_lost_records(view).empty();
  if (view.has(metadata::Feature::kCheckedUploads)) {
    figures.scrub = {.finished_ms = state.scrub().finished_ms(), .damaged_uploads = state.scrub().damaged()};
  }
  const auto has_error = [&view](NodeId id) {
    return view.is_up(id) && !metadata::bucket_of_node(view, id).error().empty();
  };
  figures.buckets_differ =
      configured && !figures.error.empty() && std::ranges::none_of(std::views::keys(view.nodes()), has_error);
  figures.problems = problems_of(figures, state, now_ms);
  return figures;
}

nlohmann::ordered_json backup_json(const BackupFigures& figures) {
  using Value = nlohmann::ordered_json;
  Value scrub;
  if (figures.scrub) {
    scrub = {{"running", figures.scrub->running},
             {"finished_ms", figures.scrub->finished_ms != 0 ? Value(figures.scrub->finished_ms) : Value()},
             {"damaged_uploads", figures.scrub->damaged_uploads}};
  }
  return {{"bucket", figures.location},
          {"timeline", fmt::format("{:016x}", figures.timeline)},
          {"drill", figures.drill},
          {"recovery_point_ms", figures.recovery_point_ms != 0 ? Value(figures.recovery_point_ms) : Value()},
          {"backlog_bytes", figures.backlog_bytes},
          {"remote_bytes", figures.remote_bytes},
          {"error", figures.error.empty() ? Value() : Value(figures.error)},
          {"notices", figures.notices},
          {"problems", figures.problems},
          {"buckets_differ", figures.buckets_differ},
          {"scrub", scrub}};
}

}  // namespace walrus::stats
