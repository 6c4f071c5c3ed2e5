#include "base/log.h"

#include <fmt/chrono.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <deque>
#include <fcntl.h>
#include <filesystem>
#include <mutex>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "base/log_control.h"

namespace walrus::log {
namespace {

/// Lines are appended with one write() each, so threads need no lock, and none is lost in a buffer at a crash.
struct File {
  std::string path;
  std::atomic<int> descriptor = -1;  // keeps its number when the file is reopened
};
File& log_file() {
  static auto* const file = new File;  // never destroyed: a store that is closed at exit() may still write to it
  return *file;
}
File& audit_file() {
  static auto* const file = new File;
  return *file;
}

constexpr std::size_t kRecentLines = 1'000;
constexpr std::size_t kMaxRecentLineBytes = 500;

std::atomic<Level> current_level{Level::kInfo};
std::atomic<bool> keeps_recent_lines = false;

struct Control {
  std::mutex mutex;
  Level configured = Level::kInfo;
  std::optional<Level> overridden;
  std::deque<std::string> recent;
};
Control& control() {
  static auto* const instance = new Control;  // never destroyed, as log_file()
  return *instance;
}

void keep_line(Level level, std::string_view message) {
  std::string line = fmt::format("{:%FT%TZ} {} {}",
                                 fmt::gmtime(std::chrono::system_clock::to_time_t(std::chrono::system_clock::now())),
                                 name_of(level), message.substr(0, kMaxRecentLineBytes));
  const std::scoped_lock lock(control().mutex);
  control().recent.push_back(std::move(line));
  if (control().recent.size() > kRecentLines) control().recent.pop_front();
}

/// Null: the lines go to the file or to stderr. Earlier redirections are kept, since other threads may be calling them.
struct Redirection {
  Sink sink;
  const Redirection* earlier = nullptr;
};
std::atomic<const Redirection*> redirection = nullptr;

Status open_again(File& file) {
  if (file.path.empty()) return {};
  std::error_code ignored;  // open() tells what is wrong
  std::filesystem::create_directories(std::filesystem::path(file.path).parent_path(), ignored);
  const int opened = ::open(file.path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  if (opened < 0) {
    return fail(ErrorCode::kIo, fmt::format("log file {}: {}", file.path, std::generic_category().message(errno)));
  }
  if (file.descriptor < 0) {
    file.descriptor = opened;
  } else {
    ::dup3(opened, file.descriptor, O_CLOEXEC);
    ::close(opened);
  }
  return {};
}

bool write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

std::string format_line(Level level, std::string_view message) {
  using std::chrono::system_clock;
  const system_clock::time_point now = system_clock::now();
  const std::tm local = fmt::localtime(system_clock::to_time_t(now));
  const long offset_minutes = std::abs(local.tm_gmtoff) / 60;
  return fmt::format("{:%FT%T}.{:03}{}{:02}:{:02} {} {}\n", local,
                     now.time_since_epoch() / std::chrono::milliseconds(1) % 1'000, local.tm_gmtoff < 0 ? '-' : '+',
                     offset_minutes / 60, offset_minutes % 60, level == Level::kWarn ? "warning" : name_of(level),
                     message);
}

/// To stderr if there is no file, or if it does not take the line.
void append(const File& file, Level level, std::string_view message) {
  const std::string line = format_line(level, message);
  if (file.descriptor < 0 || !write_all(file.descriptor, line)) write_all(STDERR_FILENO, line);
}

}  // namespace

Result<Level> parse_level(std::string_view text) {
  if (text == "trace") return Level::kTrace;
  if (text == "debug") return Level::kDebug;
  if (text == "info") return Level::kInfo;
  if (text == "warn" || text == "warning") return Level::kWarn;
  if (text == "error") return Level::kError;
  if (text == "off") return Level::kOff;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("log level '{}' is not one of trace, debug, info, warn, error, off", text));
}

Status configure(Level level, const std::string& file) {
  set_level(level);
  keeps_recent_lines = true;
  if (file.empty()) return {};
  log_file().path = file;
  return open_again(log_file());
}

Status configure_audit(const std::string& file) {
  audit_file().path = file;
  return open_again(audit_file());
}

void audit(std::string_view message) {
  if (audit_file().descriptor >= 0) {
    append(audit_file(), Level::kInfo, message);
  } else if (configured_level() <= Level::kInfo) {
    write(Level::kInfo, fmt::format("audit: {}", message));
  }
}

Status reopen() {
  const Status log = open_again(log_file());
  WALRUS_TRY(open_again(audit_file()));
  return log;
}

bool enabled(Level level) { return level >= current_level.load(std::memory_order_relaxed); }

void set_level(Level level) {
  const std::scoped_lock lock(control().mutex);
  control().configured = level;
  current_level = control().overridden.value_or(level);
}

void override_level(std::optional<Level> level) {
  const std::scoped_lock lock(control().mutex);
  control().overridden = level;
  current_level = level.value_or(control().configured);
}

Level configured_level() {
  const std::scoped_lock lock(control().mutex);
  return control().configured;
}

std::string_view name_of(Level level) {
  constexpr std::string_view kNames[] = {"trace", "debug", "info", "warn", "error", "off"};
  return kNames[std::to_underlying(level)];
}

std::vector<std::string> recent_lines() {
  const std::scoped_lock lock(control().mutex);
  return {control().recent.begin(), control().recent.end()};
}

void redirect(Sink sink) { redirection = new Redirection{std::move(sink), redirection}; }

void write(Level level, std::string_view message) {
  if (const Redirection* to = redirection; to != nullptr && to->sink) return to->sink(level, message);
  append(log_file(), level, message);
  if (level >= Level::kInfo && keeps_recent_lines) keep_line(level, message);
}

void write_formatted(Level level, fmt::string_view format, fmt::format_args args) {
  write(level, fmt::vformat(format, args));
}

}  // namespace walrus::log
