#include "stats/service.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "base/log.h"
#include "base/text_encoding.h"
#include "peer.pb.h"

namespace walrus::stats {
namespace {

constexpr auto kFiguresAge = std::chrono::seconds(1);
constexpr auto kReportAge = std::chrono::milliseconds(500);
constexpr std::size_t kMaxQueriesInFlight = 256;
constexpr std::uint32_t kMaxLoggedClients = 20;

void add_to(std::vector<float>& sums, const google::protobuf::RepeatedField<float>& values) {
  for (std::size_t i = 0; i < sums.size() && std::cmp_less(i, values.size()); ++i) {
    sums[i] += values[static_cast<int>(i)];
  }
}

void add_to(ClusterFigures::Topic& sum, const TopicFigures& share) {
  sum.bytes += share.bytes();
  sum.records += share.records();
  add_to(sum.rates, share.rates());
  if (sum.recent.empty()) sum.recent.resize(static_cast<std::size_t>(share.recent_size()));
  add_to(sum.recent, share.recent());
}

io::Message message_of(const Query& query) {
  return {.type = peer::STATS, .body = SharedBytes(query.SerializeAsString())};
}

Result<Answer> answer_in(const Result<io::Message>& reply) {
  if (!reply) return fail(reply.error());
  Answer answer;
  if (!answer.ParseFromArray(reply->body.view().data(), static_cast<int>(reply->body.size()))) {
    return fail(ErrorCode::kCorrupt, "malformed reply to STATS");
  }
  return answer;
}

}  // namespace

ClusterFigures add_up(std::map<NodeId, Answer> answers) {
  ClusterFigures figures;
  std::map<std::string, GroupFigures> groups;
  for (auto& [node, answer] : answers) {
    Report& report = *answer.mutable_report();
    add_to(figures.rates, report.rates());
    for (const TopicFigures& topic : report.topics()) add_to(figures.topics[topic.name()], topic);
    for (const GroupFigures& group : report.groups()) {
      const auto [sum, is_new] = groups.try_emplace(group_key(group.topic(), group.name(), group.kind()), group);
      if (!is_new) add_share(sum->second, group);
    }
    report.clear_topics();
    report.clear_groups();
    figures.reports.emplace(node, report);  // a copy, since cleared lists keep their memory
  }
  for (auto& [key, group] : groups) figures.groups.push_back(std::move(group));
  std::ranges::sort(figures.groups, lags_more);
  for (std::size_t rank = 0; rank < figures.groups.size(); ++rank) {
    ClusterFigures::Topic& topic = figures.topics[figures.groups[rank].topic()];
    topic.add_group(figures.groups[rank]);
    topic.group_ranks.push_back(rank);
  }
  return figures;
}

Service::Service(const Collector::Sources& sources, const SessionDirectory& sessions, CallNode call)
    : loop_(sources.loop),
      self_(sources.self),
      metadata_(sources.metadata),
      sessions_(sessions),
      call_(std::move(call)),
      collector_(sources) {}

void Service::start() {
  collector_.start();
  logging_.start(log_clients());
}

/// At the level debug, the log says at each tick what the busiest clients do.
io::Flow<> Service::log_clients() {
  ConnectionQuery query;
  query.set_max(kMaxLoggedClients);
  query.set_by_rate(true);
  for (;;) {
    co_await io::delay(loop_, kTickInterval);
    rates_.expire(loop_.now());
    if (!log::enabled(log::Level::kDebug)) continue;
    const Answer listed = co_await list_connections(loop_, sessions_, metadata_.view(), query, rates_);
    for (const Connection& one : listed.connections()) {
      if (load_of(one, query).first == 0) break;
      log::debug("{}", printable(fmt::format(
                           "{} client {} (user {}, client.id {}): {} B/s in, {} B/s out; writes [{}], reads [{}]",
                           one.protocol(), one.address(), one.user(), one.client_id(), one.received_per_second(),
                           one.sent_per_second(), fmt::join(one.writes(), ", "), fmt::join(one.reads(), ", "))));
    }
  }
}

// Answering.

void Service::handle(const io::Message& message, io::Reply reply) {
  Query query;
  if (!query.ParseFromArray(message.body.view().data(), static_cast<int>(message.body.size()))) {
    return reply(fail(ErrorCode::kCorrupt, "malformed STATS"));
  }
  responding_.remove_if([](const io::RunningFlow& flow) { return !flow.in_flight(); });
  if (responding_.size() >= kMaxQueriesInFlight) return reply(fail(ErrorCode::kOverloaded));
  responding_.emplace_back().start(respond(std::move(query), std::move(reply)));
}

io::Flow<> Service::respond(Query query, io::Reply reply) {
  const Result<Answer> result = co_await answer(std::move(query));
  if (!result) co_return reply(fail(result.error()));
  reply(io::Message{.type = peer::STATS_REPLY, .body = SharedBytes(result->SerializeAsString())});
}

io::Flow<Result<Answer>> Service::answer(Query query) {
  Answer answer;
  switch (query.kind_case()) {
    case Query::kReport:
      co_await io::completion<void>([this](auto done) { collector_.refresh(kReportAge, done); });
      *answer.mutable_report() = collector_.report();
      co_return answer;
    case Query::kHistory:
      for (const float value : collector_.history(query.history())) answer.add_history(value);
      co_return answer;
    case Query::kConnections:
      co_return co_await list_connections(loop_, sessions_, metadata_.view(), query.connections(), rates_);
    case Query::kCloseConnection:
      if (co_await close_connection(loop_, sessions_, query.close_connection())) co_return answer;
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("node {} has no connection {}", self_, query.close_connection()));
    case Query::kDiagnostics: {
      if (!diagnose_) break;
      WALRUS_CO_ASSIGN(*answer.mutable_diagnostics(), diagnose_(query.diagnostics()));
      co_return answer;
    }
    case Query::KIND_NOT_SET:
      break;
  }
  co_return fail(ErrorCode::kUnsupported, "this kind of STATS");
}

// Asking.

io::Flow<Result<Answer>> Service::ask(NodeId node, Query query) {
  co_return answer_in(
      co_await io::completion<Result<io::Message>>([&](auto done) { call_(node, message_of(query), done); }));
}

io::Flow<std::map<NodeId, Answer>> Service::ask_all(Query query) {
  std::vector<NodeId> nodes{self_};
  const metadata::ViewPtr view = metadata_.view();
  for (const auto& [id, node] : view->nodes()) {
    if (id != self_ && node.state == metadata::NodeState::kUp) nodes.push_back(id);
  }
  co_return co_await ask_each(std::move(nodes), std::move(query));
}

/// Such a node runs, but takes no part in Raft, or is cut off from its leader.
std::vector<NodeId> Service::down_but_reachable() const {
  std::vector<NodeId> nodes;
  const metadata::ViewPtr view = metadata_.view();
  for (const health::LinkFacts& link : collector_.node().links) {
    const metadata::NodeInfo* const node = view->find_node(link.peer);
    const bool is_down = node != nullptr && node->state == metadata::NodeState::kDown;
    if (is_down && link.state == LinkState::kUp) nodes.push_back(link.peer);
  }
  return nodes;
}

io::Flow<std::map<NodeId, Answer>> Service::ask_each(std::vector<NodeId> nodes, Query query) {
  const auto replies = co_await io::gather<Result<io::Message>>(
      nodes.size(), [&](std::size_t i, auto done) { call_(nodes[i], message_of(query), done); });
  std::map<NodeId, Answer> answers;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (Result<Answer> answer = answer_in(replies[i])) answers.emplace(nodes[i], *std::move(answer));
  }
  co_return answers;
}

void Service::figures(std::move_only_function<void(ClusterFiguresPtr)> done) {
  if (figures_) return done(figures_);
  waiting_.push_back(std::move(done));
  if (!gathering_.in_flight()) gathering_.start(gather_figures());
}

io::Flow<> Service::gather_figures() {
  Query query;
  query.set_report(true);
  const std::int64_t asked_ms = loop_.wall_ms();
  ClusterFigures figures = add_up(co_await ask_all(query));
  if (std::vector<NodeId> down = down_but_reachable(); !down.empty()) {
    figures.reports_of_down = add_up(co_await ask_each(std::move(down), query)).reports;
  }
  figures.asked_ms = asked_ms;
  figures.answered_ms = loop_.wall_ms();
  figures_ = std::make_shared<const ClusterFigures>(std::move(figures));
  forget_figures_ = loop_.after(kFiguresAge, [this] { figures_.reset(); });
  for (auto& done : std::exchange(waiting_, {})) done(figures_);
}

io::Flow<std::vector<float>> Service::history(HistoryQuery wanted) {
  Query query;
  *query.mutable_history() = wanted;
  std::vector<float> sums = collector_.history(wanted);
  const bool of_group = wanted.kind() == HistoryQuery::GROUP;
  for (const auto& [node, answer] : co_await ask_all(query)) {
    if (node == self_ || std::cmp_not_equal(answer.history_size(), sums.size())) continue;
    for (std::size_t i = 0; i < sums.size(); ++i) {
      const float value = answer.history(static_cast<int>(i));
      const bool adds = !std::isnan(sums[i]) && !std::isnan(value) && !(of_group && i % kGroupColumns == kLagSeconds);
      sums[i] = adds ? sums[i] + value : std::fmax(sums[i], value);
    }
  }
  co_return sums;
}

}  // namespace walrus::stats
