// The future result of a request in flight. One type for three styles of program:
//
//   auto offset = client.append("orders", "tea").get();            // a thread that waits
//   auto offset = co_await client.append("orders", "tea");         // a coroutine that is resumed
//   client.append("orders", "tea").then([](auto offset) { … });    // a callback
//
// Pending is also a coroutine's return type: a function that awaits may return Pending<Result<X>> and `co_return`. Such
// a coroutine starts at once, on the caller's thread.
//
// Coroutines and callbacks run on the thread that completes the result: the client's own, which must not be blocked, or
// the caller's if the result is already there. On the client's thread, a get() that would wait for the same client or
// producer aborts the program with an explanation. With ClientOptions::resume they run on the program's executor in
// both cases, for as long as the client lives.
//
// As with std::future, an exception that leaves a coroutine is thrown again by get() and co_await, and a Pending that
// was moved from throws std::future_error. then() has nobody to throw to: it calls std::terminate().
//
// The result is consumed once: by get(), then() or co_await. Dropping a Pending does not cancel its request. Move-only;
// one consuming thread at a time. In the child of a fork(), a Result that the parent was waiting for completes at once
// with kOutcomeUnknown.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <coroutine>
#include <cstdint>
#include <exception>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>

#include "walrus/client/result.h"

namespace walrus::client {

namespace detail {
/// Differs in each child of a fork().
std::uint32_t process_number() noexcept;
/// Aborts the program if this thread belongs to `owner`, a client or producer, which would wait for itself.
void refuse_to_wait_for(const void* owner) noexcept;
[[noreturn]] void throw_no_state();
}  // namespace detail

/// Schedules work on an executor, like its post().
using Resume = std::function<void(std::move_only_function<void()>)>;

template <class T>
class Pending {
 public:
  /// The side that completes the result. Copies share one state; complete() is called once, on any thread.
  class Source;
  struct promise_type;  // NOLINT(readability-identifier-naming): the language wants this name

  Pending(Pending&&) noexcept = default;
  Pending& operator=(Pending&&) noexcept = default;
  Pending(const Pending&) = delete;
  Pending& operator=(const Pending&) = delete;
  ~Pending() = default;

  /// False once it was moved from.
  bool valid() const noexcept { return state_ != nullptr; }

  bool ready() const {
    if (left_behind()) return true;
    const std::scoped_lock lock(state_->mutex);
    return state_->done();
  }

  /// False if the result has not arrived in time.
  bool wait_for(std::chrono::nanoseconds timeout) const {
    if (left_behind()) return true;
    std::unique_lock lock(state_->mutex);
    return state_->completed.wait_for(lock, timeout, [this] { return state_->done(); });
  }

  /// Waits for the result.
  T get() {
    if (left_behind()) return answer_here();
    std::unique_lock lock(state_->mutex);
    if (!state_->done()) detail::refuse_to_wait_for(state_->owner);
    state_->completed.wait(lock, [this] { return state_->done(); });
    return state_->take();
  }

  /// Calls `next` with the result.
  void then(std::move_only_function<void(T)> next) {
    if (left_behind()) return next(answer_here());
    const auto state = state_;  // `next` may destroy this object
    std::move_only_function<void()> deliver = [state, next = std::move(next)]() mutable {
      next([&]() noexcept { return state->take(); }());
    };
    if (!state->wait(deliver)) deliver();
  }

  bool await_ready() const {
    if (left_behind()) return true;
    const std::scoped_lock lock(state_->mutex);
    return state_->done() && state_->executor.expired();
  }
  bool await_suspend(std::coroutine_handle<> waiting) {
    const auto state = state_;  // the coroutine may resume, and destroy this object, before this function returns
    std::move_only_function<void()> resume = [waiting] { waiting.resume(); };
    return state->wait(resume);
  }
  /// A coroutine that returns a Pending inherits the owner and the executor of what it awaits.
  template <class Promise>
    requires requires(Promise& promise) { promise.source.answered_by(nullptr); }
  bool await_suspend(std::coroutine_handle<Promise> waiting) {
    waiting.promise().source.answered_by(state_->owner, state_->current_executor());
    return await_suspend(std::coroutine_handle<>(waiting));
  }
  T await_resume() {
    if (left_behind()) return answer_here();
    return state_->take();
  }

 private:
  struct State {
    const std::uint32_t process = detail::process_number();
    std::mutex mutex;
    std::condition_variable completed;
    std::optional<T> value;
    std::exception_ptr exception;
    std::move_only_function<void()> waiter;
    std::atomic<const void*> owner = nullptr;
    std::weak_ptr<const Resume> executor;  // runs a waiter that comes after the result

    bool done() const { return value.has_value() || exception != nullptr; }
    T take() {
      if (exception) std::rethrow_exception(exception);
      return std::move(*value);
    }
    std::shared_ptr<const Resume> current_executor() {
      const std::scoped_lock lock(mutex);
      return executor.lock();
    }
    /// False when the result is there and there is no executor for `next`: then the caller runs it.
    bool wait(std::move_only_function<void()>& next) {
      if (const std::scoped_lock lock(mutex); !done()) {
        waiter = std::move(next);
        return true;
      }
      const auto resume = current_executor();
      if (resume) (*resume)(std::move(next));
      return resume != nullptr;
    }
  };

  explicit Pending(std::shared_ptr<State> state) : state_(std::move(state)) {}

  /// True in the child of a fork() if the parent made the request: nothing completes it in this process.
  bool left_behind() const {
    if (!valid()) detail::throw_no_state();
    return std::is_constructible_v<T, std::unexpected<Error>> && state_->process != detail::process_number();
  }
  T answer_here() {
    if constexpr (std::is_constructible_v<T, std::unexpected<Error>>) {
      // A lock that was held at the fork() is never released.
      const std::unique_lock lock(state_->mutex, std::try_to_lock);
      if (lock && state_->value) return std::move(*state_->value);
      return T(std::unexpected(Error{.kind = ErrorKind::kOutcomeUnknown,
                                     .text = "asked by another process before fork(): the answer goes there"}));
    } else {
      return std::move(*state_->value);
    }
  }

  std::shared_ptr<State> state_;
};

template <class T>
class Pending<T>::Source {
 public:
  Source() : state_(std::make_shared<State>()) {}
  Pending pending() const { return Pending(state_); }

  /// For the library: the client or producer whose threads complete the result, and its executor if it has one.
  void answered_by(const void* owner, const std::shared_ptr<const Resume>& executor = {}) const {
    const std::scoped_lock lock(state_->mutex);
    state_->owner = owner;
    state_->executor = executor;
  }
  /// Runs the waiter, on this thread or through `resume`.
  void complete(T value, const Resume& resume = {}) const {
    end(std::optional<T>(std::in_place, std::move(value)), nullptr, resume);
  }

 private:
  friend struct Pending::promise_type;

  void end(std::optional<T> value, std::exception_ptr exception, const Resume& resume) const {
    std::move_only_function<void()> waiter;
    {
      const std::scoped_lock lock(state_->mutex);
      state_->value = std::move(value);
      state_->exception = std::move(exception);
      waiter = std::exchange(state_->waiter, nullptr);
    }
    state_->completed.notify_all();
    if (!waiter) return;
    if (resume) {
      resume(std::move(waiter));
    } else {
      waiter();
    }
  }

  std::shared_ptr<State> state_;
};

template <class T>
struct Pending<T>::promise_type {  // NOLINT(readability-identifier-naming): as above
  promise_type() = default;        // an aggregate would be initialized from the coroutine's arguments
  Pending get_return_object() const { return source.pending(); }
  /// Resumes the waiter only after the coroutine's locals, such as locks, are destroyed.
  struct End {
    bool await_ready() const noexcept { return false; }
    void await_suspend(std::coroutine_handle<promise_type> ended) const noexcept {
      const Source ended_source = ended.promise().source;
      std::optional<T> returned = std::move(ended.promise().value);
      std::exception_ptr thrown = std::move(ended.promise().exception);
      ended.destroy();
      ended_source.end(std::move(returned), std::move(thrown), {});
    }
    void await_resume() const noexcept {}
  };
  std::suspend_never initial_suspend() const noexcept { return {}; }
  End final_suspend() const noexcept { return {}; }
  void return_value(T returned) { value = std::move(returned); }
  void unhandled_exception() { exception = std::current_exception(); }

  Source source;
  std::exception_ptr exception;
  std::optional<T> value;
};

}  // namespace walrus::client
