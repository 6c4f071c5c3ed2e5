// Compares what replicas have told others with what they say later: an acknowledgement and the answer to a fence bind a
// disk for ever, through every crash (I3, I9). Listens to the messages between nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "peer.pb.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

class Promises {
 public:
  using OnDamage = std::function<void(NodeId, storage::SegmentKey)>;
  /// `broken` gets a sentence that begins with the invariant's name. `unreadable` gets each replica on a bad disk that
  /// answers that it is corrupt: it may not even open.
  Promises(SimCluster& cluster, std::function<void(std::string)> broken, OnDamage unreadable)
      : cluster_(cluster), broken_(std::move(broken)), unreadable_(std::move(unreadable)) {}

  void on_sent(const io::SimSent& sent);

  /// The highest epoch for which this disk's copy has answered a fence.
  Epoch promised(NodeId node, storage::SegmentKey segment) const;
  /// Rises whenever promised() may have changed.
  std::uint64_t fences_answered() const { return fences_answered_; }

 private:
  using Disk = std::pair<std::uint64_t, std::uint64_t>;  // the disk's id
  struct Key {
    NodeId node;
    Disk disk;
    storage::SegmentKey segment;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct FenceAnswer {
    Epoch epoch;
    Offset end;
  };
  struct Promise {
    Epoch promise;
    Offset acknowledged;
    std::vector<FenceAnswer> fences;
  };
  /// What a replica had said when a bundle was sent to it. The answer to a part waits for those of the other parts, so
  /// the answers to later batches and fences can overtake it.
  struct BeforeBundle {
    Offset acknowledged;
    std::size_t fences = 0;
  };
  struct Question {
    storage::SegmentKey segment;
    Epoch epoch;
    std::optional<BeforeBundle> before_bundle = {};
  };

  Key key_of(NodeId node, storage::SegmentKey segment) const;
  void on_answer(NodeId node, const std::vector<Question>& questions, const io::Message& answer);
  void on_fence_reply(NodeId node, const Question& question, const peer::FenceReply& reply);
  void on_replicate_reply(NodeId node, const Question& question, const peer::ReplicateReply& reply);
  bool sealed(storage::SegmentKey segment) const;

  SimCluster& cluster_;
  std::function<void(std::string)> broken_;
  OnDamage unreadable_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<Question>> asked_;  // by connection and call
  std::map<Key, Promise> promises_;
  std::uint64_t fences_answered_ = 0;
};

}  // namespace walrus::sim
