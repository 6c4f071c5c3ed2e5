#include "broker/partition_reader.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <span>
#include <utility>

#include "base/limits.h"
#include "broker/broker.h"
#include "broker/offset_search.h"
#include "broker/shard_read.h"

namespace walrus::broker {

namespace {

constexpr std::size_t kMaxBytes = 16 * limits::kMiB;  // of one response
constexpr auto kAbandonedCheck = std::chrono::seconds(1);
constexpr std::size_t kBytesBeforeEpoch = 12;  // base offset and length
constexpr std::size_t kBytesWithEpoch = 16;

/// Adds a later result for a partition to the earlier ones.
void append_part(Result<PartitionReader::Part> more, Result<PartitionReader::Part>& to) {
  const bool has_records = to && !to->batches.empty();
  if (!more && has_records) return;  // the next read gets the error
  if (!more || !has_records) {
    to = std::move(more);
    return;
  }
  std::ranges::move(more->batches, std::back_inserter(to->batches));
  std::ranges::copy(more->epochs, std::back_inserter(to->epochs));
  to->start = more->start;
  to->end = more->end;
  to->last_stable = more->last_stable;
  std::ranges::copy(more->aborted, std::back_inserter(to->aborted));
}

io::Flow<Result<PartitionReader::Found>> find_offset(PartitionReader& reader, OffsetQuery query) {
  std::vector<OffsetQuery> one;
  one.push_back(std::move(query));
  co_return (co_await reader.find_offsets(std::move(one))).front();
}

}  // namespace

struct PartitionReader::Read {
  std::uint64_t number = 0;
  std::vector<Result<Part>> parts;
  std::vector<std::shared_ptr<ShardRead>> shards;
  std::size_t shards_pending = 0;  // shards that have not reported yet
  std::size_t bytes = 0;
  std::size_t min_bytes = 0;
  bool refused = false;  // a partition has an error that is not retriable, or its read was declined
  bool ends_at_stop = false;
  io::TimePoint wait_until;
  io::TimePoint give_up_at;  // hard deadline, even if a shard has not reported
  io::Timer timer;
  std::weak_ptr<const void> reader;
  Done done;

  void merge(std::vector<ShardRead::PartitionResult> results, bool first) {
    if (first) --shards_pending;
    for (ShardRead::PartitionResult& each : results) {
      refused = refused || each.is_declined;
      if (each.part) {
        bytes += total_size(each.part->batches);
      } else {
        refused = refused || each.part.error().code != ErrorCode::kNotLeader;
      }
      append_part(std::move(each.part), parts[each.request_index]);
    }
  }
};

PartitionReader::PartitionReader(io::Loop& loop, const ShardDirectory& directory, std::size_t max_partitions)
    : loop_(loop), directory_(directory), max_partitions_(max_partitions) {}

PartitionReader::~PartitionReader() = default;

std::uint64_t PartitionReader::read(std::vector<PartitionRead> requests, const Bounds& bounds,
                                    std::weak_ptr<const void> reader, Done done) {
  const std::uint64_t number = next_number_++;
  const bool has_nothing_to_do = requests.empty() && bounds.max_wait <= io::Duration(0);
  const bool is_full = partitions_in_flight_ > 0 && partitions_in_flight_ + requests.size() > max_partitions_;
  if (has_nothing_to_do || is_full) {
    std::vector<Result<Part>> refused(requests.size(),
                                      fail(ErrorCode::kOverloaded, "too many partitions are being read"));
    loop_.post([refused = std::move(refused), reader = std::move(reader), done = std::move(done)]() mutable {
      if (!reader.expired()) done(std::move(refused));
    });
    return number;
  }
  const auto read = std::make_shared<Read>();
  read->number = number;
  read->parts.assign(requests.size(), fail(ErrorCode::kNotLeader));
  const io::TimePoint now = loop_.now();
  read->wait_until = now + (stopped_ ? io::Duration(0) : std::min<io::Duration>(bounds.max_wait, limits::kMaxReadWait));
  read->give_up_at = std::max(read->wait_until, now + limits::kLeaderWaitTimeout);
  read->min_bytes = bounds.min_bytes;
  read->ends_at_stop = bounds.ends_at_stop;
  read->reader = std::move(reader);
  read->done = std::move(done);
  partitions_in_flight_ += requests.size();
  reads_.emplace_hint(reads_.end(), read->number, read);
  if (!requests.empty()) begin(read, std::move(requests), bounds);
  arm(read);
  if (!drop_abandoned_.armed()) drop_abandoned_ = loop_.after(kAbandonedCheck, [this] { drop_abandoned(); });
  return number;
}

void PartitionReader::end_wait(std::uint64_t number) {
  const auto found = reads_.find(number);
  if (found == reads_.end()) return;
  found->second->wait_until = io::TimePoint::min();
  loop_.post([this, weak = std::weak_ptr(found->second)] {
    if (const ReadPtr alive = weak.lock()) complete_if_ready(alive);
  });
}

void PartitionReader::begin(const ReadPtr& read, std::vector<PartitionRead> requests, const Bounds& bounds) {
  const std::size_t max_bytes = std::min(bounds.max_bytes, kMaxBytes);
  const bool has_several = requests.size() > 1;
  std::vector<std::vector<PartitionFetch>> by_shard(directory_.shards.size());
  for (auto& of_shard : by_shard) of_shard.reserve(requests.size() / by_shard.size());
  for (std::uint32_t i = 0; i < requests.size(); ++i) {
    PartitionRead& request = requests[i];
    const std::uint32_t shard = directory_.shard_of(request.partition);
    request.max_bytes = std::max<std::size_t>(request.max_bytes, 1);
    by_shard[shard].push_back({std::move(request), i});
  }
  const auto shards = std::ranges::count_if(by_shard, [](const auto& states) { return !states.empty(); });
  const std::size_t share = std::max<std::size_t>(max_bytes / static_cast<std::size_t>(shards), 1);
  read->min_bytes = std::min(read->min_bytes, share);  // one shard may have all the data
  read->shards_pending = static_cast<std::size_t>(shards);
  const Bounds of_shard{
      .min_bytes = read->min_bytes,
      .max_bytes = share,
      .max_wait = read->wait_until - loop_.now(),
      .isolation = bounds.isolation,
      .skips_cold = bounds.skips_cold,
      .counted_in = bounds.counted_in != nullptr || !has_several ? bounds.counted_in : other_reads_.get()};
  const std::weak_ptr<Read> weak = read;
  for (std::size_t shard = 0; shard < by_shard.size(); ++shard) {
    if (by_shard[shard].empty()) continue;
    auto report = [this, &loop = loop_, weak](std::vector<ShardRead::PartitionResult> results, bool first) {
      loop.post([this, weak, results = std::move(results), first]() mutable {
        const ReadPtr alive = weak.lock();
        if (!alive) return;
        alive->merge(std::move(results), first);
        complete_if_ready(alive);
      });
    };
    Broker* const broker = directory_.shards[shard].service;
    read->shards.push_back(
        std::make_shared<ShardRead>(broker->tails(), std::move(by_shard[shard]), of_shard, weak, std::move(report)));
    directory_.post(shard, [part = read->shards.back()](Broker&) { part->start(); });
  }
}

void PartitionReader::complete_if_ready(const ReadPtr& read) {
  const bool enough = read->bytes >= read->min_bytes || read->refused;
  const io::TimePoint now = loop_.now();
  if (now >= read->give_up_at || (read->shards_pending == 0 && (enough || now >= read->wait_until))) complete(read);
}

void PartitionReader::complete(const ReadPtr& read) {
  partitions_in_flight_ -= read->parts.size();
  reads_.erase(read->number);
  read->timer.cancel();
  read->shards.clear();  // this expires their waiters
  for (Result<Part>& part : read->parts) {
    const bool is_unreported = !part && part.error().code == ErrorCode::kNotLeader && part.error().detail.empty();
    if (is_unreported) {
      part.error().detail = "the records did not come in time: their node, disk or bucket is busy or down";
    }
  }
  if (!read->reader.expired()) std::exchange(read->done, {})(std::move(read->parts));
}

void PartitionReader::arm(const ReadPtr& read) {
  const io::TimePoint now = loop_.now();
  const io::TimePoint next = now < read->wait_until ? read->wait_until : read->give_up_at;
  read->timer = loop_.after(next - now, [this, weak = std::weak_ptr(read)] {
    const ReadPtr alive = weak.lock();
    if (!alive) return;
    complete_if_ready(alive);
    if (reads_.contains(alive->number)) arm(alive);
  });
}

void PartitionReader::drop_abandoned() {
  std::erase_if(reads_, [this](const auto& numbered) {
    const ReadPtr& read = numbered.second;
    if (!read->reader.expired()) return false;
    partitions_in_flight_ -= read->parts.size();
    return true;
  });
  if (!reads_.empty()) drop_abandoned_ = loop_.after(kAbandonedCheck, [this] { drop_abandoned(); });
}

void PartitionReader::stop_waiting() {
  stopped_ = true;
  retry_pauses_.stop();
  const auto waiting = reads_;  // a copy, since reads that complete are erased
  for (const auto& [number, read] : waiting) {
    read->wait_until = loop_.now();
    if (read->ends_at_stop) read->give_up_at = read->wait_until;
    complete_if_ready(read);
  }
}

io::Flow<PartitionReader::FoundList> PartitionReader::find_offsets(std::vector<OffsetQuery> queries,
                                                                   SearchClient client) {
  std::vector<std::vector<OffsetQuery>> of_shard(directory_.shards.size());
  for (auto& part : of_shard) part.reserve(queries.size() / of_shard.size());
  std::vector<std::pair<std::uint32_t, std::size_t>> places;  // of each query: its shard, and its index there
  places.reserve(queries.size());
  for (OffsetQuery& query : queries) {
    const std::uint32_t shard = directory_.shard_of(query.partition);
    places.emplace_back(shard, of_shard[shard].size());
    of_shard[shard].push_back(std::move(query));
  }
  std::vector<FoundList> results = co_await io::gather<FoundList>(of_shard.size(), [&](std::size_t shard, auto done) {
    if (of_shard[shard].empty()) return done({});
    directory_.post(shard, [part = std::move(of_shard[shard]), client,
                            done = io::on_loop(loop_, std::move(done))](Broker& broker) mutable {
      broker.find_offsets(std::move(part), std::move(client), std::move(done));
    });
  });
  FoundList found;
  found.reserve(places.size());
  for (const auto& [shard, index] : places) found.push_back(std::move(results[shard][index]));
  co_return found;
}

io::Flow<Result<PartitionReader::Found>> PartitionReader::find_start(std::string partition) {
  return find_offset(*this, {.partition = std::move(partition), .what = OffsetQuery::What::kStart});
}

io::Flow<Result<PartitionReader::Found>> PartitionReader::find_end(std::string partition, Isolation isolation) {
  return find_offset(*this,
                     {.partition = std::move(partition), .what = OffsetQuery::What::kEnd, .isolation = isolation});
}

io::Flow<Result<PartitionReader::Found>> PartitionReader::find_time(std::string partition, std::int64_t timestamp_ms,
                                                                    Isolation isolation) {
  return find_offset(*this, {.partition = std::move(partition),
                             .what = OffsetQuery::What::kTime,
                             .timestamp_ms = std::max<std::int64_t>(timestamp_ms, 0),
                             .isolation = isolation});
}

io::Flow<Result<PartitionReader::Found>> PartitionReader::find_max_time(std::string partition, Isolation isolation) {
  return find_offset(*this,
                     {.partition = std::move(partition), .what = OffsetQuery::What::kMaxTime, .isolation = isolation});
}

io::Flow<Result<Offset>> PartitionReader::await_appended(metadata::PartitionPtr partition, metadata::Version version) {
  const auto ask = [id = partition->id, version](Broker& broker, auto done) {
    const metadata::ViewPtr view = broker.metadata().view();
    const metadata::PartitionPtr current = view->find_partition(id);
    if (!current || view->version() < version) return done(Result<Offset>(fail(ErrorCode::kUnavailable)));
    broker.tails().context().leader.await_appended(*current, std::move(done));
  };
  co_return co_await directory_.call_owner<Result<Offset>>(loop_, partition->name, ask);
}

io::Flow<Result<peer::ProducersReply>> PartitionReader::describe_producers(metadata::PartitionPtr partition) {
  const auto ask = [partition](Broker& broker, auto done) {
    broker.tails().context().leader.describe_producers(*partition, std::move(done));
  };
  co_return co_await directory_.call_owner<Result<peer::ProducersReply>>(loop_, partition->name, ask);
}

io::Flow<std::uint64_t> PartitionReader::measure(std::string partition) {
  co_return co_await directory_.call_owner<std::uint64_t>(loop_, partition, [partition](Broker& broker, auto done) {
    const metadata::PartitionPtr found = broker.metadata().view()->find_partition(partition);
    done(found ? broker.sealed_reader().bytes_here(*found) : std::uint64_t{0});
  });
}

std::vector<SharedBytes> sent_batches(const PartitionReader::Part& part, std::size_t max_count) {
  const auto batches = std::span(part.batches).first(std::min(part.batches.size(), max_count));
  if (batches.empty()) return {};
  const auto is_small = [](const SharedBytes& batch) { return batch.size() < limits::kCopiedBatchBytes; };
  const auto head_of = [&](const SharedBytes& batch) {
    return is_small(batch) ? batch.view() : batch.view().substr(0, kBytesWithEpoch);
  };
  const auto copies = std::make_shared_for_overwrite<char[]>(total_size(batches | std::views::transform(head_of)));
  std::vector<SharedBytes> pieces;
  pieces.reserve(1 + 2 * (batches.size() - static_cast<std::size_t>(std::ranges::count_if(batches, is_small))));
  char* begin = copies.get();  // of the next piece
  char* end = begin;
  for (std::size_t i = 0; i < batches.size(); ++i) {
    char* const head = std::exchange(end, std::ranges::copy(head_of(batches[i]), end).out);
    store_big(head + kBytesBeforeEpoch, static_cast<std::uint32_t>(part.epochs[i].value()));
    if (is_small(batches[i]) && i + 1 < batches.size()) continue;
    pieces.emplace_back(copies, std::string_view(std::exchange(begin, end), end));
    if (!is_small(batches[i])) pieces.push_back(batches[i].slice(kBytesWithEpoch));
  }
  return pieces;
}

}  // namespace walrus::broker
