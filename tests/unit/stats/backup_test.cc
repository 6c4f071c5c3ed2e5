#include "stats/backup.h"

#include <gmock/gmock.h>

#include "tests/unit/backup/backed_up_cluster.h"

namespace walrus::stats {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using BackupStatus = backup::BackedUpCluster;

TEST_F(BackupStatus, IsLateWithoutACheckpointAndWhenTheNextOneIsOverdue) {
  constexpr std::int64_t kMinute = 60'000;
  const auto problems_at = [this](std::int64_t now_ms) {
    return backup_figures(*cluster_.view(), {}, now_ms, 5min)->problems;
  };
  EXPECT_THAT(problems_at(kMinute), ElementsAre(HasSubstr("no complete checkpoint")));
  begin_checkpoint();
  apply([&](metadata::Command& command) {
    auto& end = *command.mutable_change_backup()->mutable_end_checkpoint();
    end.set_checkpoint(cluster_.view()->backup().state.in_flight());
    end.set_recovery_point_ms(kMinute);
  });
  EXPECT_THAT(problems_at(13 * kMinute), ElementsAre());
  EXPECT_THAT(problems_at(14 * kMinute), ElementsAre(HasSubstr("13 minutes old")));
}

}  // namespace
}  // namespace walrus::stats
