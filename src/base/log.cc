#include "base/log.h"

#include <fmt/chrono.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/dist_sink.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <chrono>
#include <deque>
#include <memory>
#include <mutex>
#include <utility>

#include "base/log_control.h"

namespace walrus::log {
namespace {

constexpr const char* kPattern = "%Y-%m-%dT%H:%M:%S.%e%z %^%l%$ %v";

/// The file, which may be reopened while others write to it.
struct File {
  std::string path;
  std::shared_ptr<spdlog::sinks::dist_sink_mt> sink = std::make_shared<spdlog::sinks::dist_sink_mt>();
};
File& log_file() {
  static File file;
  return file;
}
File& audit_file() {
  static File file;
  return file;
}

std::shared_ptr<spdlog::logger> make_logger(spdlog::sink_ptr sink) {
  auto logger = std::make_shared<spdlog::logger>("walrus", std::move(sink));
  logger->set_pattern(kPattern);
  logger->set_level(spdlog::level::trace);
  logger->flush_on(spdlog::level::info);
  return logger;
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
  static auto* const instance = new Control;  // never destroyed, as logger()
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

std::shared_ptr<spdlog::logger>& logger() {
  // Never destroyed: a store that is closed at exit() may still write to it.
  static auto* const instance = new auto(make_logger(std::make_shared<spdlog::sinks::stderr_color_sink_mt>()));
  return *instance;
}

/// Null: the lines go to logger(). Earlier redirections are kept, since other threads may be calling them.
struct Redirection {
  Sink sink;
  const Redirection* earlier = nullptr;
};
std::atomic<const Redirection*> redirection = nullptr;

/// Null while audit lines go to the main log.
std::shared_ptr<spdlog::logger>& audit_logger() {
  static std::shared_ptr<spdlog::logger> instance;
  return instance;
}

Status open_again(File& file) {
  if (file.path.empty()) return {};
  try {
    auto fresh = std::make_shared<spdlog::sinks::basic_file_sink_mt>(file.path);
    fresh->set_pattern(kPattern);
    file.sink->set_sinks({std::move(fresh)});
  } catch (const spdlog::spdlog_ex& error) {
    return fail(ErrorCode::kIo, fmt::format("log file {}: {}", file.path, error.what()));
  }
  return {};
}

spdlog::level::level_enum to_spdlog(Level level) {
  switch (level) {
    case Level::kTrace:
      return spdlog::level::trace;
    case Level::kDebug:
      return spdlog::level::debug;
    case Level::kInfo:
      return spdlog::level::info;
    case Level::kWarn:
      return spdlog::level::warn;
    case Level::kError:
      return spdlog::level::err;
    case Level::kOff:
      break;
  }
  return spdlog::level::off;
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
  WALRUS_TRY(open_again(log_file()));
  logger() = make_logger(log_file().sink);
  return {};
}

Status configure_audit(const std::string& file) {
  audit_file().path = file;
  WALRUS_TRY(open_again(audit_file()));
  audit_logger() = make_logger(audit_file().sink);
  return {};
}

void audit(std::string_view message) {
  if (audit_logger()) {
    audit_logger()->log(spdlog::level::info, message);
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
  logger()->log(to_spdlog(level), message);
  if (level >= Level::kInfo && keeps_recent_lines) keep_line(level, message);
}

void flush() { logger()->flush(); }

}  // namespace walrus::log
