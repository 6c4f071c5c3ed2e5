// A flow is a sequence of asynchronous steps, written as a coroutine that reads from top to bottom:
//
//   io::Flow<> Leader::roll() {
//     const Status synced = co_await io::completion<Status>([&](auto done) { segment_.sync(std::move(done)); });
//     if (!synced) co_return;
//     co_await io::delay(loop_, kPause);
//     …
//   }
//
//   io::RunningFlow roll_;  // a member of Leader
//   roll_.start(roll());
//
// A flow resumes inside the callback that ends its step, so the order of events is the one that callbacks give, in the
// simulator, too. It ends with its RunningFlow: no later step runs, and a callback that still comes is ignored. So a
// flow may use `this` as long as the RunningFlow is a member. Should a step destroy the owner, the flow must not touch
// it before its next co_await or co_return, where it ends.
//
// A flow begins later than its call, so it takes by value every argument that may end before it does. After each
// co_await the view of the metadata, the ACLs and a partition's leader may have changed.
//
// Each flow allocates a frame, and each step a little: right for what happens once a request, not once a record
// (docs/internals/adr/0014). flow_set.h runs many flows at a time. A flow throws nothing. Loop thread only.
#pragma once

#include <concepts>
#include <coroutine>
#include <cstddef>
#include <exception>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/assert.h"
#include "base/result.h"
#include "io/loop.h"

namespace walrus::io {

template <class T = void>
class Flow;

namespace flow_detail {

class Run;

/// The stored result of a step or a flow; void is stored as an empty struct.
template <class T>
using Kept = std::conditional_t<std::is_void_v<T>, std::monostate, T>;

struct PromiseBase {
  Run* run = nullptr;
  std::coroutine_handle<> caller;  // null in the outermost flow

  /// `frame` runs as soon as the current frame is suspended.
  void continue_with(std::coroutine_handle<> frame) const noexcept;

  struct ToCaller : std::suspend_always {
    const PromiseBase* promise;
    void await_suspend(std::coroutine_handle<>) const noexcept { promise->continue_with(promise->caller); }
  };
  std::suspend_always initial_suspend() noexcept { return {}; }
  ToCaller final_suspend() noexcept { return {{}, this}; }
  [[noreturn]] void unhandled_exception() noexcept { std::terminate(); }
};

template <class T>
struct Promise : PromiseBase {
  std::optional<T> result;
  Flow<T> get_return_object();
  template <std::convertible_to<T> Value>
  void return_value(Value&& value) {
    result.emplace(std::forward<Value>(value));
  }
  T take_result() { return std::move(*result); }
};

template <>
struct Promise<void> : PromiseBase {
  Flow<void> get_return_object();
  void return_void() {}
  void take_result() {}
};

}  // namespace flow_detail

/// A coroutine that has not begun yet. It begins when another flow awaits it, or when a RunningFlow starts it.
template <class T>
class [[nodiscard]] Flow {
 public:
  using promise_type = flow_detail::Promise<T>;  // NOLINT(readability-identifier-naming): the language's name

  Flow() = default;
  explicit Flow(std::coroutine_handle<promise_type> frame) : frame_(frame) {}
  Flow(Flow&& other) noexcept : frame_(std::exchange(other.frame_, {})) {}
  Flow& operator=(Flow&& other) noexcept {
    std::swap(frame_, other.frame_);
    return *this;
  }
  ~Flow() {
    if (frame_) frame_.destroy();
  }

  bool await_ready() const { return false; }
  template <class Caller>
  void await_suspend(std::coroutine_handle<Caller> caller) {
    frame_.promise().run = caller.promise().run;
    frame_.promise().caller = caller;
    frame_.promise().continue_with(frame_);
  }
  T await_resume() { return frame_.promise().take_result(); }

 private:
  friend class flow_detail::Run;
  std::coroutine_handle<promise_type> frame_;
};

namespace flow_detail {

template <class T>
Flow<T> Promise<T>::get_return_object() {
  return Flow<T>(std::coroutine_handle<Promise>::from_promise(*this));
}
inline Flow<void> Promise<void>::get_return_object() {
  return Flow<void>(std::coroutine_handle<Promise>::from_promise(*this));
}

/// A flow that has begun, with all flows that it awaits. While one of its steps runs it keeps itself alive.
class Run : public std::enable_shared_from_this<Run> {
 public:
  explicit Run(Flow<> flow) : flow_(std::move(flow)) { flow_.frame_.promise().run = this; }

  /// `on_end` may be null. It runs after the flow has ended by itself and its frame is freed.
  void begin(Task on_end = nullptr) {
    on_end_ = std::move(on_end);
    resume(flow_.frame_);
  }
  /// Frames take turns in this loop, and do not resume each other: GCC makes that a jump only in some builds, and in
  /// the others the stack would grow with each flow that ends without waiting.
  void resume(std::coroutine_handle<> step) {
    const auto keep_alive = shared_from_this();
    step.resume();
    while (next_ && !abandoned_) std::exchange(next_, nullptr).resume();
    if (!flow_.frame_.done()) return;
    flow_ = {};
    if (on_end_ && !abandoned_) on_end_();
  }
  bool in_flight() const { return static_cast<bool>(flow_.frame_); }
  void abandon() { abandoned_ = true; }
  bool abandoned() const { return abandoned_; }

 private:
  friend struct PromiseBase;
  Flow<> flow_;
  std::coroutine_handle<> next_;
  Task on_end_;
  bool abandoned_ = false;
};

inline void PromiseBase::continue_with(std::coroutine_handle<> frame) const noexcept { run->next_ = frame; }

// These two do not depend on the function that starts a step, so all steps with the same result share their code.
template <class T>
struct Step {
  Run* run = nullptr;
  std::coroutine_handle<> caller;  // once it is suspended
  std::optional<Kept<T>> result;
};

template <class T>
struct StepDone {
  std::shared_ptr<Step<T>> step;

  void operator()(auto&&... result) const {
    if (step->run == nullptr || step->result) return;  // the flow has continued without this result
    step->result.emplace(std::forward<decltype(result)>(result)...);
    if (step->caller) step->run->resume(step->caller);
  }
};

template <class T, class Start>
class Completion {
 public:
  explicit Completion(Start start) : start_(std::move(start)) {}
  Completion(const Completion&) = delete;
  ~Completion() { step_->run = nullptr; }

  bool await_ready() const { return false; }
  /// False: the result has come during the call, and the flow continues at once.
  template <class Caller>
  bool await_suspend(std::coroutine_handle<Caller> caller) {
    Run* const run = caller.promise().run;
    if (run->abandoned()) return true;
    step_->run = run;
    start_(StepDone<T>{step_});
    step_->caller = caller;
    return !step_->result || run->abandoned();
  }
  T await_resume() {
    if constexpr (!std::is_void_v<T>) return std::move(*step_->result);
  }

 private:
  Start start_;
  std::shared_ptr<Step<T>> step_ = std::make_shared<Step<T>>();
};

}  // namespace flow_detail

/// One step: `start(done)` begins it, and the flow resumes when `done` is called with the arguments for a T. Only the
/// first call counts; `done` can be copied.
template <class T, class Start>
auto completion(Start start) {
  return flow_detail::Completion<T, Start>(std::move(start));
}

Flow<> delay(Loop& loop, Duration time);

/// A step that lets the loop run the tasks which are queued already.
inline auto next_turn(Loop& loop) {
  return completion<void>([&loop](auto done) { loop.post(std::move(done)); });
}

/// The reverse of completion(): passes the flow's result to a callback.
template <class T>
Flow<> then(Flow<T> flow, auto done) {
  done(co_await flow);
}

/// Begins `start(i, done)` for each i below `count` at once, and gives all results in that order.
template <class T, class Start>
Flow<std::vector<T>> gather(std::size_t count, Start start) {
  if (count == 0) co_return std::vector<T>();
  co_return co_await completion<std::vector<T>>([&](auto all_done) {
    const auto state = std::make_shared<std::pair<std::vector<T>, std::size_t>>(std::vector<T>(count), count);
    for (std::size_t i = 0; i < count; ++i) {
      start(i, [state, i, all_done](T result) {
        state->first[i] = std::move(result);
        if (--state->second == 0) all_done(std::move(state->first));
      });
    }
  });
}

/// Runs one flow at a time; its destruction, or cancel(), ends the flow.
class RunningFlow {
 public:
  RunningFlow() = default;
  RunningFlow(const RunningFlow&) = delete;
  RunningFlow& operator=(const RunningFlow&) = delete;
  ~RunningFlow() { cancel(); }

  /// The flow's first steps run before the call returns. REQUIRES: no flow is in flight.
  void start(Flow<> flow) {
    WALRUS_ASSERT(!in_flight());
    run_ = std::make_shared<flow_detail::Run>(std::move(flow));
    run_->begin();
  }
  bool in_flight() const { return run_ && run_->in_flight(); }
  void cancel() {
    if (const auto run = std::exchange(run_, nullptr)) run->abandon();
  }

 private:
  std::shared_ptr<flow_detail::Run> run_;
};

/// The flow's result, or nothing once `time` has passed. The flow is cancelled then.
template <class T>
Flow<std::optional<T>> with_timeout(Loop& loop, Duration time, Flow<T> flow) {
  Timer timer;
  RunningFlow running;
  co_return co_await completion<std::optional<T>>([&](auto done) {
    timer = loop.after(time, [done] { done(std::nullopt); });
    running.start(then(std::move(flow), done));
  });
}

/// Tells flows that something which they wait for may have changed.
class Signal {
 public:
  /// A step that lasts until the next send().
  auto next() {
    return completion<void>([this](auto done) { waiting_.emplace_back(std::move(done)); });
  }
  /// Waiting flows resume before the call returns.
  void send() {
    for (Task& done : std::exchange(waiting_, {})) done();
  }

 private:
  std::vector<Task> waiting_;
};

}  // namespace walrus::io

/// WALRUS_TRY and WALRUS_ASSIGN (base/result.h) for a flow that returns a Result.
#define WALRUS_CO_TRY(...)                                              \
  do {                                                                  \
    if (auto walrus_try_result_ = (__VA_ARGS__); !walrus_try_result_) { \
      co_return ::walrus::fail(walrus_try_result_.error());             \
    }                                                                   \
  } while (false)
#define WALRUS_CO_ASSIGN(lhs, ...) WALRUS_CO_ASSIGN_IMPL_(WALRUS_CONCAT_(walrus_assign_, __LINE__), lhs, __VA_ARGS__)
#define WALRUS_CO_ASSIGN_IMPL_(tmp, lhs, ...)      \
  auto tmp = (__VA_ARGS__);                        \
  if (!tmp) co_return ::walrus::fail(tmp.error()); \
  lhs = std::move(*tmp)
