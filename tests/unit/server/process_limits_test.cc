#include "server/process_limits.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/limits.h"
#include "tests/harness/temp_dir.h"

namespace walrus::server {
namespace {

class CgroupLimits : public testing::Test {
 protected:
  void write(const std::string& path, const std::string& content) const {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << content << "\n";
  }
  ProcessLimits of(const std::string& membership) const { return cgroup_limits(membership, (root_ / ".").string()); }

  test::TempDir root_;
};

TEST_F(CgroupLimits, InVersion2TheLowestOfAGroupAndItsAncestorsCounts) {
  write("pods/cpu.max", "150000 100000");
  write("pods/memory.max", "max");
  write("pods/one/cpu.max", "max 100000");
  write("pods/one/memory.max", "1000");
  EXPECT_EQ(of("0::/pods/one\n"), (ProcessLimits{2, 1'000}));
  EXPECT_EQ(of("0::/\n"), ProcessLimits());
  EXPECT_EQ(of(""), ProcessLimits());
}

TEST_F(CgroupLimits, AGrantOfProcessorTimeFollowsTheQuota) {
  write("pods/cpu.max", "max 100000");
  const auto granted = processor_grant("0::/pods\n", (root_ / ".").string(), 2);
  EXPECT_EQ(granted(), std::chrono::seconds(2));
  write("pods/cpu.max", "25000 100000");
  EXPECT_EQ(granted(), std::chrono::milliseconds(250));
}

TEST_F(CgroupLimits, InVersion1AContainerSeesItsOwnGroupAsTheRoot) {
  write("cpu,cpuacct/cpu.cfs_quota_us", "400000");
  write("cpu,cpuacct/cpu.cfs_period_us", "100000");
  write("memory/memory.limit_in_bytes", "2000");
  EXPECT_EQ(of("5:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc\n"), (ProcessLimits{4, 2'000}));
  write("cpu,cpuacct/cpu.cfs_quota_us", "-1");
  EXPECT_EQ(of("3:cpu,cpuacct:/docker/abc\n"), ProcessLimits());
}

}  // namespace
}  // namespace walrus::server
