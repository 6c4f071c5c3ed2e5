#include "metadata/service/service_link.h"

#include <atomic>
#include <utility>

namespace walrus::metadata {
namespace {

/// The part of a client that the feed of its loop serves.
class FeedClient : public MetadataClient {
 public:
  FeedClient(ServiceLink& link, ViewFeed& feed) : inactive_up_to_(link.inactive_up_to), feed_(feed) {}

  ViewPtr view() const override { return feed_.view(); }
  const Contact& contact() const override { return feed_.contact(); }
  Version inactive_up_to() const override { return inactive_up_to_.load(std::memory_order_relaxed); }
  void set_inactive_up_to(Version version) override { inactive_up_to_.store(version, std::memory_order_relaxed); }
  Subscription subscribe_to_contact(const std::function<void()>& changed) override {
    return feed_.subscribe_to_contact(changed);
  }
  void wait_for(Version version, io::Duration timeout, io::Done done) override {
    feed_.wait_for(version, timeout, std::move(done));
  }
  Subscription subscribe(std::function<void(const ViewPtr&, const ViewPtr&)> changed) override {
    return feed_.subscribe(std::move(changed));
  }
  Subscription subscribe_ahead(std::function<void(const ViewPtr&, const ViewPtr&)> coming) override {
    return feed_.subscribe_ahead(std::move(coming));
  }

 private:
  std::atomic<Version>& inactive_up_to_;
  ViewFeed& feed_;
};

class OwnClient final : public FeedClient {
 public:
  OwnClient(ServiceLink& link, ViewFeed& feed) : FeedClient(link, feed), target_(*link.target) {}

  void propose(Command command, ProposeDone done) override { target_.propose(command, std::move(done)); }
  void barrier(io::Done done) override { target_.barrier(std::move(done)); }

 private:
  ProposalTarget& target_;
};

class RemoteClient final : public FeedClient {
 public:
  RemoteClient(std::shared_ptr<ServiceLink> link, const std::shared_ptr<RemoteFeed>& feed)
      : FeedClient(*link, feed->feed), link_(std::move(link)), remote_(feed) {
    link_->loop.post([link = link_, remote = remote_] {
      if (link->target != nullptr) link->target->attach(remote);
    });
  }
  ~RemoteClient() override {
    remote_->feed.close();
    link_->loop.post([link = link_, remote = remote_] {
      if (link->target != nullptr) link->target->detach(remote);
    });
  }

  void propose(Command command, ProposeDone done) override {
    link_->loop.post([link = link_, remote = remote_, command = std::move(command), done = std::move(done)]() mutable {
      auto back = [remote, done = std::move(done)](Result<Applied> result) mutable {
        post_result(remote, std::move(done), std::move(result));
      };
      if (link->target == nullptr) return back(fail(ErrorCode::kShuttingDown));
      link->target->propose(command, std::move(back));
    });
  }

  void barrier(io::Done done) override {
    link_->loop.post([link = link_, remote = remote_, done = std::move(done)]() mutable {
      auto back = [remote, done = std::move(done)](Status status) mutable {
        post_result(remote, std::move(done), std::move(status));
      };
      if (link->target == nullptr) return back(fail(ErrorCode::kShuttingDown));
      link->target->barrier(std::move(back));
    });
  }

 private:
  /// Views are posted to the same queue, so the result arrives after the view that it depends on.
  template <class Done, class Outcome>
  static void post_result(const std::shared_ptr<RemoteFeed>& remote, Done done, Outcome outcome) {
    remote->loop.post([remote, done = std::move(done), outcome = std::move(outcome)]() mutable {
      if (!remote->feed.closed()) done(std::move(outcome));
    });
  }

  std::shared_ptr<ServiceLink> link_;
  std::shared_ptr<RemoteFeed> remote_;
};

}  // namespace

std::unique_ptr<MetadataClient> make_own_client(ServiceLink& link, ViewFeed& feed) {
  return std::make_unique<OwnClient>(link, feed);
}

std::unique_ptr<MetadataClient> make_remote_client(std::shared_ptr<ServiceLink> link, io::Loop& loop) {
  return std::make_unique<RemoteClient>(std::move(link), std::make_shared<RemoteFeed>(loop));
}

}  // namespace walrus::metadata
