// The leader's stream to one follower of one segment: it sends every batch once, in order, as fast as the follower
// accepts them.
//
// Happy path: after open() each call of appended() sends the new batches, as the follower's window admits them; several
// messages may be in flight. Each response contains the follower's durable end, which on_ack() gets.
//
// Failure: after a lost message or a gap the link sends nothing until all responses have come. Then it asks the
// follower for its end and continues from there. If the follower does not respond, the link asks again, with a delay
// that doubles. A follower that has promised a higher epoch ends the link permanently (on_fenced).
//
// Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <span>

#include "base/ids.h"
#include "base/retry_delay.h"
#include "io/transport.h"
#include "replication/bundles.h"
#include "replication/follower_windows.h"
#include "replication/unsent_batches.h"
#include "storage/segment.h"

namespace walrus::replication {

struct LinkOptions {
  NodeId follower;
  storage::SegmentKey key;
  Offset base;
  Epoch epoch;
  std::uint64_t version = 0;                    ///< of the metadata that names the segment's replicas
  Bundler* bundler = nullptr;                   ///< may be null; must live until stop()
  std::shared_ptr<FollowerWindow> window = {};  ///< null: the link has a window of its own
};

class FollowerLink : public std::enable_shared_from_this<FollowerLink> {
 public:
  struct Events {
    std::function<void(Offset durable_end)> on_ack;
    std::function<void()> on_fenced;
    /// The current high watermark, which each message contains.
    std::function<Offset()> high_watermark;
  };

  /// `segment` is the leader's own replica. It must live until stop(), and so must all that `events` refers to.
  FollowerLink(io::Loop& loop, io::Transport& transport, storage::Segment& segment, LinkOptions options, Events events);

  /// The follower has all that the segment has now. REQUIRES: before open().
  void begin_at_end() {
    next_ = durable_end_ = segment_.end();
    next_hash_ = segment_.hash();
  }
  /// The leader's own promise is durable, so batches may be sent from now on. If a batch were sent earlier and the
  /// leader restarted without a promise, the leader would give the same offsets to other records.
  void open();
  /// The segment has a new batch, which begins at `first`.
  void appended(Offset first, const SharedBytes& batch);
  /// Asks the follower whether it still accepts this epoch, without waiting for batches in flight. `on_accepted` runs
  /// if it does. It never runs if the follower cannot be reached, or refuses (then on_fenced() runs).
  void ask(std::move_only_function<void()> on_accepted);
  void stop();

  NodeId follower() const { return options_.follower; }
  Offset durable_end() const { return durable_end_; }
  /// Nothing of this stream has failed, and the follower has stored records of some segment within
  /// limits::kQuorumTimeout, or its link is still carrying them.
  bool makes_progress() const;
  /// The follower's replica accepts no more batches: a write has failed, or its content differs.
  bool replica_failed() const { return replica_failed_; }

 private:
  class Sender final : public io::Admission::Sender {
   public:
    explicit Sender(FollowerLink& link) : io::Admission::Sender(link.window_->admission()), link_(link) {}

   private:
    void on_turn() override { link_.pump(); }
    FollowerLink& link_;
  };
  /// Small enough to fit into a callback without an allocation.
  struct Sent {
    std::uint32_t bytes;
    std::uint32_t at_us;  // wraps around
  };

  bool may_send() const;
  void pump();
  void read_and_send(std::size_t max_bytes);
  /// Sends batches that begin at next_. Without batches the message asks for the follower's end.
  void send(std::span<const SharedBytes> batches);
  void on_response(Sent sent, const Result<ReplicateResponse>& response);
  void continue_from(Offset end, std::uint64_t hash);
  void restart_stream();

  enum class Mode {
    kNotOpened,  // before open()
    kStreaming,
    kDraining,  // after a failure: nothing is sent until all responses have come
    kWaiting,   // pauses before asking for the follower's end
    kAsking,    // has asked for the follower's end
    kStopped,
  };

  io::Loop& loop_;
  io::Transport& transport_;
  storage::Segment& segment_;
  const LinkOptions options_;
  const std::shared_ptr<FollowerWindow> window_;
  Sender sender_{*this};
  Events events_;
  Mode mode_ = Mode::kNotOpened;
  Offset next_;                  // first record not sent
  std::uint64_t next_hash_ = 0;  // hash of the content before next_
  Offset durable_end_;
  std::size_t in_flight_ = 0;                // messages
  UnsentBatches unsent_{window_->unsent()};  // begin at next_
  bool reading_ = false;
  // The last response was an ack, so the follower knows the partition and will not delay a bundle to learn of it.
  bool acknowledged_ = false;
  bool replica_failed_ = false;
  RetryDelay delay_;
  io::Timer timer_;
};

}  // namespace walrus::replication
