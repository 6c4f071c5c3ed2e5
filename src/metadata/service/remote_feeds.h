// The feeds of the clients on other loops, which get each view and contact of the service. The service's loop only.
#pragma once

#include <memory>
#include <vector>

#include "metadata/service/service_link.h"

namespace walrus::metadata {

class RemoteFeeds {
 public:
  /// `remote` begins with what `current` has.
  void add(const std::shared_ptr<RemoteFeed>& remote, const ViewFeed& current) {
    feeds_.push_back(remote);
    remote->loop.post([remote, view = current.view(), contact = current.contact()] {
      remote->feed.set_contact(contact);
      remote->feed.accept(view);
    });
  }
  void remove(const std::shared_ptr<RemoteFeed>& remote) { std::erase(feeds_, remote); }
  void clear() { feeds_.clear(); }

  void accept(const ViewPtr& view) const {
    for (const auto& remote : feeds_) remote->loop.post([remote, view] { remote->feed.accept(view); });
  }
  void set_contact(const Contact& contact) const {
    for (const auto& remote : feeds_) remote->loop.post([remote, contact] { remote->feed.set_contact(contact); });
  }

 private:
  std::vector<std::shared_ptr<RemoteFeed>> feeds_;
};

}  // namespace walrus::metadata
