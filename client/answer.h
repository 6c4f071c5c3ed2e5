// Validates the arguments of calls and converts their replies to results, for Connection and Client. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "walrus/client/endpoint.h"
#include "walrus/client/records.h"
#include "walrus/client/result.h"

namespace walrus::client {

std::unexpected<Error> invalid_request(std::string text);
/// kInvalidRequest when no connection could work with these options.
Result<void> check_options(const std::vector<Endpoint>& endpoints, std::size_t max_frame_bytes);
/// Parses `addresses` and prepends them to `endpoints`.
Result<void> add_endpoints(std::string_view addresses, std::vector<Endpoint>& endpoints);
/// The error for calls on an object that was moved from.
std::unexpected<Error> moved_from();
/// Returns `result`, with the topic's name added to an error.
template <class T>
Result<T> about(std::string_view topic, Result<T> result) {
  if (!result) result.error().topic = topic;
  return result;
}

/// kInvalidRequest when no server would accept the name.
Result<void> check_topic(std::string_view topic);
Result<void> check_group(std::string_view group);
/// kInvalidRequest for a payload that is empty or longer than `limit`, the most that fits a frame.
Result<void> check_payload(std::string_view payload, std::size_t limit);

/// An ERR reply as an error. It may be kOutcomeUnknown: the server may not know the outcome either.
Error server_error(const Reply& reply);

/// "OK" and nothing else.
Result<void> plain_ok(const Result<Reply>& reply);
/// The payload of a reply that must have one.
Result<std::string> payload_of(const Result<Reply>& reply);
/// Like payload_of(), for a GET, which may find nothing.
Result<std::optional<std::string>> record_of(const Result<Reply>& reply);
/// The whole reply as it came, unless it is an ERR.
Result<std::string> text_of(const Result<Reply>& reply);
/// "<first> <count> <next> <end>", a newline and the records (docs/reference/text-protocol.md, FETCH).
Result<Records> records_of(const Result<Reply>& reply);
/// Like records_of(), for a LEASE, which puts the number of delivery attempts before each record.
Result<Records> leased_records_of(const Result<Reply>& reply);
/// The payload as a decimal number.
Result<std::uint64_t> number_of(const Result<Reply>& reply);

}  // namespace walrus::client
