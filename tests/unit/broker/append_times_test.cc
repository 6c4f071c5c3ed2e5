// The times of a LogAppendTime topic whose leader changes with every third record.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/record_batch.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;

class AppendTimes : public BrokerTest {
 protected:
  AppendTimes() : BrokerTest(3, 3) {
    cluster_.raise_level(level_of(metadata::Feature::kProducerSnapshots));
    create("logs");
    stamp(true);
  }

  metadata::PartitionPtr partition() { return cluster_.view()->find_partition("logs"); }
  void stamp(bool is_on) {
    metadata::Command command;
    command.mutable_set_topic_options()->set_topic_id(partition()->id.value());
    command.mutable_set_topic_options()->set_expected_version(partition()->topic->options_version);
    command.mutable_set_topic_options()->mutable_settings()->set_log_append_time(is_on);
    ASSERT_TRUE(cluster_.apply(command).status);
    settle();
  }
  /// As a Produce through node `at`, where the batch has got `time_ms`. Returns the time of the response.
  std::int64_t write(std::size_t at, std::optional<ProducerStamp> producer = {}, std::int64_t time_ms = 1) {
    storage::BatchBuilder builder;
    builder.add("record", time_ms);
    if (producer) builder.set_producer(*producer);
    std::string batch = builder.finish(Offset(0));
    if (partition()->topic->options.log_append_time) storage::set_append_time(batch, time_ms);
    std::optional<Result<Offset>> first;
    node(at).broker.write("logs", {.bytes = batch,
                                   .conditions = {.records = 1, .producer = producer, .append_time_ms = &time_ms},
                                   .done = [&first](const Result<Offset>& result) { first = result; }});
    node(at).broker.flush();
    while (!first) settle(), world_.run_for(20ms);
    EXPECT_TRUE(*first);
    return time_ms;
  }
  std::vector<std::int64_t> stored_times() {
    std::vector<std::int64_t> times;
    const metadata::PartitionPtr logs = partition();
    for (const metadata::SegmentInfo& info : logs->segments) {
      testing_fakes::FakeSegment* copy = segment(info.leader.value(), *logs, info.id.value());
      if (copy == nullptr) continue;
      copy->read(copy->base(), copy->end(), 1 << 30, [&](const Result<storage::Batches>& batches) {
        for (const SharedBytes& batch : batches.value()) {
          const storage::BatchHeader header = storage::check_batch(batch.view()).value();
          EXPECT_TRUE(header.log_append_time());
          times.push_back(header.max_timestamp_ms);
        }
      });
    }
    return times;
  }
  void set_clock(io::Duration offset) { loop_.set_wall_offset(offset); }
};

TEST_F(AppendTimes, NeverFallAndAreThoseOfTheResponses) {
  std::vector<std::int64_t> told;
  for (std::size_t i = 0; i < 30; ++i) {
    set_clock(static_cast<int>(i * 7 % 11) * 1s);
    const std::int64_t now_ms = loop_.wall_ms();
    told.push_back(write(1 + i % 3));
    EXPECT_GE(told.back(), now_ms);
    world_.run_for(300ms);
  }
  EXPECT_GE(partition()->segments.size(), 10U);
  EXPECT_EQ(stored_times(), told);
  EXPECT_TRUE(std::ranges::is_sorted(told));
}

TEST_F(AppendTimes, MarkTheRecordsOfTheTextProtocol) {
  const std::int64_t now_ms = loop_.wall_ms();
  put(2, "logs", "record");
  settle();
  EXPECT_EQ(stored_times(), std::vector{now_ms});
}

TEST_F(AppendTimes, DoNotFallWhenAllRecordsAreDeleted) {
  for (int i = 0; i < 2; ++i) write(1);
  const std::int64_t last_ms = write(1);
  metadata::Command command;
  command.mutable_trim_topic()->set_topic_id(partition()->id.value());
  command.mutable_trim_topic()->set_before(3);
  ASSERT_TRUE(cluster_.apply(command).status);
  ASSERT_EQ(partition()->segments.size(), 1U);
  set_clock(-1h);
  EXPECT_EQ(write(2), last_ms);
}

TEST_F(AppendTimes, OfDuplicatesAreTheStoredOnes) {
  const auto batch = [](std::uint32_t sequence) {
    return ProducerStamp{ProducerId(kFirstKafkaProducerId), 0, sequence};
  };
  std::vector<std::int64_t> told;
  for (std::uint32_t i = 0; i < 7; ++i) told.push_back(write(1, batch(i))), world_.run_for(1s);
  for (std::uint32_t i = 2; i < 7; ++i) EXPECT_EQ(write(1 + i % 3, batch(i)), told[i]);
  EXPECT_EQ(stored_times(), told);
}

TEST_F(AppendTimes, DoNotFollowATimeThatAProducerHasChosen) {
  set_clock(24h);
  write(1);
  set_clock(0s);
  stamp(false);
  write(1, {}, loop_.wall_ms() + 1'000'000'000);
  stamp(true);
  const std::int64_t time_ms = write(1);
  EXPECT_LE(time_ms, loop_.wall_ms());
}

TEST(SetAppendTime, KeepsARightChecksumRightAndAWrongOneWrong) {
  storage::BatchBuilder builder;
  for (int i = 0; i < 3; ++i) builder.add(std::string(5'000, 'x'), i);
  std::string batch = builder.finish(Offset(0));
  storage::set_append_time(batch, 42);
  const auto part = storage::check_batch(storage::cut(SharedBytes::copy_of(batch), Offset(1), Offset(2))->view());
  EXPECT_TRUE(storage::check_batch(batch) && part && part->log_append_time() && part->max_timestamp_ms == 42);
  batch.back() ^= 1;
  storage::set_append_time(batch, 43);
  EXPECT_FALSE(storage::check_batch(batch));
}

}  // namespace
}  // namespace walrus::broker
