// Works around bugs of libraft 0.22.1, one function for each. Consensus::receive() applies them before a message
// reaches the library, handle_vote_request() to the library's responses. Pure; any thread.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/result.h"
#include "raft/disk_state.h"
#include "raft/libraft.h"
#include "raft/log.h"
#include "raft/message.h"

namespace walrus::raft {

// Messages from a leader.

/// AppendEntries and InstallSnapshot.
bool is_from_leader(const Message& message);

/// The response to a leader of an earlier term, whose messages libraft does not see.
/// Bug: its response to some of them has an uninitialized index. That leader may lead again by the time the response
/// arrives, and would mistake the garbage for what this member holds.
/// This response carries the term and rejects the first entry, which a leader of the same term drops as stale.
Message rejection_of_stale_leader(const Message& message, std::uint64_t own_term);

/// kCorrupt if the message has another term than `stored` for an entry up to `own_commit`. without_committed() then
/// drops such entries.
Status check_against_committed(const Message& message, const DiskState& stored, std::uint64_t own_commit);

/// The AppendEntries without the entries up to `own_commit`, whose term is `commit_term`: the leader has all entries
/// that are committed here. Bug: if the message begins before the compacted part of the log, libraft rejects the
/// previous entry again and again, or appends entries from the very beginning after its last one.
Message without_committed(Message message, std::uint64_t own_commit, std::uint64_t commit_term);

/// The AppendEntries in pieces, each one that the leader could have sent, with membership entries only in front. If
/// `message.commit` is the first to say that the change before is committed, a piece without entries says that first.
/// Bug: libraft records a membership entry that is not the first new one under a wrong index, and remembers one
/// uncommitted change only.
std::vector<Message> split_at_membership(Message message, std::uint64_t own_commit);

/// The commit index to pass to libraft instead of `message.commit`.
/// Bug: libraft's commit index goes back when an AppendEntries ends below it and carries a higher one.
std::uint64_t limited_commit(const Message& message, std::uint64_t own_commit);

/// The index up to which the membership entries of an AppendEntries show the log to be committed; 0: none. A leader
/// appends a membership entry only when the previous one is committed, and may have forgotten that after a restart. The
/// previous membership entry may be in `log`, which equals the leader's log up to the beginning of the message if the
/// terms there agree.
/// Bug: as for split_at_membership().
std::uint64_t commit_shown_by_change(const Message& message, const Log& log, std::uint64_t own_commit,
                                     std::uint64_t own_term_there);

// Responses to a leader.

/// True for a rejection that must be dropped: the same entry was accepted meanwhile. A rejection from a later term is
/// never dropped, because it ends this leadership.
/// Bug: libraft's leader counts too many entries as in flight, and sends this member no more.
bool is_stale_rejection(const Message& message, std::uint64_t own_term, std::uint64_t match_index);

/// The message, or, for a rejection, the same with a last index of at least `match_index`. If the member has lost
/// entries that it had accepted, its next rejection is then a stale one, which Consensus notices.
/// Bug: libraft's leader moves its next index to or below the match index, against its own assertion.
Message with_matched_entries(Message message, std::uint64_t match_index);

// Votes.

/// True for a response to a vote request that must be dropped, since the member is no candidate any more.
/// Bug: libraft asks whether it is in a pre-vote before it asks whether it is a candidate, and in a follower that flag
/// shares its memory with a pointer. Depending on an address, a late pre-vote then raises the term and deposes the
/// leader.
bool is_late_vote(const Message& message, State own_state);

/// The facts by which a member votes.
struct Voter {
  bool is_voter_in_own_log = false;  ///< its own log says that it is a voter
  bool has_leader = false;           ///< a leader sent a message within the election timeout
  Vote vote;                         ///< its last vote, as it is on disk
};

/// Whether libraft's own response to the request counts. If not, pass the request to it with `disrupt_leader` set.
bool libraft_may_decide(const Message& request, const Voter& voter);

/// Corrects libraft's response. `term` and `last` (term and index of the last entry) are this member's after the step.
/// Bugs: it votes only when its own log says that it is a voter, though a promotion counts from the moment the leader
/// has it; a leader that is lost right then could not be replaced. A vote depends on term, log and earlier votes alone
/// (Ongaro, "Consensus: Bridging Theory and Practice", 4.1), and the candidate counts only the votes of voters. libraft
/// does not know of votes that this function has granted. And it echoes the term that a rejected pre-vote asked for, so
/// that a candidate with the longest log and a low term never learns of ours.
void correct_vote(Update& update, const Message& request, const Voter& voter, std::uint64_t term,
                  std::pair<std::uint64_t, std::uint64_t> last);

}  // namespace walrus::raft
