// The parts of the log's writer that decide without a disk: what joins a group, when a write may start, what a header
// says of the groups before it.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "storage/wal/group_chain.h"
#include "storage/wal/pending_entries.h"
#include "storage/wal/write_window.h"

namespace walrus::storage {
namespace {

WalEntry batch_of(std::size_t bytes, bool vital = false) {
  WalEntry entry;
  entry.batch = SharedBytes(std::string(bytes, 'x'));
  entry.vital = vital;
  return entry;
}

TEST(PendingEntries, AGroupTakesWhatFitsButAlwaysOneEntry) {
  EngineOptions options;
  options.wal_max_write_bytes = 1000;
  struct Case {
    std::vector<std::size_t> batches;
    std::size_t joined;
  };
  for (const auto& [batches, joined] : std::vector<Case>{
           {{}, 0},
           {{10}, 1},
           {{5000}, 1},
           {{10, 5000}, 1},
           {{400, 400}, 2},
           {{400, 440}, 2},  // with all headers, exactly the maximum size
           {{400, 441}, 1},
           {{200, 200, 200, 200}, 3},
       }) {
    PendingEntries pending(options);
    for (const std::size_t bytes : batches) pending.add(batch_of(bytes));
    EXPECT_EQ(pending.next_run(false).entries, joined) << batches.size() << " batches";
  }
}

TEST(PendingEntries, VitalOnesGoFirstAndAlone) {
  const EngineOptions options;
  PendingEntries pending(options);
  pending.add(batch_of(1));
  EXPECT_FALSE(pending.put_vital_first());
  pending.add(batch_of(2, true));
  pending.add(batch_of(3));
  EXPECT_TRUE(pending.put_vital_first());
  EXPECT_TRUE(pending.begins_with_vital());
  EXPECT_EQ(pending.next_run(true).entries, 1u);

  std::vector<WalEntry> entries;
  pending.move_all_to(entries);
  ASSERT_EQ(entries.size(), 3u);
  EXPECT_EQ(entries[0].batch.size(), 2u);
  EXPECT_EQ(entries[1].batch.size(), 1u);
  EXPECT_EQ(entries[2].batch.size(), 3u);
  EXPECT_EQ(pending.bytes(), 0u);
}

WalGroupPtr add_write(WriteWindow& window, std::uint64_t number, std::uint32_t payload_bytes) {
  const WalGroupPtr group = window.unused_group();
  group->header = {};
  group->header.group = number;
  group->header.payload_bytes = payload_bytes;
  window.add(group);
  return group;
}

TEST(WriteWindow, ASmallWriteStartsBesideOneThatCarriesNoMore) {
  EngineOptions options;
  options.wal_writes_in_flight = 4;
  options.wal_small_write = 1000;
  struct Case {
    std::vector<std::uint32_t> in_flight;
    std::uint64_t pending;
    bool starts;
  };
  for (const auto& [in_flight, pending, starts] : std::vector<Case>{
           {{}, 1, true},
           {{100}, 99, false},
           {{100}, 100, true},
           {{100, 100}, 999, false},
           {{100, 100}, 1000, true},
           {{100, 100, 100, 100}, 1000, false},
       }) {
    WriteWindow window(options);
    std::uint64_t number = 0;
    for (const std::uint32_t bytes : in_flight) add_write(window, ++number, bytes);
    EXPECT_EQ(window.may_start(pending), starts) << in_flight.size() << " writes, " << pending << " bytes";
  }
}

TEST(WriteWindow, IsWrittenThroughUpToTheFirstGroupThatIsNotDone) {
  const EngineOptions options;
  WriteWindow window(options);
  const WalGroupPtr first = add_write(window, 1, 1);
  const WalGroupPtr second = add_write(window, 2, 1);
  const WalGroupPtr third = add_write(window, 3, 1);
  window.on_done(*second, {});
  EXPECT_EQ(window.written_through().group, 0u);
  window.on_done(*first, {});
  EXPECT_EQ(window.written_through().group, 2u);
  EXPECT_EQ(window.writes(), 1u);
  window.reuse(window.take_front());
  EXPECT_EQ(window.last_taken().group, 1u);
  EXPECT_EQ(window.abandon_all().size(), 2u);
  EXPECT_EQ(window.writes(), 0u);
  EXPECT_EQ(third->writer, nullptr);
}

TEST(GroupChain, TheGroupAfterAFailureSaysWhichOnesDoNotCount) {
  GroupChain chain;
  chain.begin(7, 10);
  std::vector<char> buffer(wal::kBlockBytes);
  const auto append = [&](std::uint16_t flags = 0) {
    wal::GroupHeader header;
    header.flags = flags;
    chain.append(buffer.data(), header, 1, {1, 1}, 9);
    return header;
  };
  const wal::GroupHeader first = append();
  EXPECT_EQ(first.group, 10u);
  const wal::GroupHeader second = append(wal::kFlagPromises);
  EXPECT_EQ(second.previous_crc, first.crc);

  chain.fail_from(second.group);
  const wal::GroupHeader restart = append();
  EXPECT_EQ(restart.flags, wal::kFlagRestart | wal::kFlagPromises);
  EXPECT_EQ(restart.void_from, 11u);
  EXPECT_EQ(append().flags, wal::kFlagPromises) << "one restart group is enough";
  chain.fail_from(restart.group);
  EXPECT_EQ(append().void_from, 11u) << "the restart group itself has failed";
}

}  // namespace
}  // namespace walrus::storage
