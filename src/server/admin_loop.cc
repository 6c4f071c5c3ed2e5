#include "server/admin_loop.h"

#include <chrono>
#include <utility>
#include <vector>

#include "backup/service/node_backup.h"
#include "base/crash_report.h"
#include "base/text_encoding.h"
#include "http/connection.h"
#include "http/relay.h"
#include "peer.pb.h"
#include "server/listen_host.h"
#include "stats/overview.h"

namespace walrus::server {
namespace {

constexpr auto kNodeCallTimeout = std::chrono::milliseconds(1'500);
constexpr auto kRelayedPoll = std::chrono::milliseconds(10);

http::PortOptions port_options(const Config& config, bool upgraded, std::size_t max_connections) {
  std::vector<std::string> names = config.http_names;
  names.insert(names.end(), {config.admin_host, config.advertised_host(), config.advertised_client_host()});
  for (std::string& name : names) name = lower_case(name);
  const bool has_tls = !config.tls_certificate.empty();
  return {.mode = config.http_api,
          .upgraded = upgraded,
          .loopback = is_loopback(config.admin_host),
          .names = std::move(names),
          .needs_tls = has_tls && config.tls_clients != TlsClients::kOptional,
          .needs_certificate = has_tls && config.tls_clients == TlsClients::kCertificate,
          .max_connections = max_connections};
}

net::SessionOptions session_options(const ThreadContext& shards, io::Loop& loop, std::shared_ptr<Counters> counters) {
  const std::size_t bytes = shards.config.memory.http_connections;
  return {.max_client_bytes = bytes,
          .max_large_frames_bytes = bytes,
          .bytes_per_second = shards.config.client_bytes_per_second,
          .node = shards.config.node_id,
          .user_rates = &shards.security.user_rates(),
          .loop = &loop,
          .counters = std::move(counters)};
}

/// The backup runs on the admin loop.
io::Flow<Result<std::string>> restore_from_bucket(backup::NodeBackup* backup, admin::TopicRestore request) {
  co_return co_await io::completion<Result<std::string>>([&](auto done) { backup->restore(request, done); });
}

}  // namespace

AdminLoop::AdminLoop(io::AsioLoop& loop, ThreadContext& shards, NodeSide node, std::size_t max_connections)
    : loop_(loop),
      self_(shards.config.node_id),
      node_(std::move(node)),
      metadata_(shards.node.metadata().client_for(loop)),
      access_(loop, *metadata_, shards.security.passwords(), shards.security.logins(), shards.access_at_start,
              shards.security.provider()),
      reader_(loop, shards.node.brokers()),
      all_sessions_(shards.sessions),
      stats_({.loop = loop,
              .self = self_,
              .metadata = *metadata_,
              .shards = shards.node.brokers(),
              .reader = reader_,
              .own_counters = *counters_,
              .node =
                  [this, &shards](auto done) {
                    shards.report_memory(shards.config.shards, {.http_connections = sessions_.buffered_bytes(),
                                                                .http_scans = context_.scan_bytes});
                    node_.loop.post([this, done = io::on_loop(loop_, std::move(done))]() mutable {
                      node_.metrics(std::move(done));
                    });
                  },
              .max_listed_topics = shards.config.metrics_topics},
             all_sessions_, std::bind_front(&AdminLoop::call, this)),
      diagnostics_(loop, shards.config, *metadata_, stats_, [&shards] { return shards.node.volume().reserve(); }),
      schemas_(loop, shards.config.schema_registry),
      tokens_(loop, self_, std::bind_front(&AdminLoop::call, this)),
      context_{.loop = loop,
               .self = self_,
               .metadata = *metadata_,
               .shards = shards.node.brokers(),
               .reader = reader_,
               .access = access_,
               .stats = stats_,
               .tokens = tokens_,
               .counters = *counters_,
               .port = port_options(shards.config, node_.status_only, max_connections),
               .topic_defaults = shards.node.brokers().shards.front().service->topic_defaults(),
               .probe =
                   [this](http::Probe probe, auto done) {
                     node_.loop.post([this, probe, done = io::on_loop(loop_, std::move(done))]() mutable {
                       done(node_.fault(probe));
                     });
                   },
               .cluster_name = shards.config.cluster_name,
               .decompressed = storage::DecompressionBudget(shards.config.memory.http_scans / 2),
               .max_scan_bytes = shards.config.memory.http_scans},
      sessions_(loop.context(), session_options(shards, loop, counters_), connections_) {
  connections_->next_id = shards.connections->next_id;
  all_sessions_.shards.push_back({.loop = &loop, .service = &sessions_});
  access_.authorizer.on_change([this] { sessions_.on_access_change(); });
  stats_.on_diagnostics(std::bind_front(&Diagnostics::answer, &diagnostics_));
  if (!shards.config.schema_registry.url.empty()) context_.schema = std::bind_front(&SchemaSource::schema, &schemas_);
  if (shards.node.backup() != nullptr) context_.restore = std::bind_front(restore_from_bucket, shards.node.backup());
}

void AdminLoop::start() {
  loop_.post([this] { stats_.start(); });
  thread_ = std::thread([this] {
    report_stack_overflows();
    loop_.run();
  });
}

void AdminLoop::stop_clients(std::move_only_function<void()> done) {
  loop_.post([this, done = std::move(done)]() mutable {
    context_.stopping = true;
    reader_.stop_waiting();
    schemas_.interrupt();
    draining_.start(drain(std::move(done)));
  });
}

io::Flow<> AdminLoop::drain(std::move_only_function<void()> done) {
  const io::TimePoint until = loop_.now() + limits::kDrainTimeout;
  co_await io::completion<void>([this](auto stopped) { sessions_.stop(limits::kDrainTimeout, stopped); });
  while (!relayed_.empty() && loop_.now() < until) co_await io::delay(loop_, kRelayedPoll);
  done();
}

void AdminLoop::relay(access::Caller caller, std::string request, ThreadContext::TextDone done) {
  loop_.post([this, caller = std::move(caller), request = std::move(request), done = std::move(done)]() mutable {
    relayed_.start(http::serve_relayed(context_, std::move(caller), std::move(request)), std::move(done));
  });
}

void AdminLoop::join() {
  loop_.stop();
  if (thread_.joinable()) thread_.join();
}

net::Listener::Shard AdminLoop::http_clients(const net::TlsPort* tls) {
  return {&sessions_, http::protocol_for(context_), tls};
}

void AdminLoop::handle(io::Message message, io::Reply reply) {
  if (message.type != peer::STATS && message.type != peer::TOKEN) {
    return reply(fail(ErrorCode::kUnsupported, fmt::format("message type {}", message.type)));
  }
  loop_.post([this, message = std::move(message), reply = io::on_loop(node_.loop, std::move(reply))]() mutable {
    answer(message, std::move(reply));
  });
}

void AdminLoop::answer(const io::Message& message, io::Reply reply) {
  if (message.type == peer::TOKEN) return reply(tokens_.handle(message));
  stats_.handle(message, std::move(reply));
}

void AdminLoop::call(NodeId node, io::Message message, io::Reply reply) {
  if (node == self_) return answer(message, std::move(reply));
  node_.loop.post([this, node, message = std::move(message), reply = io::on_loop(loop_, std::move(reply))]() mutable {
    node_.transport.call(node, std::move(message), kNodeCallTimeout, std::move(reply));
  });
}

void AdminLoop::overview(access::Caller caller, std::move_only_function<void(Result<std::string>)> done) {
  loop_.post([this, caller = std::move(caller), done = std::move(done)]() mutable {
    stats_.figures(
        [this, caller = std::move(caller), done = std::move(done)](const stats::ClusterFiguresPtr& figures) mutable {
          done(api::json_text(stats::overview_json(*metadata_->view(), stats_.collector().node(), *figures,
                                                   {.authorizer = access_.authorizer, .caller = caller})));
        });
  });
}

}  // namespace walrus::server
