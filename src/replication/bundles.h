// Sends the small batches of many segments to a follower in one message, and their acknowledgements back in one
// (docs/internals/adr/0047). A Produce with a record for each of a hundred partitions then costs one call for each
// follower, and the follower one write of its WAL.
//
// A bundle has what was added in one turn of the loop. Each part succeeds or fails by itself, but the response waits
// for all. When the call fails, all parts get its error.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>

#include "io/callback_guard.h"
#include "io/transport.h"
#include "replication/segment_follower.h"

namespace walrus::peer {
class Replicate;
}

namespace walrus::replication {

class Bundler {
 public:
  Bundler(io::Loop& loop, io::Transport& transport);
  ~Bundler();
  Bundler(const Bundler&) = delete;
  Bundler& operator=(const Bundler&) = delete;

  /// To be called once all nodes understand bundles.
  void enable() { enabled_ = true; }
  bool takes(std::size_t body_bytes) const;

  /// REQUIRES: takes() is true for the size of the batches. `done` never runs before this returns.
  void add(NodeId to, const peer::Replicate& request, std::span<const SharedBytes> batches, ReplicateDone done);
  /// Sends what was added now, so that a message outside of a bundle does not overtake it.
  void flush(NodeId to);

 private:
  struct Bundle;

  io::Loop& loop_;
  io::Transport& transport_;
  std::map<NodeId, std::unique_ptr<Bundle>> bundles_;  // kept after a flush, to reuse their memory
  bool enabled_ = false;
  io::CallbackGuard guard_;
};

/// Calls `replicate` for each part of a BUNDLE, and replies when all are done.
using ReplicatePart = std::function<void(const peer::Replicate& request, const SharedBytes& body, ReplicateDone done)>;
void answer_bundle(const io::Message& message, io::Reply reply, const ReplicatePart& replicate);

/// Adapters for a single REPLICATE: the leader decodes the reply, and the follower encodes it.
io::Reply decoding_reply(ReplicateDone done);
ReplicateDone encoding_reply(io::Reply reply);

}  // namespace walrus::replication
