// Routes the requests of one shard's sessions: requests for partitions of this shard go to its broker, others to the
// broker of their shard, in one message for each group of requests. Replies come back the same way.
//
// Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin/mirrors.h"
#include "admin/topic_restore.h"
#include "broker/shard_directory.h"
#include "text/reply_sink.h"

namespace walrus::text {

/// Whether the client may see the name of a topic. On the shard's loop only.
using TopicFilter = std::function<bool(std::string_view topic)>;
/// Serves METRICS: called on the shard's loop, and calls back there with the JSON.
using MetricsSource = std::function<void(TopicFilter, std::move_only_function<void(Result<std::string>)> done)>;
/// Serves STATS, with what the client may see. It is called on the shard's loop, and calls back there.
using StatsSource = std::function<void(access::Caller client, std::move_only_function<void(Result<std::string>)> done)>;

/// Serves API. It is called on the shard's loop, and calls back there.
using ApiSource = std::function<void(access::Caller client, std::string request,
                                     std::move_only_function<void(Result<std::string>)> done)>;

/// Serves RESTORE. It is called on the shard's loop, and calls back there.
using TopicRestorer = std::function<void(admin::TopicRestore, std::move_only_function<void(Result<std::string>)> done)>;
/// Serves CHECKPOINT. It is called on the shard's loop, and calls back there.
using Checkpointer =
    std::function<void(protocol::CheckpointWait wait, std::move_only_function<void(Result<std::string>)> done)>;

/// Serves SCRUB. It is called on the shard's loop, and calls back there.
using ScrubStarter = std::function<void(io::Task started)>;

class Router : public RequestSink {
 public:
  Router(std::uint32_t shard, const broker::ShardDirectory& directory, MetricsSource metrics, StatsSource stats = {});

  void submit(const protocol::Request& request, const std::shared_ptr<ReplySink>& sink, std::uint64_t slot) override;
  void flush() override;
  bool has_partition(std::string_view name) const override;
  void set_api(ApiSource api) { api_ = std::move(api); }
  void set_restorer(TopicRestorer restorer) { restorer_ = std::move(restorer); }
  void set_checkpointer(Checkpointer checkpointer) { checkpointer_ = std::move(checkpointer); }
  void set_scrub_starter(ScrubStarter starter) { scrub_starter_ = std::move(starter); }
  /// `sources` outlives the router.
  void set_mirror_sources(admin::MirrorSources& sources) { mirror_sources_ = &sources; }

 private:
  /// Requests on their way to another shard. `bytes` has the texts of their views, one after the other.
  struct Crossing {
    struct Item {
      protocol::Request request;  // its views have only sizes until it is unpacked
      std::size_t sink;
      std::uint64_t slot;
    };
    std::vector<Item> items;
    std::string bytes;
    std::vector<std::shared_ptr<ReplySink>> sinks;
    ReplySink* last_origin = nullptr;  // sinks.back() sends replies to it
  };

  /// Not inlined: every PUT and GET would pay for its stack frame.
  [[gnu::noinline]] void submit_administrative(const protocol::Request& request, const std::shared_ptr<ReplySink>& sink,
                                               std::uint64_t slot);
  void cross(std::uint32_t shard, const protocol::Request& request, const std::shared_ptr<ReplySink>& sink,
             std::uint64_t slot);

  const std::uint32_t shard_;
  const broker::ShardDirectory& directory_;
  MetricsSource metrics_;
  StatsSource stats_;           // empty: STATS is refused
  ApiSource api_;               // empty: API is refused
  TopicRestorer restorer_;      // empty: the node has no bucket
  Checkpointer checkpointer_;   // empty: the node has no bucket
  ScrubStarter scrub_starter_;  // empty: SCRUB is refused
  admin::MirrorSources* mirror_sources_ = nullptr;
  std::vector<Crossing> crossings_;  // by shard
};

}  // namespace walrus::text
