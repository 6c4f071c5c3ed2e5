#include "metadata/service/proposals.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "base/limits.h"

namespace walrus::metadata {

Status Proposals::add(std::string command, ProposeDone& done, io::TimePoint deadline) {
  if (size() >= limits::kMaxProposals || bytes_ + command.size() > limits::kMaxProposalBytes) {
    return fail(ErrorCode::kOverloaded,
                fmt::format("{} metadata proposals of {} bytes are under way; at most {} of {} bytes can be", size(),
                            bytes_, limits::kMaxProposals, limits::kMaxProposalBytes));
  }
  bytes_ += command.size();
  waiting_.push_back({std::move(command), std::move(done), deadline});
  return {};
}

void Proposals::submit(raft::Consensus& member) {
  std::vector<std::string> commands;
  const std::uint64_t first = member.last_index() + 1;
  const std::uint64_t term = member.vote().term;
  std::size_t bytes = 0;
  // The Raft log was truncated since the proposals from `first` on were appended, and new entries will reuse their
  // indexes.
  fail_in_log(first, UINT64_MAX, {ErrorCode::kOutcomeUnknown});
  while (!waiting_.empty() && bytes < limits::kRaftMessageBytes && member.leads()) {
    Waiting& next = waiting_.front();
    const std::size_t size = next.command.size();
    bytes += size;
    // Recorded first: a leader that is alone applies its entries within submit().
    in_log_.emplace(first + commands.size(), InLog{term, std::move(next.done), next.deadline, size});
    commands.push_back(std::move(next.command));
    waiting_.pop_front();
  }
  if (!commands.empty()) {
    const auto submitted = member.submit(commands);
    if (submitted) {
      WALRUS_ASSERT(submitted->first_index == first && submitted->term == term);
      return;
    }
    fail_in_log(first, UINT64_MAX, {ErrorCode::kUnavailable, submitted.error().message()});
  }
  if (!member.leads()) fail_waiting({ErrorCode::kUnavailable, "this node is not the Raft leader"});
}

void Proposals::applied(std::uint64_t index, std::uint64_t term, Status status, const ChangeResults& results) {
  const auto found = in_log_.find(index);
  if (found == in_log_.end()) return;
  InLog proposal = std::move(found->second);
  in_log_.erase(found);
  if (proposal.term == term) {
    resolve(std::move(proposal.done), Applied{index, std::move(status), results.SerializeAsString()}, proposal.bytes);
  } else {
    resolve(std::move(proposal.done), fail(ErrorCode::kUnavailable, "another leader has replaced the entry"),
            proposal.bytes);
  }
}

void Proposals::snapshot_installed(std::uint64_t index) { fail_in_log(0, index, {ErrorCode::kOutcomeUnknown}); }

void Proposals::expire(io::TimePoint now) {
  // Deadlines grow in the order of arrival, and so with the index.
  while (!in_log_.empty() && in_log_.begin()->second.deadline <= now) {
    InLog& late = in_log_.begin()->second;
    resolve(std::move(late.done), fail(ErrorCode::kOutcomeUnknown), late.bytes);
    in_log_.erase(in_log_.begin());
  }
  while (!waiting_.empty() && waiting_.front().deadline <= now) {
    Waiting& late = waiting_.front();
    resolve(std::move(late.done), fail(ErrorCode::kUnavailable), late.command.size());
    waiting_.pop_front();
  }
}

void Proposals::end_all(ErrorCode code) {
  fail_in_log(0, UINT64_MAX, {ErrorCode::kOutcomeUnknown});
  fail_waiting({code});
}

void Proposals::fail_in_log(std::uint64_t first, std::uint64_t last, const Error& error) {
  for (auto at = in_log_.lower_bound(first); at != in_log_.end() && at->first <= last; at = in_log_.erase(at)) {
    resolve(std::move(at->second.done), fail(error), at->second.bytes);
  }
}

void Proposals::fail_waiting(const Error& error) {
  for (Waiting& waiting : waiting_) resolve(std::move(waiting.done), fail(error), waiting.command.size());
  waiting_.clear();
}

void Proposals::resolve(ProposeDone done, Result<Applied> result, std::size_t bytes) {
  bytes_ -= bytes;
  resolved_.push_back({std::move(done), std::move(result)});
}

}  // namespace walrus::metadata
