#include "cli/password.h"

#include <fmt/core.h>

#include <cerrno>
#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "base/text_file.h"
#include "cli/console.h"
#include "client/answer.h"

namespace walrus::cli {
namespace {

client::Result<std::string> first_line(const std::string& text, const std::string& where) {
  std::string line = text.substr(0, text.find_first_of("\r\n"));
  if (line.empty()) return client::invalid_request(where + " has no password in its first line");
  if (line.size() > limits::kMaxPasswordBytes) return client::invalid_request("the password is too long");
  return line;
}

/// Reads a line without echo, then restores the terminal's settings.
std::string read_hidden(int terminal) {
  termios shown{};
  ::tcgetattr(terminal, &shown);
  termios hidden = shown;
  hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  ::tcsetattr(terminal, TCSAFLUSH, &hidden);
  std::string line;
  char c = 0;
  while (::read(terminal, &c, 1) == 1 && c != '\n') line += c;
  ::tcsetattr(terminal, TCSAFLUSH, &shown);
  return line;
}

}  // namespace

client::Result<std::string> password_in(const std::string& path) {
  const auto text = read_text_file(path, 64 << 10);
  if (!text) return client::invalid_request(text.error().detail);
  return first_line(*text, path);
}

client::Result<std::string> ask_password(const std::string& label) {
  const int terminal = ::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
  if (terminal < 0) {
    return client::invalid_request(label + ": there is no terminal to ask at; say --password-file, or WALRUS_PASSWORD");
  }
  const std::string prompt = label + ": ";
  (void)!::write(terminal, prompt.data(), prompt.size());
  const std::string line = read_hidden(terminal);
  (void)!::write(terminal, "\n", 1);
  ::close(terminal);
  return first_line(line, "the answer");
}

client::Result<std::string> new_password(const std::string& user) {
  if (::isatty(STDIN_FILENO) == 0) {
    std::string text;
    char buffer[4096];
    while (text.size() <= 2 * limits::kMaxPasswordBytes) {
      const ssize_t got = ::read(STDIN_FILENO, buffer, sizeof buffer);
      if (got < 0 && should_retry_stdin()) continue;
      if (got <= 0) break;
      text.append(buffer, static_cast<std::size_t>(got));
    }
    const auto decoded = to_utf8(text);
    if (!decoded) return client::invalid_request("stdin: " + decoded.error().detail);
    return first_line(*decoded, "stdin");
  }
  const auto once = ask_password("New password of " + user);
  if (!once) return once;
  const auto again = ask_password("Again");
  if (!again) return again;
  if (*once != *again) return client::invalid_request("the two passwords differ: nothing was changed");
  return once;
}

}  // namespace walrus::cli
