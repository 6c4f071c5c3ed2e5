#include "tests/unit/cli/terminal.h"

#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <pty.h>
#include <signal.h>
#include <unistd.h>

#include "base/assert.h"

namespace walrus::testing {
namespace {

/// An array of pointers into `words`, as exec() takes it.
std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace

Terminal::Terminal(std::vector<std::string> command, std::vector<std::string> variables) {
  char directory[] = "/tmp/walrus-cli-terminal-XXXXXX";
  WALRUS_ASSERT(::mkdtemp(directory) != nullptr);
  home_ = directory;
  variables.push_back("HOME=" + home_.string());
  variables.emplace_back("TERM=xterm");
  const std::vector<char*> argv = pointers_to(command);
  const std::vector<char*> envp = pointers_to(variables);
  const winsize size{.ws_row = 30, .ws_col = 120, .ws_xpixel = 0, .ws_ypixel = 0};
  pid_ = ::forkpty(&master_, nullptr, nullptr, &size);
  WALRUS_ASSERT(pid_ >= 0);
  if (pid_ == 0) {
    ::execve(argv[0], argv.data(), envp.data());
    ::_exit(127);
  }
}

Terminal::~Terminal() {
  if (pid_ > 0) {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  ::close(master_);
  std::error_code ignored;
  std::filesystem::remove_all(home_, ignored);
}

void Terminal::type(std::string_view keys) {
  WALRUS_ASSERT(::write(master_, keys.data(), keys.size()) == static_cast<ssize_t>(keys.size()));
}

bool Terminal::shows(std::string_view text) {
  for (;;) {
    const auto at = screen_.find(text);
    if (at != std::string::npos) {
      screen_.erase(0, at + text.size());
      return true;
    }
    char buffer[4096];
    const ssize_t got = ::read(master_, buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return false;
    screen_.append(buffer, static_cast<std::size_t>(got));
  }
}

int Terminal::finish() {
  shows("a text that never comes");
  int status = 0;
  ::waitpid(pid_, &status, 0);
  pid_ = -1;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace walrus::testing
