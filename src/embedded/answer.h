// The result of a blocking call to another thread's loop: the caller waits, and the loop sets it once. A callback that
// is destroyed before it was called, because the loop has ended, sets kShuttingDown.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "base/result.h"
#include "embedded/one_shot_event.h"

namespace walrus::embedded {

template <class T>
class Answer {
  struct Slot {
    OneShotEvent answered;
    std::optional<Result<T>> result;
  };

 public:
  Answer() : slot_(std::make_shared<Slot>()) {}

  /// Call it once, on any thread.
  class Callback {
   public:
    explicit Callback(std::shared_ptr<Slot> slot) : slot_(std::move(slot)) {}
    Callback(Callback&&) = default;
    Callback& operator=(Callback&&) = delete;
    ~Callback() {
      if (slot_) (*this)(fail(ErrorCode::kShuttingDown));
    }
    void operator()(Result<T> result) {
      slot_->result.emplace(std::move(result));
      std::exchange(slot_, nullptr)->answered.set();
    }

   private:
    std::shared_ptr<Slot> slot_;
  };
  Callback callback() const { return Callback(slot_); }

  Result<T> wait() {  // call it once
    slot_->answered.wait();
    return *std::move(slot_->result);
  }

 private:
  std::shared_ptr<Slot> slot_;
};

}  // namespace walrus::embedded
