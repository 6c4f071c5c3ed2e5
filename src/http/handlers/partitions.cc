// The partitions of a topic: their segments, their records over time, and what an operator can do to one.
#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "admin/backup_first.h"
#include "admin/topics.h"
#include "base/limits.h"
#include "broker/broker.h"
#include "cursors/kafka_groups.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "metadata/state/consumer_groups/inherited_cursors.h"
#include "metadata/state/nodes/health.h"

namespace walrus::http {
namespace {

constexpr std::size_t kTimelineBuckets = 40;
/// The most partitions that a timeline counts. Each costs one search by time for each histogram bucket.
constexpr std::size_t kTimelinePartitions = 12;

/// The partition's end offset; null if the leader cannot tell it.
io::Flow<Json> known_end(Exchange& exchange, const metadata::View& view, const metadata::PartitionInfo& partition) {
  if (!metadata::is_available(view, partition)) co_return Json();
  const auto end = co_await exchange.context.reader.find_end(partition.name);
  co_return end ? Json(end->offset.value()) : Json();
}

Json positions_json(const Exchange& exchange, const metadata::View& view, const metadata::PartitionInfo& partition) {
  const admin::Call call = exchange.call();
  Json rows = Json::array();
  for (const auto& [name, group] : *view.groups(partition)) {
    if (!stats::is_in_use(name, group, partition) || !call.may_see_group(name)) continue;
    if (metadata::inherited_cursor(view, partition, name) != nullptr) continue;
    rows.push_back({{"name", name}, {"kind", group.queue ? "queue" : "cursor"}, {"offset", group.offset.value()}});
  }
  cursors::GroupList of_kafka;
  cursors::add_kafka_groups(view, partition.id, Offset(), of_kafka);
  for (const cursors::GroupRow& group : of_kafka) {
    if (!group.has_offset || !call.may_see_group(group.name)) continue;
    rows.push_back({{"name", group.name}, {"kind", "kafka"}, {"offset", group.offset.value()}});
  }
  return rows;
}

/// The timestamps of the first record and of the latest. Without records, the first value is greater than the second.
io::Flow<Result<std::pair<std::int64_t, std::int64_t>>> time_span(Exchange& exchange, const Partitions& partitions) {
  using Found = broker::PartitionReader::Found;
  const auto find_first_or_latest = [&](std::size_t i) {
    const std::string& name = partitions[i / 2]->name;
    return i % 2 == 0 ? exchange.context.reader.find_time(name, 0) : exchange.context.reader.find_max_time(name);
  };
  WALRUS_CO_ASSIGN(const std::vector<Found> found, all_or_first_error(co_await io::when_all<Result<Found>>(
                                                       2 * partitions.size(), find_first_or_latest)));
  std::pair<std::int64_t, std::int64_t> span{INT64_MAX, 0};
  for (const Found& one : found) {
    // Producers may set any time; this bound keeps sums of times in range.
    const std::int64_t time_ms = std::min(one.timestamp_ms, INT64_MAX / 4);
    if (time_ms >= 0) span = {std::min(span.first, time_ms), std::max(span.second, time_ms)};
  }
  co_return span;
}

}  // namespace

Handled list_partitions(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const Page page, Page::of(exchange.parameters));
  WALRUS_CO_ASSIGN(const Partitions all, co_await chosen_partitions(exchange));
  const Partitions shown(page.in(all).begin(), page.in(all).end());
  const metadata::ViewPtr view = exchange.context.metadata.view();
  const std::vector<Json> ends =
      co_await io::when_all<Json>(shown.size(), [&](std::size_t i) { return known_end(exchange, *view, *shown[i]); });
  Json rows = Json::array();
  for (std::size_t i = 0; i < shown.size(); ++i) {
    const metadata::PartitionInfo& partition = *shown[i];
    rows.push_back({{"partition", partition.index},
                    {"leader", partition.last().leader.value()},
                    {"replicas", api::segment_json(partition.last())["replicas"]},
                    {"replicas_up", metadata::replicas_up(*view, partition)},
                    {"available", metadata::is_available(*view, partition)},
                    {"start", partition.start().value()},
                    {"end", ends[i]},
                    {"segments", partition.segments.size()}});
  }
  co_return json_response({{"partitions", std::move(rows)}, {"total", all.size()}});
}

Handled list_segments(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const Page page, Page::of(exchange.parameters));
  WALRUS_CO_ASSIGN(const std::uint64_t before, exchange.parameters.number("before", 0, UINT64_MAX, UINT64_MAX));
  WALRUS_CO_ASSIGN(const metadata::PartitionPtr partition, co_await chosen_partition(exchange));
  const metadata::ViewPtr view = exchange.context.metadata.view();
  const Json end_offset = co_await known_end(exchange, *view, *partition);
  const metadata::SegmentList& all = partition->segments;
  const auto end = all.from_number(SegmentId(before));
  const auto begin = end - std::min<std::ptrdiff_t>(end - all.begin(), static_cast<std::ptrdiff_t>(page.max));
  Json segments = Json::array();
  std::for_each(begin, end,
                [&](const metadata::SegmentInfo& segment) { segments.push_back(api::segment_json(segment)); });
  Json nodes = Json::array();
  for (const auto& [id, node] : view->nodes()) {
    if (node.state != metadata::NodeState::kRemoved) nodes.push_back({{"id", id.value()}, {"up", view->is_up(id)}});
  }
  co_return json_response({{"partition", partition->index},
                           {"start", partition->start().value()},
                           {"end", end_offset},
                           {"replicas", partition->topic->replicas_wanted},
                           {"segments", std::move(segments)},
                           {"more", begin != all.begin()},
                           {"nodes", std::move(nodes)},
                           {"groups", positions_json(exchange, *view, *partition)}});
}

Handled get_timeline(Exchange& exchange) {
  using Found = broker::PartitionReader::Found;
  WALRUS_CO_ASSIGN(Partitions partitions, co_await chosen_partitions(exchange));
  partitions.resize(std::min(partitions.size(), kTimelinePartitions));
  WALRUS_CO_ASSIGN(const auto span, co_await time_span(exchange, partitions));
  const bool is_empty = span.first > span.second;
  const std::int64_t step_ms =
      is_empty ? 0 : (span.second - span.first) / static_cast<std::int64_t>(kTimelineBuckets) + 1;
  std::vector<std::uint64_t> counts(is_empty ? 0 : kTimelineBuckets);
  for (std::size_t next = 0; next < partitions.size() && !is_empty; ++next) {
    const auto find_bound = [&](std::size_t i) {
      return exchange.context.reader.find_time(partitions[next]->name,
                                               span.first + static_cast<std::int64_t>(i) * step_ms);
    };
    WALRUS_CO_ASSIGN(const std::vector<Found> bounds,
                     all_or_first_error(co_await io::when_all<Result<Found>>(counts.size() + 1, find_bound)));
    for (std::size_t i = 0; i < counts.size(); ++i) {
      counts[i] += std::max(bounds[i + 1].offset, bounds[i].offset) - bounds[i].offset;
    }
  }
  co_return json_response({{"start_ms", is_empty ? 0 : span.first},
                           {"step_ms", step_ms},
                           {"records", counts},
                           {"partitions_counted", partitions.size()}});
}

Handled trim_partition(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const metadata::PartitionPtr partition, co_await chosen_partition(exchange));
  WALRUS_CO_ASSIGN(const std::vector<Offset> before, co_await resolve_parameter(exchange, {partition}, "before"));
  // resolve_parameter() has checked that `before` is not past the end of the partition.
  const admin::RecordDeletion deletion{
      .partition = partition->name, .before = before.front(), .high_watermark = before.front(), .id = partition->id};
  WALRUS_CO_ASSIGN(const admin::Call call, call_or_dry_run(exchange));
  WALRUS_CO_ASSIGN(const bool skips_backup, exchange.parameters.flag("no_backup"));
  auto trim = skips_backup ? admin::delete_records(call, deletion)
                           : admin::delete_records_after_backup(call, deletion, exchange.context.loop);
  WALRUS_CO_ASSIGN(const Offset start, co_await exchange.context.changes.run(std::move(trim)));
  if (call.validate_only) co_return co_await preview_response(exchange, call);
  co_return json_response({{"partition", partition->index}, {"start", start.value()}});
}

Handled fence_partition(Exchange& exchange) {
  WALRUS_CO_TRY(exchange.parameters.required("token"));
  WALRUS_CO_ASSIGN(const std::uint64_t token, exchange.parameters.number("token", 0, UINT64_MAX, 0));
  WALRUS_CO_ASSIGN(const metadata::PartitionPtr partition, co_await chosen_partition(exchange));
  const auto fence = [partition, token](broker::Broker& broker, auto done) {
    broker.fence(partition->name, token, std::move(done));
  };
  WALRUS_CO_ASSIGN(const Offset end, co_await exchange.context.shards.call_owner<Result<Offset>>(
                                         exchange.context.loop, partition->name, fence));
  co_return json_response({{"partition", partition->index}, {"end", end.value()}});
}

Handled recover_partition(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const bool accepted, exchange.parameters.flag("lose_data"));
  if (!accepted) {
    co_return fail(ErrorCode::kInvalidArgument, "acknowledged records may be lost; accept that with lose_data=true");
  }
  WALRUS_CO_ASSIGN(const metadata::PartitionPtr partition, co_await chosen_partition(exchange));
  co_return co_await changed_by(exchange, admin::recover_partition(exchange.call(), partition->name));
}

}  // namespace walrus::http
