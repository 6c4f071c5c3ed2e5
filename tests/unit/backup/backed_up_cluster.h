// The metadata of one node with a bucket and a topic, and the steps of its backup.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "backup/format/catalog.h"
#include "backup/format/upload_index.h"
#include "backup/service/checkpoint_plan.h"
#include "backup/service/context.h"
#include "base/crc32c.h"
#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/sim_bucket.h"

namespace walrus::backup {

class BackedUpCluster : public testing::Test {
 protected:
  static constexpr Timeline kTimeline = 0xab;
  static constexpr std::uint64_t kKeepMs = 1'000;

  BackedUpCluster() {
    cluster_.add_node(NodeId(1));
    cluster_.raise_level();
    apply([&](metadata::Command& command) {
      metadata::NodeBucket& node = *command.mutable_change_backup()->mutable_node();
      node.set_node_id(1);
      node.set_incarnation(cluster_.view()->find_node(NodeId(1))->incarnation);
      node.set_location("/bucket");
      node.set_timeline(kTimeline);
    });
    apply([](metadata::Command& command) {
      command.mutable_change_backup()->mutable_begin_timeline()->set_location("/bucket");
      command.mutable_change_backup()->mutable_begin_timeline()->set_timeline(kTimeline);
    });
    apply([](metadata::Command& command) { command.mutable_create_topic()->set_name("t"); });
    id_ = partition()->id.value();
  }

  void apply(const auto& fill) {
    metadata::Command command;
    fill(command);
    const Status status = cluster_.apply(command).status;
    EXPECT_TRUE(status) << status.error().message();
  }
  metadata::PartitionPtr partition() { return cluster_.view()->find_partition("t"); }

  void roll(std::uint64_t end) {
    apply([&](metadata::Command& command) {
      auto& seal = *command.mutable_seal_and_open();
      seal.set_topic_id(id_);
      seal.set_segment_id(partition()->last().id.value());
      seal.set_epoch(partition()->last().epoch.value());
      seal.set_end(end);
      seal.add_holders(1);
    });
  }
  void trim(std::uint64_t before) {
    apply([&](metadata::Command& command) {
      command.mutable_trim_topic()->set_topic_id(id_);
      command.mutable_trim_topic()->set_before(before);
    });
  }
  void delete_topic() {
    apply([&](metadata::Command& command) { command.mutable_delete_topic()->set_topic_id(id_); });
  }

  /// Writes an index and one more object, which the metadata do not know of yet.
  metadata::Upload write_objects(std::uint64_t segment, std::uint64_t end) {
    metadata::Upload upload;
    upload.set_timeline(kTimeline);
    upload.set_partition(id_);
    upload.set_segment(segment);
    upload.set_version(cluster_.view()->version());
    upload.set_nonce(++nonce_);
    upload.set_end(end);
    upload.set_objects(2);
    const Block block{.end = Offset(end), .version = upload.version(), .nonce = upload.nonce(), .number = 1};
    const std::string index = UploadIndex::encode({block});
    upload.set_index_bytes(static_cast<std::uint32_t>(index.size()));
    upload.set_index_crc(crc32c(index));
    objects_.objects[DataName::index_of(upload).key()] = SharedBytes::copy_of(index);
    objects_.objects[block.extent(upload).key] = SharedBytes::copy_of("records");
    return upload;
  }
  metadata::Upload upload(std::uint64_t segment, std::uint64_t end) {
    const metadata::Upload written = write_objects(segment, end);
    apply([&](metadata::Command& command) { *command.mutable_change_backup()->mutable_upload() = written; });
    return written;
  }

  void begin_checkpoint(std::uint64_t passed_ms = 0) {
    apply([&](metadata::Command& command) {
      auto& begin = *command.mutable_change_backup()->mutable_begin_checkpoint();
      begin.set_previous(cluster_.view()->backup().state.last_begun());
      begin.set_passed_ms(passed_ms);
    });
    checkpoint_.mutable_state()->ParseFromString(cluster_.state().snapshot());
  }
  void report_cut(std::uint64_t end) {
    apply([&](metadata::Command& command) {
      auto& report = *command.mutable_change_backup()->mutable_cuts();
      report.set_checkpoint(cluster_.view()->backup().state.in_flight());
      metadata::Cut& cut = *report.add_cuts();
      cut.set_partition(id_);
      cut.set_epoch(partition()->last().epoch.value());
      cut.set_end(end);
    });
  }
  CheckpointProgress update() { return update_checkpoint(checkpoint_, *cluster_.view()); }

  Context context_for(object_store::Bucket& bucket) {
    return {loop_,
            client_,
            bucket,
            counters_,
            {.self = NodeId(1), .location = "/bucket", .interval = {}, .keep = std::chrono::milliseconds(kKeepMs)}};
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeMetadataClient client_{cluster_, loop_};
  object_store::SimBucket objects_;
  BucketCounters counters_;
  metadata::StoredCheckpoint checkpoint_;  // the latest checkpoint that has begun
  std::uint64_t id_ = 0;                   // of the topic's partition

 private:
  std::uint64_t nonce_ = 0;
};

}  // namespace walrus::backup
