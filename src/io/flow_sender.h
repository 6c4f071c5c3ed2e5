// A sender of an io::Admission for code that is written as a flow. Loop thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "io/admission.h"
#include "io/flow.h"

namespace walrus::io {

class FlowSender final : public Admission::Sender {
 public:
  /// `name` and `was_delayed` are as in Admission::Sender.
  FlowSender(Admission& admission, std::string name, std::function<bool()> was_delayed = {})
      : Sender(admission), loop_(admission.loop()), name_(std::move(name)), was_delayed_(std::move(was_delayed)) {}
  ~FlowSender() override { leave(); }  // while it has its name

  /// Ends when the work is admitted; finish() or cancel() must follow.
  Flow<> admitted(std::uint64_t bytes) {
    constexpr auto kSetAsidePause = std::chrono::milliseconds(10);
    while (!admit(bytes)) {
      if (is_waiting()) {
        co_await turn_.next();
      } else {
        co_await delay(loop_, kSetAsidePause);
      }
    }
  }

 private:
  void on_turn() override { turn_.send(); }
  bool was_delayed() override { return was_delayed_ && was_delayed_(); }
  std::string name() const override { return name_; }

  Loop& loop_;
  const std::string name_;
  const std::function<bool()> was_delayed_;
  Signal turn_;
};

}  // namespace walrus::io
