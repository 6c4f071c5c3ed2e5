#include "stats/connections.h"

#include <algorithm>
#include <functional>
#include <span>
#include <string>
#include <utility>

#include "base/text_encoding.h"

namespace walrus::stats {
namespace {

constexpr std::size_t kMaxListedConnections = 1'000;

/// Leaves out names that are not topics, since a client may have sent anything.
Connection connection_of(const net::ConnectionInfo& info, const metadata::View& view) {
  Connection connection;
  connection.set_id(info.id);
  connection.set_protocol(std::string(kFrontEndNames[std::to_underlying(info.protocol)]));
  connection.set_address(info.address);
  connection.set_user(info.user);
  connection.set_client_id(info.client_id);
  connection.set_encrypted(info.encrypted);
  connection.set_age_seconds(info.age_seconds);
  connection.set_received_bytes(info.received_bytes);
  connection.set_sent_bytes(info.sent_bytes);
  for (const net::RecentTopics::Use& use : info.topics) {
    const metadata::PartitionPtr partition = view.find_partition(use.name);
    auto& topics = use.direction == Direction::kIn ? *connection.mutable_writes() : *connection.mutable_reads();
    if (partition && std::ranges::count(topics, partition->topic->name) == 0) *topics.Add() = partition->topic->name;
  }
  return connection;
}

bool matches(const Connection& connection, const ConnectionQuery& query) {
  const bool uses_topic = query.topic().empty() || std::ranges::count(connection.writes(), query.topic()) > 0 ||
                          std::ranges::count(connection.reads(), query.topic()) > 0;
  return uses_topic && lower_case(connection.address() + ' ' + connection.user() + ' ' + connection.client_id())
                           .contains(lower_case(query.text()));
}

}  // namespace

std::pair<std::uint64_t, std::uint64_t> load_of(const Connection& connection, const ConnectionQuery& query) {
  return {query.by_rate() ? connection.received_per_second() + connection.sent_per_second() : 0,
          connection.received_bytes() + connection.sent_bytes()};
}

io::Flow<Answer> list_connections(io::Loop& loop, const SessionDirectory& sessions, metadata::ViewPtr view,
                                  ConnectionQuery query, ConnectionRates& rates) {
  const auto by_loop =
      co_await io::gather<std::vector<net::ConnectionInfo>>(sessions.shards.size(), [&](std::size_t i, auto done) {
        sessions.post(
            i, [done = io::on_loop(loop, done)](net::SessionGroup& group) mutable { done(group.describe_sessions()); });
      });
  std::vector<Connection> found;
  for (const std::vector<net::ConnectionInfo>& of_loop : by_loop) {
    for (const net::ConnectionInfo& info : of_loop) found.push_back(connection_of(info, *view));
  }
  rates.add_to(found, loop.now());
  std::erase_if(found, [&](const Connection& one) { return !matches(one, query); });
  std::ranges::sort(found, std::greater(), [&](const Connection& one) { return load_of(one, query); });
  Answer answer;
  answer.set_matching_connections(found.size());
  for (Connection& connection :
       std::span(found).first(std::min<std::size_t>({found.size(), query.max(), kMaxListedConnections}))) {
    *answer.add_connections() = std::move(connection);
  }
  co_return answer;
}

io::Flow<bool> close_connection(io::Loop& loop, const SessionDirectory& sessions, std::uint64_t id) {
  const auto closed = co_await io::gather<int>(sessions.shards.size(), [&](std::size_t i, auto done) {
    sessions.post(i, [id, done = io::on_loop(loop, done)](net::SessionGroup& group) mutable {
      done(group.close_session(id) ? 1 : 0);
    });
  });
  co_return std::ranges::count(closed, 1) > 0;
}

}  // namespace walrus::stats
