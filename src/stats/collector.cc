#include "stats/collector.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "base/version.h"
#include "stats/process.h"

namespace walrus::stats {
namespace {

constexpr std::size_t kMaxTopicHistories = 200;
constexpr std::size_t kMaxGroupHistories = 400;
constexpr std::size_t kRecentPoints = 24;
constexpr auto kSampleTime = std::chrono::milliseconds(300);
constexpr std::int64_t kSettleMs = 1'000;
/// The most idle partitions whose end a shard looks up in one sample. Each may cost the shard a read.
constexpr std::size_t kIdlePerSample = 256;
/// For this long after a refresh(), the ends of idle partitions without groups are looked up too.
constexpr auto kLookedTime = std::chrono::minutes(2);
/// Above this many partitions and positions, sizes and lags are measured less often, so that measuring takes about 2 %
/// of the loop's time.
constexpr std::size_t kFewEntries = 50'000;
constexpr auto kRestPerEntry = std::chrono::microseconds(25);
/// While nothing changes they are measured all the same after this long, since ages that were read meanwhile decide
/// which groups are reported.
constexpr auto kUnchangedRest = std::chrono::minutes(2);

}  // namespace

Collector::Collector(Sources sources)
    : sources_(std::move(sources)),
      ages_(sources_.loop, sources_.reader),
      led_(sources_.self, ages_),
      traffic_(sources_.max_listed_topics),
      node_history_(kNodeColumns, 1),
      topic_history_(kTrafficColumns, kMaxTopicHistories),
      group_history_(kGroupColumns, kMaxGroupHistories),
      awaited_(sources_.shards.shards.size() + 1),
      ticked_at_(sources_.loop.now()) {
  node_.raft.node_id = sources_.self;  // the node loop may be too busy for the first sample
}

// Sampling.

void Collector::refresh(io::Duration max_age, std::move_only_function<void()> done) {
  looked_at_ = sources_.loop.now();
  if (sampled_at_ != io::TimePoint() && looked_at_ - sampled_at_ <= max_age) return done();
  sample_then(std::move(done));
}

void Collector::sample_then(std::move_only_function<void()> done) {
  waiting_.push_back(std::move(done));
  if (!sampling_.in_flight()) sampling_.start(sample_all());
}

io::Flow<> Collector::sample_all() {
  const bool measures = sources_.loop.now() >= next_measure_;
  for (int pass = 0; pass < 2; ++pass) {  // the first pass may find idle partitions to ask about
    io::Timer limit;
    co_await io::completion<void>([&](auto done) {
      limit = sources_.loop.after(kSampleTime, done);
      sample_loops(done);
    });
    const metadata::ViewPtr view = sources_.metadata.view();
    if (!measures || (!led_.has_changed(*view) && sources_.loop.now() < measured_at_ + kUnchangedRest)) break;
    measured_at_ = sources_.loop.now();
    const bool asked_about_idle = !led_figures_.unknown.empty();
    led_figures_ = co_await led_.measure(sources_.loop, view, sources_.metadata.inactive_up_to());
    if (asked_about_idle || led_figures_.unknown.empty()) break;
  }
  if (measures) {
    co_await ages_.look_up();
    led_.update_ages(led_figures_);
    if (led_figures_.entries > kFewEntries) next_measure_ = sources_.loop.now() + kRestPerEntry * led_figures_.entries;
  }
  sampled_at_ = sources_.loop.now();
  // Posted, since a callback may want the next sample.
  sources_.loop.post([waiting = std::exchange(waiting_, {})]() mutable {
    for (auto& done : waiting) done();
  });
}

void Collector::sample_loops(std::function<void()> done) {
  const std::size_t shards = sources_.shards.shards.size();
  const bool watched = looked_at_ != io::TimePoint() && sources_.loop.now() - looked_at_ < kLookedTime;
  std::vector<std::vector<PartitionId>> idle(shards);
  for (const metadata::PartitionPtr& partition :
       std::span(led_figures_.unknown)
           .first(watched ? led_figures_.unknown.size() : led_figures_.unknown_with_groups)) {
    std::vector<PartitionId>& of_shard = idle[sources_.shards.shard_of(partition->name)];
    if (of_shard.size() < kIdlePerSample) of_shard.push_back(partition->id);
  }
  absorb(sources_.own_counters.take());
  const auto responded = [this, done = std::move(done)](std::size_t loop) {
    awaited_[loop] = false;
    if (std::ranges::count(awaited_, true) == 0) done();
  };
  for (std::size_t shard = 0; shard < shards; ++shard) {
    if (awaited_[shard]) continue;
    awaited_[shard] = true;
    sample_shard(shard, std::move(idle[shard]), 0, [responded, shard] { responded(shard); });
  }
  if (awaited_.back() && sources_.loop.now() - node_asked_at_ >= kProblemAfter) {
    node_.problems.add({ProblemKind::kNotResponding, "the thread that runs Raft does not respond",
                        "It probably waits for the disk. Check that, and restart the node if it stays so."});
  }
  if (awaited_.back()) return;
  node_asked_at_ = sources_.loop.now();
  awaited_.back() = true;
  sources_.node([this, responded, shards](NodeMetrics node) {
    node_ = std::move(node);
    responded(shards);
  });
}

void Collector::sample_shard(std::size_t shard, std::vector<PartitionId> idle, std::size_t page,
                             std::function<void()> done) {
  auto take = io::on_loop(sources_.loop, [this, shard, done = std::move(done)](broker::ShardSample sample) {
    absorb(sample.counters);
    for (broker::OpenSegment& segment : sample.segments) led_.note(std::move(segment));
    if (sample.next_page == 0) return done();
    sample_shard(shard, {}, sample.next_page, done);
  });
  sources_.shards.post(shard,
                       [take, idle = std::move(idle), self = sources_.self, page](broker::Broker& broker) mutable {
                         take(broker::take_sample(broker, idle, self, page));
                       });
}

void Collector::absorb(const Counters& counters) {
  totals_ += counters;
  since_tick_ += counters;
  const metadata::ViewPtr view = sources_.metadata.view();
  const auto topic_of = [&view](const std::string& name) {
    const metadata::PartitionPtr partition = view->find_partition(name);
    return partition ? partition->topic->name : std::string(metadata::topic_of_partition_name(name).value_or(name));
  };
  const io::TimePoint now = sources_.loop.now();
  for (const auto& [partition, traffic] : counters.by_partition) traffic_.add(topic_of(partition), traffic, now);
  for (const auto& [queue, count] : counters.dead_letters) {
    led_.add_dead_letters(topic_of(queue.first), queue.second, count);
  }
}

// The history.

void Collector::await_tick() {
  const std::int64_t interval = kTickInterval.count();
  // A timer may fire a moment before the wall clock shows its tick.
  const std::int64_t tick = (sources_.loop.wall_ms() + interval / 10) / interval + 1;
  tick_ = sources_.loop.after(std::chrono::milliseconds(tick * interval - sources_.loop.wall_ms()), [this, tick] {
    sample_then([this, tick] {
      record(tick);
      await_tick();
    });
  });
}

std::int64_t Collector::settled_tick() const { return (sources_.loop.wall_ms() - kSettleMs) / kTickInterval.count(); }

std::vector<float> Collector::node_rates(double seconds) {
  const Counters counted = since_tick_.take();
  const auto rate = [seconds](std::uint64_t count) { return static_cast<float>(static_cast<double>(count) / seconds); };
  Traffic traffic;
  for (const Traffic& of_protocol : counted.by_protocol) traffic += of_protocol;
  std::vector<float> rates(kNodeColumns);
  std::ranges::copy(rates_of(traffic, seconds), rates.begin());
  for (const auto& [kind, count] : counted.errors) rates[kind.of_server ? kServerErrors : kClientErrors] += rate(count);
  const std::uint64_t changes = node_.raft.leader_changes;
  rates[kRaftLeaderChanges] = rate(changes - std::exchange(leader_changes_at_tick_, changes));
  for (const auto& of_protocol : counted.requests) {
    const DurationHistogram& writes = of_protocol[std::to_underlying(RequestClass::kWrite)];
    for (std::size_t i = 0; i < writes.counts.size(); ++i) rates[kFirstWriteBucket + i] += rate(writes.counts[i]);
  }
  return rates;
}

void Collector::record(std::int64_t tick) {
  const io::TimePoint now = sources_.loop.now();
  const double seconds = std::chrono::duration<double>(now - std::exchange(ticked_at_, now)).count();
  rates_ = node_rates(seconds);
  disk_uses_.tick(node_.disks, seconds);
  node_history_.record(tick, std::vector<History::Row>{{.name = {}, .values = rates_}});

  traffic_.tick(*sources_.metadata.view(), now, seconds);
  std::vector<History::Row> rows;
  for (const auto& [name, topic] : traffic_.topics()) {
    if (topic.rates != TopicTraffic::Rates()) rows.push_back({name, {topic.rates.begin(), topic.rates.end()}});
  }
  std::ranges::sort(rows, std::greater(),
                    [](const History::Row& row) { return row.values[kRecordsIn] + row.values[kRecordsOut]; });
  topic_history_.record(tick, rows);

  rows.clear();
  for (const GroupFigures& group : led_figures_.groups) {
    if (rows.size() == kMaxGroupHistories) break;
    if (group.lag_records() == 0) continue;
    rows.push_back({group_key(group.topic(), group.name(), group.kind()),
                    {static_cast<float>(group.lag_records()), static_cast<float>(group.lag_seconds())}});
  }
  group_history_.record(tick, rows);
}

std::vector<float> Collector::history(const HistoryQuery& query) const {
  const History& history = query.kind() == HistoryQuery::TOPIC   ? topic_history_
                           : query.kind() == HistoryQuery::GROUP ? group_history_
                                                                 : node_history_;
  return history.read(query.name(), query.day(), query.tick(),
                      (query.day() ? History::kDay : History::kQuarterHour).points);
}

Report Collector::report() const {
  Report report;
  report.set_version(software_version());
  report.set_metrics(metrics_json(node_));
  report.set_uptime_ms(node_.uptime_ms);
  report.set_clock_ms(sources_.loop.wall_ms());
  report.set_disk_free_bytes(node_.disk_free_bytes);
  report.set_disk_size_bytes(node_.disk_size_bytes);
  report.set_connections(node_.connections);
  report.set_certificate_expires(node_.certificate_expires);
  report.set_oidc_error(node_.oidc_error);
  report.set_copies_made(node_.repair.copies_made);
  report.set_copies_failed(node_.repair.copies_failed);
  report.set_damage_found(node_.repair.damage_found);
  report.set_scrubbed_ms(node_.scrub.finished_ms);
  for (const Problem& problem : node_.problems.list()) {
    ReportedProblem& reported = *report.add_problems();
    reported.set_kind(std::to_underlying(problem.kind));
    reported.set_cause(problem.cause);
    reported.set_advice(problem.advice);
    reported.set_partition_count(problem.partitions.count);
    for (const std::string& name : problem.partitions.names) reported.add_partitions(name);
  }
  report.set_resident_bytes(process_figures().resident_bytes);
  for (const DiskUse& use : disk_uses_.rates()) *report.add_disk_uses() = use;
  report.mutable_rates()->Add(rates_.begin(), rates_.end());
  for (const TopicFigures& topic : led_figures_.topics) *report.add_topics() = topic;
  for (const auto& [name, traffic] : traffic_.topics()) {
    if (traffic.rates == TopicTraffic::Rates() && !topic_history_.has(name)) continue;
    TopicFigures& topic = *report.add_topics();
    topic.set_name(name);
    topic.mutable_rates()->Add(traffic.rates.begin(), traffic.rates.end());
    if (!topic_history_.has(name)) continue;
    const std::vector<float> recent = topic_history_.read(name, false, settled_tick(), kRecentPoints);
    for (std::size_t i = kRecordsIn; i < recent.size(); i += kTrafficColumns) {
      topic.add_recent(recent[i] > 0 ? recent[i] : 0);
    }
  }
  for (const GroupFigures& group :
       std::span(led_figures_.groups).first(std::min(led_figures_.groups.size(), kMaxReportedGroups))) {
    *report.add_groups() = group;
  }
  return report;
}

}  // namespace walrus::stats
