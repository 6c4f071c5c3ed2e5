#include "stats/record_ages.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <memory>
#include <vector>

#include "base/limits.h"
#include "storage/record_batch.h"
#include "storage/transaction_batch.h"

namespace walrus::stats {
namespace {

constexpr std::size_t kMaxAgeReads = 256;
constexpr std::size_t kMaxAgeReadBytes = 8 * limits::kMiB;
constexpr auto kAgeReadTime = std::chrono::milliseconds(300);

/// A compressed batch is not unpacked for this: its first timestamp stands for all its records.
std::int64_t timestamp_at(const SharedBytes& batch, Offset offset) {
  const auto header = storage::parse_batch_header(batch.view());
  if (!header) return -1;
  if (header->log_append_time()) return header->max_timestamp_ms;
  storage::BatchReader records(batch.view());
  for (auto record = records.next(); record && *record; record = records.next()) {
    if ((*record)->offset >= offset) return (*record)->timestamp_ms;
  }
  // Kafka's cleaner may store a later time in the field for the first timestamp.
  return std::min(header->first_timestamp_ms, header->max_timestamp_ms);
}

}  // namespace

RecordAges::Known& RecordAges::ask(const metadata::PartitionInfo& partition, const std::string& group,
                                   Offset first_unread) {
  Known& known = known_[{partition.id, group}];
  known.partition = partition.name;
  if (std::exchange(known.wanted, first_unread) != first_unread) known.searched = first_unread;
  known.was_asked = true;
  return known;
}

double RecordAges::seconds(Known& known) const {
  if (known.read == known.wanted) known.seconds = age_of(known.timestamp_ms);
  return known.seconds;
}

double RecordAges::age_of(std::int64_t timestamp_ms) const {
  const bool has_age = timestamp_ms >= 0 && timestamp_ms < loop_.wall_ms();
  return has_age ? static_cast<double>(loop_.wall_ms() - timestamp_ms) / 1e3 : 0;
}

bool RecordAges::learn(Known& known, broker::PartitionReader::Part part) const {
  // The round's byte limit left no room for this group. It comes first in the next round.
  if (part.batches.empty() && known.searched < part.last_stable) return false;
  known.read_in = round_;
  storage::empty_aborted(std::move(part.aborted), part.batches);
  for (const SharedBytes& batch : part.batches) {
    const auto header = storage::parse_batch_header(batch.view());
    if (!header || (!header->control() && header->records > 0)) {
      known.read = known.wanted;
      known.timestamp_ms = timestamp_at(batch, known.searched);
      return false;
    }
    known.searched = header->end_offset();
    known.has_gaps = true;
  }
  if (known.searched >= part.end) known.seconds = 0;
  return known.searched >= part.last_stable && known.searched < part.end;
}

io::Flow<RecordAges::Parts> RecordAges::read_next(const std::vector<Known*>& groups, Isolation isolation) {
  std::vector<broker::PartitionReader::PartitionRead> reads;
  reads.reserve(groups.size());
  for (const Known* known : groups) {
    reads.push_back({.partition = known->partition,
                     .from = known->searched,
                     .max_bytes = known->has_gaps ? kMaxAgeReadBytes / kMaxAgeReads : 1});
  }
  const auto waiting = std::make_shared<bool>();
  io::Timer limit;
  co_return co_await io::completion<Parts>([&](auto done) {
    limit = loop_.after(kAgeReadTime, [done] { done(Parts()); });
    reader_.read(std::move(reads), {.min_bytes = 0, .max_bytes = kMaxAgeReadBytes, .isolation = isolation}, waiting,
                 done);
  });
}

void RecordAges::forget_unasked() {
  for (auto entry = known_.begin(); entry != known_.end();) {
    entry = std::exchange(entry->second.was_asked, false) ? std::next(entry) : known_.erase(entry);
  }
}

io::Flow<> RecordAges::look_up() {
  ++round_;
  std::vector<Known*> missing;
  for (auto& [key, known] : known_) {
    if (known.read != known.wanted) missing.push_back(&known);
  }
  if (missing.empty()) co_return;
  const std::size_t count = std::min(missing.size(), kMaxAgeReads);
  std::ranges::partial_sort(missing, missing.begin() + static_cast<std::ptrdiff_t>(count), {}, &Known::read_in);
  missing.resize(count);
  Parts parts = co_await read_next(missing, Isolation::kReadCommitted);
  std::vector<Known*> held_back;
  for (std::size_t i = 0; i < missing.size(); ++i) {
    if (i >= parts.size() || !parts[i]) {
      missing[i]->read_in = round_;
    } else if (learn(*missing[i], *std::move(parts[i]))) {
      held_back.push_back(missing[i]);
    }
  }
  if (held_back.empty()) co_return;
  // These timestamps are not kept, since the transaction may abort.
  parts = co_await read_next(held_back, Isolation::kReadUncommitted);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (!parts[i] || parts[i]->batches.empty()) continue;
    held_back[i]->seconds = age_of(timestamp_at(parts[i]->batches.front(), held_back[i]->searched));
  }
}

}  // namespace walrus::stats
