#include "text/router.h"

#include <concepts>
#include <utility>

#include "api/shared_forms.h"
#include "protocol/restore_words.h"
#include "text/admin/requests.h"
#include "text/execute.h"
#include "text/verb_actions.h"

namespace walrus::text {

namespace {

/// Represents a session on another shard: collects replies and sends them to the session's loop in one message.
class CrossShardSink : public ReplySink, public std::enable_shared_from_this<CrossShardSink> {
 public:
  CrossShardSink(io::Loop& home, io::Loop& owner, std::shared_ptr<ReplySink> origin)
      : home_(home), owner_(owner), origin_(std::move(origin)) {}

  ~CrossShardSink() override {
    // The session must be destroyed on its own thread.
    home_.post([origin = std::move(origin_)] {});
  }

  void on_reply(std::uint64_t slot, const Reply& reply) override {
    items_.push_back({.slot = slot,
                      .kind = reply.kind,
                      .error = reply.error,
                      .size = static_cast<std::uint32_t>(reply.payload.size()),
                      .pieces = static_cast<std::uint32_t>(reply.body.size())});
    bytes_.append(reply.payload);
    pieces_.insert(pieces_.end(), reply.body.begin(), reply.body.end());
  }

  void park(std::uint64_t slot) override {
    home_.post([origin = origin_, slot] { origin->park(slot); });
  }

  void on_delayed() override { origin_->on_delayed(); }
  bool ending() const override { return origin_->ending(); }
  bool gone() const override { return origin_->gone(); }

  void flush_soon() override {
    if (std::exchange(flush_posted_, true)) return;
    owner_.post([self = shared_from_this()] {
      self->flush_posted_ = false;
      self->flush();
    });
  }

  void flush() override {
    if (items_.empty()) return;
    home_.post([origin = origin_, items = std::exchange(items_, {}), bytes = std::exchange(bytes_, {}),
                pieces = std::exchange(pieces_, {})] {
      std::string_view rest = bytes;
      std::span<const SharedBytes> rest_pieces = pieces;
      for (const Item& item : items) {
        origin->on_reply(item.slot, {.kind = item.kind,
                                     .payload = rest.substr(0, item.size),
                                     .body = rest_pieces.first(item.pieces),
                                     .error = item.error});
        rest.remove_prefix(item.size);
        rest_pieces = rest_pieces.subspan(item.pieces);
      }
      origin->flush();
    });
  }

 private:
  struct Item {
    std::uint64_t slot;
    Reply::Kind kind;
    ErrorCode error;
    std::uint32_t size;    // of its payload in bytes_
    std::uint32_t pieces;  // of its body in pieces_
  };
  io::Loop& home_;
  io::Loop& owner_;  // the loop of the partition's shard
  bool flush_posted_ = false;
  std::shared_ptr<ReplySink> origin_;
  std::vector<Item> items_;
  std::string bytes_;
  std::vector<SharedBytes> pieces_;
};

auto reply_with_json(std::shared_ptr<ReplySink> sink, std::uint64_t slot) {
  return [sink = std::move(sink), slot](const Result<std::string>& json) {
    if (json) {
      sink->on_reply(slot, {.kind = json->empty() ? Reply::Kind::kOk : Reply::Kind::kOkPayload, .payload = *json});
    } else {
      sink->on_error(slot, json.error());
    }
    sink->flush();
  };
}

constexpr bool needs_bucket(protocol::Verb verb) {
  return verb == protocol::Verb::kRestore || verb == protocol::Verb::kCheckpoint;
}

constexpr bool concerns_mirrors(protocol::Verb verb) {
  return verb == protocol::Verb::kMirrors || verb == protocol::Verb::kMirror;
}

/// The node's own view decides who may start a scrub, since one is needed most when the cluster has no Raft leader.
TextFlow start_scrub(const ScrubStarter& starter, const admin::Call& call) {
  WALRUS_CO_TRY(call.authorize(action_of(protocol::Verb::kScrub)));
  if (!starter) co_return fail(ErrorCode::kUnsupported, "SCRUB");
  call.audit({});
  co_await io::completion<void>(starter);
  co_return std::string();
}

TextFlow call_bucket(const TopicRestorer& restorer, const Checkpointer& checkpointer, const admin::Call& call,
                     const protocol::Request& request, admin::TopicDefaults defaults) {
  WALRUS_CO_TRY(co_await admin::current_view(call, action_of(request.verb)));
  if (!restorer) co_return call.audited<std::string>(fail(ErrorCode::kRefused, "this node has no --bucket"));
  co_return call.audited(co_await io::completion<Result<std::string>>([&](auto done) {
    if (request.verb == protocol::Verb::kCheckpoint) {
      return checkpointer(request.get<protocol::CheckpointWait>(), std::move(done));
    }
    const admin::TopicChange change = api::change_from({}, protocol::parse_topic_configs(request.payload));
    restorer({.topic = std::string(request.topic),
              .new_name = std::string(request.name),
              .at_ms = request.get<protocol::RestoreTime>().ms,
              .names_checkpoint = protocol::has_restore_option(request.payload, "checkpoint"),
              .with_later_records = protocol::has_restore_option(request.payload, "with_later_records"),
              .settings = change.configs.value_or(admin::ConfigChange()),
              .defaults = defaults},
             std::move(done));
  }));
}

}  // namespace

Router::Router(std::uint32_t shard, const broker::ShardDirectory& directory, MetricsSource metrics, StatsSource stats)
    : shard_(shard),
      directory_(directory),
      metrics_(std::move(metrics)),
      stats_(std::move(stats)),
      crossings_(directory.shards.size()) {}

void Router::submit(const protocol::Request& request, const std::shared_ptr<ReplySink>& sink, std::uint64_t slot) {
  if (request.verb == protocol::Verb::kMetrics || request.verb == protocol::Verb::kStats ||
      request.verb == protocol::Verb::kScrub || request.verb == protocol::Verb::kApi || needs_bucket(request.verb) ||
      concerns_mirrors(request.verb)) {
    return submit_administrative(request, sink, slot);
  }
  const std::uint32_t owner = needs_owner(request.verb) ? directory_.shard_of(request.topic) : shard_;
  if (owner == shard_) return execute(*directory_.shards[shard_].service, request, sink, slot);
  cross(owner, request, sink, slot);
}

void Router::submit_administrative(const protocol::Request& request, const std::shared_ptr<ReplySink>& sink,
                                   std::uint64_t slot) {
  admin::Call call = sink->admin_call(directory_.shards[shard_].service->metadata());
  if (request.verb == protocol::Verb::kMetrics) {
    const auto may_see = [call](std::string_view topic) {
      return call.may_describe(metadata::Resource::kTopic, topic);
    };
    return metrics_(may_see, reply_with_json(sink, slot));
  }
  if (request.verb == protocol::Verb::kStats) {
    return stats_ && call.caller ? stats_(*call.caller, reply_with_json(sink, slot))
                                 : reply_with_json(sink, slot)(fail(ErrorCode::kUnsupported, "STATS"));
  }
  if (request.verb == protocol::Verb::kApi) {
    return api_ && call.caller ? api_(*call.caller, std::string(request.payload), reply_with_json(sink, slot))
                               : reply_with_json(sink, slot)(fail(ErrorCode::kUnsupported, "API"));
  }
  call.change = change_of(request);
  broker::Broker& broker = *directory_.shards[shard_].service;
  auto serve = [this, &broker, call = std::move(call)](const protocol::Request& own) {
    if (own.verb == protocol::Verb::kScrub) return start_scrub(scrub_starter_, call);
    if (concerns_mirrors(own.verb)) return execute_mirror_request(call, own, mirror_sources_, broker.loop());
    return call_bucket(restorer_, checkpointer_, call, own, broker.topic_defaults());
  };
  broker.flows().start(with_own_request(request, std::move(serve)), reply_with_json(sink, slot));
}

bool Router::has_partition(std::string_view name) const {
  return directory_.shards[shard_].service->metadata().view()->find_partition(name) != nullptr;
}

void Router::flush() {
  directory_.shards[shard_].service->flush();
  for (std::uint32_t shard = 0; shard < crossings_.size(); ++shard) {
    if (crossings_[shard].items.empty()) continue;
    directory_.post(shard, [crossing = std::exchange(crossings_[shard], {})](broker::Broker& broker) {
      std::string_view rest = crossing.bytes;
      for (const Crossing::Item& item : crossing.items) {
        execute(broker, protocol::unpack(item.request, rest), crossing.sinks[item.sink], item.slot);
      }
      broker.flush();
    });
  }
}

void Router::cross(std::uint32_t shard, const protocol::Request& request, const std::shared_ptr<ReplySink>& sink,
                   std::uint64_t slot) {
  Crossing& crossing = crossings_[shard];
  if (crossing.last_origin != sink.get()) {
    crossing.sinks.push_back(
        std::make_shared<CrossShardSink>(*directory_.shards[shard_].loop, *directory_.shards[shard].loop, sink));
    crossing.last_origin = sink.get();
  }
  crossing.items.push_back({.request = request, .sink = crossing.sinks.size() - 1, .slot = slot});
  protocol::pack(request, crossing.bytes);
}

}  // namespace walrus::text
