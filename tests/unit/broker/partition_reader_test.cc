// Reads of many logs at once, as Kafka's clients make them.
#include "broker/partition_reader.h"

#include "io/message.h"
#include "peer.pb.h"
#include "storage/record_batch.h"
#include "tests/fakes/compressed_batch.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;
using Parts = std::vector<Result<PartitionReader::Part>>;
using Found = PartitionReader::Found;

class PartitionReaderTest : public BrokerTest {
 protected:
  PartitionReaderTest() : BrokerTest(3, 4) {
    for (std::size_t i = 1; i <= 3; ++i)
      readers_.push_back(std::make_unique<PartitionReader>(loop_, node(i).directory));
  }

  PartitionReader& reader(std::size_t at) { return *readers_[at - 1]; }
  /// Starts a read. The result is filled in when the read completes.
  std::shared_ptr<Parts> read(std::size_t at, std::vector<PartitionReader::PartitionRead> places,
                              PartitionReader::Bounds bounds = {}) {
    if (bounds.max_bytes == 0) bounds.max_bytes = 1'000'000;
    auto answer = std::make_shared<Parts>();
    reader(at).read(std::move(places), bounds, client_, [answer](Parts parts) { *answer = std::move(parts); });
    run();
    return answer;
  }
  static PartitionReader::PartitionRead place(std::string topic, std::uint64_t from, std::size_t bytes = 1'000'000) {
    return {.partition = std::move(topic), .from = Offset(from), .max_bytes = bytes};
  }
  void put_all(std::string_view topic, const std::vector<std::string>& values) {
    if (!cluster_.view()->find_partition(topic)) create(topic);
    for (const std::string& value : values) {
      put(1, topic, value);
      settle();
    }
  }
  static std::string values(const Result<PartitionReader::Part>& part) {
    if (!part) return "ERR " + part.error().message();
    std::string all;
    for (const SharedBytes& batch : part->batches) {
      storage::BatchReader records(batch.view());
      for (auto record = records.next(); record && *record; record = records.next()) all += (*record)->value;
    }
    return all;
  }
  Result<Found> found(io::Flow<Result<Found>> search) {
    std::optional<Result<Found>> answer;
    io::FlowSet flows;
    flows.start(std::move(search), [&](Result<Found> result) { answer = std::move(result); });
    settle();
    return answer ? *answer : fail(ErrorCode::kTimedOut);
  }

  std::vector<std::unique_ptr<PartitionReader>> readers_;
};

TEST_F(PartitionReaderTest, TellsTheTrueEndOfALogOfWhichItGivesLittleOrNothing) {
  put_all("a", {"1", "2", "3", "4", "5", "6"});  // four of them in a sealed segment
  put_all("b", {"7", "8"});
  for (std::size_t at = 1; at <= 3; ++at) {
    const auto parts = read(at, {place("a", 0), place("b", 0)}, {.max_bytes = 1});
    settle();
    ASSERT_EQ(values((*parts)[0]) + values((*parts)[1]), "1");
    EXPECT_EQ((*parts)[0]->end, Offset(6)) << at;
    EXPECT_EQ((*parts)[1]->end, Offset(2)) << at;
  }
}

TEST_F(PartitionReaderTest, TellsNoEndThatItDoesNotKnow) {
  put_all("a", {"1", "2"});
  const NodeId leader = cluster_.view()->find_partition("a")->last().leader;
  const std::size_t other = leader.value() % 3 + 1;
  network_.cut(leader);
  for (int again = 0; again < 3; ++again) {  // also while an earlier read waits there
    const auto waiting = read(other, {place("a", 1)}, {.max_wait = 10s});
    const auto parts = read(other, {place("a", 1)});
    settle();
    ASSERT_EQ(parts->size(), 1u);
    ASSERT_FALSE((*parts)[0]) << (*parts)[0]->end.value();
    EXPECT_EQ((*parts)[0].error().code, ErrorCode::kNotLeader);
  }
}

TEST_F(PartitionReaderTest, LetsNoReaderReachAnEndThatTheLeaderHasNotTold) {
  put_all("a", {"1", "2", "3", "4", "5", "6"});  // four of them in a sealed segment
  const NodeId leader = cluster_.view()->find_partition("a")->last().leader;
  const std::size_t other = leader.value() % 3 + 1;
  network_.cut(leader);
  const auto parts = read(other, {place("a", 0)});
  const auto last = read(other, {place("a", 3)});
  const auto waiting = read(other, {place("a", 3)}, {.max_wait = 30s});
  world_.run_for(5s);
  ASSERT_EQ(values(parts->at(0)), "123");
  EXPECT_EQ(parts->at(0)->end, Offset(4));
  ASSERT_FALSE(last->at(0));
  EXPECT_EQ(last->at(0).error().code, ErrorCode::kNotLeader);

  network_.heal(leader);
  world_.run_for(5s);
  ASSERT_EQ(values(waiting->at(0)), "456");
  EXPECT_EQ(waiting->at(0)->end, Offset(6));
}

TEST_F(PartitionReaderTest, GivesWhatIsThereInTheOrderOfThePlaces) {
  put_all("a", {"1", "2"});
  put_all("b", {"3"});
  create("empty");
  for (std::size_t at = 1; at <= 3; ++at) {
    const auto parts = read(at, {place("b", 0), place("empty", 0), place("a", 1)});
    settle();
    ASSERT_EQ(parts->size(), 3u);
    EXPECT_EQ(values((*parts)[0]), "3");
    EXPECT_EQ(values((*parts)[1]), "");
    EXPECT_EQ(values((*parts)[2]), "2");
    EXPECT_EQ((*parts)[2]->end, Offset(2));
  }
}

TEST_F(PartitionReaderTest, GoesOnInTheNextSegmentAndNamesTheEpochOfEachBatch) {
  put_all("a", {"0", "1", "2", "3", "4", "5"});
  const auto parts = read(2, {place("a", 2)});
  settle();
  ASSERT_EQ(parts->size(), 1u);
  const PartitionReader::Part& part = *parts->front();
  EXPECT_EQ(values(part), "2345");
  EXPECT_EQ(part.epochs, (std::vector{SegmentId(0), SegmentId(0), SegmentId(1), SegmentId(1)}));
  std::string sent;
  for (const SharedBytes& piece : sent_batches(part)) sent += piece.view();
  for (std::uint64_t offset = 2; offset < 6; ++offset) {
    const auto header = storage::parse_batch_header(sent);
    ASSERT_TRUE(header);
    EXPECT_EQ(header->base_offset, Offset(offset));
    EXPECT_EQ(header->leader_epoch, offset / 4);
    EXPECT_TRUE(storage::check_batch(std::string_view(sent).substr(0, header->size)));
    sent.erase(0, header->size);
  }
  EXPECT_TRUE(sent.empty());
}

TEST_F(PartitionReaderTest, LargeBatchesAreSentWithoutACopy) {
  put_all("a", {std::string(10'000, 'x'), "small"});
  const auto parts = read(1, {place("a", 0)});
  const PartitionReader::Part& part = *parts->front();
  const auto pieces = sent_batches(part);
  ASSERT_EQ(pieces.size(), 3u);
  EXPECT_EQ(pieces[0].size(), 16u);
  EXPECT_EQ(pieces[1].data(), part.batches[0].data() + 16);
}

TEST_F(PartitionReaderTest, AWaitingReadIsAnsweredByTheNextRecordOnWhicheverNode) {
  create("a");
  create("b");
  for (std::size_t at = 1; at <= 3; ++at) {
    const std::uint64_t end = at - 1;
    const auto parts = read(at, {place("a", 0), place("b", end)}, {.min_bytes = 1, .max_wait = 10s});
    settle();
    EXPECT_TRUE(parts->empty()) << "there is nothing to answer yet";
    put_all("b", {std::to_string(at)});
    ASSERT_EQ(parts->size(), 2u) << "no time had to pass";
    EXPECT_EQ(values((*parts)[0]), "");
    EXPECT_EQ(values((*parts)[1]), std::to_string(at));
  }
}

TEST_F(PartitionReaderTest, AWaitingReadGetsTheRecordsOfTheNextSegment) {
  put_all("a", {"0", "1", "2"});
  const auto first = read(3, {place("a", 3)}, {.max_wait = 10s});
  settle();
  put_all("a", {"3"});
  ASSERT_EQ(first->size(), 1u);
  const auto second = read(3, {place("a", 4)}, {.max_wait = 10s});
  settle();
  ASSERT_TRUE(second->empty());
  put_all("a", {"4"});
  ASSERT_EQ(second->size(), 1u);
  EXPECT_EQ(values(second->front()), "4");
  EXPECT_EQ(second->front()->epochs, std::vector{SegmentId(1)});
}

TEST_F(PartitionReaderTest, WaitsForTheLeastBytesAndReadsNothingTwice) {
  create("a");
  create("b");
  const auto parts = read(1, {place("a", 0), place("b", 0)}, {.min_bytes = 180, .max_wait = 10s});
  put_all("a", {"1"});
  put_all("b", {"2"});
  EXPECT_TRUE(parts->empty());
  put_all("a", {"3"});
  ASSERT_EQ(parts->size(), 2u);
  EXPECT_EQ(values((*parts)[0]), "13");
  EXPECT_EQ(values((*parts)[1]), "2");
}

TEST_F(PartitionReaderTest, AnswersWithWhatThereIsWhenTheTimeIsUp) {
  put_all("a", {"1"});
  const auto parts = read(1, {place("a", 0)}, {.min_bytes = 500, .max_wait = 2s});
  world_.run_for(1900ms);
  EXPECT_TRUE(parts->empty());
  world_.run_for(200ms);
  ASSERT_EQ(parts->size(), 1u);
  EXPECT_EQ(values(parts->front()), "1");
}

TEST_F(PartitionReaderTest, AnIdleLogIsWatchedAndNotAskedAtEachRead) {
  put_all("a", {"1"});
  for (std::size_t at = 1; at <= 3; ++at) {
    const auto first = read(at, {place("a", 1)}, {.max_wait = 500ms});
    world_.run_for(600ms);
    ASSERT_EQ(first->size(), 1u);
    const std::size_t calls = network_.calls();
    for (int i = 0; i < 10; ++i) {
      const auto at_once = read(at, {place("a", 1)});
      EXPECT_EQ(at_once->size(), 1u);
      const auto next = read(at, {place("a", 1)}, {.max_wait = 500ms});
      world_.run_for(600ms);
      ASSERT_EQ(next->size(), 1u);
      EXPECT_TRUE(next->front());
    }
    EXPECT_EQ(network_.calls(), calls) << "at node " << at;
  }
}

TEST_F(PartitionReaderTest, StopsAtTheBoundsAndGivesOneBatchInAnyCase) {
  put_all("a", {std::string(500, 'a'), std::string(500, 'b')});
  put_all("b", {"c"});
  const auto parts = read(1, {place("a", 0, 10), place("b", 0)}, {.max_bytes = 100});
  settle();
  EXPECT_EQ(values((*parts)[0]), std::string(500, 'a'));
  EXPECT_EQ(values((*parts)[1]), "");
}

TEST_F(PartitionReaderTest, EachPlaceHasItsOwnErrorAndTheReadDoesNotWait) {
  put_all("a", {"1"});
  const auto parts = read(2, {place("a", 0), place("a", 7), place("none", 0)}, {.min_bytes = 500, .max_wait = 10s});
  settle();
  ASSERT_EQ(parts->size(), 3u);
  EXPECT_EQ(values((*parts)[0]), "1");
  EXPECT_EQ((*parts)[1].error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ((*parts)[2].error().code, ErrorCode::kTopicNotFound);
}

TEST_F(PartitionReaderTest, ALogWithoutALeaderIsReadOnceItHasOne) {
  put_all("a", {"1"});
  const metadata::PartitionPtr topic = cluster_.view()->find_partition("a");
  const std::size_t leader = topic->last().leader.value();
  const std::size_t other = leader % 3 + 1;
  network_.cut(NodeId(leader));
  const auto lost = read(other, {place("a", 0)}, {.max_wait = 1s});
  world_.run_for(5s);
  ASSERT_EQ(lost->size(), 1u);
  EXPECT_EQ(lost->front().error().code, ErrorCode::kNotLeader);
  const auto patient = read(other, {place("a", 0)}, {.max_wait = 10s});
  world_.run_for(1s);
  EXPECT_TRUE(patient->empty());
  network_.heal(NodeId(leader));
  world_.run_for(1s);
  ASSERT_EQ(patient->size(), 1u);
  EXPECT_EQ(values(patient->front()), "1");
}

TEST_F(PartitionReaderTest, AReadAfterAFailureDoesNotWaitForWhatReadersFurtherOnWaitFor) {
  put_all("a", {"1"});
  const NodeId leader = cluster_.view()->find_partition("a")->last().leader;
  const std::size_t other = leader.value() % 3 + 1;
  const auto further_on = read(other, {place("a", 1)}, {.max_wait = 20s});
  settle();
  network_.cut(leader);
  const auto parts = read(other, {place("a", 0)}, {.max_wait = 20s});
  settle();
  network_.heal(leader);
  world_.run_for(1s);
  ASSERT_EQ(parts->size(), 1u);
  EXPECT_EQ(values(parts->front()), "1");
  EXPECT_TRUE(further_on->empty());
}

TEST_F(PartitionReaderTest, NothingIsLeftOfReadersThatHaveGone) {
  create("a");
  const auto parts = read(1, {place("a", 0)}, {.max_wait = 300s});
  EXPECT_EQ(reader(1).partitions_in_flight(), 1u);
  EXPECT_EQ(node(1).broker.tails().size(), 1u);
  client_ = std::make_shared<Client>();
  world_.run_for(2s);
  EXPECT_EQ(reader(1).partitions_in_flight(), 0u);
  world_.run_for(2 * limits::kMaxWatchWait);
  EXPECT_EQ(node(1).broker.tails().size(), 0u);
  EXPECT_TRUE(parts->empty());
}

TEST_F(PartitionReaderTest, WaitingReadsAreAnsweredWhenTheNodeStops) {
  create("a");
  const auto parts = read(1, {place("a", 0)}, {.max_wait = 300s});
  reader(1).stop_waiting();
  EXPECT_EQ(parts->size(), 1u);
}

TEST_F(PartitionReaderTest, FindsPositions) {
  std::vector<std::int64_t> times;
  for (int i = 0; i < 6; ++i) {
    times.push_back(loop_.wall_ms());
    put_all("a", {std::to_string(i)});
    world_.run_for(10ms);
  }
  PartitionReader& any = reader(2);
  const auto start = found(any.find_start("a"));
  EXPECT_EQ(start->offset, Offset(0));
  const auto end = found(any.find_end("a"));
  EXPECT_EQ(end->offset, Offset(6));
  EXPECT_EQ(end->epoch, SegmentId(1));
  for (std::uint64_t i = 0; i < 6; ++i) {
    const auto at = found(any.find_time("a", times[i]));
    EXPECT_EQ(at->offset, Offset(i));
    EXPECT_EQ(at->timestamp_ms, times[i]);
    EXPECT_EQ(at->epoch, SegmentId(i / 4));
  }
  const auto none = found(any.find_time("a", times.back() + 1000));
  EXPECT_EQ(none->offset, Offset(6));
  EXPECT_EQ(none->timestamp_ms, -1);
  EXPECT_EQ(found(any.find_end("none")).error().code, ErrorCode::kTopicNotFound);
}

TEST_F(PartitionReaderTest, AReaderAtAFollowerAsksTheLeaderForItsEndOnceForEachRecord) {
  const std::size_t leader = create("a")->last().leader.value();
  int requests = 0;
  node(leader).transport.set_handler([&](NodeId from, io::Message message, io::Reply reply) {
    requests += message.type == peer::WATCH ? 1 : 0;
    node(leader).broker.handle(from, std::move(message), std::move(reply));
  });
  for (std::uint64_t offset = 0; offset < 3; ++offset) {
    if (offset > 0) requests = 0;
    PartitionReader::PartitionRead at_end = place("a", offset);
    at_end.own_replica = true;
    const auto empty = read(leader % 3 + 1, {at_end}, {.min_bytes = 0});  // as the first step of a Fetch
    settle();
    const auto parts = read(leader % 3 + 1, {at_end}, {.max_wait = 10s});
    put(leader, "a", "x");
    settle();
    ASSERT_EQ(values(empty->at(0)) + values(parts->at(0)), "x");
    EXPECT_EQ((*parts)[0]->end, Offset(offset + 1));
    EXPECT_TRUE(offset == 0 || requests == 1) << requests;
  }
}

TEST_F(PartitionReaderTest, FindsTheTimeOfARecordInACompressedBatch) {
  const metadata::PartitionPtr topic = create("a");
  storage::BatchBuilder builder;
  for (const std::int64_t time : {1000, 1010, 1020}) builder.add("value", time);
  peer::Append append;
  append.set_topic_id(topic->id.value());
  append.set_epoch(topic->last().epoch.value());
  append.set_records(3);
  append.set_stream(1);
  const std::string batch = compressed_batch(builder.finish(Offset(0)), storage::Codec::kZstd);
  std::optional<Result<io::Message>> appended;
  node(1).transport.call(topic->last().leader, io::make_message(peer::APPEND, append, SharedBytes(batch)), 1s,
                         [&](Result<io::Message> reply) { appended = std::move(reply); });
  settle();
  ASSERT_TRUE(appended && *appended);
  const auto at = found(reader(1).find_time("a", 1005));
  ASSERT_TRUE(at);
  EXPECT_EQ(at->offset, Offset(1));
  EXPECT_EQ(at->timestamp_ms, 1010);
}

}  // namespace
}  // namespace walrus::broker
