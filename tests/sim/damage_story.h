// The fixture of the tests that damage the files of one topic.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/disk_story.h"

namespace walrus::sim {

template <std::uint32_t nodes>
class DamageStory : public DiskStory, public testing::TestWithParam<std::uint64_t> {
 protected:
  DamageStory() : DiskStory(GetParam(), nodes, 40) {}

  /// Topic "a" has two sealed segments, and half an open one.
  void SetUp() override {
    ASSERT_TRUE(form());
    ASSERT_EQ(request("REGISTER a"), "OK");
    for (int i = 0; i < 100; ++i) ASSERT_EQ(put("a", 3'000), "OK");
    cluster_.world().run_for(std::chrono::seconds(1));
  }
  void until_written_out(NodeId id) {
    ASSERT_TRUE(soon([&] { return cluster_.disk(id).read_file(open_file()).value_or("").size() > 50'000; },
                     std::chrono::seconds(120)));
  }
  std::string file(std::size_t segment) const { return file_of({partition("a")->id, SegmentId(segment)}); }
  std::string open_file() const { return file(partition("a")->last().id.value()); }
  NodeId leader() const { return leader_of(cluster_, "a"); }
  NodeId follower() const { return NodeId(leader().value() % nodes + 1); }

  /// A record that is too small to bypass the WAL, and some after it.
  std::string put_into_wal() {
    EXPECT_EQ(put("a"), "OK");
    const std::string record = last_acknowledged("a");
    for (int i = 0; i < 5; ++i) EXPECT_EQ(put("a"), "OK");
    return record;
  }
  void expect_replaced_once(NodeId id) {
    expect_well();
    EXPECT_TRUE(soon([&] { return cluster_.missing_copy().empty(); })) << cluster_.missing_copy();
    scrub(id);
    EXPECT_EQ(damage_found(id), 1U);
  }
  void fail_wal_of(NodeId id) { cluster_.disk(id).fail_nth(io::SimDisk::Operation::kWrite, 1, "/wal", UINT64_MAX); }
};

}  // namespace walrus::sim
