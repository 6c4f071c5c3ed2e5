#include "server/server.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "base/log.h"
#include "server/copy_guard.h"
#include "server/early_signal.h"
#include "server/file_budget.h"
#include "server/listen_host.h"
#include "server/probes.h"
#include "server/restore_node.h"
#include "server/setting.h"
#include "server/systemd.h"
#include "server/unclean_stop.h"

namespace walrus::server {
namespace {

constexpr auto kReminderInterval = std::chrono::seconds(5);
constexpr auto kAdminStopPoll = std::chrono::milliseconds(10);

}  // namespace

Server::Server(const Config& config)
    : config_(config), disk_({.use_io_uring = config.use_io_uring}), signals_(loop_.context()) {}

Server::~Server() {
  // Stop the loops first, so that nothing runs while the modules are destroyed.
  if (admin_) admin_->join();
  for (const auto& shard : shards_) shard->join();
  if (security_) security_->admission().stop();
}

int Server::run(std::function<Result<Config>()> read_again) {
  read_again_ = std::move(read_again);
  catch_signals();
  for (const auto& shard : shards_) shard->start();
  admin_->start();
  node_->start();
  peer_acceptor_->start();
  listener_->start();
  if (admin_listener_) admin_listener_->start();
  security_->certificates().watch(loop_);
  check_join_addresses();
  if (security_->first_user()) {
    first_user_ = std::make_unique<FirstUser>(loop_, node_->metadata().client(), *security_->first_user());
  }
  readiness_ =
      node_->metadata().client().subscribe([this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
        log_when_ready();
        if (ready_logged_) security_->warn_of_access(now->access(), client_address_, kafka_listeners_);
        if (&before->nodes() != &now->nodes()) warn_of_listeners(*now);
        serve_kafka_when_ready();
      });
  remind_until_ready();
  loop_.run();
  return node_->has_closed_stores() ? 0 : kExitAfterUncleanStop;
}

// While the node runs.

void Server::on_cluster_id(const Uuid& cluster_id) {
  if (identity_.cluster_id.is_nil()) outside_nodes_.on_first_cluster();
  identity_.cluster_id = cluster_id;
  if (const Status stored = store_identity(disk_, config_.node_directory(), identity_); !stored) {
    fatal(ExitCode::kStorage, "cannot store the identity: " + stored.error().message());
  }
  transport_->set_cluster_id(cluster_id);
  if (peer_acceptor_) peer_acceptor_->set_cluster_id(cluster_id);
  if (thread_context_) thread_context_->self.cluster_id = cluster_id;
  for (const auto& shard : shards_) shard->set_cluster_id(cluster_id);
}

void Server::on_refused(const net::PeerRefusal& refusal) {
  const bool joins_there = std::ranges::find(config_.join, refusal.address) != config_.join.end();
  if (joins_there && refusal.reached_itself) return;  // all nodes may have the same list
  const std::string reason = refusal.address + ": " + refusal.error.detail;
  if (refusal.own_fault) {
    loop_.post([this, reason] { exit_refused(reason); });
    return;
  }
  loop_.post([this, joins_there, refusal, reason] {
    const bool joining = identity_.cluster_id.is_nil();  // then MetadataService logs it
    if (!joining && repeated_warnings_.due(reason, loop_.now())) log::warn("{}", reason);
    if (!refusal.foreign_cluster) return;
    outside_nodes_.on_foreign_node(refusal.address);
    if (!joins_there || !ready_logged_ || outside_nodes_.tolerates(refusal, *node_->view(), peer_address_)) return;
    exit_refused(reason + restore_advice(config_));
  });
}

void Server::exit_refused(const std::string& reason) {
  const std::string text = fmt::format("node {} is refused: {}", config_.node_id, reason);
  if (!config_.log_file.empty()) std::fprintf(stderr, "walrusd: %s\n", text.c_str());
  fatal(ExitCode::kIdentity, text);
}

void Server::check_join_addresses() {
  // A restarted node does not join again. But another cluster at an address means a wrong address or directory.
  if (identity_.cluster_id.is_nil() || outside_nodes_.has_started_empty()) return;
  for (const std::string& address : config_.join) {
    if (address == peer_address_) continue;
    transport_->call_address(address, {.type = peer::PING}, limits::kPeerConnectTimeout,
                             [](const Result<io::Message>&) {});
  }
}

void Server::log_when_ready() {
  if (ready_logged_ || !node_->metadata().ready()) return;
  ready_logged_ = true;
  const std::string status = "READY=1\nSTATUS=serves clients at " + client_address_;
  catch_up_ = std::make_unique<CatchUp>(loop_, *node_, [this, status] {
    if (!stop_.in_flight()) notify_systemd(status);
  });
  if (!catch_up_->done()) notify_systemd(status + ", catching up");  // Debian's postinst waits while it says so
  log::info("node {} is ready: clients {}, peers {}, data {}, cluster {}", config_.node_id, client_address_,
            peer_address_, config_.node_directory(), node_->view()->cluster_id());
  if (admin_listener_) {
    log::info("console and HTTP API: {}://{}/", config_.tls_certificate.empty() ? "http" : "https",
              net::join_address(config_.admin_host, admin_listener_->port()));
    if (status_only_ && config_.http_api == http::ApiMode::kAuto) {
      log::info("the admin port serves no records and no changes, as before the upgrade; --http-api full allows them");
    }
  }
  check_join_addresses();  // again, since only now can the replies be judged
}

namespace {

/// True once Kafka clients may connect.
bool prepare_for_kafka(const metadata::View& view, const ThreadContext& context) {
  if (!view.has(metadata::Feature::kKafkaPort)) return false;
  // Kafka's clients give up when their login is refused.
  if (context.access_at_start.awaits_user && !view.access()) return false;
  return withdraw_former_listeners(context.node.metadata().client(), context.config.node_id, context.former_addresses);
}

}  // namespace

void Server::serve_kafka_when_ready() {
  if (serves_kafka_ || stop_.in_flight() || node_->view()->version() == 0) return;  // a stop closes the ports
  // Whoever has seen that the node is ready may connect at once: what is left to prepare usually takes milliseconds.
  for (const auto& port : kafka_ports_) port->listen();
  if (!prepare_for_kafka(*node_->view(), *thread_context_)) return;
  serves_kafka_ = true;
  for (const auto& port : kafka_ports_) port->start();
  for (const KafkaListener& listener : kafka_listeners_) {
    log::info("Kafka clients can connect{}: bootstrap.servers={}", listener.name.empty() ? "" : " to " + listener.name,
              listener.advertised);
  }
}

void Server::warn_of_listeners(const metadata::View& view) {
  for (const std::string& fault : listener_faults(view, config_.node_id)) {
    if (repeated_warnings_.due(fault, loop_.now())) log::warn("{}", fault);
  }
}

void Server::remind_until_ready() {
  reminder_ = loop_.after(kReminderInterval, [this] {
    serve_kafka_when_ready();  // a ban of addresses can end without a change of the metadata
    if (ready_logged_) {
      if (!serves_kafka_) remind_until_ready();
      return;
    }
    notify_systemd("READY=1\nSTATUS=waits for other nodes");  // whoever starts this node may start the others next
    if (!identity_.cluster_id.is_nil() && repeated_warnings_.due("no leader", loop_.now())) {
      log::warn("no Raft leader is known yet; a majority of the voters must be up");
    }
    remind_until_ready();
  });
}

std::string Server::fault(http::Probe probe) const {
  return probe_failure(probe, {*node_, *security_, stop_.in_flight(), catch_up_ && catch_up_->done(), loop_.wall_ms()});
}

// Stopping.

namespace {

void reopen_log() {
  if (const Status opened = log::reopen(); !opened) log::error("{}", opened.error().message());
}

}  // namespace

void Server::catch_signals() {
  boost::system::error_code ignored;
  signals_.add(SIGINT, ignored);
  signals_.add(SIGTERM, ignored);
  signals_.add(SIGHUP, ignored);
  reopen_log();  // a SIGHUP may have come during the start
  await_signal();
  if (early_signal() == 0) return;
  loop_.post([this] {
    if (stop_.in_flight()) return;  // already stopping because of a later signal
    log::info("signal {} during the start: stopping", early_signal());
    stop_.start(stop());
  });
}

void Server::await_signal() {
  signals_.async_wait([this](boost::system::error_code error, int number) {
    if (error) return;
    if (number == SIGHUP) {
      reopen_log();
      security_->certificates().reload();
      reload_settings();
      return await_signal();
    }
    if (stop_.in_flight()) {
      log::warn("signal {} again: exiting immediately", number);
      std::_Exit(128 + number);
    }
    log::info("signal {}: stopping", number);
    await_signal();
    stop_.start(stop());
  });
}

void Server::reload_settings() {
  const Result<Config> now = read_again_();
  if (!now) return log::error("the settings stay as they are: {}", now.error().detail);
  if (!note_changed_settings(in_force_, now->origins)) return;
  log::set_level(now->log_level);
  node_->pause_cleaning(now->cleaner_paused);
  node_->set_retention_times(now->retention_times);
  node_->volume().set_reserve(now->disk_reserve_bytes);
  const std::size_t client_limit = max_clients(now->max_connections, disk_.max_open_files(), config_.shards);
  listener_->set_max_connections(client_limit);
  for (const auto& port : kafka_ports_) port->set_max_connections(client_limit);
  thread_context_->memory->set_max_connections(client_limit);
  for (const auto& shard : shards_) shard->set_client_limits(now->max_frame_bytes, now->client_bytes_per_second);
}

io::Flow<> Server::stop() {
  notify_systemd("STOPPING=1");
  const io::Timer watchdog = loop_.after(node_->stop_timeout(), exit_after_stop_timeout);
  const auto refuse_connections = [this] {
    listener_->stop();
    for (const auto& port : kafka_ports_) port->stop();
    if (admin_listener_) admin_listener_->stop();
    admin_->stop_clients(io::on_loop(loop_, [this] { admin_stopped_ = true; }));
  };
  const auto close_peers = [this] {
    return node_->on_each_shard(
        [this](node::Shard& shard, io::Task done) { shards_[shard.number()]->close_peers(std::move(done)); });
  };
  co_await node_->stop({refuse_connections, std::bind_front(&Server::close_clients, this), close_peers});
  peer_acceptor_->stop();
  transport_->stop();
  log::info("stopped");
  loop_.stop();
}

io::Flow<> Server::close_clients(io::TimePoint deadline) {
  co_await node_->on_each_shard([this, deadline](node::Shard& shard, io::Task done) {
    shards_[shard.number()]->close_clients(deadline, std::move(done));
  });
  while (!admin_stopped_) co_await io::delay(loop_, kAdminStopPoll);
  admin_->join();
}

}  // namespace walrus::server
