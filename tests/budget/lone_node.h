// A standalone node as walrusd composes it, on the calling thread alone: client sessions over real sockets, both front
// ends, and for each shard a loop, a broker and a store. Only the metadata is a fake, so that no timer of Raft runs.
// Further nodes of one shard can be its followers; messages reach them without a socket. All connections belong to the
// first shard. Nothing happens outside of serve().
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "broker/broker.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/fake_transport.h"

namespace walrus::budget {

enum class Protocol : std::uint8_t { kText, kKafka };

class LoneNode {
 public:
  /// Topics are "t0", "t1", …, and exist already. An empty directory means a disk in memory.
  LoneNode(std::size_t shards, std::size_t topics, std::uint32_t partitions, const std::filesystem::path& directory,
           std::size_t nodes);
  ~LoneNode();
  LoneNode(const LoneNode&) = delete;
  LoneNode& operator=(const LoneNode&) = delete;

  struct Sockets {
    int client = -1;  ///< blocking, and the caller's to close
    int server = -1;
  };
  Sockets connect(Protocol protocol);

  /// Does all there is to do. A single shard first waits until there is something. With a real disk it runs one task
  /// only, so that the caller can wait for the disk before each (lockstep_disk.h).
  void serve();
  /// The same without the wait.
  void settle();

  /// The indexes of the topic's partitions that this node leads.
  std::vector<std::int32_t> partitions_led(const std::string& topic);

  /// Tasks that a shard has posted to another one.
  std::uint64_t messages() const { return messages_; }

 private:
  class ShardLoop;
  struct Shard;
  struct FrontEnds;

  const bool has_real_disk_;
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeNetwork network_;
  std::vector<std::unique_ptr<ShardLoop>> loops_;
  const ShardLoop* running_ = nullptr;
  std::uint64_t messages_ = 0;
  std::vector<broker::ShardDirectory> directories_;  // by node
  std::vector<std::unique_ptr<Shard>> shards_;
  std::unique_ptr<FrontEnds> front_ends_;
};

}  // namespace walrus::budget
