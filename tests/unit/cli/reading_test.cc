// consume with a group, and tail.
#include "cli/reading.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <signal.h>

#include "tests/unit/cli/fake_log.h"
#include "tests/unit/cli/program.h"

namespace walrus::testing {
namespace {

using ::testing::HasSubstr;
using Action = FakeServer::Action;

class Reading : public ::testing::Test {
 protected:
  Reading() {
    server_.set_script([this](std::string_view request) { return log_.answer(request); });
  }
  Outcome run(std::vector<std::string> words) const {
    words.insert(words.begin(), {"--addr", server_.address()});
    return run_program(words);
  }

  FakeLog log_;
  FakeServer server_;
};

TEST_F(Reading, AGroupsCommitIsTriedAgainAlsoBehindTheLastRecord) {
  log_.add({"0"});
  server_.set_script([this, commits = 0](std::string_view request) mutable {
    const bool refuse = request.starts_with("COMMIT") && commits++ == 0;
    return refuse ? Action{Action::Kind::kAnswer, "ERR unavailable: not carried out, try again: no leader"}
                  : log_.answer(request);
  });
  const Outcome outcome = run({"consume", "logs", "--group", "g", "--follow", "--max", "1"});
  EXPECT_EQ(outcome.status, 0) << outcome.err;
  EXPECT_EQ(outcome.out, "0\n");
  EXPECT_EQ(std::ranges::count(server_.requests(), "COMMIT logs g 1"), 2);
}

TEST_F(Reading, AGroupSaysWhatItHasReadAsWell) {
  log_.add({"0", "1", "2"});
  const Outcome plain = run({"consume", "logs", "--group", "g", "--max", "1"});
  EXPECT_THAT(plain.err, HasSubstr("1 record, 1 B in "));
  const Outcome json = run({"consume", "logs", "--group", "g", "--max", "1", "--json"});
  EXPECT_EQ(nlohmann::json::parse(json.err).at("records"), 1) << json.err;
  EXPECT_EQ(run({"consume", "logs", "--group", "g", "--max", "1", "--quiet"}).err, "");
  EXPECT_EQ(run({"consume", "logs", "--group", "g", "--depth", "5"}).status, 2);
}

TEST_F(Reading, AServerThatGoesAwayBehindRecordsIsNotTakenForNothingDone) {
  log_.add({std::string(500'000, 'x'), "y"});
  for (std::vector<std::string> words : {std::vector<std::string>{"consume", "logs", "--group", "g", "--max", "1"},
                                         std::vector<std::string>{"tail", "logs", "--from", "0"}}) {
    auto server = std::make_unique<FakeServer>();
    server->set_script([this](std::string_view request) {
      // Serves one record at a time, so that the next request finds the server gone.
      const auto max = request.find(" max=");
      return log_.answer(max == request.npos ? request : std::string(request.substr(0, max)) + " max=1");
    });
    words.insert(words.begin(), {"--addr", server->address()});
    Program program(words);
    EXPECT_EQ(program.read(1), "x");
    server.reset();
    const Outcome outcome = program.finish();
    EXPECT_THAT(outcome.err, HasSubstr("cannot connect to"));
    EXPECT_EQ(outcome.status, 1);
  }
}

TEST_F(Reading, ANullValueIsToldFromAnEmptyOneWhenThatIsWanted) {
  log_.add({std::string(kNullRecord), "", "x"});
  EXPECT_EQ(run({"tail", "logs"}).out, "\n\nx\n");
  EXPECT_EQ(run({"tail", "logs", "-Z"}).out, "NULL\n\nx\n");
  EXPECT_EQ(run({"consume", "logs", "--group", "g", "--null"}).out, "NULL\n\nx\n");
  EXPECT_EQ(run({"consume", "logs", "--null"}).out, "NULL\n\nx\n");
  EXPECT_GT(std::ranges::count(server_.requests(), "HELLO nulls=1"), 0);
  EXPECT_THAT(run({"tail", "logs", "--json"}).out, HasSubstr(R"("value":null})"));
}

TEST_F(Reading, TailStopsWhereTheTopicEndedWhenItBegan) {
  log_.add({"0", "1", "2", "3", "4", "5"});
  server_.set_script([this](std::string_view request) {
    Action answer = log_.answer(request);
    if (request.starts_with("FETCH")) log_.add({"later"});  // somebody writes
    return answer;
  });
  const Outcome outcome = run({"tail", "logs", "-n", "3"});
  EXPECT_EQ(outcome.status, 0) << outcome.err;
  EXPECT_EQ(outcome.out, "3\n4\n5\n");
  EXPECT_EQ(run({"tail", "logs", "--from", "5"}).out.substr(0, 8), "5\nlater\n");
}

TEST_F(Reading, AServerThatIsAskedToWaitMayDoSoBeyondTheTimeout) {
  log_.add({"0"});
  server_.set_script([this](std::string_view request) {
    Action answer = log_.answer(request);
    if (request.ends_with("wait=1000")) answer.latency = std::chrono::milliseconds(200);
    return answer;
  });
  const Outcome tail = run({"--timeout", "0.05", "tail", "logs", "--from", "earliest", "--follow", "--max", "1"});
  EXPECT_EQ(tail.status, 0) << tail.err;
  EXPECT_EQ(tail.out, "0\n");
  const Outcome shell =
      run_program({"--addr", server_.address(), "--timeout", "0.05"}, "FETCH logs latest wait=1000\n");
  EXPECT_EQ(shell.status, 0) << shell.err;
}

TEST_F(Reading, AStopEndsAWaitAtTheServerAtOnce) {
  server_.set_script([this](std::string_view request) {
    return request.contains("wait=") ? Action{Action::Kind::kSilence} : log_.answer(request);
  });
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"tail", "logs", "--follow"}, {"consume", "logs", "--group", "g", "--follow"}}) {
    std::vector<std::string> all = {"--addr", server_.address(), "--timeout", "3600"};
    all.insert(all.end(), words.begin(), words.end());
    const std::size_t before = server_.requests().size();
    Program program(all);
    while (server_.requests().size() == before || !server_.requests().back().contains("wait=")) {
    }
    program.signal(SIGTERM);
    EXPECT_EQ(program.finish().status, 0);
  }
}

}  // namespace
}  // namespace walrus::testing
