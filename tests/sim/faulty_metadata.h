// The metadata as a shard of a simulated node sees them, with two faults that the network causes only by chance: a view
// that lags while the node is in contact with Raft, and a delayed proposal. Without these faults it changes nothing.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "metadata/metadata_client.h"

namespace walrus::sim {

class FaultyMetadata final : public metadata::MetadataClient {
 public:
  /// Sees each proposal, and each barrier as an empty command. True: it is not sent, and its outcome is unknown.
  using Intercept = std::function<bool(const metadata::Command&)>;

  FaultyMetadata(io::Loop& loop, std::unique_ptr<metadata::MetadataClient> real)
      : loop_(loop), real_(std::move(real)) {}

  void intercept(Intercept intercept) { intercept_ = std::move(intercept); }
  /// Keeps the present view for `time`, unless a view is frozen already.
  void freeze(io::Duration time) {
    if (frozen_) return;
    frozen_ = real_->view();
    thaw_ = loop_.after(time, [this] {
      frozen_.reset();
      for (io::Task& task : std::exchange(deferred_, {})) task();
    });
  }

  metadata::ViewPtr view() const override { return frozen_ ? frozen_ : real_->view(); }
  const metadata::Contact& contact() const override { return real_->contact(); }
  metadata::Version inactive_up_to() const override { return real_->inactive_up_to(); }
  Subscription subscribe_to_contact(const std::function<void()>& changed) override {
    return real_->subscribe_to_contact(changed);
  }
  void propose(metadata::Command command, metadata::ProposeDone done) override {
    if (!intercepted(command, done)) real_->propose(std::move(command), when_visible(std::move(done)));
  }
  void barrier(io::Done done) override {
    if (!intercepted({}, done)) real_->barrier(when_visible(std::move(done)));
  }
  void wait_for(metadata::Version version, io::Duration timeout, io::Done done) override {
    if (!frozen_) return real_->wait_for(version, timeout, when_visible(std::move(done)));
    if (version <= frozen_->version()) return done({});
    const auto waiting = std::make_shared<io::Done>(std::move(done));
    io::Timer timer = loop_.after(timeout, [waiting] { std::exchange(*waiting, {})(fail(ErrorCode::kTimedOut)); });
    deferred_.emplace_back([this, version, waiting, until = loop_.now() + timeout, timer = std::move(timer)]() mutable {
      timer.cancel();
      if (*waiting) wait_for(version, std::max(until - loop_.now(), io::Duration(0)), std::move(*waiting));
    });
  }
  /// This subscription is never delayed, so a cluster with a bucket must not freeze its views.
  Subscription subscribe_ahead(
      std::function<void(const metadata::ViewPtr&, const metadata::ViewPtr&)> coming) override {
    return real_->subscribe_ahead(std::move(coming));
  }
  Subscription subscribe(std::function<void(const metadata::ViewPtr&, const metadata::ViewPtr&)> changed) override {
    const auto subscriber = std::make_shared<Subscriber>(std::move(changed));
    return real_->subscribe([this, subscriber](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
      if (!frozen_) return subscriber->changed(before, now);
      if (std::exchange(subscriber->behind, true)) return;
      deferred_.emplace_back([this, before, weak = std::weak_ptr(subscriber)] {
        const auto alive = weak.lock();
        if (!alive) return;
        alive->behind = false;
        alive->changed(before, view());
      });
    });
  }

 private:
  struct Subscriber {
    std::function<void(const metadata::ViewPtr&, const metadata::ViewPtr&)> changed;
    bool behind = false;
  };

  bool intercepted(const metadata::Command& command, auto& done) {
    if (!intercept_ || !intercept_(command)) return false;
    loop_.post([done = std::move(done)]() mutable { done(fail(ErrorCode::kOutcomeUnknown)); });
    return true;
  }
  template <class Done>
  Done when_visible(Done done) {
    return [this, done = std::move(done)](auto result) mutable {
      if (!result || !frozen_) return done(std::move(result));
      deferred_.emplace_back(
          [done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
    };
  }

  io::Loop& loop_;
  Intercept intercept_;
  metadata::ViewPtr frozen_;
  std::vector<io::Task> deferred_;
  io::Timer thaw_;
  const std::unique_ptr<metadata::MetadataClient> real_;
};

}  // namespace walrus::sim
