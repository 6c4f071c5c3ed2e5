#include "base/crash_report.h"

#include <gtest/gtest.h>

#include <csignal>
#include <limits>
#include <thread>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"

namespace walrus {
namespace {

/// As a program without sanitizers begins.
void begin_reporting() {
  std::signal(SIGSEGV, SIG_DFL);
  report_crashes();
}

[[gnu::noinline]] void break_a_promise() {
  begin_reporting();
  log::set_level(log::Level::kOff);
  WALRUS_ASSERT(::getpid() == 0);
}

[[gnu::noinline]] int recurse_too_deeply(int depth) {
  const volatile int kept = depth;
  return depth == std::numeric_limits<int>::max() ? 0 : recurse_too_deeply(depth + 1) + kept;
}

TEST(CrashReportDeathTest, AFailedAssertionLogsItsStackEvenWithTheLogOff) {
  EXPECT_EXIT(break_a_promise(), testing::KilledBySignal(SIGABRT),
              "assertion failed.*crashed with SIGABRT.*#[0-9]+ base_test\\+0x[0-9a-f]+ [^#]*break_a_promise");
}

TEST(CrashReportDeathTest, AStackOverflowInAThreadIsReported) {
  const auto overflow = [] {
    begin_reporting();
    const std::jthread thread([] {
      report_stack_overflows();
      recurse_too_deeply(0);
    });
  };
  EXPECT_EXIT(overflow(), testing::KilledBySignal(SIGSEGV), "crashed with SIGSEGV.*recurse_too_deeply");
}

TEST(CrashReportDeathTest, AReportThatHangsDoesNotKeepTheProcessAlive) {
  const auto hang = [] {
    begin_reporting();
    log::redirect([](log::Level, std::string_view) {
      while (true) ::pause();
    });
    std::raise(SIGSEGV);
  };
  EXPECT_EXIT(hang(), testing::KilledBySignal(SIGSEGV), "");
}

}  // namespace
}  // namespace walrus
