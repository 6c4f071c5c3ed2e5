#include "broker/batch_writer.h"

#include <map>
#include <utility>

#include "broker/broker.h"

namespace walrus::broker {

namespace {

/// One shard's writes of one call, and their results so far. Reports to the caller's loop when all have completed.
class ShardWrites : public std::enable_shared_from_this<ShardWrites> {
 public:
  struct Numbered {
    std::size_t number;  // position of the write in the call
    Result<Offset> first;
  };
  using ReportResults = std::move_only_function<void(std::vector<Numbered>)>;

  explicit ShardWrites(std::size_t expected) { writes_.reserve(expected); }

  void add(std::size_t number, BatchWriter::Write write) { writes_.push_back({number, std::move(write)}); }

  void execute(Broker& broker, const std::optional<std::weak_ptr<const ClientHandle>>& client, ReportResults report) {
    report_ = std::move(report);
    missing_ = writes_.size();
    results_.reserve(missing_);
    for (auto& [number, write] : std::exchange(writes_, {})) {
      write.batch.done = [self = shared_from_this(), number](Result<Offset> first) {
        self->on_written({number, std::move(first)});
      };
      write.batch.client = client;
      broker.write(write.partition, std::move(write.batch));
    }
    broker.flush();
  }

 private:
  void on_written(Numbered result) {
    results_.push_back(std::move(result));
    if (--missing_ == 0) report_(std::move(results_));
  }

  std::vector<std::pair<std::size_t, BatchWriter::Write>> writes_;
  std::vector<Numbered> results_;
  std::size_t missing_ = 0;
  ReportResults report_;
};

/// The results of one call, on the loop of its caller.
struct CallResults {
  std::vector<Result<Offset>> firsts;
  std::size_t missing;  // shards that have not reported yet
  BatchWriter::Done done;

  void add(std::vector<ShardWrites::Numbered> results) {
    for (ShardWrites::Numbered& result : results) firsts[result.number] = std::move(result.first);
    if (--missing == 0) done(std::move(firsts));
  }
};

}  // namespace

FinishedBatch finished_batch(storage::CheckedBatch batch) {
  const leader::AppendConditions conditions{.records = batch.header().records,
                                            .producer = storage::producer_of(batch.header())};
  return {.bytes = std::move(batch).take_bytes(), .conditions = conditions, .source = FrontEnd::kKafka};
}

void BatchWriter::write(std::vector<Write> writes, Done done, std::optional<std::weak_ptr<const ClientHandle>> client) {
  if (writes.empty()) return loop_.post([done = std::move(done)]() mutable { done({}); });
  const std::size_t count = writes.size();
  std::map<std::uint32_t, std::shared_ptr<ShardWrites>> by_shard;
  for (std::size_t i = 0; i < count; ++i) {
    std::shared_ptr<ShardWrites>& shard = by_shard[directory_.shard_of(writes[i].partition)];
    if (!shard) shard = std::make_shared<ShardWrites>(count / directory_.shards.size());
    shard->add(i, std::move(writes[i]));
  }
  auto call = std::make_shared<CallResults>(
      CallResults{.firsts = std::vector<Result<Offset>>(count), .missing = by_shard.size(), .done = std::move(done)});
  for (auto& [number, writes_there] : by_shard) {
    auto report =
        io::on_loop(loop_, [call](std::vector<ShardWrites::Numbered> results) { call->add(std::move(results)); });
    directory_.post(number, [shard = std::move(writes_there), client, report = std::move(report)](
                                Broker& broker) mutable { shard->execute(broker, client, std::move(report)); });
  }
}

}  // namespace walrus::broker
