// Reads records without a group: a page, a wait for new ones, a search, or a tail of server-sent events.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "http/record_json.h"
#include "http/record_scan.h"
#include "metadata/state/transactions/transactions.h"
#include "protocol/read_requests.h"
#include "protocol/words.h"
#include "record_json/spellings.h"

namespace walrus::http {
namespace {

using Verdict = RecordScan::Verdict;

constexpr std::uint64_t kPageRecords = 100;
constexpr std::size_t kRecordJsonBytes = 80;  // besides key, value and headers
constexpr auto kTailRetryPause = std::chrono::milliseconds(250);

bool contains_text(std::string_view bytes, std::string_view text) {
  return ::memmem(bytes.data(), bytes.size(), text.data(), text.size()) != nullptr;
}

struct ReadOptions {
  std::size_t max = 0;
  std::size_t bytes = 0;
  std::size_t preview = 0;
  std::chrono::milliseconds wait = {};
  std::optional<std::string> key = {};
  std::vector<std::string> headers = {};  // "name" or "name=value"
  std::vector<std::string> texts = {};    // spellings of `contains=`; one of them must occur

  static Result<ReadOptions> of(const Parameters& parameters) {
    ReadOptions options{.key = parameters.text("key"),
                        .headers = parameters.all("header"),
                        .texts = record_json::spellings_of(parameters.text("contains").value_or(""))};
    WALRUS_ASSIGN(options.max, parameters.number("max", 1, limits::kMaxHttpRecords, kPageRecords));
    WALRUS_ASSIGN(options.bytes, parameters.number("bytes", 1, limits::kMaxReadBytes, limits::kReadBytes));
    WALRUS_ASSIGN(options.preview,
                  parameters.number("preview", 0, limits::kMaxRecordBytes, std::numeric_limits<std::size_t>::max()));
    WALRUS_ASSIGN(const std::uint64_t wait_ms, parameters.number("wait", 0, protocol::kMaxWaitMs, 0));
    options.wait = std::chrono::milliseconds(wait_ms);
    return options;
  }

  bool accepts(const storage::RecordView& record) const {
    if (key && record.key != *key) return false;
    const auto occurs = [&](std::string_view text) {
      return contains_text(record.value, text) || contains_text(record.key.value_or(""), text) ||
             contains_text(record.raw_headers, text);
    };
    if (!texts.empty() && std::ranges::none_of(texts, occurs)) return false;
    return std::ranges::all_of(headers, [&](std::string_view wanted) {
      const auto equals = wanted.find('=');
      return std::ranges::any_of(storage::headers_of(record), [&](const storage::RecordHeader& header) {
        return header.key == wanted.substr(0, equals) &&
               (equals == std::string_view::npos || header.value == wanted.substr(equals + 1));
      });
    });
  }
};

/// `range` covers the last `wanted` offsets, but transactions and compaction leave offsets without a record. Moves its
/// start back until it has enough records or the time is up, and returns their number.
io::Flow<Result<std::uint64_t>> reach_back(Exchange& exchange, RecordScan::Range& range, std::uint64_t wanted,
                                           io::TimePoint deadline) {
  const Offset last = std::max(std::min(range.end, range.until), range.next);
  const bool has_gaps = range.partition->topic->options.compacted ||
                        exchange.context.metadata.view()->transactions().partitions.find(range.partition->id);
  if (!has_gaps || exchange.context.loop.now() >= deadline) co_return last - range.next;
  const Offset start = range.partition->readable_start();
  std::uint64_t count = 0;
  for (Offset until = last; range.next < until;) {
    RecordScan scan(exchange, {{.partition = range.partition, .next = range.next, .end = range.end, .until = until}});
    WALRUS_CO_TRY(co_await scan.run([&count](std::uint32_t, const storage::RecordView&) {
      ++count;
      return Verdict::kSkipped;
    }));
    if (count >= wanted || !scan.finished() || exchange.context.loop.now() >= deadline) break;
    until = range.next;
    range.next = Offset(until.value() - std::min(last - until, until - start));
  }
  co_return count;
}

/// For the position "-N", `scan` covers the last N records of each partition, `count` in all. Skips the oldest records,
/// so that N (`wanted`) remain.
io::Flow<Status> keep_last(io::Loop& loop, RecordScan& scan, std::uint64_t count, std::uint64_t wanted) {
  for (const io::TimePoint deadline = loop.now() + 5 * limits::kMaxScanTime; count > wanted && scan.more();) {
    if (loop.now() >= deadline) {
      co_return fail(ErrorCode::kTimedOut,
                     "the last records of all partitions take too long to find; choose one with partition=");
    }
    WALRUS_CO_TRY(co_await scan.run([&](std::uint32_t, const storage::RecordView&) {
      return --count == wanted ? Verdict::kLastTaken : Verdict::kSkipped;
    }));
  }
  co_return Status();
}

io::Flow<Result<std::vector<RecordScan::Range>>> ranges_to_read(Exchange& exchange, const TopicPosition& from) {
  WALRUS_CO_ASSIGN(const Partitions partitions, co_await chosen_partitions(exchange));
  if (partitions.size() > limits::kMaxHttpPartitions) {
    co_return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("a request reads at most {} partitions; choose one with partition=", limits::kMaxHttpPartitions));
  }
  WALRUS_CO_ASSIGN(const std::vector<Offset> ends,
                   all_or_first_error(co_await find_ends(exchange, partitions, Isolation::kReadCommitted)));
  std::vector<Offset> until(partitions.size(), Offset(limits::kMaxOffset));
  if (const auto text = exchange.parameters.text("until")) {
    WALRUS_CO_ASSIGN(const TopicPosition position, parse_topic_position("until", *text));
    WALRUS_CO_ASSIGN(until, co_await resolve(exchange, partitions, position, ends));
  }
  std::vector<Offset> last = ends;  // "-N" counts back from here
  for (std::size_t i = 0; i < last.size() && from.before_end; ++i) last[i] = std::min(last[i], until[i]);
  WALRUS_CO_ASSIGN(const std::vector<Offset> first, co_await resolve(exchange, partitions, from, last));
  std::vector<RecordScan::Range> ranges;
  ranges.reserve(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    ranges.push_back({.partition = partitions[i], .next = first[i], .end = ends[i], .until = until[i]});
  }
  co_return ranges;
}

io::Flow<Result<Json>> read_page(Exchange& exchange, RecordScan& scan, const ReadOptions& options, io::Duration wait) {
  Json page{{"records", Json::array()}, {"from", scan.cursor()}};
  Json records = Json::array();
  std::uint64_t scanned = 0;
  std::size_t read_bytes = 0;
  std::size_t sent_bytes = 0;
  WALRUS_CO_TRY(co_await scan.run(
      [&](std::uint32_t partition, const storage::RecordView& record) {
        ++scanned;
        if (!options.accepts(record)) return Verdict::kSkipped;
        records.push_back(record_json(partition, record, options.preview));
        read_bytes += size_of(record);
        sent_bytes +=
            size_of(record) - record.value.size() + std::min(record.value.size(), options.preview) + kRecordJsonBytes;
        return records.size() == options.max || sent_bytes >= options.bytes ? Verdict::kLastTaken : Verdict::kTaken;
      },
      wait));
  if (!records.empty()) {
    exchange.context.counters.add_traffic(FrontEnd::kHttp, Direction::kOut, exchange.topic, records.size(), read_bytes);
  }
  page.update({{"cursor", scan.cursor()}, {"more", scan.more()}, {"scanned", scanned}});
  page["records"] = std::move(records);
  for (const RecordScan::Range& range : scan.ranges()) {
    const Json bounds{{"partition", range.partition->index},
                      {"start", range.partition->start().value()},
                      {"next", range.next.value()},
                      {"end", range.end.value()}};
    page["partitions"].push_back(bounds);
    if (scan.ranges().size() == 1) page.update({{"next", bounds["next"]}, {"end", bounds["end"]}});
  }
  co_return page;
}

/// An event without data only moves the id with which the client resumes.
Handled tail(Exchange& exchange, RecordScan& scan, const ReadOptions& options) {
  // The first read comes before the response begins, so that a wrong position gets its status and ends a client's
  // retries.
  std::string opening = "id: " + scan.cursor() + "\n\n";
  do {
    const io::Duration wait = opening.empty() ? limits::kTailHeartbeat : io::Duration(0);
    const Result<Json> page = co_await read_page(exchange, scan, options, wait);
    // Only after kNotLeader is it certain that the scan has skipped no record that the client wants.
    if (!page && page.error().code != ErrorCode::kNotLeader) co_return fail(page.error());
    if (!page) co_await io::delay(exchange.context.loop, kTailRetryPause);
    const bool has_records = page && !(*page)["records"].empty();
    const std::string event = has_records ? "\nevent: records\ndata: " + api::json_text(*page) : "";
    WALRUS_CO_TRY(
        co_await exchange.channel.stream(std::exchange(opening, {}) + "id: " + scan.cursor() + event + "\n\n"));
  } while (!scan.finished() && !exchange.channel.ending());
  co_return Response();
}

}  // namespace

Handled read_records(Exchange& exchange) {
  const Request& request = exchange.request;
  WALRUS_CO_ASSIGN(const ReadOptions options, ReadOptions::of(exchange.parameters));
  const bool is_tail = request.method == "GET" && request.header("accept").contains("text/event-stream");
  if (is_tail && exchange.parameters.has("wait")) {
    co_return fail(ErrorCode::kInvalidArgument, "a tail waits for ever; leave wait out");
  }
  std::string text = exchange.parameters.text("from").value_or(is_tail ? "latest" : "earliest");
  if (is_tail && !request.header("last-event-id").empty()) text = request.header("last-event-id");
  WALRUS_CO_ASSIGN(const TopicPosition from, parse_topic_position("from", text));
  WALRUS_CO_ASSIGN(auto ranges, co_await ranges_to_read(exchange, from));
  const io::TimePoint deadline = exchange.context.loop.now() + limits::kMaxScanTime;
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < ranges.size() && from.before_end; ++i) {
    WALRUS_CO_ASSIGN(const std::uint64_t found, co_await reach_back(exchange, ranges[i], *from.before_end, deadline));
    count += found;
  }
  RecordScan scan(exchange, std::move(ranges));
  if (from.before_end) WALRUS_CO_TRY(co_await keep_last(exchange.context.loop, scan, count, *from.before_end));
  if (is_tail) co_return co_await tail(exchange, scan, options);
  WALRUS_CO_ASSIGN(const Json page, co_await read_page(exchange, scan, options, options.wait));
  co_return json_response(page);
}

Handled get_schema(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::uint64_t id,
                   protocol::number_of({.name = "the schema", .value = exchange.name}, 0, UINT32_MAX));
  WALRUS_CO_TRY(co_await find_topic(exchange, exchange.topic));
  if (!exchange.context.schema) co_return fail(ErrorCode::kUnsupported, "the node has no --schema-registry-url");
  WALRUS_CO_ASSIGN(std::string json, co_await exchange.context.schema(static_cast<std::uint32_t>(id)));
  co_return json_text_response(std::move(json));
}

Handled read_value(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const Offset offset, protocol::parse_offset(exchange.name));
  WALRUS_CO_ASSIGN(const metadata::PartitionPtr partition, co_await chosen_partition(exchange));
  std::optional<Response> response;
  RecordScan scan(exchange, {{.partition = partition, .next = offset, .end = offset, .until = offset + 1}});
  WALRUS_CO_TRY(co_await scan.run([&](std::uint32_t, const storage::RecordView& record) {
    exchange.context.counters.add_traffic(FrontEnd::kHttp, Direction::kOut, exchange.topic, 1, size_of(record));
    response = record.null_value
                   ? no_content()
                   : Response{.content_type = "application/octet-stream", .body = std::string(record.value)};
    return Verdict::kLastTaken;
  }));
  if (!response) co_return fail(ErrorCode::kNotFound, fmt::format("there is no record at offset {}", offset));
  response->headers.emplace_back("Content-Disposition",
                                 fmt::format("attachment; filename=\"record-{}-{}\"", partition->index, offset));
  co_return *std::move(response);
}

}  // namespace walrus::http
