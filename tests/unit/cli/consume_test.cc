// consume without a group: records off the cursor that all GETs share.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>
#include <signal.h>

#include "tests/unit/cli/fake_log.h"
#include "tests/unit/cli/program.h"

namespace walrus::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using Action = FakeServer::Action;

class Consume : public ::testing::Test {
 protected:
  Consume() {
    server_.set_script([this](std::string_view request) { return log_.answer(request); });
  }
  std::vector<std::string> arguments(std::vector<std::string> more = {}) const {
    more.insert(more.begin(), {"--addr", server_.address(), "consume", "logs"});
    return more;
  }
  std::ptrdiff_t reads() const {
    return std::ranges::count_if(server_.requests(), [](const auto& request) { return request.starts_with("READ"); });
  }
  void add_records(int from, int to) {
    std::vector<std::string> records;
    for (int i = from; i < to; ++i) records.push_back(std::to_string(i));
    log_.add(records);
  }

  FakeLog log_;  // outlives the server's thread
  FakeServer server_;
};

TEST_F(Consume, EachRecordIsWrittenByteForByteWithANewline) {
  std::string file;
  std::vector<std::string> records;
  for (int i = 0; i < 10'000; ++i) {
    records.push_back("line " + std::to_string(i) + (i % 7 == 0 ? " \r" : ""));
    file += records.back() + "\n";
  }
  log_.add(records);
  const Outcome outcome = run_program(arguments({"--max", "10000"}));
  EXPECT_EQ(outcome.status, 0);
  EXPECT_EQ(outcome.out, file);
  EXPECT_THAT(outcome.err, HasSubstr("10,000 records"));
}

TEST_F(Consume, NeverTakesMoreThanWanted) {
  add_records(0, 1'000);
  const Outcome outcome = run_program(arguments({"--max", "10"}));
  EXPECT_EQ(outcome.out, "0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n");
  EXPECT_EQ(log_.place_of("_shared"), 10U);
}

TEST_F(Consume, TakesNoMoreAtATimeThanItsDepth) {
  add_records(0, 100);
  EXPECT_EQ(run_program(arguments({"--depth", "5"})).status, 0);
  int reads = 0;
  for (const std::string& request : server_.requests()) {
    if (!request.starts_with("READ")) continue;
    EXPECT_LE(std::stoi(request.substr(request.find("max=") + 4)), 5);
    ++reads;
  }
  EXPECT_GE(reads, 20);
}

TEST_F(Consume, AStdoutThatDoesNotBlockIsWaitedForWhenItIsFull) {
  const std::string record(1'000'000, 'x');  // more than a pipe holds
  log_.add({record, record});
  const Outcome outcome = Program(arguments(), true).finish();
  EXPECT_EQ(outcome.status, 0) << outcome.err;
  EXPECT_EQ(outcome.out, record + "\n" + record + "\n");
  server_.add_topic("logs", {record});
  EXPECT_EQ(Program({"--addr", server_.address(), "get", "logs"}, true).finish().out, record + "\n");
}

TEST_F(Consume, EndsWhereTheTopicEnds) {
  add_records(0, 3);
  const Outcome outcome = run_program(arguments());
  EXPECT_EQ(outcome.status, 0);
  EXPECT_EQ(outcome.out, "0\n1\n2\n");
  EXPECT_THAT(outcome.err, HasSubstr("3 records"));
}

TEST_F(Consume, AnEmptyTopicIsAskedOnce) {
  const Outcome outcome = run_program(arguments());
  EXPECT_EQ(outcome.status, 0);
  EXPECT_EQ(outcome.out, "");
  EXPECT_EQ(reads(), 1);
}

TEST_F(Consume, FollowWaitsForNewRecordsAndAStopEndsIt) {
  add_records(0, 2);
  Program program(arguments({"--follow"}));
  EXPECT_EQ(program.read(4), "0\n1\n");
  add_records(2, 4);
  EXPECT_EQ(program.read(4), "2\n3\n");
  program.signal(SIGTERM);
  const Outcome outcome = program.finish();
  EXPECT_EQ(outcome.status, 0);
  EXPECT_EQ(outcome.out, "");
  EXPECT_THAT(outcome.err, HasSubstr("4 records"));
}

TEST_F(Consume, FollowEndsAtMax) {
  add_records(0, 2);
  Program program(arguments({"--follow", "--max", "3"}));
  EXPECT_EQ(program.read(4), "0\n1\n");
  add_records(2, 9);
  const Outcome outcome = program.finish();
  EXPECT_EQ(outcome.out, "2\n");
  EXPECT_EQ(outcome.status, 0);
}

TEST_F(Consume, FollowOutlivesABrokenConnection) {
  add_records(0, 1);
  Program program(arguments({"--follow"}));
  EXPECT_EQ(program.read(2), "0\n");
  server_.hang_up();
  add_records(1, 2);
  EXPECT_EQ(program.read(2), "1\n");
  program.signal(SIGINT);
  const Outcome outcome = program.finish();
  // Whether a request was in flight at that moment depends on timing. If so, its unknown outcome is reported.
  const bool unknown = outcome.err.find("is unknown") != std::string::npos;
  EXPECT_EQ(outcome.status, unknown ? 7 : 0) << outcome.err;
  EXPECT_EQ(server_.connections(), 2U);
}

TEST_F(Consume, ATopicThatDoesNotExistIsAnError) {
  server_.set_script([](auto) { return Action{Action::Kind::kAnswer, "ERR topic not found"}; });
  const Outcome outcome = run_program(arguments({"--follow"}));
  EXPECT_EQ(outcome.status, 1);
  EXPECT_EQ(outcome.out, "");
  EXPECT_THAT(outcome.err, HasSubstr("ERR topic not found\n"));
}

TEST_F(Consume, AServerThatDoesNotKnowTheOutcomeIsNotTakenForANo) {
  server_.set_script([](std::string_view request) {
    if (request.starts_with("DESCRIBE")) return Action{};
    return Action{.kind = Action::Kind::kAnswer, .answer = "ERR outcome unknown: ?"};
  });
  const Outcome taken = run_program(arguments({"--json"}));
  EXPECT_EQ(taken.status, 7);
  EXPECT_THAT(taken.err, HasSubstr(R"("outcome_unknown":1)"));
  EXPECT_EQ(run_program({"--addr", server_.address(), "append", "logs", "x"}).status, 7);
}

TEST_F(Consume, FollowGoesOnBehindAnAnswerThatTheServerDoesNotKnow) {
  add_records(0, 2);
  server_.set_script([this, reads = 0](std::string_view request) mutable {
    return ++reads == 2 ? Action{Action::Kind::kAnswer, "ERR outcome unknown: the leader is gone"}
                        : log_.answer(request);
  });
  const Outcome outcome = run_program(arguments({"--follow", "--max", "2"}));
  EXPECT_EQ(outcome.out, "0\n1\n");
  EXPECT_EQ(outcome.status, 7);
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("outcome unknown: the leader is gone; going on"),
                                 HasSubstr("up to 1 record was taken from offset 2 on without reaching you")));
}

TEST_F(Consume, ABreakSaysHowManyRecordsAreOwedAndFromWhereOn) {
  add_records(0, 100);
  server_.set_script([this, reads = 0](std::string_view request) mutable {
    if (request.starts_with("READ")) ++reads;
    return reads <= 3 ? log_.answer(request) : Action{Action::Kind::kHangUp};
  });
  const Outcome outcome = run_program(arguments());
  EXPECT_EQ(outcome.status, 7);
  EXPECT_EQ(outcome.out, "0\n1\n2\n3\n4\n5\n6\n");
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("broke: "), HasSubstr("up to 8 records were taken from offset 7 on")));
}

TEST_F(Consume, AServerThatGoesAwayBehindRecordsIsNotTakenForNothingDone) {
  log_.add({std::string(500'000, 'x'), "y"});
  auto server = std::make_unique<FakeServer>();
  server->set_script([this](std::string_view request) { return log_.answer(request); });
  Program program({"--addr", server->address(), "consume", "logs"});
  EXPECT_EQ(program.read(1), "x");
  server.reset();
  const Outcome outcome = program.finish();
  EXPECT_THAT(outcome.err, HasSubstr("cannot connect to"));
  EXPECT_EQ(outcome.status, 1);
}

TEST_F(Consume, TheSummaryCanBeReadByAMachine) {
  add_records(10, 12);
  const Outcome outcome = run_program(arguments({"--json"}));
  const auto json = nlohmann::json::parse(outcome.err, nullptr, false);
  ASSERT_FALSE(json.is_discarded()) << outcome.err;
  EXPECT_EQ(json["records"], 2);
  EXPECT_EQ(json["bytes"], 4);
  EXPECT_EQ(json["taken_not_written"], 0);
  EXPECT_TRUE(json["error"].is_null());
}

}  // namespace
}  // namespace walrus::testing
