// Records that the reader of a pipe has not taken are not lost: consume, consume --group and tail with readers of
// stdout that go away, or take nothing more.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <signal.h>

#include "tests/unit/cli/fake_log.h"
#include "tests/unit/cli/program.h"

namespace walrus::testing {
namespace {

using ::testing::HasSubstr;
using Action = FakeServer::Action;

constexpr int kReaderGone = 141;

class ClosedReader : public ::testing::Test {
 protected:
  ClosedReader() {
    server_.set_script([this](std::string_view request) { return log_.answer(request); });
  }
  std::vector<std::string> with_address(std::vector<std::string> words) const {
    words.insert(words.begin(), {"--addr", server_.address()});
    return words;
  }
  /// Adds 1,000,000 bytes of output: ten for each record with its newline.
  void add_many() { log_.add(std::vector<std::string>(100'000, "123456789")); }

  FakeLog log_;
  FakeServer server_;
};

TEST_F(ClosedReader, ConsumeGivesBackWhatTheReaderHasNotTaken) {
  add_many();
  Program program(with_address({"consume", "logs"}));
  EXPECT_EQ(program.read(25).size(), 25U);  // two records and a half
  program.close_stdout();
  const Outcome outcome = program.finish();
  EXPECT_EQ(outcome.status, kReaderGone);
  EXPECT_EQ(log_.place_of("_shared"), 2U);
  EXPECT_THAT(outcome.err, HasSubstr("2 records, 18 B in "));
  EXPECT_THAT(outcome.err, HasSubstr("again, from offset 2 on"));
}

TEST_F(ClosedReader, ConsumeThatWaitsNoticesAndTakesNothingMore) {
  log_.add({"a", "b"});
  Program program(with_address({"consume", "logs", "--follow"}));
  EXPECT_EQ(program.read(4), "a\nb\n");
  program.close_stdout();
  EXPECT_EQ(program.finish().status, kReaderGone);
  log_.add({"important"});
  EXPECT_EQ(log_.place_of("_shared"), 2U);
}

TEST_F(ClosedReader, ConsumeNamesWhatItCannotGiveBackSinceOthersHaveReadOn) {
  log_.add({std::string(500'000, 'x'), "b"});  // more than a pipe holds
  for (const bool json : {false, true}) {
    log_.move("_shared", 0);
    Program program(with_address({"consume", "logs", json ? "--json" : "--quiet"}));
    EXPECT_EQ(program.read(1), "x");
    log_.move("_shared", 2);  // another reader
    program.close_stdout();
    const Outcome outcome = program.finish();
    EXPECT_EQ(outcome.status, 1);
    EXPECT_EQ(log_.place_of("_shared"), 2U);
    EXPECT_THAT(outcome.err, HasSubstr(json ? R"("taken_not_written":1,"lost":[{"first":0,"records":1}])"
                                            : "record 0 was taken from the topic but could not be written"));
  }
}

TEST_F(ClosedReader, AGroupStandsBehindTheLastRecordThatWasTaken) {
  add_many();
  for (const bool follow : {false, true}) {
    std::vector<std::string> words = {"consume", "logs", "--group", "g", "--quiet"};
    if (follow) words.emplace_back("--follow");
    const std::uint64_t before = log_.place_of("g");
    Program program(with_address(words));
    EXPECT_EQ(program.read(30).size(), 30U);
    program.close_stdout();
    const Outcome outcome = program.finish();
    EXPECT_EQ(outcome.status, kReaderGone);
    EXPECT_EQ(outcome.err, "");
    EXPECT_EQ(log_.place_of("g"), before + 3);
  }
}

TEST_F(ClosedReader, TailEndsWithoutAWord) {
  add_many();
  for (const bool follow : {false, true}) {
    std::vector<std::string> words = {"tail", "logs", "-n", "100000"};
    if (follow) words.emplace_back("--follow");
    Program program(with_address(words));
    EXPECT_EQ(program.read(30).size(), 30U);
    program.close_stdout();
    const Outcome outcome = program.finish();
    EXPECT_EQ(outcome.status, kReaderGone);
    EXPECT_EQ(outcome.err, "");
  }
}

TEST_F(ClosedReader, AWaitAtTheServerEndsWhenTheReaderGoes) {
  log_.add({"a"});
  server_.set_script([this](std::string_view request) {
    return request.contains("wait=") && log_.place_of("g") > 0 ? Action{Action::Kind::kSilence} : log_.answer(request);
  });
  Program program(with_address({"--timeout", "3600", "consume", "logs", "--group", "g", "--follow"}));
  EXPECT_EQ(program.read(2), "a\n");
  program.close_stdout();
  EXPECT_EQ(program.finish().status, kReaderGone);
  EXPECT_EQ(log_.place_of("g"), 1U);
}

TEST_F(ClosedReader, AStopDoesNotWaitForAReaderThatTakesNothing) {
  const std::string record(1'999, 'x');
  log_.add(std::vector<std::string>(1'000, record));
  Program program(with_address({"consume", "logs"}));
  EXPECT_EQ(program.read(2'000), record + "\n");
  while (log_.place_of("_shared") < 2) {  // more than the reader takes
  }
  program.signal(SIGTERM);
  ASSERT_TRUE(program.wait_for_error("again, from offset"));
  const Outcome outcome = program.finish();
  EXPECT_EQ(outcome.status, 130);
  EXPECT_EQ(log_.place_of("_shared"), 1U);
}

TEST_F(ClosedReader, AGetIsNotAskedForWhenNobodyReads) {
  server_.add_topic("logs", {"a"});
  Program shell(with_address({}));
  shell.close_stdout();
  shell.write("GET logs\n");
  EXPECT_EQ(shell.finish().status, kReaderGone);
  const std::string get = std::string(WALRUS_PROGRAM) + " --addr " + server_.address() + " get logs";
  EXPECT_EQ(std::system(("bash -c 'exec > >(true); wait $!; " + get + "'").c_str()), kReaderGone << 8);
  EXPECT_TRUE(server_.requests().empty());
}

}  // namespace
}  // namespace walrus::testing
