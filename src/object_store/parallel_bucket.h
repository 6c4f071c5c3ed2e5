// For a program without a loop: the requests that a flow submits together run together, each on a thread of its own.
// The flow bounds their number. One thread.
#pragma once

#include <future>
#include <optional>
#include <utility>
#include <vector>

#include "object_store/bucket.h"

namespace walrus::object_store {

class ParallelBucket : public Bucket {
 public:
  explicit ParallelBucket(Backend& backend) : backend_(backend) {}

  void submit(Request request, Done done) override {
    auto execute = [this, request = std::move(request)] { return backend_.execute(request); };
    in_flight_.emplace_back(std::async(std::launch::async, std::move(execute)), std::move(done));
  }

  /// REQUIRES: the flow awaits nothing but this bucket.
  template <class T>
  T run(io::Flow<T> flow) {
    std::optional<T> result;
    io::RunningFlow running;
    running.start(
        [](io::Flow<T> inner, std::optional<T>& to) -> io::Flow<> { to = co_await inner; }(std::move(flow), result));
    while (!in_flight_.empty()) {
      for (auto& [response, done] : std::exchange(in_flight_, {})) done(response.get());
    }
    WALRUS_ASSERT(result.has_value());
    return *std::move(result);
  }

 private:
  Backend& backend_;
  std::vector<std::pair<std::future<Result<Response>>, Done>> in_flight_;
};

}  // namespace walrus::object_store
