// Compares the metadata read from the files of a stopped node with the state that they were written from.
#include "metadata/service/stored_view.h"

#include <gtest/gtest.h>

#include "io/sim/sim_disk.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"
#include "raft/log.h"
#include "raft/snapshot.h"

namespace walrus::metadata {
namespace {

const std::string kDirectory = "/raft";

class StoredViewTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(disk_.make_directories(kDirectory));
    // Small files, so that there are several.
    auto log = raft::Log::open(disk_, {.directory = kDirectory, .salt = 7, .file_bytes = 1024});
    ASSERT_TRUE(log);
    log_.emplace(*std::move(log));
    append(raft::EntryType::kChange, raft::encode_members({{RaftId(7), NodeId(1), "a:1", raft::MemberRole::kVoter}}));
    Command node;
    node.mutable_upsert_node()->set_node_id(1);
    node.mutable_upsert_node()->set_disk_id(uuid_bytes(Uuid(1, 1)));
    node.mutable_upsert_node()->set_raft_id(7);
    append(raft::EntryType::kCommand, raft::payload_of_command(node.SerializeAsString()));
  }
  void append(raft::EntryType type, const std::string& payload, std::uint64_t term = 1) {
    ASSERT_TRUE(log_->append(log_->last_index() + 1, std::vector{raft::Entry{term, type, payload}}));
  }
  static std::string create(int number) {
    Command command;
    command.mutable_create_topic()->set_name("topic-" + std::to_string(number));
    return raft::payload_of_command(command.SerializeAsString());
  }
  std::size_t topics() {
    const auto before = disk_.changes();
    const auto view = read_stored_view(disk_, kDirectory);
    EXPECT_TRUE(view) << view.error().message();
    EXPECT_EQ(disk_.changes(), before) << "looking changes nothing";
    return view ? (*view)->topic_count() : 0;
  }

  io::SimWorld world_{1};
  io::SimDisk disk_{world_};
  std::optional<raft::Log> log_;
};

TEST_F(StoredViewTest, HasWhatTheLogHasInAllItsFiles) {
  EXPECT_EQ(topics(), 0u);
  for (int i = 0; i < 100; ++i) append(raft::EntryType::kCommand, create(i));
  ASSERT_GT(disk_.list(kDirectory)->size(), 3u);
  EXPECT_EQ(topics(), 100u);
}

TEST_F(StoredViewTest, HasNothingOfWhatALaterTermReplaced) {
  for (int i = 0; i < 50; ++i) append(raft::EntryType::kCommand, create(i));
  ASSERT_TRUE(log_->append(13, std::vector{raft::Entry{2, raft::EntryType::kCommand, create(1000)}}));
  EXPECT_EQ(topics(), 11u);  // ten, and the new one
}

TEST_F(StoredViewTest, ContinuesAfterASnapshot) {
  for (int i = 0; i < 50; ++i) append(raft::EntryType::kCommand, create(i));
  const auto view = read_stored_view(disk_, kDirectory);
  ASSERT_TRUE(view);
  ClusterState state;
  state.set_members({{RaftId(7), NodeId(1), "a:1", raft::MemberRole::kVoter}});
  for (std::uint64_t index = 2; index <= 32; ++index) {
    Command command;
    const auto bytes = raft::command_of_payload(log_->find(index)->payload);
    ASSERT_TRUE(command.ParseFromArray(bytes->data(), static_cast<int>(bytes->size())));
    ASSERT_TRUE(state.apply(index, command));
  }
  ASSERT_TRUE(raft::save_snapshot(disk_, kDirectory,
                                  {.index = 32,
                                   .term = 1,
                                   .members_index = 1,
                                   .members = {{RaftId(7), NodeId(1), "a:1", raft::MemberRole::kVoter}},
                                   .data = state.snapshot()}));
  log_->remove_prefix_in_memory(30);
  ASSERT_TRUE(log_->writer().remove_prefix(30));
  EXPECT_EQ(topics(), 50u);
}

TEST_F(StoredViewTest, NamesWhatIsMissing) {
  for (int i = 0; i < 50; ++i) append(raft::EntryType::kCommand, create(i));
  log_->remove_prefix_in_memory(30);
  ASSERT_TRUE(log_->writer().remove_prefix(30));
  EXPECT_EQ(read_stored_view(disk_, kDirectory).error().code, ErrorCode::kCorrupt);
  EXPECT_EQ((*read_stored_view(disk_, "/nowhere"))->topic_count(), 0u);
}

}  // namespace
}  // namespace walrus::metadata
