// The retry of requests that ask a partition's leader one question. A partition has no leader that responds during a
// roll, a failover and a node's start. Writes and reads of records wait in queues instead (partition_queue.h), which
// keep their order and batch them. Loop thread of the partition's shard only.
#pragma once

#include <algorithm>
#include <chrono>
#include <string_view>

#include "base/retry_delay.h"
#include "broker/leader_errors.h"
#include "broker/partition_queue.h"
#include "broker/partition_reader.h"
#include "io/flow.h"
#include "metadata/await_barrier.h"

namespace walrus::broker {

/// One attempt at a frozen leader may take longer than a request's whole timeout. Its successor is still asked.
inline constexpr auto kMinRetryTime = std::chrono::seconds(1);

/// kTopicNotFound only after a barrier: another node may have created the partition a moment ago.
inline io::Flow<Result<metadata::PartitionPtr>> await_partition(const QueueContext& context, std::string_view name) {
  WALRUS_CO_ASSIGN(metadata::PartitionPtr partition,
                   co_await metadata::find_or_catch_up(
                       context.metadata, [name](const metadata::View& view) { return view.find_partition(name); }));
  if (!partition) co_return fail(ErrorCode::kTopicNotFound);
  co_return partition;
}

/// Awaits `ask(partition)`, each time with the partition as the view has it then, until it succeeds or fails with an
/// error that `retry` does not allow. After `timeout` the result is the last error, and kShuttingDown once the node
/// stops.
template <class T, class Ask>
io::Flow<Result<T>> ask_leader(const QueueContext& context, std::string_view name, Retry retry, io::Duration timeout,
                               Ask ask) {
  io::TimePoint deadline = context.loop.now() + timeout;
  RetryDelay pauses(std::chrono::milliseconds(5), std::chrono::milliseconds(100));
  for (bool is_first = true;; is_first = false) {
    metadata::PartitionPtr partition = context.metadata.view()->find_partition(name);  // a flow would allocate
    if (!partition) {
      WALRUS_CO_ASSIGN(partition, co_await await_partition(context, name));
    }
    Result<T> result = co_await ask(*partition);
    if (is_first) deadline = std::max(deadline, context.loop.now() + kMinRetryTime);
    if (result || !may_retry(retry, result.error().code) || context.loop.now() >= deadline) co_return result;
    WALRUS_CO_TRY(co_await context.partition_reader.retry_pauses().pause(pauses.next()));
  }
}

}  // namespace walrus::broker
