#include "tests/sim/transactions/ledger.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace walrus::sim {

Ledger::Number Ledger::transaction_of(std::string_view value) { return std::stoull(std::string(value)); }

void Ledger::found(std::string what) {
  if (violation_.empty()) violation_ = std::move(what);
}

void Ledger::conclude(Number number, bool committed, const std::string& evidence) {
  Transaction& transaction = transactions_.at(number);
  if (committed && !transaction.asked_to_commit) {
    found(fmt::format("{}, but nobody has asked to commit transaction {} of {}", evidence, number, transaction.id));
  }
  if (!transaction.committed) {
    transaction.committed = committed;
    transaction.evidence = evidence;
  }
  if (transaction.committed == committed) return;
  const auto& [general, specific] = std::minmax(evidence, transaction.evidence);  // T1 is part of most violations
  found(fmt::format("{}, but {} (transaction {} of {})", specific, general, number, transaction.id));
}

std::size_t Ledger::initialized(const std::string& id, std::size_t earlier) {
  ids_[id].fenced = std::max(ids_[id].fenced, earlier);
  return ids_[id].instances++;
}

Ledger::Number Ledger::begin(const std::string& id, std::size_t instance) {
  transactions_.push_back({.id = id, .instance = instance});
  return transactions_.size() - 1;
}

std::string Ledger::next_value(Number transaction) { return fmt::format("{}/{}", transaction, ++values_); }

void Ledger::written(const std::string& topic, std::int64_t offset, const std::string& key, const std::string& value) {
  Topic& known = topics_[topic];
  const Record& record = known.records.try_emplace(offset, transaction_of(value), key, value).first->second;
  if (record.value != value) found(fmt::format("I4: two records are acknowledged at {}:{}", topic, offset));
  if (record.transaction != kPlain && known.offsets.try_emplace(value, offset).first->second != offset) {
    found(fmt::format("I10: {} is acknowledged at two offsets of {}", value, topic));
  }
  if (offset < known.stable) passed(topic, offset, record.transaction);
}

void Ledger::offset_written(Number transaction) { ids_[transactions_.at(transaction).id].offsets.insert(transaction); }

void Ledger::asks_to_commit(Number transaction) {
  Transaction& asking = transactions_.at(transaction);
  if (std::exchange(asking.asked_to_commit, true)) return;
  if (asking.instance < ids_[asking.id].fenced) conclude(transaction, false, "T5: its producer was replaced before");
}

void Ledger::told(Number transaction, bool committed) {
  conclude(transaction, committed, committed ? "T1: its commit has succeeded" : "T1: its abort has succeeded");
}

void Ledger::delivered(const std::string& topic, std::int64_t offset, const std::string& value) {
  const Number transaction = transaction_of(value);
  if (transaction == kPlain) return;
  conclude(transaction, true, fmt::format("T2: {}:{} was read", topic, offset));
  const auto& offsets = topics_[topic].offsets;
  if (const auto known = offsets.find(value); known == offsets.end() || known->second != offset) {
    found(fmt::format("I10: {} is read at {}:{}, where it was not acknowledged", value, topic, offset));
  }
}

void Ledger::read(const std::string& topic, std::int64_t from, std::int64_t next, const Records& records) {
  for (const auto& [offset, value] : records) delivered(topic, offset, value);
  const Topic& known = topics_[topic];
  for (auto at = known.records.lower_bound(from); at != known.records.end() && at->first < next; ++at) {
    if (records.contains(at->first) || replaced(known, at->first)) continue;
    conclude(at->second.transaction, false, fmt::format("T2: {}:{} was skipped", topic, at->first));
  }
}

bool Ledger::replaced(const Topic& topic, std::int64_t offset) const {
  const auto record = topic.records.find(offset);
  return topic.compacted && std::any_of(std::next(record), topic.records.end(), [&](const auto& later) {
           const Transaction& transaction = transactions_[later.second.transaction];
           return later.second.key == record->second.key && transaction.committed.value_or(transaction.asked_to_commit);
         });
}

bool Ledger::has_all(const std::string& topic, const Records& records) {
  const Topic& known = topics_[topic];
  return std::ranges::all_of(known.records, [&](const auto& record) {
    return transactions_[record.second.transaction].committed != true || records.contains(record.first) ||
           replaced(known, record.first);
  });
}

void Ledger::restored(const std::map<std::string, Records>& topics, std::set<Number> due) {
  for (const auto& [topic, records] : topics) {
    for (const auto& [offset, value] : records) {
      delivered(topic, offset, value);
      due.insert(transaction_of(value));
    }
  }
  due.erase(kPlain);
  for (const auto& [topic, records] : topics) {
    const Topic& known = topics_[topic];
    for (const auto& [offset, record] : known.records) {
      if (!due.contains(record.transaction) || records.contains(offset) || replaced(known, offset)) continue;
      found(fmt::format("B1: a restored cluster lacks {}:{} of transaction {}", topic, offset, record.transaction));
    }
  }
}

void Ledger::marker(const std::string& topic, std::int64_t offset, const storage::Marker& marker,
                    std::optional<Number> closed) {
  if (topics_[topic].markers.try_emplace({marker.producer, marker.serial}, offset).first->second != offset) {
    found(fmt::format("T3: the marker at {}:{} repeats another one", topic, offset));
  }
  if (!closed) return;
  if (transactions_.at(*closed).markers.try_emplace(topic, offset).first->second != offset) {
    found(fmt::format("T3: transaction {} has batches on both sides of a marker in {}", *closed, topic));
  }
  conclude(*closed, marker.commit,
           fmt::format("T1: the marker at {}:{} {}", topic, offset, marker.commit ? "commits" : "aborts"));
}

void Ledger::last_stable(const std::string& topic, Epoch epoch, std::int64_t offset) {
  Topic& known = topics_[topic];
  const auto after = known.last_stable.upper_bound(epoch);
  if (after != known.last_stable.begin() && offset < std::prev(after)->second) {
    found(fmt::format("T4: the last stable offset of {} falls from {} to {}", topic, std::prev(after)->second, offset));
  }
  known.last_stable[epoch] = offset;
  if (offset <= known.stable) return;
  for (auto at = known.records.lower_bound(known.stable); at != known.records.end() && at->first < offset; ++at) {
    passed(topic, at->first, at->second.transaction);
  }
  known.stable = offset;
}

void Ledger::passed(const std::string& topic, std::int64_t offset, Number transaction) {
  if (transactions_.at(transaction).asked_to_commit) return;
  conclude(transaction, false, fmt::format("T4: {}:{} was stable before any commit", topic, offset));
}

void Ledger::stable_offset(std::int64_t offset, const std::set<Number>& before) {
  const auto transaction = static_cast<Number>(std::max<std::int64_t>(offset, 0));
  conclude(transaction, true, "T1: its offset was fetched");
  for (auto later = before.upper_bound(transaction); later != before.end(); ++later) {
    conclude(*later, false, fmt::format("T6: the older offset {} was called stable", offset));
  }
}

std::vector<std::string> Ledger::groups() const {
  std::vector<std::string> names;
  for (const auto& [name, id] : ids_) {
    if (!id.offsets.empty()) names.push_back(name);
  }
  return names;
}

std::uint64_t Ledger::count(bool committed) const {
  return static_cast<std::uint64_t>(
      std::count_if(transactions_.begin() + 1, transactions_.end(),
                    [committed](const Transaction& one) { return one.committed == committed; }));
}

}  // namespace walrus::sim
