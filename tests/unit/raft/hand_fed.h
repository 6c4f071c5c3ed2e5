// A follower whose messages a test writes itself.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "raft/entry.h"
#include "raft/message.h"
#include "tests/unit/raft/group.h"

namespace walrus::raft::test {

struct HandFed {
  explicit HandFed(RaftGroup& group_of) : group(group_of), node(group_of.node(1)) {
    group.tamper = [](NodeId, Message&) { return false; };  // drops all other messages
    group.run_until([&] { return node.up() && !node.member->members().empty(); });
    term = node.member->vote().term + 10;
  }
  void append(std::uint64_t index, std::uint64_t index_term, std::vector<Entry> entries, std::uint64_t commit) {
    Message message{.from = RaftId(1002),
                    .to = RaftId(1001),
                    .term = term,
                    .index = index,
                    .index_term = index_term,
                    .commit = commit,
                    .entries = std::move(entries)};
    node.member->receive(NodeId(2), std::move(message));
    group.run_until([this] { return !node.member->metrics().writing; });
  }
  Entry command(const std::string& text) const { return {term, EntryType::kCommand, payload_of_command(text)}; }
  Entry change(const Members& members) const { return {term, EntryType::kChange, encode_members(members)}; }

  RaftGroup& group;
  GroupNode& node;
  std::uint64_t term = 0;
};

}  // namespace walrus::raft::test
