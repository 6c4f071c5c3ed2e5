// Consumes one partition with a cursor or a work queue. The parameters are the options of the text verbs.
#include <algorithm>
#include <chrono>
#include <limits>
#include <string>
#include <utility>

#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "http/record_json.h"
#include "protocol/words.h"

namespace walrus::http {
namespace {

using Call = cursors::GroupCall;
namespace verbs = cursors::verbs;

io::Flow<Result<cursors::GroupResponse>> call_group(Exchange& exchange, Call call, std::uint32_t* index = nullptr) {
  WALRUS_CO_ASSIGN(const metadata::PartitionPtr partition, co_await chosen_partition(exchange));
  if (index != nullptr) *index = partition->index;
  auto results = co_await call_groups(exchange, {partition}, std::move(call));
  co_return std::move(results.front());
}

Handled deliver(Exchange& exchange, Call call) {
  WALRUS_CO_TRY(exchange.channel.check_memory());
  if (call.wait.count() > 0) exchange.channel.park();
  std::uint32_t partition = 0;
  WALRUS_CO_ASSIGN(const cursors::GroupResponse response, co_await call_group(exchange, std::move(call), &partition));
  Json records = Json::array();
  std::size_t bytes = 0;
  for (const SharedBytes& batch : response.batches) {
    storage::BatchReader reader(batch.view());
    while (true) {
      WALRUS_CO_ASSIGN(const auto record, reader.next());
      if (!record || record->offset >= response.next) break;
      if (record->offset < response.first) continue;
      records.push_back(record_json(partition, *record, std::numeric_limits<std::size_t>::max()));
      if (const auto nth = record->offset - response.first; nth < response.attempts.size()) {
        records.back()["attempt"] = response.attempts[nth];
      }
      bytes += size_of(*record);
    }
  }
  if (!records.empty()) {
    exchange.context.counters.add_traffic(FrontEnd::kHttp, Direction::kOut, exchange.topic, records.size(), bytes);
  }
  co_return json_response(
      {{"records", std::move(records)}, {"next", response.next.value()}, {"end", response.end.value()}});
}

using ParseQueueArguments = Result<protocol::QueueArguments> (*)(std::string_view);

Handled change_lease(Exchange& exchange, ParseQueueArguments parse, auto make_verb) {
  WALRUS_CO_ASSIGN(const std::string offset, exchange.parameters.required("offset"));
  WALRUS_CO_TRY(protocol::parse_offset(offset));
  WALRUS_CO_ASSIGN(const std::string options, exchange.parameters.as_options("try delay visible"));
  WALRUS_CO_ASSIGN(const protocol::QueueArguments arguments, parse(offset + options));
  WALRUS_CO_TRY(co_await call_group(exchange, {.verb = make_verb(arguments)}));
  co_return no_content();
}

}  // namespace

Handled read_in_group(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::string options, exchange.parameters.as_options("max bytes wait commit"));
  WALRUS_CO_ASSIGN(const protocol::GroupArguments arguments, protocol::parse_read_arguments(options));
  const verbs::Read read{.max_records = std::min(arguments.bounds.records, limits::kMaxHttpRecords),
                         .max_bytes = arguments.bounds.bytes,
                         .advance = arguments.advance};
  co_return co_await deliver(exchange, {.verb = read, .wait = std::chrono::milliseconds(arguments.wait_ms)});
}

Handled commit_position(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::string text, exchange.parameters.required("offset"));
  WALRUS_CO_ASSIGN(const Offset offset, protocol::parse_offset(text));
  WALRUS_CO_ASSIGN(const cursors::GroupResponse response,
                   co_await call_group(exchange, {.verb = verbs::Commit{offset}}));
  co_return json_response({{"offset", response.first.value()}});
}

Handled lease_records(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::string options, exchange.parameters.as_options("max bytes wait visible busy"));
  WALRUS_CO_ASSIGN(const protocol::QueueArguments arguments, protocol::parse_lease_arguments(options));
  co_return co_await deliver(exchange,
                             {.verb = verbs::lease(arguments), .wait = std::chrono::milliseconds(arguments.wait_ms)});
}

Handled acknowledge(Exchange& exchange) {
  WALRUS_CO_ASSIGN(std::string offsets, exchange.parameters.required("offsets"));
  std::ranges::replace(offsets, ',', ' ');
  WALRUS_CO_ASSIGN(const protocol::QueueArguments arguments, protocol::parse_ack_arguments(offsets));
  WALRUS_CO_TRY(co_await call_group(exchange, {.verb = verbs::Ack{arguments.spans}}));
  co_return no_content();
}

Handled give_up_lease(Exchange& exchange) {
  return change_lease(exchange, protocol::parse_nack_arguments, verbs::nack);
}
Handled extend_lease(Exchange& exchange) {
  return change_lease(exchange, protocol::parse_extend_arguments, verbs::extend);
}

}  // namespace walrus::http
