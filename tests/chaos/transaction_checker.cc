#include "tests/chaos/transaction_checker.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>

namespace walrus::chaos {

namespace {

class TransactionChecker {
 public:
  explicit TransactionChecker(const TransactionHistory& history) : history_(history) {
    for (const auto& partition : history.last.partitions) visible_.insert(partition.begin(), partition.end());
  }

  std::vector<std::string> check() {
    check_endings();
    check_partitions(history_.live, "during the faults");
    check_partitions(history_.last, "after the faults");
    check_offsets();
    check_table();
    std::vector<std::string> violations;
    violations.reserve(found_.size());
    for (const auto& [what, number] : found_) violations.push_back(fmt::format("{}: {}", what, number));
    return violations;
  }

 private:
  void check_endings() {
    std::int64_t number = 0;
    for (const Attempt& attempt : history_.attempts) {
      const bool visible = visible_.contains(number);
      if (attempt.ending == Ending::kCommitted && !visible) found_.emplace("T1: a commit is lost", number);
      if (attempt.ending == Ending::kAborted && visible) found_.emplace("T2: an aborted transaction is read", number);
      if (visible) newest_[attempt.key] = attempt.deletes ? std::nullopt : std::optional(number);
      ++number;
    }
  }

  void check_partitions(const Reading& reading, const std::string& when) {
    for (const auto& partition : reading.partitions) {
      if (const auto at = std::ranges::adjacent_find(partition, std::greater_equal()); at != partition.end()) {
        found_.emplace("I10: read twice or out of order " + when, *at);
      }
      std::vector<std::int64_t> odd;
      std::ranges::set_symmetric_difference(std::set(partition.begin(), partition.end()), visible_,
                                            std::back_inserter(odd));
      if (!odd.empty()) found_.emplace("T1: a transaction is read in part " + when, odd.front());
    }
    for (const auto& [key, value] : reading.table) {
      if (value && !visible_.contains(*value)) found_.emplace("T2: the table has an aborted value " + when, *value);
    }
  }

  void check_offsets() {
    for (const auto& [number, offset] : history_.offsets) {
      const auto next = visible_.lower_bound(number);
      if (offset != (next == visible_.begin() ? -1 : *std::prev(next))) {
        found_.emplace("T1: the offset is not that of the last commit before transaction", number);
      }
    }
  }

  void check_table() {
    std::map<std::int64_t, std::optional<std::int64_t>> table;
    for (const auto& [key, value] : history_.last.table) table[key] = value;
    for (const auto& [key, value] : newest_) {
      if (table[key] != value) found_.emplace("compaction: not the newest committed value of key", key);
    }
  }

  const TransactionHistory& history_;
  std::set<std::int64_t> visible_;
  std::map<std::int64_t, std::optional<std::int64_t>> newest_;
  std::map<std::string, std::int64_t> found_;
};

}  // namespace

std::vector<std::string> check_transactions(const TransactionHistory& history) {
  return TransactionChecker(history).check();
}

}  // namespace walrus::chaos
