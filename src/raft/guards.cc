#include "raft/guards.h"

#include <fmt/core.h>

#include <algorithm>

namespace walrus::raft {

using Type = Message::Type;

bool is_from_leader(const Message& message) {
  return message.type == Type::kAppendEntries || message.type == Type::kInstallSnapshot;
}

Message rejection_of_stale_leader(const Message& message, std::uint64_t own_term) {
  return {.type = Type::kAppendEntriesResult, .from = message.to, .to = message.from, .term = own_term, .rejected = 1};
}

Status check_against_committed(const Message& message, const DiskState& stored, std::uint64_t own_commit) {
  for (std::size_t i = 0; i < message.entries.size(); ++i) {
    const std::uint64_t index = message.index + 1 + i;
    const std::uint64_t own = stored.term_of(index);
    if (index > own_commit) break;
    if (own != 0 && own != message.entries[i].term) {
      return fail(ErrorCode::kCorrupt, fmt::format("{}: entry {} is committed with term {}, and the leader has term {}",
                                                   stored.directory(), index, own, message.entries[i].term));
    }
  }
  return {};
}

Message without_committed(Message message, std::uint64_t own_commit, std::uint64_t commit_term) {
  if (message.index >= own_commit) return message;
  const std::size_t known = std::min<std::size_t>(own_commit - message.index, message.entries.size());
  message.entries.erase(message.entries.begin(), message.entries.begin() + static_cast<std::ptrdiff_t>(known));
  message.index = own_commit;
  message.index_term = commit_term;
  return message;
}

std::vector<Message> split_at_membership(Message message, std::uint64_t own_commit) {
  std::vector<bool> is_change;
  is_change.reserve(message.entries.size());
  for (const Entry& entry : message.entries) is_change.push_back(entry.type == EntryType::kChange);
  const bool commits_first =
      !is_change.empty() && is_change.front() && std::min(message.commit, message.index) > own_commit;
  std::vector<Message> parts = split_before(std::move(message), [&](std::size_t i) { return is_change[i]; });
  if (commits_first) {
    const Message& first = parts.front();
    parts.insert(parts.begin(), {.type = first.type,
                                 .from = first.from,
                                 .to = first.to,
                                 .term = first.term,
                                 .index = first.index,
                                 .index_term = first.index_term,
                                 .commit = first.commit});
  }
  return parts;
}

std::uint64_t limited_commit(const Message& message, std::uint64_t own_commit) {
  return std::min(message.commit, std::max(own_commit, message.index + message.entries.size()));
}

std::uint64_t commit_shown_by_change(const Message& message, const Log& log, std::uint64_t own_commit,
                                     std::uint64_t own_term_there) {
  bool found = false;
  for (std::size_t i = message.entries.size(); i > 0; --i) {
    if (message.entries[i - 1].type != EntryType::kChange) continue;
    if (found) return message.index + i;
    found = true;
  }
  if (!found || own_term_there != message.index_term) return 0;
  for (std::uint64_t index = message.index; index > own_commit; --index) {
    if (log.find(index)->type == EntryType::kChange) return index;
  }
  return 0;
}

bool is_stale_rejection(const Message& message, std::uint64_t own_term, std::uint64_t match_index) {
  return message.type == Type::kAppendEntriesResult && message.term <= own_term && message.rejected > 0 &&
         message.rejected <= match_index;
}

Message with_matched_entries(Message message, std::uint64_t match_index) {
  if (message.type == Type::kAppendEntriesResult && message.rejected > match_index) {
    message.index = std::max(message.index, match_index);
  }
  return message;
}

bool is_late_vote(const Message& message, State own_state) {
  return message.type == Type::kRequestVoteResult && own_state != State::kCandidate;
}

bool libraft_may_decide(const Message& request, const Voter& voter) {
  return voter.is_voter_in_own_log || (voter.has_leader && !request.disrupt_leader);
}

void correct_vote(Update& update, const Message& request, const Voter& voter, std::uint64_t term,
                  std::pair<std::uint64_t, std::uint64_t> last) {
  const Vote& vote = voter.vote;
  const bool voted_for_other =
      vote.term == request.term && vote.voted_for != RaftId() && vote.voted_for != request.from;
  const bool up_to_date = std::pair{request.index_term, request.index} >= last;
  for (Message& reply : update.messages) {
    if (reply.type != Type::kRequestVoteResult || reply.to != request.from) continue;
    if (voted_for_other && !request.pre_vote) {
      reply.granted = false;
      update.vote.reset();
    } else if (!libraft_may_decide(request, voter) && up_to_date && request.term >= term) {
      reply.granted = true;
      reply.term = request.term;
      if (!request.pre_vote) update.vote = Vote{.term = request.term, .voted_for = request.from};
    }
    if (request.pre_vote && !reply.granted) reply.term = std::max(reply.term, term);
  }
}

}  // namespace walrus::raft
