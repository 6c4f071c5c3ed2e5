// The parts of a segment that need no disk.
#include <gtest/gtest.h>

#include "storage/segment/log_marks.h"
#include "storage/segment/segment_cuts.h"
#include "storage/segment/segment_tail.h"
#include "storage/segment/segment_watcher.h"

namespace walrus::storage {
namespace {

SegmentEnd place_of(std::uint64_t offset, std::uint64_t position) {
  return {.location = {Offset(offset), position}, .hash = offset * 7};
}

/// Three batches of 10 bytes with 5 records each.
SegmentTail tail_of_three() {
  SegmentTail tail;
  for (std::uint64_t i = 0; i < 3; ++i) tail.add(place_of(i * 5, i * 10), SharedBytes(std::string(10, 'a')));
  return tail;
}

TEST(SegmentTail, ReadsFromTheBatchThatHoldsTheOffset) {
  const SegmentTail tail = tail_of_three();
  EXPECT_EQ(tail.read(Offset(7), Offset(15), 1000).size(), 2);
  EXPECT_EQ(tail.read(Offset(0), Offset(10), 1000).size(), 2);
  EXPECT_EQ(tail.read(Offset(0), Offset(15), 1).size(), 1) << "the first batch comes whatever its size";
}

TEST(SegmentTail, GivesTheFileNothingThatIsNotDurable) {
  const SegmentTail tail = tail_of_three();
  EXPECT_EQ(tail.next_to_write(0, 19).size(), 1);
  EXPECT_EQ(tail.next_to_write(0, 20).size(), 2);
  EXPECT_EQ(tail.next_to_write(10, 20).size(), 1);
}

TEST(SegmentTail, ForgetsWhatIsInTheFileAndWhatWasCutOff) {
  SegmentTail tail = tail_of_three();
  tail.drop_before(10);
  EXPECT_EQ(tail.find(Offset(0)), nullptr);
  ASSERT_NE(tail.find(Offset(5)), nullptr);
  EXPECT_EQ(tail.find(Offset(5))->hash, 35);
  tail.drop_from(20);
  EXPECT_EQ(tail.find(Offset(10)), nullptr);
  EXPECT_EQ(tail.next_to_write(0, 1000).size(), 1);
}

TEST(SegmentCuts, CutTheFileOnceWhenTheLogHasAllOfThem) {
  SegmentCuts cuts;
  cuts.add({Offset(10), 100});
  cuts.add({Offset(5), 50});
  EXPECT_TRUE(cuts.cover(50));
  EXPECT_FALSE(cuts.cover(49));
  EXPECT_EQ(cuts.take_durable(), 100);
  EXPECT_FALSE(cuts.durable());
  EXPECT_EQ(cuts.take_durable(), 50);
  ASSERT_TRUE(cuts.durable());
  EXPECT_EQ(cuts.take_for_file().position, 50);
  EXPECT_FALSE(cuts.of_file());
}

TEST(LogMarks, DropTheFilesWhoseDataIsSynced) {
  LogMarks marks;
  EXPECT_TRUE(marks.add(3, 100));
  EXPECT_FALSE(marks.add(3, 200)) << "the file is known";
  EXPECT_TRUE(marks.add(4, 300));
  std::vector<std::uint64_t> dropped;
  const auto note = [&dropped](std::uint64_t file) { dropped.push_back(file); };
  marks.drop(199, note);
  EXPECT_TRUE(dropped.empty());
  marks.drop(200, note);
  EXPECT_EQ(dropped, (std::vector<std::uint64_t>{3}));
  EXPECT_FALSE(marks.any_up_to(3));
  marks.cut(150);
  marks.drop(150, note);
  EXPECT_EQ(dropped, (std::vector<std::uint64_t>{3, 4}));
}

TEST(SegmentWatcher, MayReplaceItselfAndRunsAgainAfterwards) {
  SegmentWatcher watcher;
  int first = 0;
  int second = 0;
  watcher.set([&] {
    ++first;
    watcher.set([&second] { ++second; });
    EXPECT_FALSE(watcher.run()) << "it runs already";
  });
  EXPECT_TRUE(watcher.run());
  EXPECT_TRUE(watcher.run());
  EXPECT_EQ(first, 1);
  EXPECT_EQ(second, 1);
  watcher.set({});
  EXPECT_TRUE(watcher.run());
  EXPECT_EQ(second, 1);
}

}  // namespace
}  // namespace walrus::storage
