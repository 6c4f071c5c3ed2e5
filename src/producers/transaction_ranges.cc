#include "producers/transaction_ranges.h"

#include <algorithm>

#include "peer.pb.h"
#include "storage/transaction_batch.h"

namespace walrus::producers {

void TransactionRanges::note_marker(ProducerId producer, std::uint64_t serial, Offset offset) {
  closed_[{producer, storage::marker_serial(serial)}] = {.first = open(producer), .marker = offset};
  open_.erase(producer);
}

void TransactionRanges::truncate(Offset end) {
  std::erase_if(open_, [end](const auto& entry) { return entry.second >= end; });
  for (const auto& [key, range] : closed_) {
    if (range.marker >= end && range.first && *range.first < end) open_[key.first] = *range.first;
  }
  std::erase_if(closed_, [end](const auto& entry) { return entry.second.marker >= end; });
}

std::optional<Offset> TransactionRanges::open(ProducerId producer) const {
  const auto found = open_.find(producer);
  return found == open_.end() ? std::nullopt : std::optional(found->second);
}

const TransactionRanges::Closed* TransactionRanges::closed(const metadata::TransactionHeader& transaction) const {
  const auto found = closed_.find({transaction.producer.id, storage::marker_serial(transaction.serial)});
  return found == closed_.end() ? nullptr : &found->second;
}

void TransactionRanges::forget_finished(const metadata::PartitionTransactions* listed, Offset end) {
  std::erase_if(closed_, [listed, end](const auto& entry) {
    if (entry.second.marker >= end) return false;
    const auto is_it = [&](const auto& one) { return storage::marker_serial(one.serial) == entry.first.second; };
    return listed == nullptr || std::ranges::none_of(listed->of(entry.first.first), is_it);
  });
}

void TransactionRanges::forget_open_before(Offset stable_base) {
  std::erase_if(open_, [&](const auto& range) { return range.second < stable_base; });
}

void TransactionRanges::forget_unlisted(const metadata::PartitionTransactions* listed) {
  std::erase_if(open_, [&](const auto& range) { return listed == nullptr || listed->of(range.first).empty(); });
}

void TransactionRanges::write(peer::ProducersReply& to) const {
  for (const auto& [producer, first] : open_) {
    peer::TransactionRange& range = *to.add_transactions();
    range.set_producer_id(producer.value());
    range.set_first(first.value());
  }
  for (const auto& [key, closed] : closed_) {
    peer::TransactionRange& range = *to.add_transactions();
    range.set_producer_id(key.first.value());
    if (closed.first) range.set_first(closed.first->value());
    range.set_marker(closed.marker.value());
    range.set_marker_serial(key.second);
  }
}

TransactionRanges TransactionRanges::read(const peer::ProducersReply& from) {
  TransactionRanges ranges;
  for (const peer::TransactionRange& range : from.transactions()) {
    const ProducerId producer(range.producer_id());
    const auto first = range.has_first() ? std::optional(Offset(range.first())) : std::nullopt;
    if (range.has_marker()) {
      ranges.closed_[{producer, range.marker_serial()}] = {.first = first, .marker = Offset(range.marker())};
    } else if (first) {
      ranges.note_batch(producer, *first);
    }
  }
  return ranges;
}

}  // namespace walrus::producers
