// How a node is built: the directory, the ports, the node, its shards, in this order.
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "base/log.h"
#include "node/node_table.h"
#include "server/copy_guard.h"
#include "server/file_budget.h"
#include "server/node_options.h"
#include "server/server.h"
#include "server/status_only.h"
#include "server/wal_check.h"
#include "server/wal_directory.h"

namespace walrus::server {
namespace {

constexpr std::uint64_t kConnectionIdsPerMs = 1'000;  // ids stay exact in JavaScript

}  // namespace

ExitCode exit_code_of(const Error& error) {
  switch (error.code) {
    case ErrorCode::kIdentityRefused:
      return ExitCode::kIdentity;
    case ErrorCode::kCorrupt:
      return ExitCode::kCorrupt;
    default:
      return ExitCode::kEnvironment;
  }
}

std::expected<std::unique_ptr<Server>, StartFailure> Server::open(const Config& config) {
  std::unique_ptr<Server> self(new Server(config));
  using Step = Status (Server::*)();
  for (const Step step : {&Server::lock_directory, &Server::bind_ports, &Server::open_node, &Server::open_shards}) {
    if (const Status done = (self.get()->*step)(); !done) {
      return std::unexpected(StartFailure{exit_code_of(done.error()), done.error().message()});
    }
  }
  self->open_ports();
  self->open_admin_loop();
  return self;
}

Status Server::lock_directory() {
  connections_->next_id->store(static_cast<std::uint64_t>(loop_.wall_ms()) * kConnectionIdsPerMs);
  const std::string directory = config_.node_directory();
  WALRUS_TRY(check_test_copy_links(disk_, config_));
  WALRUS_TRY(disk_.make_durable_directories(directory));
  WALRUS_ASSIGN(lock_, take_lock(disk_, directory));
  io::close_to_other_users(directory);
  WALRUS_ASSIGN(test_copy_, claim_test_copy(disk_, config_));
  WALRUS_ASSIGN(identity_, open_identity(disk_, directory, config_.node_id, Uuid(loop_.random(), loop_.random())));
  WALRUS_TRY(disk_.sync_directory(directory));
  WALRUS_ASSIGN(wal_lock_, place_wals(disk_, config_, identity_));
  return {};
}

Status Server::bind_ports() {
  WALRUS_ASSIGN(security_, NodeSecurity::open(config_));
  security_->start_providers(disk_);
  LastAddresses& last = last_addresses_.emplace(disk_, config_.node_directory(), system_names());
  WALRUS_ASSIGN(peer_port_, last.open(loop_, config_.raft_host, config_.raft_port));
  WALRUS_ASSIGN(client_port_, last.bind(loop_, config_.listening_client_host(), config_.client_port));
  if (config_.admin_port != 0) {
    WALRUS_ASSIGN(admin_port_, last.open(loop_, config_.admin_host, config_.admin_port));
  }
  WALRUS_ASSIGN(kafka_listeners_, kafka_listeners(config_));
  for (const KafkaListener& listener : kafka_listeners_) {
    WALRUS_ASSIGN(kafka_acceptors_.emplace_back(), last.bind(loop_, listener.host, listener.port));
  }
  peer_address_ = config_.peer_address(peer_port_->port());
  client_address_ = net::join_address(config_.advertised_client_host(), client_port_->port());
  return {};
}

Status Server::open_node() {
  const net::PeerIdentity self =
      peer_identity(config_, identity_, Uuid(loop_.random(), loop_.random()), peer_address_, test_copy_);
  const auto check = [this](NodeId node, const Uuid& disk_id, std::uint32_t level) {
    return node::check_against_node_table(*node_->view(), node, disk_id, level);
  };
  const net::PeerTransportOptions peers{
      .identity_check = check,
      .on_refused = [this](const net::PeerRefusal& refusal) { on_refused(refusal); },
      .tls = security_->certificates().calls_nodes(),
      .former = &former_addresses_,
      .admission = security_->admission().peers(),
      .known_addresses = last_addresses_->of_peers(loop_, !test_copy_.empty()),
      .on_corrupt_frame =
          [this](NodeId from) { loop_.post([this, from] { node_->links().note_corrupt_frame(from); }); }};
  transport_ = std::make_unique<net::PeerTransport>(loop_, self, peers);
  auto options = metadata_options(config_, peer_address_, client_address_, kafka_listeners_);
  options.on_cluster_id = [this](const Uuid& cluster_id) { on_cluster_id(cluster_id); };
  options.join_hooks = {config_.founding_obstacle,
                        std::bind_front(&NodeAdmission::adopt_secret, &security_->admission())};
  options.on_refused = [this](const Error& reason) { exit_refused(reason.detail); };
  if (!identity_.cluster_id.is_nil()) options.cluster_id = identity_.cluster_id;
  WALRUS_ASSIGN(node_, node::Node::open(node_options(config_, disk_, identity_.disk_id, kafka_listeners_), loop_, disk_,
                                        *transport_, std::move(options)));
  node_->pause_cleaning(config_.cleaner_paused);
  node_->on_other_calls(
      [this](NodeId, io::Message message, io::Reply reply) { admin_->handle(std::move(message), std::move(reply)); });
  const metadata::View* const stored = node_->stored_view();
  security_->admission().start(loop_, disk_, node_->metadata().client(), stored);
  WALRUS_TRY(guard_original(disk_, config_, self, stored, former_addresses_));
  WALRUS_ASSIGN(status_only_, mark_status_only(disk_, config_.node_directory(), identity_, stored));
  const auto metrics = [this](std::move_only_function<void(stats::NodeMetrics)> done) {
    loop_.post([this, done = std::move(done)]() mutable { sampler_->sample(std::move(done)); });
  };
  thread_context_ = std::make_unique<ThreadContext>(ThreadContext{
      .config = config_,
      .self = self,
      .former_addresses = former_addresses_,
      .node = *node_,
      .connections = connections_,
      .security = *security_,
      .access_at_start = security_->access_at_start(stored),
      .metrics = metrics,
      .stats = [this](access::Caller client, auto done) { admin_->overview(std::move(client), std::move(done)); },
      .api = [this](access::Caller client, std::string request,
                    auto done) { admin_->relay(std::move(client), std::move(request), std::move(done)); },
      .peers = peers,
      .node_loop = loop_});
  thread_context_->self.cluster_id = identity_.cluster_id;
  sampler_ = std::make_unique<MetricsSampler>(loop_, disk_, *thread_context_, outside_nodes_,
                                              stored != nullptr ? stored->partition_count() : 0);
  return open_bucket(stored);
}

Status Server::open_bucket(const metadata::View* stored) {
  if (config_.bucket.location.empty()) {
    if (stored != nullptr && stored->backup().state.nodes_size() > 0) node_->report_no_bucket();
    return {};
  }
  WALRUS_ASSIGN(auto backend, object_store::open_backend(config_.bucket));
  bucket_ = std::make_unique<object_store::BucketThreads>(std::move(backend));
  node_->use_bucket(admin_loop_, std::bind_front(&object_store::BucketThreads::bucket_for, bucket_.get()),
                    backup_options(config_, !test_copy_.empty()));
  return {};
}

Status Server::open_shards() {
  thread_context_->sessions.shards.resize(config_.shards);
  for (std::uint32_t number = 0; number < config_.shards; ++number) {
    shard_loops_.push_back(std::make_unique<io::AsioLoop>("shard " + std::to_string(number)));
    WALRUS_ASSIGN(auto shard, ShardThread::open(*thread_context_, number, *shard_loops_.back()));
    shards_.push_back(std::move(shard));
    WalCheck(disk_, config_.node_directory(), identity_.disk_id).mark(number);
  }
  return {};
}

void Server::open_ports() {
  std::vector<net::PeerTransport*> transports;
  std::vector<net::Listener::Shard> text;
  for (const auto& shard : shards_) {
    transports.push_back(&shard->transport());
    text.push_back(shard->text_clients(security_->certificates().clients()));
  }
  net::PeerIdentity self = thread_context_->self;
  peer_acceptor_ = std::make_unique<net::PeerAcceptor>(
      loop_, std::move(peer_port_), std::move(self), *transport_, std::move(transports),
      net::PeerAcceptorOptions{.identity_check =
                                   [this](NodeId node, const Uuid& disk_id, std::uint32_t level) {
                                     return check_caller(*node_->view(), former_addresses_, node, disk_id, level);
                                   },
                               .on_member_calls =
                                   [this](const net::PeerIdentity& member) {
                                     node_->metadata().on_member_calls(member.peer_address, member.cluster_id);
                                   },
                               .on_foreign_call = std::bind_front(&OutsideNodes::on_foreign_node, &outside_nodes_),
                               .tls = security_->certificates().called_by_nodes(),
                               .admission = security_->admission().peers()});
  const std::size_t client_limit = max_clients(config_.max_connections, disk_.max_open_files(), config_.shards);
  const std::size_t refused = divide_files(disk_.max_open_files(), config_.shards).refused;
  listener_ =
      std::make_unique<net::Listener>(std::move(client_port_), std::move(text), connections_, client_limit, refused);
  listener_->guarantee_connections(limits::kOperatorConnections);
  for (std::size_t i = 0; i < kafka_listeners_.size(); ++i) {
    const KafkaListener& listener = kafka_listeners_[i];
    std::vector<net::Listener::Shard> kafka;
    kafka.reserve(shards_.size());
    for (const auto& shard : shards_) {
      kafka.push_back(shard->kafka_clients(listener, security_->certificates().kafka_clients(listener)));
    }
    kafka_ports_.push_back(std::make_unique<net::Listener>(std::move(kafka_acceptors_[i]), std::move(kafka),
                                                           connections_, client_limit, refused));
  }
  thread_context_->memory->set_max_connections(client_limit);
}

void Server::open_admin_loop() {
  const FileBudget files = divide_files(disk_.max_open_files(), config_.shards);
  const auto sample = std::bind_front(&MetricsSampler::sample, sampler_.get());
  admin_ = std::make_unique<AdminLoop>(admin_loop_, *thread_context_,
                                       AdminLoop::NodeSide{.loop = loop_,
                                                           .transport = *transport_,
                                                           .metrics = sample,
                                                           .fault = [this](http::Probe probe) { return fault(probe); },
                                                           .status_only = status_only_},
                                       files.http_clients);
  if (!admin_port_) return;
  admin_listener_ = std::make_unique<net::Listener>(
      std::move(admin_port_), std::vector{admin_->http_clients(security_->certificates().admin())},
      admin_->connections(), files.http_clients, files.refused);
}

}  // namespace walrus::server
