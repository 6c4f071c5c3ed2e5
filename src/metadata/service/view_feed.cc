#include "metadata/service/view_feed.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

namespace walrus::metadata {
namespace {

/// Calls the subscribers that are still there, and forgets the others.
void notify_all(auto& watchers, const auto&... arguments) {
  for (auto at = watchers.begin(); at != watchers.end();) {
    const auto changed = at->lock();
    if (changed == nullptr) {
      at = watchers.erase(at);
      continue;
    }
    ++at;
    (*changed)(arguments...);
  }
}

}  // namespace

void ViewFeed::set_contact(Contact contact) {
  if (closed_ || contact == contact_) return;
  contact_ = std::move(contact);
  notify_all(contact_watchers_);
}

void ViewFeed::accept(ViewPtr now) {
  if (closed_ || now == view_) return;
  if (const std::shared_ptr<Changed> coming = ahead_.lock()) (*coming)(view_, now);
  const ViewPtr before = std::exchange(view_, std::move(now));
  std::vector<io::Done> due;
  while (!waiters_.empty() && waiters_.begin()->first <= view_->version()) {
    due.push_back(std::move(waiters_.begin()->second.done));
    waiters_.erase(waiters_.begin());
  }
  for (io::Done& done : due) done({});
  const ViewPtr current = view_;  // a callback may bring the next view
  notify_all(watchers_, before, current);
}

void ViewFeed::wait_for(Version version, io::Duration timeout, io::Done done) {
  if (closed_) return loop_.post([done = std::move(done)]() mutable { done(fail(ErrorCode::kShuttingDown)); });
  if (view_->version() >= version) return done({});
  const auto waiter = waiters_.emplace(version, Waiter{std::move(done), {}});
  waiter->second.timeout = loop_.after(timeout, [this, waiter, version] {
    io::Done late = std::move(waiter->second.done);
    waiters_.erase(waiter);
    late(fail(ErrorCode::kTimedOut,
              fmt::format("the metadata is at version {}, not yet at {}", view_->version(), version)));
  });
}

MetadataClient::Subscription ViewFeed::subscribe(Changed changed) {
  auto kept = std::make_shared<Changed>(std::move(changed));
  watchers_.push_back(kept);
  return kept;
}

MetadataClient::Subscription ViewFeed::subscribe_ahead(Changed coming) {
  auto kept = std::make_shared<Changed>(std::move(coming));
  ahead_ = kept;
  return kept;
}

MetadataClient::Subscription ViewFeed::subscribe_to_contact(std::function<void()> changed) {
  auto kept = std::make_shared<std::function<void()>>(std::move(changed));
  contact_watchers_.push_back(kept);
  return kept;
}

void ViewFeed::fail_waiting(ErrorCode code) {
  auto waiting = std::exchange(waiters_, {});
  for (auto& [version, waiter] : waiting) waiter.done(fail(code));
}

void ViewFeed::close() {
  closed_ = true;
  watchers_.clear();
  waiters_.clear();
}

}  // namespace walrus::metadata
