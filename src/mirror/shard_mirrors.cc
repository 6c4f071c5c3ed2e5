#include "mirror/shard_mirrors.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/log.h"
#include "metadata/await_proposal.h"
#include "metadata/state/partitions/changed_partitions.h"
#include "mirror/catch_up.h"
#include "mirror/copier.h"
#include "mirror/group_sync.h"
#include "mirror/topic_sync.h"

namespace walrus::mirror {
namespace {

constexpr std::size_t kMaxOperatorCalls = 16;
constexpr auto kProbeTimeout = std::chrono::seconds(25);

io::Flow<Result<admin::MirrorSources::Found>> probe_source(Context& context, metadata::MirrorConfig config) {
  Source source(context, std::move(config));
  const auto topics = co_await source.describe();
  if (!topics) co_return fail(ErrorCode::kRefused, topics.error().detail);
  co_return admin::MirrorSources::Found{source.cluster_id(), selected_topics(source.config(), *topics).size()};
}

io::Flow<> publish_notices(Context& context, const std::string& name, std::vector<metadata::MirrorNotice> notices) {
  const metadata::MirrorPtr mirror = metadata::find_mirror(*context.metadata.view(), name);
  const auto key = [](const metadata::MirrorNotice& notice) { return notice.SerializeAsString(); };
  if (!mirror || std::ranges::equal(notices, mirror->notices, {}, key, key)) co_return;
  metadata::Command command = command_for(name);
  command.mutable_change_mirror()->mutable_set_notices()->mutable_notices()->Add(notices.begin(), notices.end());
  if (!co_await metadata::await_proposal(context.metadata, std::move(command))) co_return;
  for (const metadata::MirrorNotice& notice : notices) {
    if (std::ranges::count(mirror->notices, key(notice), key) > 0) continue;
    log::warn("mirror {}{}{}: {}", name, notice.topic().empty() ? "" : ", topic ", notice.topic(), notice.text());
  }
}

}  // namespace

struct ShardMirrors::Running {
  Running(Context& context, const std::string& name, const metadata::MirrorInfo& mirror)
      : version(mirror.version), copier(context, name, mirror.config) {}

  metadata::Version version;
  Copier copier;
  io::RunningFlow coordinating;
};

struct ShardMirrors::OperatorCall {
  std::string obstacle = "the source has not been checked in time";
  std::move_only_function<void(Error)> refuse;
  io::Timer timeout;
  io::RunningFlow flow;

  void end(Error error) {
    if (!flow.in_flight()) return;
    flow.cancel();
    std::exchange(refuse, nullptr)(std::move(error));
  }
};

ShardMirrors::ShardMirrors(Context context) : context_(std::move(context)) {
  // Not within the subscription: a new view can come while one of the flows that follow() ends is running.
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
    } else if (!running->coordinating.in_flight()) {
      running->coordinating.start(coordinate(name, mirror->config));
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

io::Flow<> ShardMirrors::coordinate(std::string name, metadata::MirrorConfig config) {
  const std::chrono::milliseconds refresh(config.refresh_ms());
  Source source(context_, std::move(config));
  Notices of_topics;
  for (io::TimePoint refresh_at{};;
       co_await io::delay(context_.loop, std::min(refresh, limits::kMirrorOffsetsInterval))) {
    const bool refreshes = context_.loop.now() >= refresh_at;
    const auto topics = co_await source.describe(refreshes ? std::nullopt : std::optional(std::vector<std::string>()));
    Notices all;
    if (!topics) all.add_problem("the source cannot be used: " + topics.error().detail);
    if (topics && refreshes) {
      of_topics = co_await sync_topics(context_, name, source, *topics);
      refresh_at = context_.loop.now() + refresh;
    }
    all.add_all(of_topics);
    if (topics) all.add_all(co_await sync_groups(context_, name, source));
    if (topics && std::ranges::any_of(all.list(), &metadata::MirrorNotice::is_problem)) source.change_broker();
    co_await publish_notices(context_, name, all.list());
  }
}

template <class T>
void ShardMirrors::run_call(io::Duration timeout, auto begin, std::move_only_function<void(Result<T>)> done) {
  std::erase_if(calls_, [](const auto& call) { return !call->flow.in_flight(); });
  if (!subscription_) return done(fail(ErrorCode::kShuttingDown));
  if (calls_.size() >= kMaxOperatorCalls) return done(fail(ErrorCode::kOverloaded, "too many calls wait for sources"));
  OperatorCall& call = *calls_.emplace_back(std::make_unique<OperatorCall>());
  const auto shared = std::make_shared<decltype(done)>(std::move(done));
  const auto finish = [shared](Result<T> result) { std::exchange(*shared, nullptr)(std::move(result)); };
  call.refuse = [finish](Error error) { finish(fail(std::move(error))); };
  call.timeout = context_.loop.after(timeout, [&call] { call.end({ErrorCode::kRefused, call.obstacle}); });
  call.flow.start(
      [](io::Flow<Result<T>> work, auto then) -> io::Flow<> { then(co_await work); }(begin(call.obstacle), finish));
}

void ShardMirrors::probe(metadata::MirrorConfig config, std::move_only_function<void(Result<Found>)> done) {
  run_call(kProbeTimeout, [&](std::string&) { return probe_source(context_, std::move(config)); }, std::move(done));
}

void ShardMirrors::catch_up(CatchUp request, std::move_only_function<void(Result<CaughtUp>)> done) {
  run_call(
      request.timeout, [&](std::string& obstacle) { return mirror::catch_up(context_, request, obstacle); },
      std::move(done));
}

}  // namespace walrus::mirror
