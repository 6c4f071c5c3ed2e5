// Connects MetadataClients on any loop with the service of their node: commands and views go by post() between the
// loops. Either side may end first; the other one sees that here.
#pragma once

#include <atomic>
#include <memory>

#include "io/loop.h"
#include "metadata/metadata_client.h"
#include "metadata/service/view_feed.h"

namespace walrus::metadata {

/// The part of a client that lives on its loop. Only that loop's thread may touch members other than `loop`.
struct RemoteFeed {
  explicit RemoteFeed(io::Loop& of) : loop(of), feed(of) {}
  io::Loop& loop;
  ViewFeed feed;
};

/// The interface that the service offers its clients; called on the service's loop.
class ProposalTarget {
 public:
  virtual ~ProposalTarget() = default;
  virtual void propose(const Command& command, ProposeDone done) = 0;
  virtual void barrier(io::Done done) = 0;
  /// Posts the current view and every new one to `feed`.
  virtual void attach(std::shared_ptr<RemoteFeed> feed) = 0;
  virtual void detach(const std::shared_ptr<RemoteFeed>& feed) = 0;
};

struct ServiceLink {
  explicit ServiceLink(io::Loop& of) : loop(of) {}
  io::Loop& loop;                           ///< the service's loop
  ProposalTarget* target = nullptr;         ///< on that loop only; null when the service has stopped
  std::atomic<Version> inactive_up_to = 0;  ///< see MetadataClient
};

/// The client of the service's own loop. REQUIRES: `link` has its target, and lives while the client is used.
std::unique_ptr<MetadataClient> make_own_client(ServiceLink& link, ViewFeed& feed);
/// A client for `loop`. Called on the service's loop, or while no other thread runs yet.
std::unique_ptr<MetadataClient> make_remote_client(std::shared_ptr<ServiceLink> link, io::Loop& loop);

}  // namespace walrus::metadata
