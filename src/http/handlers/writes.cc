// Writes records. A request's records for one partition form one batch, which is written whole or not at all.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "broker/write_in_turn.h"
#include "cursors/dead_letter_origin.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "http/record_json.h"
#include "http/record_scan.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "protocol/key_partition.h"
#include "protocol/queue_requests.h"
#include "protocol/topic_name.h"
#include "protocol/words.h"
#include "protocol/write_options.h"

namespace walrus::http {
namespace {

constexpr std::size_t kMaxLines = 100'000;
constexpr std::size_t kLinesPerTurn = 1'000;

/// Sorts records into one batch for each partition, and writes the batches.
class TopicWrite {
 public:
  TopicWrite(Exchange& exchange, Partitions partitions)
      : exchange_(exchange),
        partitions_(std::move(partitions)),
        keyless_(exchange.context.loop.random() % partitions_.size()) {}

  std::size_t partition_count() const { return partitions_.size(); }
  bool stamps_records() const { return partitions_.front()->topic->options.log_append_time; }

  Status add(const NewRecord& record) {
    if (!record.key && partitions_.front()->topic->options.compacted) {
      return fail(ErrorCode::kInvalidArgument, "a record needs a key, since the topic has cleanup.policy=compact");
    }
    if (record.timestamp_ms) WALRUS_TRY(check_time(*record.timestamp_ms));
    const auto count = static_cast<std::uint32_t>(partitions_.size());
    std::size_t chosen = record.key ? protocol::partition_of_key(*record.key, count) : keyless_;
    if (record.partition && !exchange_.parameters.has("partition")) {
      if (*record.partition >= count) {
        return fail(ErrorCode::kInvalidArgument, fmt::format("the topic has no partition {}", *record.partition));
      }
      chosen = *record.partition;
    }
    storage::BatchBuilder& batch = batches_[chosen];
    WALRUS_TRY(add_record(batch, record, exchange_.context.loop.wall_ms()));
    if (batch.bytes() <= protocol::kMaxWriteBytes) return {};
    return fail(ErrorCode::kTooLarge,
                fmt::format("the records of a write have at most {} bytes", protocol::kMaxWriteBytes));
  }

  Handled write(protocol::WriteOptions options = {}) {
    if (batches_.empty()) co_return fail(ErrorCode::kInvalidArgument, "there is no record to write");
    Partitions targets;
    std::vector<broker::FinishedBatch> finished;
    const auto alive = std::make_shared<broker::ClientHandle>();
    for (auto& [chosen, batch] : batches_) {
      if (options.producer) batch.set_producer(*options.producer);
      const std::uint32_t records = batch.records();
      targets.push_back(partitions_[chosen]);
      finished.push_back({.bytes = batch.finish(Offset(0)),
                          .conditions = {.records = records,
                                         .expected_end = options.expected_end,
                                         .token = options.token,
                                         .producer = options.producer},
                          .client = alive,
                          .partition = targets.back()->id,
                          .source = FrontEnd::kHttp});
    }
    const auto offsets = co_await io::gather<Result<Offset>>(targets.size(), [&](std::size_t i, auto done) {
      finished[i].done = io::on_loop(exchange_.context.loop, done);
      exchange_.context.shards.post_to_owner(
          targets[i]->name, [partition = targets[i], batch = std::move(finished[i])](broker::Broker& broker) mutable {
            broker::write_in_turn(broker, partition->name, std::move(batch), "clients of the HTTP API");
          });
    });
    if (!offsets.front() && offsets.front().error().code == ErrorCode::kUnexpectedEnd) {
      co_return co_await unexpected_end(offsets.front().error());
    }
    PartitionOutcomes outcomes;
    std::uint64_t written = 0;
    for (std::size_t i = 0; i < targets.size(); ++i) {
      const std::uint32_t records = finished[i].conditions.records;
      if (offsets[i]) written += records;
      outcomes.add(targets[i]->index, offsets[i],
                   {{"offset", offsets[i].value_or(Offset()).value()}, {"records", records}});
    }
    co_return outcomes.response({{"written", written}});
  }

 private:
  /// The topic's bounds, as for Kafka's producers.
  Status check_time(std::int64_t time_ms) const {
    const auto& configs = partitions_.front()->topic->effective;
    const std::int64_t now_ms = exchange_.context.loop.wall_ms();
    if (time_ms > now_ms && time_ms - now_ms > configs.timestamp_after_ms) {
      return fail(ErrorCode::kInvalidArgument, "timestamp_ms is further ahead than message.timestamp.after.max.ms");
    }
    if (configs.timestamp_before_ms && time_ms < now_ms - *configs.timestamp_before_ms) {
      return fail(ErrorCode::kInvalidArgument, "timestamp_ms is older than message.timestamp.before.max.ms");
    }
    return {};
  }

  Handled unexpected_end(Error error) {
    exchange_.context.counters.add_error(FrontEnd::kHttp, error.code);
    Json problem = problem_json(error, status_of(error.code));
    const std::vector<Result<Offset>> ends = co_await find_ends(exchange_, partitions_, Isolation::kReadUncommitted);
    if (ends.front()) problem["end"] = ends.front()->value();
    co_return problem_response(problem);
  }

  Exchange& exchange_;
  const Partitions partitions_;
  const std::size_t keyless_;
  std::map<std::size_t, storage::BatchBuilder> batches_;  // by index in partitions_
};

Status add_body(Exchange& exchange, TopicWrite& write) {
  if (exchange.parameters.has("keep_times")) {
    return fail(ErrorCode::kInvalidArgument, "keep_times needs application/x-ndjson, whose lines have a timestamp_ms");
  }
  if (exchange.parameters.has("repartition")) {
    return fail(ErrorCode::kInvalidArgument, "repartition needs application/x-ndjson, whose lines have a partition");
  }
  NewRecord record{.key = exchange.parameters.text("key"), .value = std::move(exchange.request.body)};
  for (const std::string& header : exchange.parameters.all("header")) {
    const auto equals = header.find('=');
    if (equals == std::string::npos) return fail(ErrorCode::kInvalidArgument, "header is NAME=VALUE");
    record.headers.push_back({.name = header.substr(0, equals), .value = header.substr(equals + 1)});
  }
  return write.add(record);
}

/// JSON Lines has no registered media type, and several are in use.
bool is_json_lines(std::string_view content_type) {
  const std::string type = lower_case(content_type);
  const auto is = [&](std::string_view name) {
    return type.starts_with(fmt::format("application/{}", name)) ||
           type.starts_with(fmt::format("application/x-{}", name));
  };
  return is("ndjson") || is("jsonl") || is("json-lines");
}

io::Flow<Status> add_lines(Exchange& exchange, TopicWrite& write) {
  if (exchange.parameters.has("key") || exchange.parameters.has("header")) {
    co_return fail(ErrorCode::kInvalidArgument, "in application/x-ndjson each line has its own key and headers");
  }
  WALRUS_CO_ASSIGN(const std::string text, to_utf8(std::exchange(exchange.request.body, {})));
  WALRUS_CO_ASSIGN(const bool keeps_times, exchange.parameters.flag("keep_times"));
  WALRUS_CO_ASSIGN(const bool repartitions, exchange.parameters.flag("repartition"));
  std::string_view rest = text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    if (number > kMaxLines) co_return fail(ErrorCode::kTooLarge, fmt::format("a body has at most {} lines", kMaxLines));
    if (number % kLinesPerTurn == 0) co_await io::delay(exchange.context.loop, io::Duration(0));
    const std::string_view line = protocol::take_until(rest, '\n');
    if (line.find_first_not_of(" \t\r") == std::string_view::npos) continue;
    const Result<NewRecord> record =
        parse_record(line, keeps_times && !write.stamps_records(), repartitions ? write.partition_count() : 0);
    const Status added = record ? write.add(*record) : fail(record.error());
    if (!added) co_return fail(added.error().code, fmt::format("line {}: {}", number, added.error().detail));
  }
  co_return Status();
}

Result<std::string> dead_topic_of(const Exchange& exchange, const Partitions& partitions) {
  const metadata::ViewPtr view = exchange.context.metadata.view();
  for (const metadata::PartitionPtr& partition : partitions) {
    const metadata::GroupInfo* const group = metadata::find_queue(*view, *partition, exchange.name);
    if (group == nullptr) continue;
    const auto settings = metadata::effective_settings(*view, exchange.topic, exchange.name, group->queue->settings);
    if (!settings.dead_topic.empty()) return settings.dead_topic;
  }
  return fail(ErrorCode::kNotFound, "the topic has no work queue of this name with a dead-letter topic");
}

/// Adds a dead letter without the headers about its origin, for the partition that it came from: its producer may place
/// keys otherwise than this node would. Refuses a letter from another topic, since several queues can share a
/// dead-letter topic.
Status add_dead_letter(const Exchange& exchange, const storage::RecordView& letter, TopicWrite& write) {
  NewRecord record = copy_of(letter);
  for (const auto& header : record.headers) {
    if (header.name == cursors::kOriginPartitionHeader) {
      const auto partition = protocol::parse_number(header.value.value_or(""));
      if (partition && *partition < write.partition_count()) record.partition = static_cast<std::uint32_t>(*partition);
    }
    if (header.name != cursors::kOriginTopicHeader || header.value == exchange.topic) continue;
    return fail(ErrorCode::kRefused, fmt::format("dead letter {} came from another topic: see its header {}",
                                                 letter.offset, cursors::kOriginTopicHeader));
  }
  std::erase_if(record.headers, [](const auto& header) { return cursors::is_origin_header(header.name); });
  return write.add(record);
}

io::Flow<Status> add_dead_letters(Exchange& exchange, metadata::PartitionPtr dead,
                                  std::vector<protocol::OffsetSpan> spans, TopicWrite& write) {
  std::ranges::sort(spans, {}, &protocol::OffsetSpan::first);
  std::size_t bytes = 0;
  Status added;
  Offset next;  // spans may overlap
  for (const protocol::OffsetSpan& span : spans) {
    const Offset first = std::max(next, Offset(span.first));
    next = std::max(first, Offset(span.last + 1));
    RecordScan scan(exchange, {{.partition = dead, .next = first, .end = first, .until = next}});
    do {
      WALRUS_CO_TRY(co_await scan.run([&](std::uint32_t, const storage::RecordView& record) {
        bytes += size_of(record);
        added = bytes <= limits::kMaxHttpRecordsBytes ? add_dead_letter(exchange, record, write)
                                                      : fail(ErrorCode::kTooLarge, "send fewer records back at a time");
        return added ? RecordScan::Verdict::kTaken : RecordScan::Verdict::kLastTaken;
      }));
      WALRUS_CO_TRY(added);
    } while (scan.more() && !exchange.channel.ending());
    if (!scan.finished()) {
      co_return fail(ErrorCode::kOffsetOutOfRange,
                     fmt::format("{} ends at {}", dead->name, scan.ranges().front().next));
    }
  }
  co_return Status();
}

}  // namespace

Handled write_records(Exchange& exchange) {
  // Checked here first, so that an error names the parameter.
  WALRUS_CO_TRY(exchange.parameters.number("expect", 0, limits::kMaxOffset, 0));
  WALRUS_CO_ASSIGN(const std::string conditions, exchange.parameters.as_options("expect token producer"));
  WALRUS_CO_ASSIGN(const protocol::WriteOptions options, protocol::parse_write_options(conditions));
  if (!conditions.empty()) WALRUS_CO_TRY(co_await chosen_partition(exchange));
  WALRUS_CO_ASSIGN(Partitions partitions, co_await chosen_partitions(exchange));
  TopicWrite write(exchange, std::move(partitions));
  if (is_json_lines(exchange.request.header("content-type"))) {
    WALRUS_CO_TRY(co_await add_lines(exchange, write));
  } else {
    WALRUS_CO_TRY(add_body(exchange, write));
  }
  co_return co_await write.write(options);
}

Handled register_producer(Exchange& exchange) {
  if (!protocol::valid_topic_name(exchange.name)) {
    co_return fail(ErrorCode::kInvalidArgument, "a producer is named like a topic");
  }
  const std::string name = exchange.caller->producer_name(exchange.name);
  const auto ask = [name](broker::Broker& broker, auto done) { broker.register_producer(name, {}, std::move(done)); };
  WALRUS_CO_ASSIGN(const ProducerStamp stamp,
                   co_await exchange.context.shards.call<Result<ProducerStamp>>(exchange.context.loop, 0, ask));
  co_return json_response({{"producer", fmt::format("{}:{}", stamp.id, stamp.epoch)}});
}

Handled redrive(Exchange& exchange) {
  WALRUS_CO_ASSIGN(std::string offsets, exchange.parameters.required("offsets"));
  std::ranges::replace(offsets, ',', ' ');
  WALRUS_CO_ASSIGN(const protocol::QueueArguments arguments, protocol::parse_ack_arguments(offsets));
  WALRUS_CO_ASSIGN(const Partitions partitions, co_await chosen_partitions(exchange));
  WALRUS_CO_ASSIGN(const std::string dead_topic, dead_topic_of(exchange, partitions));
  WALRUS_CO_TRY(exchange.call().authorize(access::Action::kRead, dead_topic));
  const metadata::PartitionPtr dead = exchange.context.metadata.view()->find_partition(dead_topic);
  if (!dead) co_return fail(ErrorCode::kTopicNotFound, dead_topic);
  TopicWrite write(exchange, partitions);
  WALRUS_CO_TRY(co_await add_dead_letters(exchange, dead, arguments.spans, write));
  AuditAtEnd audit(exchange.call());
  Result<Response> response = co_await write.write();
  audit.set_outcome(response ? Status() : fail(response.error()));
  co_return response;
}

}  // namespace walrus::http
