#include "mirror/shard_mirrors.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "metadata/state/partitions/changed_partitions.h"
#include "mirror/coordinator.h"
#include "mirror/copier.h"
#include "mirror/promotion.h"
#include "mirror/reversal.h"
#include "mirror/reversal_steps.h"
#include "mirror/topic_sync.h"
#include "mirror/verification.h"

namespace walrus::mirror {
namespace {

/// The limit on operators' calls that wait for sources. Promotions and reversals have twice this limit, so that probes
/// and verifications cannot delay a failover.
constexpr std::size_t kMaxOperatorCalls = 16;
constexpr auto kProbeTimeout = std::chrono::seconds(25);

io::Flow<Result<admin::MirrorSources::Found>> probe_source(Context& context, metadata::MirrorConfig config) {
  Source source(context, std::move(config));
  WALRUS_CO_ASSIGN(const SourceTopics topics, co_await source.probe());
  co_return admin::MirrorSources::Found{source.cluster_id(), selected_topics(source.config(), topics).size()};
}

}  // namespace

struct ShardMirrors::Running {
  Running(Context& context, const std::string& name, const metadata::MirrorInfo& mirror)
      : version(mirror.version), copier(context, name, mirror.config) {}

  metadata::Version version;
  Copier copier;
  io::RunningFlow coordinating;
  io::RunningFlow reversing;
};

struct ShardMirrors::OperatorCall {
  std::string_view if_cut_short;
  std::string obstacle = "the source has not been checked in time";
  std::move_only_function<void(Error)> refuse;
  io::Timer timeout;
  io::RunningFlow flow;

  void end(Error error) {
    if (!flow.in_flight()) return;
    flow.cancel();
    if (!if_cut_short.empty()) error = {ErrorCode::kOutcomeUnknown, std::string(if_cut_short)};
    std::exchange(refuse, nullptr)(std::move(error));
  }
};

ShardMirrors::ShardMirrors(Context context) : context_(std::move(context)) {
  // follow() is deferred, because a new view can arrive while one of the flows that follow() ends is running.
  const auto follow_soon = [this](const metadata::ViewPtr&, const metadata::ViewPtr& now) {
    if (following_.armed() || (running_.empty() && now->mirrors().by_name.empty())) return;
    following_ = context_.loop.after({}, [this] { follow(); });
  };
  subscription_ = context_.metadata.subscribe(follow_soon);
  follow_soon(nullptr, context_.metadata.view());
}

ShardMirrors::~ShardMirrors() = default;

void ShardMirrors::stop() {
  subscription_.reset();
  following_.cancel();
  running_.clear();
  for (const auto& call : std::exchange(calls_, {})) call->end({ErrorCode::kShuttingDown, {}});
}

void ShardMirrors::follow() {
  const metadata::ViewPtr view = context_.metadata.view();
  std::erase_if(running_, [&](const auto& entry) {
    const metadata::MirrorPtr mirror = metadata::find_mirror(*view, entry.first);
    return !mirror || mirror->version != entry.second->version;
  });
  for (const auto& [name, mirror] : view->mirrors().by_name) {
    if (mirror->config.paused()) continue;
    std::unique_ptr<Running>& running = running_[name];
    if (!running) {
      running = std::make_unique<Running>(context_, name, *mirror);
      followed_.reset();
    }
    if (!coordinates(*view, name)) {
      running->coordinating.cancel();
      running->reversing.cancel();
      continue;
    }
    if (!running->coordinating.in_flight()) running->coordinating.start(coordinate(context_, name, mirror->config));
    if (!mirror->reversals.empty() && !running->reversing.in_flight()) {
      running->reversing.start(finish_reversals(context_, name));
    }
  }
  if (running_.empty()) return followed_.reset();
  metadata::each_changed_partition(followed_.get(), *view, [&](const auto*, const metadata::PartitionInfo& partition) {
    const auto running = running_.find(partition.topic->mirror);
    if (running != running_.end()) running->second->copier.follow(*view, partition);
  });
  followed_ = view;
}

bool ShardMirrors::coordinates(const metadata::View& view, const std::string& name) const {
  const auto first = std::ranges::find_if(view.nodes(), [](const auto& node) { return node.second.serves(); });
  return first != view.nodes().end() && first->first == context_.self && context_.owns(name);
}

template <class T>
io::Flow<Result<T>> ShardMirrors::run_call(io::Duration timeout, std::string_view if_cut_short, auto begin) {
  std::erase_if(calls_, [](const auto& call) { return !call->flow.in_flight(); });
  if (!subscription_) co_return fail(ErrorCode::kShuttingDown);
  if (calls_.size() >= (if_cut_short.empty() ? 1 : 2) * kMaxOperatorCalls) {
    co_return fail(ErrorCode::kOverloaded, "too many calls wait for sources");
  }
  OperatorCall& call = *calls_.emplace_back(std::make_unique<OperatorCall>());
  call.if_cut_short = if_cut_short;
  call.timeout = context_.loop.after(timeout, [&call] { call.end({ErrorCode::kRefused, call.obstacle}); });
  co_return co_await io::completion<Result<T>>([&](auto done) {
    call.refuse = [done](Error error) { done(fail(std::move(error))); };
    call.flow.start(io::then(begin(call.obstacle), done));
  });
}

io::Flow<Result<ShardMirrors::Found>> ShardMirrors::probe(metadata::MirrorConfig config) {
  const auto begin = [&](std::string&) { return probe_source(context_, std::move(config)); };
  co_return co_await run_call<Found>(kProbeTimeout, {}, begin);
}

io::Flow<Result<admin::Verified>> ShardMirrors::verify(admin::Verification request) {
  const auto begin = [&](std::string& obstacle) { return verify_copies(context_, request, obstacle); };
  co_return co_await run_call<admin::Verified>(request.longest_time(), {}, begin);
}

io::Flow<Result<metadata::PromotionRecord>> ShardMirrors::promote(metadata::PromotionRecord record) {
  const auto begin = [&](std::string&) { return halt_and_promote(context_, std::move(record)); };
  co_return co_await run_call<metadata::PromotionRecord>(
      limits::kLongestPromotion, "the topics may be halted or promoted: promote them again", begin);
}

io::Flow<Result<admin::BegunReversal>> ShardMirrors::reverse(admin::ReversalRequest request) {
  const auto begin = [&](std::string&) { return reverse_topics(context_, request); };
  co_return co_await run_call<admin::BegunReversal>(request.timeout + limits::kLongestReversal,
                                                    "some topics may have been reversed; the same command goes on",
                                                    begin);
}

}  // namespace walrus::mirror
