// What `walrus-cli completion bash` and `zsh` print, in these shells.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tests/harness/temp_dir.h"
#include "tests/unit/cli/program.h"
#include "tests/unit/cli/terminal.h"
#include "tests/unit/client/fake_server.h"

namespace walrus::testing {
namespace {

/// What bash offers after "walrus-cli get <typed>" if the cluster has `topics`, one on each line.
std::string offered(const std::string& typed, const std::string& topics) {
  const test::TempDir directory;
  std::ofstream(directory / "topics") << "TOPIC\n" << topics;
  std::ofstream(directory / "script")
      << run_program({"completion", "bash"}).out << "walrus-cli() { cat '" << (directory / "topics").string()
      << "'; }\n"
      << "COMP_WORDS=(walrus-cli get \"$1\"); COMP_CWORD=2; _walrus_cli; printf '%s\\n' \"${COMPREPLY[@]}\"\n";
  std::FILE* shell = ::popen(("bash '" + (directory / "script").string() + "' '" + typed + "' 2>&1").c_str(), "r");
  std::string text(4096, '\0');
  text.resize(std::fread(text.data(), 1, text.size(), shell));
  ::pclose(shell);
  return text;
}

TEST(BashCompletion, OffersTopics) {
  EXPECT_EQ(offered("", "logs\nlost\nmail\n"), "logs\nlost\nmail\n");
  EXPECT_EQ(offered("lo", "logs\nlost\nmail\n"), "logs\nlost\n");
}

TEST(BashCompletion, RunsNothingThatStandsInANameThatSomebodyHasGivenATopic) {
  EXPECT_EQ(offered("", "$(echo${IFS}EXECUTED>&2)\n`echo>&2`\n"),
            "\\$\\(echo\\$\\{IFS\\}EXECUTED\\>\\&2\\)\n\\`echo\\>\\&2\\`\n");
}

using ::testing::Contains;
using Action = FakeServer::Action;

constexpr std::string_view kReady = "ready> ";

/// A shell with the completion loaded, and two clusters: one named on the command line, and one in WALRUS_ADDR.
class TabKey : public ::testing::Test {
 protected:
  TabKey() {
    std::filesystem::create_directory(configuration_ / "walrus");
    std::ofstream(configuration_ / "walrus/staging.toml") << "addr = \"" << server_.address() << "\"\n";
    server_.set_script([](std::string_view request) -> Action {
      if (request.starts_with("TOPICS")) {
        return {Action::Kind::kAnswer,
                R"(OK {"topics":[{"topic":"logs"},{"topic":"mail:inbox"}],"more":false,"total":2})"};
      }
      if (request == "CURSORS logs") return {Action::Kind::kAnswer, R"(OK [{"group":"billing"}])"};
      return {};
    });
  }

  std::vector<std::string> variables() const {
    const std::string programs = std::filesystem::path(WALRUS_PROGRAM).parent_path().string();
    return {"PATH=" + programs + ":/usr/bin:/bin", "WALRUS_ADDR=" + other_.address(), "LC_ALL=C.UTF-8",
            "PS1=" + std::string(kReady), "XDG_CONFIG_HOME=" + configuration_.path().string()};
  }

  /// Types `line` and a tab, and expects the completion to add `added`.
  void expect_added(Terminal& shell, const std::string& line, const std::string& added) {
    shell.type("walrus-cli " + line);
    ASSERT_TRUE(shell.shows(line)) << line;
    shell.type("\t");
    EXPECT_TRUE(shell.shows(added)) << line;
    shell.type("\x15");  // Ctrl-U clears the line
  }

  void expect_names_of_the_cluster_in_the_line(Terminal& shell) {
    expect_added(shell, "--addr " + server_.address() + " topic describe lo", "gs");
    expect_added(shell, "--timeout 5 --addr=" + server_.address() + " get lo", "gs");
    expect_added(shell, "topic describe --json --addr " + server_.address() + " mail:in", "box");
    expect_added(shell, "consume logs --addr " + server_.address() + " --max 5 --group bi", "lling");
    expect_added(shell, "--addr " + server_.address() + " group describe logs bi", "lling");
    expect_added(shell, "--addr " + server_.address() + " topic desc", "ribe");
    expect_added(shell, "--bootstrap-server " + server_.address() + " get lo", "gs");
    expect_added(shell, "--profile sta", "ging");
    expect_added(shell, "topic list --profile=sta", "ging");
    expect_added(shell, "--profile staging get lo", "gs");
    EXPECT_TRUE(other_.requests().empty());
    expect_added(shell, "consume logs --fol", "low");
    other_.set_script([](std::string_view request) {
      return Action{Action::Kind::kAnswer,
                    request == "TOPICS" ? R"(OK {"topics":[{"topic":"theirs"}]})" : "ERR unknown command"};
    });
    expect_added(shell, "get the", "irs");
    EXPECT_THAT(other_.requests(), Contains("TOPICS"));
  }

  const test::TempDir configuration_;
  FakeServer server_;
  FakeServer other_;
};

TEST_F(TabKey, InBashAsksTheClusterThatTheLineNames) {
  Terminal shell({"/bin/bash", "--norc", "--noprofile", "-i"}, variables());
  shell.type("source <(walrus-cli completion bash)\r");
  ASSERT_TRUE(shell.shows("bash)\r\n"));
  ASSERT_TRUE(shell.shows(kReady));
  expect_names_of_the_cluster_in_the_line(shell);
}

TEST_F(TabKey, InZshWorksTheFirstTime) {
  const std::string zsh = "/usr/bin/zsh";
  if (!std::filesystem::exists(zsh)) GTEST_SKIP() << "NOT TESTED: " << zsh << " is not there (apt-get install zsh)";
  const test::TempDir functions;
  std::ofstream(functions / "_walrus-cli") << run_program({"completion", "zsh"}).out;
  Terminal shell({zsh, "-f", "-i"}, variables());
  shell.type("fpath=(" + functions.path().string() + " $fpath); autoload -Uz compinit; compinit -u -D; echo do''ne\r");
  ASSERT_TRUE(shell.shows("done"));
  ASSERT_TRUE(shell.shows(kReady));
  expect_names_of_the_cluster_in_the_line(shell);
}

TEST_F(TabKey, InZshWorksWhenItIsSourced) {
  const std::string zsh = "/usr/bin/zsh";
  if (!std::filesystem::exists(zsh)) GTEST_SKIP() << "NOT TESTED: " << zsh << " is not there (apt-get install zsh)";
  Terminal shell({zsh, "-f", "-i"}, variables());
  shell.type("source <(walrus-cli completion zsh); echo do''ne\r");
  ASSERT_TRUE(shell.shows("done"));
  ASSERT_TRUE(shell.shows(kReady));
  expect_added(shell, "--addr " + server_.address() + " get lo", "gs");
  EXPECT_TRUE(other_.requests().empty());
}

}  // namespace
}  // namespace walrus::testing
