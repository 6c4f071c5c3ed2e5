#include "base/crash_report.h"

#include <fmt/core.h>

#include <atomic>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <dlfcn.h>
#include <memory>
#include <ranges>
#include <stacktrace>
#include <string>
#include <unistd.h>

#include "base/log.h"
#include "base/version.h"

namespace walrus {
namespace {

constexpr int kCrashSignals[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
constexpr std::size_t kMaxFrames = 64;
constexpr std::size_t kMaxNameBytes = 300;
constexpr std::size_t kSignalStackBytes = 256 * 1'024;
constexpr unsigned kReportSeconds = 5;

std::atomic<int> first_signal = 0;

/// "walrusd+0x1a2b name at file:line", as far as that is known. addr2line takes the first word's two parts.
std::string describe(const std::stacktrace_entry& frame) {
  Dl_info object{};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): it is an address
  const bool is_loaded = ::dladdr(reinterpret_cast<void*>(frame.native_handle()), &object) != 0;
  std::string text = fmt::format("{}+{:#x} {}", is_loaded ? ::basename(object.dli_fname) : "",
                                 frame.native_handle() - reinterpret_cast<std::uintptr_t>(object.dli_fbase),
                                 frame.description().substr(0, kMaxNameBytes));
  if (frame.source_line() != 0) text += fmt::format(" at {}:{}", frame.source_file(), frame.source_line());
  return text;
}

void unblock(int signal) {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, signal);
  ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

[[noreturn]] void end_by_first_signal(int = 0) {
  std::signal(first_signal, SIG_DFL);
  unblock(first_signal);
  std::raise(first_signal);
  ::_exit(128 + first_signal);  // the first process of a container outlives signals that it sends to itself
}

/// The report allocates memory, so it hangs if the crash happened inside the allocator. An alarm ends it then.
void report(int signal) {
  if (int none = 0; !first_signal.compare_exchange_strong(none, signal)) {
    while (true) ::pause();  // until the first report ends the process
  }
  std::signal(SIGALRM, end_by_first_signal);
  unblock(SIGALRM);
  ::alarm(kReportSeconds);
  log::write(log::Level::kError, fmt::format("crashed with SIG{} in version {}; the stack of this thread follows",
                                             ::sigabbrev_np(signal), software_version()));
  const auto stack = std::stacktrace::current(1, kMaxFrames);
  for (const auto [number, frame] : std::views::enumerate(stack)) {
    log::write(log::Level::kError, fmt::format("  #{} {}", number, describe(frame)));
  }
  end_by_first_signal();
}

/// Its pages are touched only by a report.
class SignalStack {
 public:
  SignalStack() {
    const stack_t stack{.ss_sp = memory_.get(), .ss_flags = 0, .ss_size = kSignalStackBytes};
    ::sigaltstack(&stack, &before_);
  }
  SignalStack(const SignalStack&) = delete;
  ~SignalStack() { ::sigaltstack(&before_, nullptr); }

 private:
  std::unique_ptr<char[]> memory_ = std::make_unique_for_overwrite<char[]>(kSignalStackBytes);
  stack_t before_{};
};

}  // namespace

void report_crashes() {
  report_stack_overflows();
  for (const int signal : kCrashSignals) {
    struct sigaction action{};
    ::sigaction(signal, nullptr, &action);
    if (action.sa_handler != SIG_DFL) continue;
    action.sa_handler = report;
    action.sa_flags = SA_ONSTACK;
    ::sigaction(signal, &action, nullptr);
  }
}

void report_stack_overflows() { thread_local const SignalStack stack; }

}  // namespace walrus
