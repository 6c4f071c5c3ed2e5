#include "server/shard_thread.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <pthread.h>
#include <utility>

#include "base/assert.h"
#include "base/crash_report.h"
#include "base/partition_names.h"
#include "kafka/request.h"
#include "node/node_table.h"
#include "server/allocator.h"

namespace walrus::server {
namespace {

constexpr auto kReplyPoll = std::chrono::milliseconds(5);

}  // namespace

Result<std::unique_ptr<ShardThread>> ShardThread::open(ThreadContext& context, std::uint32_t number,
                                                       io::AsioLoop& loop) {
  std::unique_ptr<ShardThread> self(new ShardThread(context, loop));
  self->metadata_ = context.node.metadata().client_for(loop);
  metadata::MetadataClient& metadata = *self->metadata_;
  net::PeerTransportOptions peers = context.peers;
  peers.channel = io::Channel::shard(number);
  peers.identity_check = [&metadata](NodeId peer, const Uuid& disk_id, std::uint32_t level) {
    return node::check_against_node_table(*metadata.view(), peer, disk_id, level);
  };
  self->transport_ = std::make_unique<net::PeerTransport>(loop, context.self, std::move(peers));
  self->sources_ = std::make_unique<MirrorNetwork>(loop, context.config.node_id, context.config.mirror_credentials_dir);
  const node::Shard::Environment environment{
      .loop = loop,
      .transport = *self->transport_,
      .metadata = metadata,
      .sources = *self->sources_,
      .metrics =
          [&](text::TopicFilter may_see, auto done) {
            context.metrics(io::on_loop(loop, [may_see, done = std::move(done)](stats::NodeMetrics sampled) mutable {
              stats::hide_topics(sampled.problems, may_see);
              stats::hide_topics(sampled.health.problems, may_see);
              done(stats::metrics_json(sampled));
            }));
          },
      .stats = [&](access::Caller client,
                   auto done) { context.stats(std::move(client), io::on_loop(loop, std::move(done))); },
      .api =
          [&](access::Caller client, std::string request, auto done) {
            context.api(std::move(client), std::move(request), io::on_loop(loop, std::move(done)));
          }};
  WALRUS_ASSIGN(self->shard_, node::Shard::open(context.node, number, environment,
                                                std::bind_front(&ShardThread::run_on_helper, self.get())));
  self->open_client_side(context);
  loop.post([shard = self.get()] { shard->measure_later(); });
  return self;
}

/// Builds the parts between a client and the shard: connections and logins.
void ShardThread::open_client_side(ThreadContext& context) {
  const Config& config = context.config;
  access_ =
      std::make_unique<access::AuthContext>(loop_, *metadata_, context.security.passwords(), context.security.logins(),
                                            context.access_at_start, context.security.provider());
  access_->authenticator.allows_plain_without_tls = config.allow_plain_without_tls;
  bare_json_ = config.bare_json;
  kafka_ = [&kafka = shard_->kafka()](const auto& caller, const auto& header, std::string_view body, auto done,
                                      auto wait) {
    kafka::handle_request(kafka, caller, header, body, std::move(done), std::move(wait));
  };
  net::SessionOptions options{.max_frame_bytes = config.max_frame_bytes,
                              .bytes_per_second = config.client_bytes_per_second,
                              .node = config.node_id,
                              .user_rates = &context.security.user_rates(),
                              .quota_usage = &context.security.quota_usage(),
                              .loop = &loop_,
                              .admission = &shard_->broker().admission(),
                              .fetch_reads = shard_->kafka().fetch_reads.get(),
                              .peers_are_congested = [this] { return transport_->is_congested(); },
                              .counters = shard_->counters()};
  options.limit_to(config.memory);
  sessions_ = std::make_unique<net::SessionGroup>(loop_.context(), options, context.connections);
  context.sessions.shards.at(shard_->number()) = {.loop = &loop_, .service = sessions_.get()};
  access_->authorizer.on_change([sessions = sessions_.get()] { sessions->on_access_change(); });
}

/// A timer is late by as long as the loop was kept from its work.
void ShardThread::measure_later() {
  const io::TimePoint now = loop_.now();
  const io::Duration delay = kMeasurementInterval - now.time_since_epoch() % kMeasurementInterval;
  measurement_ = loop_.after(delay, [this, due = now + delay] {
    shard_->counters()->loop_delays.add(loop_.now() - due);
    MemoryAmounts used = shard_->memory();
    used += sessions_->memory();
    if (std::exchange(reported_memory_, used) != used) {
      context_.report_memory(shard_->number(), used, MemoryMeter::Heap{heap_bytes(), loop_.now()});
    }
    measure_later();
  });
}

void ShardThread::run_on_helper(io::Task task) {
  constexpr std::size_t kMaxTasks = 2;
  if (!helper_) {
    helper_.emplace(kMaxTasks, kMaxTasks);
    (void)helper_->post({}, [] { pthread_setname_np(pthread_self(), "compressor"); });
  }
  const Status posted = helper_->post({}, std::move(task));
  WALRUS_ASSERT(posted, "the compressor has one round at a time");
}

void ShardThread::start() {
  thread_ = std::thread([this] {
    report_stack_overflows();
    const PartitionNames names([this](PartitionId id) {
      const metadata::ViewPtr view = metadata_->view();
      if (const metadata::PartitionPtr partition = view->find_partition(id)) return partition->name;
      const auto deleted = view->deleted_partitions().find(id);
      return deleted != view->deleted_partitions().end() ? deleted->second.name : std::string();
    });
    loop_.run();
  });
}

void ShardThread::set_cluster_id(const Uuid& cluster_id) {
  loop_.post([this, cluster_id] { transport_->set_cluster_id(cluster_id); });
}

void ShardThread::set_client_limits(std::size_t max_frame_bytes, std::uint64_t bytes_per_second) {
  loop_.post([=, this] { sessions_->set_limits(max_frame_bytes, bytes_per_second); });
}

void ShardThread::close_clients(io::TimePoint deadline, io::Task done) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - loop_.now());
  sessions_->stop(std::max(left, 2 * limits::kGoodbyeTime), std::move(done));
}

/// The last responses to other nodes may contain records that those nodes have consumed on behalf of their clients.
io::Flow<> ShardThread::drain_peers(io::Task done) {
  transport_->mark_replies();
  const io::TimePoint deadline = loop_.now() + limits::kDrainTimeout;
  while (transport_->replying() && loop_.now() < deadline) co_await io::delay(loop_, kReplyPoll);
  transport_->stop();
  done();
}

void ShardThread::join() {
  loop_.stop();
  if (thread_.joinable()) thread_.join();
  helper_.reset();
}

}  // namespace walrus::server
