// The current View on one loop, with its subscribers and the callbacks that wait for a version. Loop thread only;
// callbacks run on it.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>

#include "io/file.h"
#include "io/loop.h"
#include "metadata/metadata_client.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

class ViewFeed {
 public:
  explicit ViewFeed(io::Loop& loop) : loop_(loop), view_(View::empty()) {}

  const ViewPtr& view() const { return view_; }
  /// See MetadataClient.
  const Contact& contact() const { return contact_; }
  void set_contact(Contact contact);
  /// Runs the callback of subscribe_ahead(), replaces view(), runs the callbacks that wait for this version, and then
  /// runs the subscribers.
  void accept(ViewPtr now);

  /// See MetadataClient.
  void wait_for(Version version, io::Duration timeout, io::Done done);
  MetadataClient::Subscription subscribe(std::function<void(const ViewPtr& before, const ViewPtr& now)> changed);
  MetadataClient::Subscription subscribe_ahead(std::function<void(const ViewPtr&, const ViewPtr&)> coming);
  MetadataClient::Subscription subscribe_to_contact(std::function<void()> changed);

  void fail_waiting(ErrorCode code);
  /// No callback runs afterwards.
  void close();
  bool closed() const { return closed_; }

 private:
  using Changed = std::function<void(const ViewPtr&, const ViewPtr&)>;
  struct Waiter {
    io::Done done;
    io::Timer timeout;
  };

  io::Loop& loop_;
  ViewPtr view_;
  std::multimap<Version, Waiter> waiters_;
  std::list<std::weak_ptr<Changed>> watchers_;
  std::weak_ptr<Changed> ahead_;
  Contact contact_;
  std::list<std::weak_ptr<std::function<void()>>> contact_watchers_;
  bool closed_ = false;
};

}  // namespace walrus::metadata
