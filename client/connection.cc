#include "walrus/client/connection.h"

#include <fmt/core.h>

#include <utility>

#include "answer.h"
#include "base/assert.h"
#include "base/error.h"
#include "wire.h"

namespace walrus::client {
namespace {

bool broke(const Result<Reply>& reply) {
  return !reply && (reply.error().kind == ErrorKind::kNotSent || reply.error().kind == ErrorKind::kOutcomeUnknown);
}

/// The node has not joined a cluster, is cut off from it, or is stopping: it did not execute the request.
bool is_no_member(const Reply& reply) {
  return reply.kind == Reply::Kind::kError && (reply.payload.starts_with(error_text(ErrorCode::kRaftNotInitialized)) ||
                                               reply.payload.starts_with(error_text(ErrorCode::kDetached)) ||
                                               reply.payload.starts_with(error_text(ErrorCode::kShuttingDown)));
}

/// One request and its reply, from the first of `nodes` addresses whose node can serve. `enqueue` queues the request.
template <class Enqueue>
Result<Reply> call_any_member(Connection& connection, std::size_t nodes, Enqueue enqueue) {
  for (;; --nodes) {
    if (auto queued = enqueue(); !queued) return std::unexpected(std::move(queued.error()));
    auto reply = connection.wait_reply();
    if (nodes <= 1 || !reply || !is_no_member(*reply)) return reply;
    connection.leave();
  }
}

/// Repeats a request that may be executed twice. If the second attempt fails before it is sent, the outcome is unknown
/// all the same: the first one may have been executed.
Result<Reply> call_repeatable(Connection& connection, const std::string& request) {
  Result<Reply> reply = connection.call(request);
  if (!broke(reply)) return reply;
  const ErrorKind first = reply.error().kind;
  reply = connection.call(request);
  if (!reply && first == ErrorKind::kOutcomeUnknown) reply.error().kind = first;
  return reply;
}

}  // namespace

Connection::Connection(Options options) : wire_(std::make_unique<Wire>(std::move(options))) {}
Connection::~Connection() = default;
/// The moved-from object has no address, so each of its calls fails.
Connection::Connection(Connection&& other) noexcept
    : wire_(std::exchange(other.wire_, std::make_unique<Wire>(Options{}))) {}
Connection& Connection::operator=(Connection&& other) noexcept {
  Connection taken(std::move(other));
  wire_.swap(taken.wire_);
  return *this;
}

Result<Reply> Connection::call(std::string_view request, std::chrono::milliseconds wait) {
  if (auto usable = wire_->check_not_forked(); !usable) return std::unexpected(std::move(usable.error()));
  WALRUS_ASSERT(in_flight() == 0, "a single call must not overtake pipelined requests");
  return call_any_member(*this, wire_->options().endpoints.size(), [&] { return enqueue(request, wait); });
}

Result<void> Connection::register_topic(std::string_view topic) {
  if (auto valid = check_topic(topic); !valid) return valid;
  return plain_ok(call_repeatable(*this, "REGISTER " + std::string(topic)));
}

Result<void> Connection::put(std::string_view topic, std::string_view payload) {
  if (auto usable = wire_->check_not_forked(); !usable) return usable;
  WALRUS_ASSERT(in_flight() == 0, "a single call must not overtake pipelined requests");
  return plain_ok(
      call_any_member(*this, wire_->options().endpoints.size(), [&] { return enqueue_put(topic, payload); }));
}

Result<std::optional<std::string>> Connection::get(std::string_view topic) {
  if (auto usable = wire_->check_not_forked(); !usable) return std::unexpected(std::move(usable.error()));
  WALRUS_ASSERT(in_flight() == 0, "a single call must not overtake pipelined requests");
  return record_of(call_any_member(*this, wire_->options().endpoints.size(), [&] { return enqueue_get(topic); }));
}

Result<std::string> Connection::state(std::string_view topic) {
  if (auto valid = check_topic(topic); !valid) return std::unexpected(std::move(valid.error()));
  return payload_of(call_repeatable(*this, "STATE " + std::string(topic)));
}

Result<std::string> Connection::metrics() { return payload_of(call_repeatable(*this, "METRICS")); }

Result<std::string> Connection::nodes() { return payload_of(call_repeatable(*this, "NODES")); }

Result<void> Connection::drain_node(std::uint64_t node, bool cancel) {
  return plain_ok(call_repeatable(*this, "DRAIN " + std::to_string(node) + (cancel ? " cancel" : "")));
}

Result<void> Connection::remove_node(std::uint64_t node, bool lose_data) {
  return plain_ok(call_repeatable(*this, "REMOVE " + std::to_string(node) + (lose_data ? " lose-data" : "")));
}

std::size_t Connection::max_payload_bytes(std::string_view topic) const {
  const std::size_t around = std::string_view("PUT  ").size() + topic.size();
  const std::size_t limit = wire_->options().max_frame_bytes;
  return limit > around ? limit - around : 0;
}

Result<void> Connection::enqueue_put(std::string_view topic, std::string_view payload) {
  if (auto usable = wire_->check_not_forked(); !usable) return usable;
  if (auto valid = check_topic(topic); !valid) return valid;
  if (auto valid = check_payload(payload, max_payload_bytes(topic)); !valid) return valid;
  wire_->enqueue("PUT " + std::string(topic) + " ", payload);
  return {};
}

Result<void> Connection::enqueue_get(std::string_view topic) {
  if (auto usable = wire_->check_not_forked(); !usable) return usable;
  if (auto valid = check_topic(topic); !valid) return valid;
  wire_->enqueue("GET ", topic);
  return {};
}

Result<void> Connection::enqueue(std::string_view request, std::chrono::milliseconds wait) {
  if (auto usable = wire_->check_not_forked(); !usable) return usable;
  if (request.empty()) return invalid_request("an empty request");
  if (request.size() > wire_->options().max_frame_bytes) {
    return invalid_request(fmt::format("the request is longer than a frame may be: {} bytes, and max_frame_bytes is {}",
                                       request.size(), wire_->options().max_frame_bytes));
  }
  wire_->enqueue(request, {}, wait);
  return {};
}

Result<std::optional<Reply>> Connection::take_reply() {
  if (auto usable = wire_->check_not_forked(); !usable) return std::unexpected(std::move(usable.error()));
  if (auto connected = wire_->ensure_connected(); !connected) return std::unexpected(std::move(connected.error()));
  return wire_->take();
}

Result<Reply> Connection::wait_reply() {
  if (auto usable = wire_->check_not_forked(); !usable) return std::unexpected(std::move(usable.error()));
  WALRUS_ASSERT(in_flight() > 0, "there is no request to wait for");
  if (auto connected = wire_->ensure_connected(); !connected) return std::unexpected(std::move(connected.error()));
  for (;;) {
    auto reply = wire_->take();
    if (!reply) return std::unexpected(std::move(reply.error()));
    if (*reply) return **reply;
    wire_->wait({});
  }
}

void Connection::wait_ready(std::span<const int> also) {
  if (wire_->check_not_forked()) wire_->wait(also);
}

std::size_t Connection::in_flight() const { return wire_->in_flight(); }
std::size_t Connection::unsent_bytes() const { return wire_->unsent_bytes(); }
Result<void> Connection::connect() {
  if (auto usable = wire_->check_not_forked(); !usable) return usable;
  return wire_->ensure_connected();
}
void Connection::close() { wire_->close(); }
void Connection::leave() { wire_->leave(); }
std::string Connection::address() const { return wire_->options().endpoints.empty() ? "" : wire_->address(); }

}  // namespace walrus::client
