// Each case plants one thing that is wrong.
#include "tests/chaos/transaction_checker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace walrus::chaos {
namespace {

class TransactionChecks : public ::testing::Test {
 protected:
  TransactionChecks() {
    history_.attempts = {{Ending::kCommitted, 7},
                         {Ending::kAborted, 8},
                         {Ending::kUnknown, 8},
                         {Ending::kUnknown, 8},
                         {Ending::kCommitted, 7, true}};
    history_.offsets = {{0, -1}, {2, 0}, {4, 2}, {5, 4}};
    history_.last.partitions.fill({0, 2, 4});
    history_.last.table = {{8, 2}};
    history_.live = history_.last;
  }

  void expect_only(const std::string& text) const {
    EXPECT_THAT(check_transactions(history_), ::testing::ElementsAre(::testing::HasSubstr(text)));
  }

  TransactionHistory history_;
};

TEST_F(TransactionChecks, AnUnknownOutcomeMayBeEither) {
  EXPECT_THAT(check_transactions(history_), ::testing::IsEmpty());
}

TEST_F(TransactionChecks, ALostCommitIsFound) {
  history_.attempts[3].ending = Ending::kCommitted;
  expect_only("is lost: 3");
}

TEST_F(TransactionChecks, AnAbortedReadIsFound) {
  history_.attempts[2].ending = Ending::kAborted;
  expect_only("is read: 2");
}

TEST_F(TransactionChecks, HalfATransactionIsFound) {
  history_.last.partitions[1] = {0, 4};
  expect_only("in part after the faults: 2");
}

TEST_F(TransactionChecks, ARecordThatWasVisibleForAWhileIsFound) {
  history_.live.partitions[1] = {0, 1, 2, 4};
  expect_only("in part during the faults: 1");
}

TEST_F(TransactionChecks, ADuplicateIsFound) {
  history_.last.partitions[2] = {0, 2, 2, 4};
  expect_only("twice");
}

TEST_F(TransactionChecks, AnAbortedOffsetIsFound) {
  history_.offsets[2] = 1;
  expect_only("before transaction: 2");
}

TEST_F(TransactionChecks, AnAbortedValueIsFound) {
  history_.live.table.push_back({8, 1});
  expect_only("aborted value");
}

TEST_F(TransactionChecks, ALostKeyIsFound) {
  history_.last.table.clear();
  expect_only("of key: 8");
}

TEST_F(TransactionChecks, ADeletedKeyThatComesBackIsFound) {
  history_.last.table.push_back({7, 0});
  expect_only("of key: 7");
}

}  // namespace
}  // namespace walrus::chaos
