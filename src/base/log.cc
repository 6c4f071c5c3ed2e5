#include "base/log.h"

#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/dist_sink.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <memory>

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

std::atomic<Level> current_level{Level::kInfo};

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
  current_level = level;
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
  } else {
    info("audit: {}", message);
  }
}

Status reopen() {
  const Status log = open_again(log_file());
  WALRUS_TRY(open_again(audit_file()));
  return log;
}

bool enabled(Level level) { return level >= current_level.load(std::memory_order_relaxed); }

void set_level(Level level) { current_level = level; }

void redirect(Sink sink) { redirection = new Redirection{std::move(sink), redirection}; }

void write(Level level, std::string_view message) {
  if (const Redirection* to = redirection; to != nullptr && to->sink) return to->sink(level, message);
  logger()->log(to_spdlog(level), message);
}

void flush() { logger()->flush(); }

}  // namespace walrus::log
