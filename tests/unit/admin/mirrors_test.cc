#include "admin/mirrors.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "io/sim/sim_loop.h"
#include "metadata/state/mirrors/mirrors.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::admin {
namespace {

class PausedMirror : public testing::Test {
 protected:
  PausedMirror() {
    cluster_.add_node(NodeId(1));
    cluster_.raise_level();
    metadata::Command command;
    command.mutable_change_mirror()->set_name("east");
    command.mutable_change_mirror()->mutable_configure()->mutable_config()->set_paused(true);
    EXPECT_TRUE(cluster_.apply(command).status);
  }

  /// Resumes the mirror, and keeps what is logged meanwhile.
  Status resume() {
    const Call call{.metadata = client_,
                    .authorizer = nullptr,
                    .caller = std::make_shared<access::Caller>(),
                    .change = "MIRROR resume east"};
    Status outcome = fail(ErrorCode::kTimedOut);
    testing::internal::CaptureStderr();
    io::RunningFlow flow;
    flow.start(io::then(resume_mirror(call, "east"), [&](Status given) { outcome = std::move(given); }));
    world_.run_ready();
    logged_ = testing::internal::GetCapturedStderr();
    return outcome;
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeMetadataClient client_{cluster_, loop_};
  std::string logged_;
};

TEST_F(PausedMirror, IsAuditedOnceWhenItIsResumed) {
  EXPECT_TRUE(resume());
  EXPECT_FALSE(metadata::find_mirror(*cluster_.view(), "east")->config.paused());
  EXPECT_THAT(logged_, testing::HasSubstr(R"("change":"MIRROR resume east","outcome":"OK")"));
  EXPECT_EQ(std::ranges::count(logged_, '\n'), 1);
}

TEST_F(PausedMirror, IsAuditedWithTheFailureOfTheSecondCommand) {
  client_.overtake_next([this] { client_.fail_proposals(Error{ErrorCode::kUnavailable, {}}); });
  const Status outcome = resume();
  ASSERT_FALSE(outcome);
  EXPECT_THAT(outcome.error().detail, testing::HasSubstr("not paused any more"));
  EXPECT_THAT(logged_, testing::HasSubstr(R"("outcome":")" + outcome.error().message()));
  EXPECT_EQ(std::ranges::count(logged_, '\n'), 1);
}

}  // namespace
}  // namespace walrus::admin
