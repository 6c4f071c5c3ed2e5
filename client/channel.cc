#include "channel.h"

#include <sys/eventfd.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <unistd.h>
#include <utility>

#include "answer.h"
#include "base/assert.h"

namespace walrus::client {
namespace {

using namespace std::chrono_literals;

constexpr unsigned kMaxRefusals = 2;                      // in a row, before another node is asked
constexpr std::chrono::milliseconds kMaxServerWait = 5s;  // a server that finds no leader replies within this time
constexpr auto kPauseWithoutDescriptors = 5ms;

void clear(int descriptor) {
  std::uint64_t ignored = 0;
  while (::read(descriptor, &ignored, sizeof(ignored)) < 0 && errno == EINTR) {
  }
}

}  // namespace

std::chrono::milliseconds reply_timeout_within(std::chrono::milliseconds total) {
  return std::min(total, std::max(total / 2, kMaxServerWait));
}

thread_local const Channel* Channel::running = nullptr;

bool Channel::on_thread_of(const void* owner) { return running != nullptr && running->owner_ == owner; }

Channel::Channel(Options options, const void* owner)
    : owner_(owner), may_leave_(options.endpoints.size() > 1), connection_(std::move(options)) {
  thread_ = std::thread([this] { run(); });
}

Channel::~Channel() {
  stop();
  join();
  do {
    fail_all();
  } while (!posted_.empty());
  if (woken_ >= 0) ::close(woken_);
  if (timer_ >= 0) ::close(timer_);
}

void Channel::stop() {
  {
    const std::scoped_lock lock(mutex_);
    stop_ = true;
  }
  wake();
}

void Channel::join() {
  WALRUS_ASSERT(!on_thread(), "a client or producer must not be destroyed by its own callback or coroutine");
  if (thread_.joinable()) thread_.join();
}

void Channel::wake() const {
  const std::uint64_t one = 1;
  while (woken_ >= 0 && ::write(woken_, &one, sizeof(one)) < 0 && errno == EINTR) {
  }
}

void Channel::submit(Call call) {
  if (on_thread()) return enqueue(std::move(call));
  post([this, call = std::move(call)]() mutable { enqueue(std::move(call)); });
}

void Channel::enqueue(Call call) {
  expiry_ = std::min(expiry_, call.deadline);
  waiting_.push_back(std::move(call));
}

void Channel::post(std::move_only_function<void()> work) {
  bool first = false;
  {
    const std::scoped_lock lock(mutex_);
    first = posted_.empty();
    posted_.push_back(std::move(work));
  }
  if (first) wake();
}

void Channel::post_at(Call::Clock::time_point when, std::move_only_function<void()> work) {
  if (!on_thread()) {
    post([this, when, work = std::move(work)]() mutable { post_at(when, std::move(work)); });
    return;
  }
  later_.push_back({when, ++later_count_, std::move(work)});
  std::ranges::push_heap(later_, std::greater<>{});
}

void Channel::post_after_calls(std::move_only_function<void()> work) {
  post([this, work = std::move(work)]() mutable {
    std::deque<Call>& calls = waiting_.empty() ? in_flight_ : waiting_;
    if (calls.empty() || calls.back().timed_out) return work();
    Call& last = calls.back();
    if (!last.afterwards) {
      last.afterwards = std::make_shared<std::vector<std::move_only_function<void()>>>();
      last.done = [done = std::move(last.done), afterwards = last.afterwards](const Result<Reply>& reply) mutable {
        done(reply);
        for (auto& next : *afterwards) next();
      };
    }
    last.afterwards->push_back(std::move(work));
  });
}

void Channel::run() {
  running = this;
  while (take_posted()) {
    const bool can_wait = open_descriptors();  // before the socket, and before the look at posted_
    run_due();
    expire();
    send_waiting();
    receive_replies();
    {
      const std::scoped_lock lock(mutex_);
      if (stop_ || !posted_.empty()) continue;
    }
    if (!waiting_.empty() && can_send() && (!leaving() || in_flight_.empty())) continue;
    if (!can_wait) {
      std::this_thread::sleep_for(kPauseWithoutDescriptors);
      continue;
    }
    arm();
    connection_.wait_ready(std::array{woken_.load(), timer_});
    clear(woken_);
    clear(timer_);
  }
  fail_all();
}

bool Channel::take_posted() {
  std::vector<std::move_only_function<void()>> posted;
  {
    const std::scoped_lock lock(mutex_);
    if (stop_) return false;
    posted.swap(posted_);
  }
  for (auto& work : posted) work();
  return true;
}

void Channel::run_due() {
  const auto now = Call::Clock::now();
  while (!later_.empty() && later_.front().when <= now) {
    std::ranges::pop_heap(later_, std::greater<>{});
    auto work = std::move(later_.back().work);
    later_.pop_back();
    work();
  }
}

void Channel::expire() {
  const auto now = Call::Clock::now();
  if (now < expiry_) return;
  expiry_ = Call::Clock::time_point::max();
  std::vector<std::pair<Call, Error>> late;
  std::deque<Call> in_time;
  for (Call& call : waiting_) {
    if (call.deadline <= now) {
      late.emplace_back(std::move(call),
                        Error{.kind = ErrorKind::kNotSent, .text = "no server could be asked in time"});
    } else {
      expiry_ = std::min(expiry_, call.deadline);
      in_time.push_back(std::move(call));
    }
  }
  waiting_ = std::move(in_time);
  for (Call& call : in_flight_) {
    if (call.timed_out) continue;
    if (call.deadline <= now) {
      late.emplace_back(std::move(call), Error{.kind = ErrorKind::kOutcomeUnknown, .text = "no answer in time"});
      call = Call();
      call.timed_out = true;
    } else {
      expiry_ = std::min(expiry_, call.deadline);
    }
  }
  for (auto& [call, error] : late) give_up(std::move(call), std::move(error));
}

/// Sets the timer to the earliest entry of later_ or the next deadline of a call, whichever comes first.
bool Channel::open_descriptors() {
  if (woken_ < 0) woken_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (timer_ < 0) timer_ = ::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
  return woken_ >= 0 && timer_ >= 0;
}

void Channel::arm() {
  itimerspec when{};
  const auto due = later_.empty() ? expiry_ : std::min(expiry_, later_.front().when);
  if (due != Call::Clock::time_point::max()) {
    const auto left = std::max<std::chrono::nanoseconds>(due - Call::Clock::now(), 1ns);
    when.it_value.tv_sec = static_cast<time_t>(left / 1s);
    when.it_value.tv_nsec = static_cast<long>((left % 1s).count());
  }
  ::timerfd_settime(timer_, 0, &when, nullptr);
}

bool Channel::can_send() const {
  return in_flight_.size() < kMaxInFlight && connection_.unsent_bytes() < kMaxUnsentBytes;
}

/// True when no more requests go to this node. The requests in flight are answered before the next node is tried.
bool Channel::leaving() const { return may_leave_ && refusals_ >= kMaxRefusals; }

void Channel::send_waiting() {
  if (leaving() && in_flight_.empty()) {
    connection_.leave();
    refusals_ = 0;
  }
  while (!leaving() && !waiting_.empty() && can_send()) {
    Call call = std::move(waiting_.front());
    waiting_.pop_front();
    if (auto queued = connection_.enqueue(call.request, call.wait); !queued) {
      call.done(std::unexpected(std::move(queued.error())));
    } else {
      in_flight_.push_back(std::move(call));
    }
  }
}

void Channel::receive_replies() {
  while (!in_flight_.empty()) {
    const auto reply = connection_.take_reply();
    if (!reply) {
      on_break(reply.error());
    } else if (*reply) {
      on_reply(**reply);
    } else {
      return;
    }
  }
}

void Channel::on_reply(const Reply& reply) {
  Call call = std::move(in_flight_.front());
  in_flight_.pop_front();
  if (call.timed_out) return;
  if (reply.kind != Reply::Kind::kError) {
    refusals_ = 0;
    call.done(reply);
    return;
  }
  const Error error = server_error(reply);
  const bool not_executed = error.kind == ErrorKind::kServer && is_transient(reply.payload);
  refusals_ = not_executed ? refusals_ + 1 : 0;
  if (not_executed || (error.kind == ErrorKind::kOutcomeUnknown && call.repeatable)) {
    retry(std::move(call), error);
  } else {
    call.done(std::unexpected(error));
  }
}

/// The connection is broken: the first requests in flight may have been executed, the others were not.
void Channel::on_break(const Error& error) {
  std::deque<Call> broken;
  broken.swap(in_flight_);
  std::size_t unknown = error.unanswered.unknown;
  for (Call& call : broken) {
    Error own = error;
    if (unknown > 0) {
      --unknown;
      own.kind = error.kind == ErrorKind::kProtocol ? ErrorKind::kProtocol : ErrorKind::kOutcomeUnknown;
    } else if (error.kind != ErrorKind::kCannotConnect) {
      own.kind = ErrorKind::kNotSent;
    }
    if (call.timed_out) continue;
    if (error.kind == ErrorKind::kDenied || error.kind == ErrorKind::kInvalidRequest) {
      call.done(std::unexpected(error));
      continue;
    }
    if (own.kind == ErrorKind::kProtocol || (own.kind == ErrorKind::kOutcomeUnknown && !call.repeatable)) {
      call.done(std::unexpected(own));
    } else {
      retry(std::move(call), own);
    }
  }
}

/// Sends the call again after a pause, or fails it with `error` when that would be past its deadline.
void Channel::retry(Call call, const Error& error) {
  const auto now = Call::Clock::now();
  const auto pause = call.pause.next();
  call.maybe_executed |= error.kind == ErrorKind::kOutcomeUnknown;
  if (!call.retry || now + pause > call.deadline) return give_up(std::move(call), error);
  post_at(now + pause, [this, call = std::move(call)]() mutable { enqueue(std::move(call)); });
}

/// `error` is about the last attempt. The outcome is unknown as well when an earlier attempt may have been executed.
void Channel::give_up(Call call, Error error) {
  if (call.maybe_executed) error.kind = ErrorKind::kOutcomeUnknown;
  call.done(std::unexpected(std::move(error)));
}

void Channel::fail_all() {
  // Run the delayed work first, since it submits the calls that wait for their next attempt.
  for (Later& later : std::exchange(later_, {})) later.work();
  std::vector<std::move_only_function<void()>> posted;
  {
    const std::scoped_lock lock(mutex_);
    posted.swap(posted_);
  }
  for (auto& work : posted) work();
  const std::string text = "the client was closed";
  for (Call& call : std::exchange(in_flight_, {})) {
    if (!call.timed_out) call.done(std::unexpected(Error{.kind = ErrorKind::kOutcomeUnknown, .text = text}));
  }
  while (!waiting_.empty()) {
    Call call = std::move(waiting_.front());
    waiting_.pop_front();
    give_up(std::move(call), {.kind = ErrorKind::kNotSent, .text = text});
  }
}

}  // namespace walrus::client
