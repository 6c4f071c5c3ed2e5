#include "tests/sim/keyed_clients.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/batch_writer.h"
#include "metadata/state/partitions/topic_settings.h"
#include "tests/fakes/compressed_batch.h"

namespace walrus::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kDeleteRetention = 4s;
constexpr std::uint64_t kKeyedProducers = 4;
constexpr std::uint64_t kHotKeys = 8;
constexpr std::uint64_t kColdKeys = 200;

}  // namespace

template <class T>
io::Flow<Result<T>> KeyedClients::call_any_node(io::Duration timeout, auto ask) {
  const std::vector<NodeId> up = cluster_.up();
  io::Timer timer;
  co_return co_await io::completion<Result<T>>([&](auto done) {
    timer = loop_.after(timeout, [done] { done(fail(ErrorCode::kTimedOut)); });
    if (up.empty()) return;
    SimNode& node = *cluster_.node(up[loop_.random() % up.size()]);
    // On the node's own loop, so that a paused node does nothing.
    node.loop().post([&node, &loop = loop_, ask, done] {
      if (!node.takes_clients()) return;
      ask(node,
          [&loop, done](std::vector<Result<T>> results) { loop.post([done, results] { done(results.front()); }); });
    });
  });
}

bool KeyedClients::create_topic() {
  metadata::Command command;
  metadata::SetPartitions& create = *command.mutable_set_partitions();
  create.set_name(kKeyedTopic);
  create.set_count(1);
  create.set_replicas(3);
  create.set_segment_entries(100);
  create.mutable_settings()->set_compacted(true);
  metadata::write_configs({{"cleanup.policy", "compact"},
                           {"delete.retention.ms", std::to_string(kDeleteRetention.count())},
                           {"max.compaction.lag.ms", "1500"}},
                          *create.mutable_configs());
  cluster_.node(NodeId(1))->metadata().client().propose(command, [](const auto&) {});
  return cluster_.world().run_until([&] { return cluster_.newest_view()->find_topic(kKeyedTopic) != nullptr; }, 10s);
}

void KeyedClients::start() {
  for (std::uint64_t number = 0; number < kKeyedProducers; ++number) flows_.emplace_back().start(produce(number));
  for (const io::Duration pause : {20ms, 100ms, 200ms}) flows_.emplace_back().start(scan_repeatedly(pause));
}

bool KeyedClients::stop() {
  begin_nothing_new();
  return cluster_.world().run_until([&] { return std::ranges::none_of(flows_, &io::RunningFlow::in_flight); }, 120s);
}

KeyedClients::Record KeyedClients::draw_record() {
  Record record{.timestamp_ms = ++drawn_};
  const std::uint64_t keys = loop_.random() % 3 == 0 ? kColdKeys : kHotKeys;
  if (loop_.random() % 100 != 0) record.key = fmt::format("key-{}", loop_.random() % keys);
  if (loop_.random() % 3 != 0) record.value = fmt::format("value-{}", drawn_);
  return record;
}

io::Flow<> KeyedClients::produce(std::uint64_t number) {
  ProducerStamp stamp{.id = ProducerId(kFirstKafkaProducerId + number)};
  while (!stopping_) {
    std::vector<Record> records(1 + loop_.random() % 7);
    storage::BatchBuilder builder;
    builder.set_producer(stamp);
    for (Record& record : records) {
      record = draw_record();
      builder.add(record.key, record.value, {}, record.timestamp_ms);
    }
    const auto codec = static_cast<storage::Codec>(loop_.random() % 5);
    const std::string batch = compressed_batch(builder.finish(Offset(0)), codec);
    const Offset first = co_await write(batch);
    for (std::size_t i = 0; i < records.size(); ++i) log_[first + i] = records[i];
    acknowledged_ms_[first] = loop_.wall_ms();
    stamp.sequence += static_cast<std::uint32_t>(records.size());
    co_await io::delay(loop_, 100ms);
    if (number != 0) continue;
    // This producer never gets the first response. By its retry the batch may be cleaned, and the leader lost.
    co_await io::delay(loop_, 4s);
    const Offset again = co_await write(batch);
    if (again != first) wrong_ = fmt::format("I10: a batch is stored at {} and at {}", first, again);
  }
}

io::Flow<Offset> KeyedClients::write(std::string batch) {
  const auto send = [batch](SimNode& node, auto done) {
    std::vector<broker::BatchWriter::Write> writes;
    writes.push_back({kKeyedTopic, broker::finished_batch(*storage::CheckedBatch::check(batch, {}))});
    broker::BatchWriter(node.loop(), node.directory()).write(std::move(writes), done);
  };
  for (;;) {
    const Result<Offset> first = co_await call_any_node<Offset>(500ms, send);
    if (first) co_return *first;
    co_await io::delay(loop_, 20ms);
  }
}

io::Flow<> KeyedClients::scan_repeatedly(io::Duration pause) {
  while (!stopping_) co_await scan(pause);
}

io::Flow<> KeyedClients::scan(io::Duration pause) {
  const auto alive = std::make_shared<bool>();
  const io::TimePoint began = loop_.now();
  Scan scan;
  for (bool at_end = false; !at_end;) {
    co_await io::delay(loop_, pause);
    const auto read = [reader = std::weak_ptr(alive), from = scan.end, bytes = 1 + loop_.random() % 8'192](
                          SimNode& node, auto done) {
      node.reader().read({{.partition = kKeyedTopic, .from = from, .max_bytes = bytes}}, {.max_bytes = bytes}, reader,
                         done);
    };
    const auto part = co_await call_any_node<broker::PartitionReader::Part>(300ms, read);
    if (!part) continue;
    for (const SharedBytes& batch : part->batches) {
      if (const Status taken = scan.take(batch); !taken) wrong_ = "K1: " + taken.error().message();
    }
    // A node that lags reports an old end. A newer record that has replaced one may lie past that.
    at_end = scan.end >= part->end && (log_.empty() || scan.end > log_.rbegin()->first);
    const metadata::PartitionPtr newest = cluster_.newest_view()->find_partition(kKeyedTopic);
    at_end = at_end && newest && scan.end >= newest->last().base;
  }
  scan.time = loop_.now() - began;
  delivered_ += scan.records.size();
  scans_.push_back(std::move(scan));
}

KeyedClients::Records KeyedClients::table_of(const Records& records, Offset end) {
  Records table;
  std::map<std::string, Offset> newest;
  for (const auto& [offset, record] : records) {
    if (offset >= end) break;
    if (record.key) table.erase(std::exchange(newest.try_emplace(*record.key, offset).first->second, offset));
    if (record.value || !record.key) table[offset] = record;
  }
  return table;
}

std::string KeyedClients::check_scan(const Scan& scan) const {
  for (const auto& [offset, record] : scan.records) {
    const auto written = log_.find(offset);
    if (written == log_.end() || written->second != record) {
      return fmt::format("K1: offset {} has record {}, which was not written there", offset, record.timestamp_ms);
    }
  }
  const Records expected = table_of(log_, scan.end);
  for (const auto& [offset, record] : expected) {
    if (!scan.records.contains(offset)) return fmt::format("K2: the newest record of its key, at {}, is gone", offset);
  }
  if (scan.end > Offset(0) && !scan.records.contains(Offset(scan.end.value() - 1))) {
    return fmt::format("K4: the partition ends at {}, and its last record is gone", scan.end);
  }
  if (scan.time > kDeleteRetention) return {};
  for (const auto& [offset, record] : table_of(scan.records, scan.end)) {
    if (!expected.contains(offset)) {
      return fmt::format("K3: a reader has {} from {}, which is deleted", *record.key, offset);
    }
  }
  return {};
}

std::string KeyedClients::check() const {
  if (!wrong_.empty()) return wrong_;
  if (!log_.empty() && log_.rbegin()->first + 1 != Offset(log_.size())) return "I10: a retried batch was stored twice";
  for (const Scan& scan : scans_) {
    if (std::string wrong = check_scan(scan); !wrong.empty()) return wrong;
  }
  return {};
}

std::string KeyedClients::check_restored(SimCluster& restored, std::int64_t since_ms) const {
  const Result<TopicScan> scan = scan_topic(restored, kKeyedTopic);
  if (!scan) return "B1: " + scan.error().message();
  for (auto beyond = acknowledged_ms_.lower_bound(scan->end); beyond != acknowledged_ms_.end(); ++beyond) {
    if (beyond->second < since_ms) return fmt::format("B1: a restored table lacks the batch at {}", beyond->first);
  }
  const std::string wrong = check_scan({*scan});
  return wrong.empty() ? "" : "B1: in a restored cluster, " + wrong;
}

std::string KeyedClients::obsolete_record() {
  io::RunningFlow flow;
  flow.start(scan(1ms));
  if (!cluster_.world().run_until([&] { return !flow.in_flight(); }, 10s)) return "the topic cannot be read";
  const Records expected = table_of(log_, scans_.back().end);
  for (const auto& [offset, record] : scans_.back().records) {
    if (expected.contains(offset) || offset + 1 == scans_.back().end) continue;
    return fmt::format("the record at {} is still there", offset);
  }
  return {};
}

}  // namespace walrus::sim
