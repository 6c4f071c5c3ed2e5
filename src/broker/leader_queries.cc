#include "broker/leader_queries.h"

#include <utility>

#include "base/limits.h"
#include "broker/ask_leader.h"
#include "metadata/await_proposal.h"

namespace walrus::broker {
namespace {

/// `query` is the call of LeaderClient that gives the T.
template <class T>
io::Flow<Result<T>> query_leader(const QueueContext& context, std::string partition, auto query) {
  const auto ask = [&](const metadata::PartitionInfo& current) {
    return io::completion<Result<T>>([&](auto done) { (context.leader.*query)(current, std::move(done)); });
  };
  auto result = co_await ask_leader<T>(context, partition, Retry::kIdempotentRequest, limits::kLeaderWaitTimeout, ask);
  if (!result && may_retry(Retry::kIdempotentRequest, result.error().code)) co_return fail(no_leader_in_time());
  co_return result;
}

}  // namespace

io::Flow<Result<leader::PartitionState>> query_state(const QueueContext& context, std::string partition) {
  WALRUS_CO_TRY(co_await await_partition(context, partition));  // the error of its barrier is not about a leader
  co_return co_await query_leader<leader::PartitionState>(context, std::move(partition), &leader::LeaderClient::state);
}

io::Flow<Result<Offset>> fence_partition(const QueueContext& context, std::string partition, std::uint64_t token) {
  WALRUS_CO_ASSIGN(const metadata::PartitionPtr found, co_await await_partition(context, partition));
  if (context.partition_reader.is_stopping()) co_return fail(ErrorCode::kShuttingDown);
  metadata::Command command;
  command.mutable_fence_topic()->set_topic_id(found->id.value());
  command.mutable_fence_topic()->set_token(token);
  WALRUS_CO_TRY(co_await metadata::await_proposal(context.metadata, std::move(command)));
  const Result<Offset> end = co_await query_leader<Offset>(context, partition, &leader::LeaderClient::await_appended);
  if (end) co_return end;
  co_return fail(ErrorCode::kOutcomeUnknown,
                 "the token is raised, but the leader did not tell the end of the topic; send the same FENCE again");
}

}  // namespace walrus::broker
