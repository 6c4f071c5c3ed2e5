// Repair, scrubbers, brokers and a controller of five nodes over fakes.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <set>
#include <vector>

#include "controller/controller.h"
#include "controller/repair/repair.h"
#include "controller/repair/scrubber.h"
#include "io/message.h"
#include "peer.pb.h"
#include "storage/record_batch.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::controller {

class RepairTest : public broker::BrokerTest {
 protected:
  struct Worker {
    Worker(broker::BrokerNode& node, io::Loop& loop, testing_fakes::FakeMetadata& cluster, NodeId id)
        : metadata(cluster, loop),
          repair({.loop = loop,
                  .transport = node.transport,
                  .metadata = metadata,
                  .store = node.store,
                  .replicas = node.broker.replicas(),
                  .owns = [](std::string_view) { return true; },
                  .on_leftover = [this](PartitionId topic) { left_over.push_back(topic); }},
                 {.self = id, .grace = std::chrono::seconds(30), .max_waiting = 1}, counters),
          scrubber({.loop = loop,
                    .transport = node.transport,
                    .metadata = metadata,
                    .store = node.store,
                    .replicas = node.broker.replicas(),
                    .owns = [](std::string_view) { return true; },
                    .on_quarantined = [this](storage::SegmentKey key) { repair.note_damaged(key); }},
                   {.self = id}, counters) {}
    testing_fakes::FakeMetadataClient metadata;
    RepairCounters counters;
    std::vector<PartitionId> left_over;
    Repair repair;
    Scrubber scrubber;
  };

  RepairTest()
      : BrokerTest(5),
        leader_view_(cluster_, loop_),
        controller_(
            loop_, node(1).transport, leader_view_, NodeId(1), [] { return NodeId(1); }, std::chrono::seconds(30)) {
    for (std::uint64_t number = 1; number <= 5; ++number) {
      workers_.push_back(std::make_unique<Worker>(node(number), loop_, cluster_, NodeId(number)));
      alive_.insert(number);
    }
    controller_.start();
  }

  /// Topic "logs" has one sealed segment of eight records, a batch each; node 1 led it.
  void seal(std::uint32_t wanted, std::initializer_list<std::uint64_t> holders) {
    metadata::Command create;
    create.mutable_create_topic()->set_name("logs");
    create.mutable_create_topic()->set_replicas(wanted);
    ASSERT_TRUE(cluster_.apply(create).status);
    for (const std::uint64_t holder : holders) write(holder, 8);
    metadata::Command roll;
    auto& seal = *roll.mutable_seal_and_open();
    seal.set_topic_id(logs()->id.value());
    seal.set_epoch(logs()->last().epoch.value());
    seal.set_end(8);
    seal.set_hash(copy(*holders.begin())->hash());
    for (const std::uint64_t holder : holders) seal.add_holders(holder);
    ASSERT_TRUE(cluster_.apply(roll).status);
  }
  /// Writes the first `records` records of the sealed segment to the disk of node `at`.
  void write(std::uint64_t at, int records, std::string_view content = "record ") {
    storage::Segment* own = *node(at).store.open_segment({logs()->id, SegmentId(0)}, Offset(0));
    for (int i = 0; i < records; ++i) {
      storage::BatchBuilder builder;
      builder.add(std::string(content) + std::to_string(i), 1);
      ASSERT_TRUE(own->append(SharedBytes(builder.finish(own->end()))));
    }
    node(at).store.sync();
  }
  testing_fakes::FakeSegment* copy(std::uint64_t at) { return segment(at, *logs(), 0); }
  metadata::PartitionPtr logs() { return cluster_.view()->find_partition("logs"); }
  std::vector<std::uint64_t> holders() {
    std::vector<std::uint64_t> numbers;
    for (const NodeId holder : logs()->segments[0].replicas) numbers.push_back(holder.value());
    return numbers;
  }
  Worker& worker(std::size_t number) { return *workers_[number - 1]; }

  void start_repair() {
    for (auto& worker : workers_) worker->repair.start();
  }
  /// Advances the time, while disks complete their writes and the live nodes send heartbeats.
  void run_for(io::Duration duration) {
    peer::Heartbeat heartbeat;
    heartbeat.set_version(1);
    for (io::Duration done{}; done < duration; done += std::chrono::milliseconds(50)) {
      for (const std::uint64_t number : alive_) {
        controller_.handle(NodeId(number), io::make_message(peer::HEARTBEAT, heartbeat));
      }
      world_.run_for(std::chrono::milliseconds(50));
      for (auto& each : nodes_) each->store.sync();
    }
  }
  void kill(std::uint64_t number) {
    alive_.erase(number);
    network_.cut(NodeId(number));
    worker(number).repair.stop();
  }
  void drain(std::uint64_t number) {
    metadata::Command command;
    command.mutable_set_draining()->set_node_id(number);
    command.mutable_set_draining()->set_disk_id(metadata::uuid_bytes(Uuid(number, number)));
    command.mutable_set_draining()->set_draining(true);
    ASSERT_TRUE(cluster_.apply(command).status);
  }
  /// The node is down for a moment and comes back with another disk, which is empty.
  void wipe(std::uint64_t number) {
    metadata::Command down;
    down.mutable_set_node_state()->set_node_id(number);
    down.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(number, number)));
    down.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(metadata::NodeState::kDown));
    ASSERT_TRUE(cluster_.apply(down).status);
    metadata::Command back;
    auto& upsert = *back.mutable_upsert_node();
    upsert.set_node_id(number);
    upsert.set_disk_id(metadata::uuid_bytes(Uuid(99, number)));
    upsert.set_raft_id(9900 + number);
    ASSERT_TRUE(cluster_.apply(back).status);
    ASSERT_TRUE(node(number).store.remove({logs()->id, SegmentId(0)}));
  }

  testing_fakes::FakeMetadataClient leader_view_;
  Controller controller_;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::set<std::uint64_t> alive_;
};

}  // namespace walrus::controller
