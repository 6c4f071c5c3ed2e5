#include "mirror/copier.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "base/retry_delay.h"

namespace walrus::mirror {

Copier::Copier(Context& context, const std::string& name, const metadata::MirrorConfig& config)
    : context_(context), name_(name), source_(context, config), rate_(config.bytes_per_second()) {
  running_.start(run());
}

void Copier::follow(const metadata::View& view, const metadata::PartitionInfo& partition) {
  if (partition.last().leader != context_.self || !context_.owns(partition.name)) {
    if (const auto entry = copies_.extract(partition.id)) entry.mapped()->retire();
    return;
  }
  const metadata::MirrorProgressPtr stored = metadata::find_progress(view, partition);
  if (stored->set_aside_from() != 0) return set_aside_.add(partition.id);
  if (stored->reversing()) return;
  CopyPtr& copy = copies_[partition.id];
  if (!copy) copy = std::make_shared<PartitionCopy>(context_.loop, partition, *stored);
  copy->follow(partition, *stored);
}

bool Copier::needs_leaders() const {
  return std::ranges::any_of(std::views::values(copies_), &PartitionCopy::needs_leader);
}

io::Flow<> Copier::run() {
  using namespace std::chrono_literals;
  RetryDelay pause(100ms, 2s);
  io::TimePoint refresh_at{};
  io::TimePoint failed_at{};
  for (;;) {
    co_await io::delay(context_.loop, pause.next());
    if (!needs_leaders()) {
      pause.reset();
      if (context_.loop.now() < refresh_at) continue;
    } else if (context_.loop.now() - std::exchange(failed_at, context_.loop.now()) < PartitionCopy::kDoubtTime) {
      source_.change_broker();
    }
    refresh_at = context_.loop.now() + std::chrono::milliseconds(source_.config().refresh_ms());
    co_await find_leaders();
  }
}

io::Flow<> Copier::find_leaders() {
  std::set<std::string> names;
  std::vector<CopyPtr> asked;
  for (const auto& [id, copy] : copies_) {
    if (copy->progress().stopped()) continue;
    names.insert(copy->name.first);
    asked.push_back(copy);
  }
  if (asked.empty()) co_return fetchers_.clear();
  const auto topics = co_await source_.describe(std::vector(names.begin(), names.end()));
  if (!topics) {
    for (const CopyPtr& copy : asked) {
      if (topics.error().code == ErrorCode::kIdentityRefused) {
        copy->retry_or_stop(topics.error().detail);
      } else if (copy->needs_leader()) {
        copy->retry(reason_of(topics.error()));
      }
    }
    co_return;
  }
  std::map<std::string, std::vector<CopyPtr>> by_address;
  for (const CopyPtr& copy : asked) {
    const auto topic = topics->find(copy->name.first);
    copy->on_described(topic == topics->end() ? nullptr : &topic->second);
    if (const auto broker = source_.brokers().find(copy->leader()); broker != source_.brokers().end()) {
      by_address[broker->second].push_back(copy);
    } else if (copy->leader() >= 0) {
      copy->retry("its leader is not among the source's brokers");
    }
  }
  std::erase_if(fetchers_, [&](const auto& one) { return !by_address.contains(one.first); });
  for (auto& [address, copies] : by_address) {
    std::unique_ptr<Fetcher>& fetcher = fetchers_[address];
    if (!fetcher) {
      fetcher = std::make_unique<Fetcher>(context_, source_.config(), address, reporter_,
                                          std::bind_front(&Copier::throttle, this));
    }
    fetcher->assign(std::move(copies));
  }
}

/// A shard's share of the mirror's rate limit equals its share of the mirror's partitions.
io::Duration Copier::throttle(std::size_t bytes) {
  const metadata::MirrorPtr mirror = metadata::find_mirror(*context_.metadata.view(), name_);
  if (!mirror || copies_.empty()) return {};
  return rate_.charge(bytes * mirror->partitions.size() / copies_.size(), context_.loop.now());
}

}  // namespace walrus::mirror
