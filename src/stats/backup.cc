#include "stats/backup.h"

#include <fmt/core.h>

#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/backup_notices.h"

namespace walrus::stats {

std::optional<BackupFigures> backup_figures(const metadata::View& view, const metadata::PartitionHealth& health) {
  const bool configured = metadata::has_bucket(view);
  if (!configured && health.remote_bytes == 0) return std::nullopt;
  const metadata::BackupState& state = view.backup().state;
  return BackupFigures{.location = state.location(),
                       .timeline = state.timeline(),
                       .drill = state.drill(),
                       .recovery_point_ms = state.recovery_point_ms(),
                       .backlog_bytes = health.backlog_bytes,
                       .remote_bytes = health.remote_bytes,
                       .error = configured ? metadata::bucket_error(view)
                                           : "some records are only in the bucket, and no node has --bucket",
                       .fork_ms = state.fork().time_ms(),
                       .held = !state.holds().empty(),
                       .notices = metadata::bucket_notices(view)};
}

nlohmann::ordered_json backup_json(const BackupFigures& figures) {
  using Value = nlohmann::ordered_json;
  return {{"bucket", figures.location},
          {"timeline", fmt::format("{:016x}", figures.timeline)},
          {"drill", figures.drill},
          {"recovery_point_ms", figures.recovery_point_ms != 0 ? Value(figures.recovery_point_ms) : Value()},
          {"backlog_bytes", figures.backlog_bytes},
          {"remote_bytes", figures.remote_bytes},
          {"error", figures.error.empty() ? Value() : Value(figures.error)},
          {"notices", figures.notices}};
}

}  // namespace walrus::stats
