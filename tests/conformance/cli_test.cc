// walrus-cli against a real node: one-off commands, the documented drain loop, the REPL on a pipe, produce and consume.
#include <fmt/chrono.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "tests/harness/single_node.h"

namespace walrus::test {
namespace {

using ::testing::HasSubstr;

class Cli : public SingleNode {
 protected:
  Finished cli(std::vector<std::string> arguments, const std::string& input = {}) const {
    const std::string address = "127.0.0.1:" + std::to_string(node_.client_port());
    std::vector<std::string> command = {walrus_cli_path(), "--addr", address};
    command.insert(command.end(), arguments.begin(), arguments.end());
    return run(command, input);
  }
  /// Succeeds, prints exactly this, and nothing on stderr.
  void expect_output(const std::vector<std::string>& arguments, const std::string& output) const {
    const Finished finished = cli(arguments);
    EXPECT_EQ(finished.ended.code, 0);
    EXPECT_EQ(finished.output, output);
    EXPECT_EQ(finished.errors, "");
  }
  /// Fails, prints nothing on stdout, and the words on stderr.
  void expect_error(const std::vector<std::string>& arguments, const std::string& words) const {
    const Finished finished = cli(arguments);
    EXPECT_NE(finished.ended.code, 0);
    EXPECT_EQ(finished.ended.signal, 0);
    EXPECT_EQ(finished.output, "");
    EXPECT_THAT(finished.errors, HasSubstr(words));
  }
};

TEST_F(Cli, OneOffCommandsPrintTheAnswerAlone) {
  expect_output({"register", "logs"}, "OK\n");
  expect_output({"put", "logs", "first message"}, "OK\n");
  expect_output({"put", "logs", " blanks kept "}, "OK\n");
  expect_output({"put", "logs", "\"quotes kept\""}, "OK\n");
  expect_output({"get", "logs"}, "first message\n");
  expect_output({"get", "logs"}, " blanks kept \n");
  expect_output({"get", "logs"}, "\"quotes kept\"\n");
  expect_output({"get", "logs"}, "EMPTY\n");
  EXPECT_THAT(cli({"state", "logs"}).output, HasSubstr("\"total_entries\":3"));
  EXPECT_THAT(cli({"metrics"}).output, HasSubstr("\"node_id\":1"));
}

TEST_F(Cli, WritesThatTellAnOffsetPrintIt) {
  expect_output({"register", "logs"}, "OK\n");
  expect_output({"append", "logs", "first message"}, "0\n");
  expect_output({"expect", "logs", "1", "second", "message"}, "1\n");
  expect_error({"expect", "logs", "1", "late"}, "unexpected end of the topic: the topic ends at 2");
  expect_output({"fence", "logs", "7"}, "2\n");
  expect_error({"fence", "logs", "6"}, "fenced");
  expect_error({"append", "two words", "x"}, "invalid topic name");
  expect_output({"get", "logs"}, "first message\n");
  expect_output({"get", "logs"}, "second message\n");
}

TEST_F(Cli, ErrorsGoToStderrWithANonZeroExit) {
  expect_error({"get", "nothing"}, "topic not found");
  expect_error({"put", "nothing", "x"}, "topic not found");
  expect_error({"state", "nothing"}, "topic not found");
  expect_error({"register", "two words"}, "invalid topic name");
  expect_error({"no-such-command"}, "no-such-command");
  expect_error({"get"}, "topic");
}

TEST_F(Cli, ANodeThatIsNotThereIsAClearError) {
  const std::string address = "127.0.0.1:" + std::to_string(free_port());
  const Finished finished = run({walrus_cli_path(), "--addr", address, "get", "logs"});
  EXPECT_NE(finished.ended.code, 0);
  EXPECT_EQ(finished.output, "");
  EXPECT_THAT(finished.errors, HasSubstr(address));
}

TEST_F(Cli, TheDocumentedDrainLoopEnds) {
  ASSERT_EQ(node_.request("REGISTER logs"), "OK");
  for (const char* payload : {"one", "two words", "three"}) {
    ASSERT_EQ(node_.request("PUT logs " + std::string(payload)), "OK");
  }
  const std::string script = R"(
while true; do
    result=$("$1" --addr "$2" get logs 2>/dev/null)
    if [[ "$result" == "EMPTY" ]]; then
        echo "No more data"
        break
    fi
    echo "$result"
done)";
  const Finished finished =
      run({"/bin/bash", "-c", script, "drain", walrus_cli_path(), "127.0.0.1:" + std::to_string(node_.client_port())});
  EXPECT_EQ(finished.ended.code, 0);
  EXPECT_EQ(finished.output, "one\ntwo words\nthree\nNo more data\n");
}

TEST_F(Cli, TheReplTakesOnePairOfQuotesOffAPayload) {
  const Finished finished = cli({},
                                "REGISTER logs\nPUT logs \"first message\"\nPUT logs plain words\n"
                                "GET logs\nGET logs\nGET logs\nexit\nGET never\n");
  EXPECT_EQ(finished.ended.code, 0);
  EXPECT_THAT(finished.output, HasSubstr("OK first message\n"));
  EXPECT_THAT(finished.output, HasSubstr("OK plain words\n"));
  EXPECT_THAT(finished.output, HasSubstr("EMPTY\n"));
  EXPECT_THAT(finished.output, ::testing::Not(HasSubstr("topic not found")));  // nothing runs after exit
}

TEST_F(Cli, ProduceAndConsumeGiveTheSameBytesBack) {
  std::string lines;
  for (int i = 0; i < 5'000; ++i) lines += "line " + std::to_string(i) + " with blanks  and ütf-8\t.\n";
  const Finished produced = cli({"produce", "logs"}, lines);
  EXPECT_EQ(produced.ended.code, 0) << produced.errors;
  EXPECT_THAT(produced.output + produced.errors, HasSubstr("5,000 records"));
  const Finished consumed = cli({"consume", "logs", "--max", "5000"});
  EXPECT_EQ(consumed.ended.code, 0) << consumed.errors;
  EXPECT_EQ(consumed.output, lines);
}

TEST_F(Cli, TheLongestRecordIsTheSameForEveryCommand) {
  ASSERT_EQ(node_.request("REGISTER t"), "OK");
  const std::string longest(65'530, 'x');
  std::string with_key = longest;
  with_key[10] = ':';
  for (const std::vector<std::string>& words : {std::vector<std::string>{"put", "t", "-"},
                                                {"append", "t", "-"},
                                                {"expect", "t", "2", "-"},
                                                {"produce", "t", "--quiet"},
                                                {"produce", "t", "--quiet", "--key-separator=:"}}) {
    const Finished refused = cli(words, longest + "x");
    EXPECT_EQ(refused.ended.code, 2) << words[0];
    EXPECT_THAT(refused.errors, HasSubstr("is longer than the 65,530 bytes that fit a request")) << words[0];
    const Finished taken = cli(words, words.size() == 4 ? with_key : longest);
    EXPECT_EQ(taken.ended.code, 0) << words[0] << ": " << taken.errors;
  }
  expect_output({"append", "t", "x"}, "5\n");
}

TEST_F(Cli, ATimeIsUnderstoodInEveryForm) {
  ASSERT_EQ(node_.request("REGISTER t"), "OK");
  ASSERT_EQ(node_.request("PUT t a"), "OK");
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  const auto later = now + std::chrono::hours(1);
  const std::string seconds = std::to_string(later.time_since_epoch().count());
  EXPECT_EQ(cli({"group", "seek", "t", "g", "latest"}).errors, "no group g read t, so it was created\n");
  for (const std::string& place :
       {"@" + seconds, "@" + seconds + "000", fmt::format("@{:%FT%TZ}", later), fmt::format("{:%FT%T}+00:00", later)}) {
    expect_output({"group", "seek", "t", "g", "earliest"}, "0\n");
    expect_output({"group", "seek", "t", "g", place}, "1\n");
    EXPECT_EQ(cli({}, "SEEK t g 0\nSEEK t g " + place + "\n").output, "OK 0\nOK 1\n");
    expect_output({"tail", "t", "--from", place}, "");
    expect_error({"topic", "trim", "t", place}, "lies in the future");
  }
  const Finished trimmed = cli({"topic", "trim", "t", fmt::format("@{:%FT%TZ}", now)});
  EXPECT_EQ(trimmed.ended.code, 0);
  EXPECT_EQ(trimmed.output, "0\n");  // the open segment stays
  EXPECT_EQ(trimmed.errors, "nothing was changed: no whole segment lies before that position\n");
  expect_error({"group", "seek", "t", "g", "@20/12/2026"}, "is no position in a topic");
}

TEST_F(Cli, WhatTheReaderOfAPipeLeavesIsThereForTheNextOne) {
  std::string lines;
  for (int i = 0; i < 20'000; ++i) lines += std::to_string(i) + "\n";
  ASSERT_EQ(cli({"produce", "logs"}, lines).ended.code, 0);
  const std::string script = R"(
"$1" --addr "$2" consume logs --quiet $3 | { read -r a; read -r b; echo "$a $b"; }
echo "status ${PIPESTATUS[0]}"
"$1" --addr "$2" get logs)";
  const std::string address = "127.0.0.1:" + std::to_string(node_.client_port());
  const auto read_two = [&](const std::string& option) {
    const Finished finished = run({"/bin/bash", "-c", script, "pipe", walrus_cli_path(), address, option});
    EXPECT_EQ(finished.errors, "");
    return finished.output;
  };
  EXPECT_EQ(read_two(""), "0 1\nstatus 141\n2\n");
  EXPECT_EQ(read_two("--follow"), "3 4\nstatus 141\n5\n");
  EXPECT_EQ(read_two("--group=g"), "0 1\nstatus 141\n6\n");
  EXPECT_EQ(read_two("--group=g"), "2 3\nstatus 141\n7\n");
}

}  // namespace
}  // namespace walrus::test
