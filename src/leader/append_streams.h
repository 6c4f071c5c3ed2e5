// The batches that other nodes send to the leaders of this shard: keeps the batches of one sender for one partition in
// order (peer.proto, Append), and remembers what became of the last ones, for a sender whose connection broke before
// the reply. Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "io/transport.h"
#include "leader/leader_table.h"

namespace walrus::leader {

class AppendStreams {
 public:
  explicit AppendStreams(LeaderTable& leaders) : leaders_(leaders) {}

  void append(NodeId from, const io::Message& message, io::Reply reply);
  void report_outcome(NodeId from, const io::Message& message, io::Reply reply);
  void drop_deleted(const metadata::View& view);

 private:
  struct Appended {
    std::uint64_t sequence = 0;
    std::optional<io::Message> outcome = {};  // OUTCOME_REPLY, once the append has completed
    io::Reply waiter = {};                    // an OUTCOME request that waits for `outcome`
  };
  struct Stream {
    std::uint64_t number = 0;
    std::uint64_t next = 0;  // the sequence number that is expected next
    bool closed = false;     // its sender has asked about the next batch, and may send its records again
    std::vector<std::shared_ptr<Appended>> recent = {};

    bool accepts(std::uint64_t of_stream, std::uint64_t sequence) const;
    /// Starts over with the stream `of_stream`, unless that is the current one.
    void follow(std::uint64_t of_stream);
  };
  struct Key {
    PartitionId partition;
    NodeId from;
    friend bool operator==(const Key&, const Key&) = default;
  };
  struct KeyHash {
    std::size_t operator()(const Key& key) const {
      return std::hash<std::uint64_t>{}(key.partition.value() * 0x9e3779b97f4a7c15u + key.from.value());
    }
  };

  LeaderTable& leaders_;
  std::unordered_map<Key, Stream, KeyHash> streams_;
};

}  // namespace walrus::leader
