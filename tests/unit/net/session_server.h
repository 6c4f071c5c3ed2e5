// A listener, a session group and a sink that is not a broker, on a thread of their own.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "net/client/listener.h"
#include "net/client/session_group.h"
#include "tests/harness/eventually.h"
#include "tests/unit/net/loop_thread.h"
#include "text/connection.h"

namespace walrus::net {

/// Answers OK to PUT and REGISTER, the topic's name to GET and STATE; at once, or when it is told to.
class FakeSink final : public text::RequestSink {
 public:
  struct Held {
    protocol::Verb verb;
    std::string topic;
    std::string payload;
    std::shared_ptr<text::ReplySink> sink;
    std::uint64_t slot;
  };

  void submit(const protocol::Request& request, const std::shared_ptr<text::ReplySink>& sink,
              std::uint64_t slot) override {
    ++submitted;
    payload_bytes += request.payload.size();
    Held one{request.verb, std::string(request.topic), std::string(request.payload), sink, slot};
    if (hold) {
      held.push_back(std::move(one));
    } else {
      answer(one);
      sink->flush();
    }
  }
  void flush() override { ++flushes; }

  void answer(const Held& request) {
    using Kind = text::Reply::Kind;
    const bool reads = request.verb == protocol::Verb::kGet || request.verb == protocol::Verb::kState ||
                       (request.verb == protocol::Verb::kFetch && !record.empty());
    if (request.topic == "none") {
      request.sink->on_reply(request.slot, {Kind::kEmpty, {}});
    } else if (reads) {
      request.sink->on_reply(request.slot, {Kind::kOkPayload, record.empty() ? request.topic : record});
    } else {
      request.sink->on_reply(request.slot, {Kind::kOk, {}});
    }
  }

  bool hold = false;
  std::deque<Held> held;
  std::string record;  // what GET, FETCH and STATE answer, unless empty
  std::size_t submitted = 0;
  std::size_t payload_bytes = 0;
  std::size_t flushes = 0;
};

class SessionServer {
 public:
  /// `protocol`, if given, replaces the text protocol.
  explicit SessionServer(SessionOptions options = {}, std::size_t max_connections = limits::kMaxConnections,
                         MakeProtocol protocol = {}) {
    if (!protocol) protocol = text::protocol_for(sink_);
    loop_.run([&] {
      group_ = std::make_unique<SessionGroup>(loop_.context(), options, count_);
      auto acceptor = TcpAcceptor::open(loop_.context(), "127.0.0.1", 0);
      listener_ = std::make_unique<Listener>(
          std::move(acceptor).value(), std::vector{Listener::Shard{group_.get(), protocol}}, count_, max_connections);
      listener_->start();
    });
  }
  ~SessionServer() {
    loop_.run([&] { listener_->stop(); });
    stop_group();
    loop_.stop();
  }

  std::uint16_t port() const { return listener_->port(); }
  FakeSink& sink() { return sink_; }
  Listener& listener() { return *listener_; }
  ConnectionCount& count() { return *count_; }
  SessionGroup& group() { return *group_; }
  std::size_t open_connections() const { return count_->open; }

  /// Runs `call(*this)` on the loop's thread.
  template <class Call>
  auto run(Call call) {
    return loop_.run([&] { return call(*this); });
  }

  /// Waits until `condition(*this)`, evaluated on the loop's thread, is true. Returns false after test::kTimeout.
  template <class Condition>
  bool wait_until(Condition condition) {
    return test::eventually([&] { return run(condition); });
  }
  /// Sweeps are the clock by which sessions time out.
  bool wait_for_sweeps(std::uint64_t count) {
    const std::uint64_t last = run([](auto& s) { return s.group().sweep_number(); }) + count;
    return wait_until([last](auto& s) { return s.group().sweep_number() >= last; });
  }

  /// `before`: called on the loop's thread, so nothing that it sends is read before the stop begins.
  void stop_group(
      std::chrono::milliseconds timeout = std::chrono::milliseconds(100), const std::function<void()>& before = [] {}) {
    if (std::exchange(stopped_, true)) return;
    std::promise<void> done;
    loop_.run([&] {
      before();
      group_->stop(timeout, [&] { done.set_value(); });
    });
    done.get_future().wait();
  }

 private:
  LoopThread loop_;  // outlives the members that use its context
  FakeSink sink_;
  std::shared_ptr<ConnectionCount> count_ = std::make_shared<ConnectionCount>();
  std::unique_ptr<SessionGroup> group_;
  std::unique_ptr<Listener> listener_;
  bool stopped_ = false;
};

}  // namespace walrus::net
