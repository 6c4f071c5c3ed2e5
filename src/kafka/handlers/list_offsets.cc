// ListOffsets and OffsetForLeaderEpoch (fetch.h).
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/partition_reader.h"
#include "kafka/handlers/fetch.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/read_fields.h"
#include "kafka/partitions.h"
#include "kafka/tiered_offsets.h"
#include "metadata/await_barrier.h"
#include "metadata/state/partitions/leader_epochs.h"

namespace walrus::kafka {
namespace {

/// The first version of ListOffsets that supports this special timestamp.
std::int16_t first_version_with(std::int64_t timestamp) {
  switch (timestamp) {
    case ListOffsetsRequest::kMaxTimestamp:
      return 7;
    case ListOffsetsRequest::kEarliestLocal:
      return 8;
    case ListOffsetsRequest::kLatestTiered:
      return 9;
    case ListOffsetsRequest::kEarliestPendingUpload:
      return 11;
    default:
      return timestamp >= ListOffsetsRequest::kEarliest ? 0 : std::numeric_limits<std::int16_t>::max();
  }
}

/// `which`: kEarliestLocal, kLatestTiered or kEarliestPendingUpload.
void fill_tiered_offset(const metadata::View& view, const metadata::PartitionInfo& partition, std::int64_t which,
                        ListOffsetsResponse::Partition& partition_response) {
  std::optional<Offset> offset;
  if (which == ListOffsetsRequest::kEarliestLocal) offset = earliest_local_offset(partition);
  if (which == ListOffsetsRequest::kLatestTiered) offset = latest_tiered_offset(view, partition);
  if (which == ListOffsetsRequest::kEarliestPendingUpload) offset = earliest_pending_upload_offset(view, partition);
  if (!offset) return;
  partition_response.offset = number(*offset);
  partition_response.leader_epoch = number(partition.leader_epoch(*partition.segment_at(*offset)));
}

/// For an epoch that has not begun, the response gets no end offset.
void fill_epoch_end(const metadata::View& view, PartitionId id, SegmentId epoch,
                    OffsetForLeaderEpochResponse::Partition& partition_response) {
  const metadata::PartitionPtr partition = view.find_partition(id);
  const Result<Offset> end = partition ? metadata::epoch_end(view, *partition, epoch) : fail(ErrorCode::kTopicNotFound);
  if (end) {
    partition_response.epoch = number(epoch);
    partition_response.end = number(*end);
  } else if (end.error().code != ErrorCode::kOffsetOutOfRange) {
    partition_response.error = read_error(end.error().code);
  }
}

using SearchKind = broker::OffsetQuery::What;

SearchKind search_for(std::int64_t timestamp) {
  if (timestamp == ListOffsetsRequest::kMaxTimestamp) return SearchKind::kMaxTime;
  if (timestamp == ListOffsetsRequest::kLatest) return SearchKind::kEnd;
  return timestamp == ListOffsetsRequest::kEarliest ? SearchKind::kStart : SearchKind::kTime;
}

/// The partitions of a request for which the view does not have the answer.
struct PendingSearches {
  std::vector<broker::OffsetQuery> queries;
  std::vector<std::pair<SearchKind, ListOffsetsResponse::Partition*>> responses;  // of each query
};

void answer_or_add_search(const Context& context, const Caller& caller, std::int16_t version, Isolation isolation,
                          PendingSearches& pending, std::string_view topic,
                          const ListOffsetsRequest::Partition& partition_request,
                          ListOffsetsResponse::Partition& partition_response) {
  const std::int64_t timestamp = partition_request.timestamp;
  const FoundPartition partition =
      find_partition(caller, metadata::Operation::kDescribe, *context.metadata.view(), topic, partition_request.index);
  if (partition.error == KafkaError::kTopicAuthorizationFailed) {
    return refuse(partition_response, partition.error, {});
  }
  if (version < first_version_with(timestamp)) {
    return refuse(partition_response, KafkaError::kUnsupportedVersion, {});
  }
  partition_response.error = partition ? epoch_error(*partition, partition_request.leader_epoch) : partition.error;
  if (partition_response.error != KafkaError::kNone) return;
  if (timestamp <= ListOffsetsRequest::kEarliestLocal) {
    return fill_tiered_offset(*context.metadata.view(), *partition, timestamp, partition_response);
  }
  pending.queries.push_back({partition->name, search_for(timestamp), timestamp, isolation});
  pending.responses.emplace_back(search_for(timestamp), &partition_response);
}

void fill_found_offset(const Result<broker::PartitionReader::Found>& found, SearchKind kind, std::int16_t version,
                       ListOffsetsResponse::Partition& partition_response) {
  if (!found) return refuse(partition_response, read_error(found.error().code), {});
  const bool by_time = kind == SearchKind::kTime || kind == SearchKind::kMaxTime;
  if (by_time && found->timestamp_ms < 0) return;  // all records are older
  partition_response.offset = number(found->offset);
  if (version == 0) partition_response.offsets = {partition_response.offset};
  partition_response.leader_epoch = number(found->epoch);
  if (by_time) partition_response.timestamp = found->timestamp_ms;
}

io::Flow<> find_epoch_end(const Context& context, const Caller& caller, std::string_view topic,
                          const OffsetForLeaderEpochRequest::Partition& partition_request,
                          OffsetForLeaderEpochResponse::Partition& partition_response) {
  const FoundPartition partition =
      find_partition(caller, metadata::Operation::kDescribe, *context.metadata.view(), topic, partition_request.index);
  partition_response.error = partition ? epoch_error(*partition, partition_request.current_epoch) : partition.error;
  const std::optional<SegmentId> epoch = epoch_from(partition_request.epoch);
  if (partition_response.error != KafkaError::kNone || !epoch) co_return;
  // The client may have read from a node that is ahead of this one. Given no end, it would reset its position.
  const auto looked = co_await metadata::find_or_catch_up(context.metadata, [&](const metadata::View& view) {
    const metadata::PartitionPtr current = view.find_partition(partition->id);
    return current && partition_request.epoch <= leader_epoch(*current);
  });
  if (!looked) co_return refuse(partition_response, KafkaError::kNotLeaderOrFollower, {});
  fill_epoch_end(*context.metadata.view(), partition->id, *epoch, partition_response);
}

}  // namespace

io::Flow<> handle_list_offsets(const Context& context, const Caller& caller, const ListOffsetsRequest& request,
                               Responder responder) {
  auto response = outline_response<ListOffsetsResponse>(request);
  PendingSearches pending;
  pending.queries.reserve(count_partitions(request));
  pending.responses.reserve(pending.queries.capacity());
  const auto add = std::bind_front(answer_or_add_search, std::cref(context), std::cref(caller), responder.version(),
                                   isolation_from(request.isolation), std::ref(pending));
  if (!co_await for_each_partition(context, caller, request, response, Concurrency::kLookups, add)) co_return;
  const auto found = co_await context.reader.find_offsets(std::move(pending.queries), caller.connection);
  for (std::size_t i = 0; const auto& [kind, partition_response] : pending.responses) {
    fill_found_offset(found[i++], kind, responder.version(), *partition_response);
  }
  responder.send(response);
}

io::Flow<> handle_offset_for_leader_epoch(const Context& context, const Caller& caller,
                                          const OffsetForLeaderEpochRequest& request, Responder responder) {
  auto response = outline_response<OffsetForLeaderEpochResponse>(request);
  const auto find = std::bind_front(find_epoch_end, std::cref(context), std::cref(caller));
  if (co_await for_each_partition(context, caller, request, response, Concurrency::kLookups, find)) {
    responder.send(response);
  }
}

}  // namespace walrus::kafka
