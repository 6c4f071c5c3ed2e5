// The messages between Raft members in our own type, and their bytes (peer.proto, Raft).
//
// decode_message() checks everything that libraft does not (on unexpected input it asserts, or reads past the end): a
// message that decodes is one that a correct member could have sent. kCorrupt otherwise. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "io/transport.h"
#include "raft/entry.h"

namespace walrus::raft {

struct Message {
  /// Numbers as in libraft.
  enum class Type : std::uint8_t {
    kAppendEntries = 1,
    kAppendEntriesResult = 2,
    kRequestVote = 3,
    kRequestVoteResult = 4,
    kInstallSnapshot = 5,
    kTimeoutNow = 6,
  };

  Type type = Type::kAppendEntries;
  RaftId from{};
  RaftId to{};
  std::uint64_t term = 0;
  /// AppendEntries: the entry before the first one (0, 0: there is none). AppendEntriesResult: the last entry held (no
  /// term). RequestVote, TimeoutNow: the sender's last entry. InstallSnapshot: the last entry in the snapshot.
  std::uint64_t index = 0;
  std::uint64_t index_term = 0;
  std::uint64_t commit = 0;      ///< AppendEntries: the leader's commit index
  std::uint64_t rejected = 0;    ///< AppendEntriesResult: the index that did not match, 0 when all is well
  bool granted = false;          ///< RequestVoteResult
  bool pre_vote = false;         ///< RequestVote and its result
  bool disrupt_leader = false;   ///< RequestVote: the leader asked for this election
  std::vector<Entry> entries{};  ///< AppendEntries

  // InstallSnapshot; `data` is the part of the snapshot's data at `data_offset`.
  std::uint64_t members_index = 0;
  Members members{};
  std::uint64_t data_offset = 0;
  std::uint64_t data_size = 0;
  SharedBytes data{};
};

io::Message encode_message(const Message& message);
Result<Message> decode_message(const io::Message& message);

/// The AppendEntries in parts, cut before each entry for which `begins_part` (its position in the message) is true.
std::vector<Message> split_before(Message message, const std::function<bool(std::size_t)>& begins_part);

/// The AppendEntries in parts of about limits::kRaftMessageBytes.
std::vector<Message> split_by_size(Message message);

}  // namespace walrus::raft
