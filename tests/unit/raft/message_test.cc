#include "raft/message.h"

#include <gtest/gtest.h>

#include <functional>

#include "base/limits.h"
#include "io/message.h"
#include "peer.pb.h"
#include "tests/golden/hex_of.h"
#include "tests/unit/raft/sample_messages.h"

namespace walrus::raft {
namespace {

using Type = Message::Type;

TEST(Message, GoldenBytes) {
  const io::Message message =
      encode_message(append_entries({command(5, "hi"), {9, EntryType::kBarrier, std::string(8, '\0')}}));
  EXPECT_EQ(message.type, 10);
  EXPECT_EQ(hex_of(message.header),
            "0847104818012009320205093a0201024202080848045003"
            "5804");
  EXPECT_EQ(hex_of(message.body.view()), "02000000686900000000000000000000");
}

TEST(Message, ComesBackAsItWas) {
  const auto check = [](const Message& message) {
    const auto back = decode_message(encode_message(message));
    ASSERT_TRUE(back) << back.error().message();
    EXPECT_EQ(back->type, message.type);
    EXPECT_EQ(back->from, message.from);
    EXPECT_EQ(back->to, message.to);
    EXPECT_EQ(back->term, message.term);
    EXPECT_EQ(back->index, message.index);
    EXPECT_EQ(back->index_term, message.index_term);
    EXPECT_EQ(back->commit, message.commit);
    EXPECT_EQ(back->rejected, message.rejected);
    EXPECT_EQ(back->granted, message.granted);
    EXPECT_EQ(back->pre_vote, message.pre_vote);
    EXPECT_EQ(back->disrupt_leader, message.disrupt_leader);
    EXPECT_EQ(back->entries, message.entries);
    EXPECT_EQ(back->members, message.members);
    EXPECT_EQ(back->members_index, message.members_index);
    EXPECT_EQ(back->data_offset, message.data_offset);
    EXPECT_EQ(back->data_size, message.data_size);
    EXPECT_EQ(back->data.view(), message.data.view());
  };
  check(append_entries({}));
  check(append_entries({command(3, "a"), change(4), command(9, "")}));
  for (const Type type :
       {Type::kAppendEntriesResult, Type::kRequestVote, Type::kRequestVoteResult, Type::kTimeoutNow}) {
    check({.type = type,
           .from = RaftId(1),
           .to = RaftId(2),
           .term = 3,
           .index = 4,
           .index_term = 2,
           .rejected = 5,
           .granted = true,
           .pre_vote = true,
           .disrupt_leader = true});
  }
  check({.type = Type::kInstallSnapshot,
         .from = RaftId(1),
         .to = RaftId(2),
         .term = 3,
         .index = 4,
         .index_term = 2,
         .members_index = 3,
         .members = kOneMember,
         .data_offset = 2,
         .data_size = 9,
         .data = SharedBytes(std::string("part"))});
}

TEST(Message, WhatNoCorrectMemberSendsIsRefused) {
  const auto refused = [](const std::function<void(peer::Raft&)>& damage, std::vector<Entry> entries = {}) {
    const io::Message good = encode_message(append_entries(std::move(entries)));
    peer::Raft header;
    EXPECT_TRUE(header.ParseFromString(good.header));
    damage(header);
    return !decode_message(io::make_message(peer::RAFT, header, good.body));
  };
  EXPECT_FALSE(refused([](peer::Raft&) {}, {command(5, "a")}));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_term(0); }));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_from(0); }));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_to(0); }));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_type(0); }));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_type(7); }));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_index(0); }));        // a term without an entry
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_index_term(0); }));   // an entry without a term
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_index_term(10); }));  // from the future
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_entry_terms(0, 2); }, {command(5, "a")}));   // the term falls
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_entry_terms(0, 10); }, {command(5, "a")}));  // from the future
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_entry_types(0, 4); }, {command(5, "a")}));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_entry_sizes(0, 16); }, {command(5, "a")}));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_entry_sizes(0, 0); }, {command(5, "a")}));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.add_entry_terms(5); }, {command(5, "a")}));
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_entry_types(0, 3); }, {command(5, "a")}));  // not members
  EXPECT_TRUE(refused([](peer::Raft& raft) { raft.set_type(3); }, {command(5, "a")}));            // a vote with entries
}

TEST(Message, IsCutBySizeWithoutLosingAnything) {
  std::vector<Entry> entries;
  for (int i = 0; i < 40; ++i) entries.push_back(command(5, std::string(60'000, static_cast<char>('a' + i % 26))));
  const auto parts = split_by_size(append_entries(entries));
  EXPECT_GT(parts.size(), 2u);
  std::vector<Entry> joined;
  std::uint64_t index = 4;
  for (const Message& part : parts) {
    EXPECT_EQ(part.index, index);
    std::size_t bytes = 0;
    for (const Entry& entry : part.entries) bytes += entry.payload.size();
    EXPECT_LE(bytes, limits::kRaftMessageBytes);
    index += part.entries.size();
    joined.insert(joined.end(), part.entries.begin(), part.entries.end());
  }
  EXPECT_EQ(joined, entries);
}

}  // namespace
}  // namespace walrus::raft
