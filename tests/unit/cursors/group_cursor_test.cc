#include "cursors/group_cursor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>

#include "tests/fakes/compacted_batch.h"

namespace walrus::cursors {
namespace {

/// A log in memory; reads wait until release() when the test asks for that.
class GroupCursorTest : public testing::Test {
 protected:
  void append(std::initializer_list<const char*> payloads) {
    storage::BatchBuilder builder;
    for (const char* payload : payloads) builder.add(payload, 1);
    batches_.emplace_back(builder.finish(end_));
    end_ += payloads.size();
  }
  void append(std::string batch) {
    batches_.emplace_back(std::move(batch));
    end_ = storage::parse_batch_header(batches_.back().view())->end_offset();
  }
  /// Removes the records at these offsets from the last batch.
  void compact_last(std::initializer_list<std::uint64_t> removed) {
    batches_.back() = SharedBytes(testing_fakes::compacted(batches_.back().view(), [&](Offset offset) {
      return std::ranges::find(removed, offset.value()) == removed.end();
    }));
  }
  void make(Offset position) {
    cursor_ =
        std::make_shared<GroupCursor>(position, GroupCursor::Source{.readable_end = [this] { return end_; },
                                                                    .read =
                                                                        [this](Offset from, storage::BatchesDone done) {
                                                                          ++reads_;
                                                                          from_ = from;
                                                                          pending_ = std::move(done);
                                                                          if (!slow_) release();
                                                                        },
                                                                    .moved = [this] { ++moves_; }});
  }
  void release() {
    storage::Batches found;
    for (const SharedBytes& batch : batches_) {
      if (storage::parse_batch_header(batch.view())->end_offset() > from_) found.push_back(batch);
    }
    auto done = std::move(*pending_);
    pending_.reset();
    done(failing_ ? Result<storage::Batches>(fail(*failing_)) : Result<storage::Batches>(std::move(found)));
  }
  std::string take(std::uint32_t records, std::size_t bytes = 1 << 20) {
    std::string text = "waiting";
    cursor_->take(records, bytes, [&](Result<Taken> taken) { text = describe(taken); });
    return text;
  }
  /// The values that a READ gives.
  std::string read_values(std::uint32_t records, std::size_t bytes, bool advance = true) {
    std::string text = "waiting";
    cursor_->read(records, bytes, advance, [&](const Result<CursorRead>& given) {
      ASSERT_TRUE(given);
      text.clear();
      for (const SharedBytes& batch : given->batches) {
        storage::BatchReader reader(batch.view());
        for (auto record = reader.next(); record && *record; record = reader.next()) {
          const Offset offset = (*record)->offset;
          if (offset >= given->first && offset < given->next) text.append((*record)->value).append(" ");
        }
      }
    });
    return text;
  }
  /// A weak pointer to the last batch. Once batches_ has dropped the batch, it shows whether others still keep it.
  std::weak_ptr<const std::string> watch_last_batch() {
    const auto owner = std::make_shared<const std::string>(batches_.back().view());
    batches_.back() = SharedBytes(owner, *owner);
    return owner;
  }
  static std::string describe(const Result<Taken>& taken) {
    if (!taken) return "ERR " + std::string(error_text(taken.error().code));
    std::string text;
    for (const std::string_view payload : taken->payloads) text.append(payload).append(" ");
    return text + (taken->at_end ? "end" : "more");
  }

  Offset end_;
  std::vector<SharedBytes> batches_;
  std::shared_ptr<GroupCursor> cursor_;
  std::optional<storage::BatchesDone> pending_;
  std::optional<Error> failing_;
  Offset from_;
  bool slow_ = false;
  int reads_ = 0;
  int moves_ = 0;
};

TEST_F(GroupCursorTest, AnEmptyTopicIsAtItsEndWithoutAnyRead) {
  make(Offset(0));
  EXPECT_EQ(take(1), "end");
  EXPECT_EQ(reads_, 0);
  EXPECT_EQ(moves_, 0);
}

TEST_F(GroupCursorTest, HandsOutRecordsOnceAndInOrder) {
  append({"a", "b"});
  append({"c"});
  make(Offset(0));
  EXPECT_EQ(take(2), "a b more");
  EXPECT_EQ(take(5), "c end");
  EXPECT_EQ(take(1), "end");
  EXPECT_EQ(cursor_->position(), Offset(3));
  EXPECT_EQ(reads_, 1) << "what was read ahead is used";
}

TEST_F(GroupCursorTest, BeginsInTheMiddleOfABatch) {
  append({"a", "b", "c"});
  make(Offset(1));
  EXPECT_EQ(take(1), "b more");
}

TEST_F(GroupCursorTest, SeesWhatIsAppendedAfterItReachedTheEnd) {
  append({"a"});
  make(Offset(0));
  EXPECT_EQ(take(1), "a end");
  append({"b"});
  EXPECT_EQ(take(1), "b end");
}

TEST_F(GroupCursorTest, KeepsToTheByteLimitButMakesProgress) {
  append({"aaaa", "bbbb", "cccc"});
  make(Offset(0));
  EXPECT_EQ(take(10, 5), "aaaa bbbb more");
  EXPECT_EQ(take(10, 1), "cccc end");
}

TEST_F(GroupCursorTest, ServesRequestsInOrder) {
  append({"a", "b", "c"});
  slow_ = true;
  make(Offset(0));
  std::vector<std::string> answers;
  for (int i = 0; i < 3; ++i) {
    cursor_->take(1, 100, [&](Result<Taken> taken) { answers.push_back(describe(taken)); });
  }
  EXPECT_TRUE(answers.empty());
  release();
  EXPECT_EQ(answers, (std::vector<std::string>{"a more", "b more", "c end"}));
}

TEST_F(GroupCursorTest, AFailedReadFailsOneRequestAndSkipsNothing) {
  append({"a"});
  make(Offset(0));
  failing_ = Error{ErrorCode::kUnavailable, "the holder is away"};
  EXPECT_EQ(take(1), "ERR unavailable: not carried out, try again");
  EXPECT_EQ(cursor_->position(), Offset(0));
  failing_.reset();
  EXPECT_EQ(take(1), "a end");
}

TEST_F(GroupCursorTest, ADamagedBatchIsAnErrorAndNothingBeforeItIsLost) {
  append({"a"});
  append({"b"});
  std::string damaged(batches_[1].view());
  damaged[storage::kBatchHeaderBytes] = '\x7f';  // the record's length
  batches_[1] = SharedBytes(damaged);
  make(Offset(0));
  EXPECT_EQ(take(5), "a more");
  EXPECT_EQ(take(5), "ERR corrupt data");
  EXPECT_EQ(cursor_->position(), Offset(1));
}

TEST_F(GroupCursorTest, AReadThatIsOvertakenByACommitContinuesAfterIt) {
  append({"a", "b"});
  append({"c"});
  append({"d"});
  make(Offset(0));
  slow_ = true;
  std::optional<Result<CursorRead>> read;
  cursor_->read(10, 1 << 20, false, [&](Result<CursorRead> result) { read = std::move(result); });
  cursor_->skip_to(Offset(3));
  for (int i = 0; i < 3 && pending_; ++i) release();
  ASSERT_TRUE(read && *read) << (read ? read->error().message() : "no answer");
  EXPECT_EQ((*read)->first, Offset(3));
  EXPECT_EQ((*read)->next, Offset(4));
}

TEST_F(GroupCursorTest, WhatIsTakenInSmallPortionsIsReadOnce) {
  append({"aa", "bb", "cc"});
  append({"dd"});
  append({"ee", "ff"});
  make(Offset(0));
  EXPECT_EQ(read_values(1, 100), "aa ");
  EXPECT_EQ(read_values(2, 100, false), "bb cc ");
  EXPECT_EQ(read_values(1, 100, false), "bb ") << "again, until it is committed";
  EXPECT_EQ(read_values(3, 100), "bb cc dd ");
  EXPECT_EQ(read_values(9, 4), "ee ") << "each record has a byte beside its value";
  EXPECT_EQ(read_values(9, 100), "ff ");
  EXPECT_EQ(reads_, 1);
  append({"gg"});
  EXPECT_EQ(read_values(9, 100), "gg ");
  cursor_->move_to(Offset(2));
  EXPECT_EQ(read_values(1, 100), "cc ");
  append({"hh"});
  EXPECT_EQ(read_values(9, 1000), "dd ee ff gg hh ") << "a read brings more than is kept";
}

TEST_F(GroupCursorTest, PassesOverOffsetsWithoutARecord) {
  append({"a", "b", "c", "d", "e"});
  compact_last({0, 2, 4});
  append(testing_fakes::batch_without_records(end_));
  append({"f", "g"});
  compact_last({6, 7});
  append({"h"});
  append(testing_fakes::batch_without_records(end_));
  make(Offset(0));
  EXPECT_EQ(take(1), "b more");
  EXPECT_EQ(take(9), "d h end");
  EXPECT_EQ(cursor_->position(), Offset(10));

  cursor_->move_to(Offset(0));
  for (const char* value : {"b ", "d ", "h "}) {
    EXPECT_EQ(read_values(9, 1000, false), value) << "one read gives consecutive records";
    EXPECT_EQ(read_values(9, 1000, false), value);
    EXPECT_EQ(read_values(9, 1000), value);
  }
  EXPECT_EQ(read_values(9, 1000), "");
  EXPECT_EQ(cursor_->position(), Offset(10));
}

TEST_F(GroupCursorTest, ATopicWithMarkersAloneIsAtItsEnd) {
  for (int i = 0; i < 3; ++i) append(testing_fakes::batch_without_records(end_));
  make(Offset(0));
  EXPECT_EQ(take(1), "end");
  make(Offset(0));
  EXPECT_EQ(read_values(1, 100), "");
  EXPECT_EQ(cursor_->position(), Offset(3));
}

TEST_F(GroupCursorTest, AReadStopsBeforeWhatCannotBeDecoded) {
  append({"a", "b"});
  append({"c"});
  std::string damaged(batches_[1].view());
  damaged[storage::kBatchHeaderBytes] = '\x7f';  // the record's length
  batches_[1] = SharedBytes(damaged);
  make(Offset(0));
  EXPECT_EQ(read_values(1, 100), "a ");
  EXPECT_EQ(read_values(9, 100), "b ");
  std::optional<Error> error;
  cursor_->read(9, 100, true, [&](const Result<CursorRead>& read) { error = read.error(); });
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, ErrorCode::kCorrupt);
  EXPECT_EQ(cursor_->position(), Offset(2));
}

TEST_F(GroupCursorTest, APartOfABatchKeepsKeysHeadersAndNulls) {
  const std::vector<storage::RecordHeader> headers = {{"h", "1"}, {"n", "", true}};
  storage::BatchBuilder builder;
  builder.add("k", std::nullopt, headers, 5);
  builder.add("k", "", {}, 6);
  builder.add("k", "v", {}, 7);
  append(builder.finish(end_));
  make(Offset(0));
  EXPECT_EQ(read_values(1, 100, false), " ");
  std::optional<CursorRead> part;
  cursor_->read(1, 100, false, [&](Result<CursorRead> read) { part = std::move(*read); });
  ASSERT_TRUE(part);
  storage::BatchReader reader(part->batches.at(0).view());
  EXPECT_EQ(reader.header().records, 1u) << "it came from the cache";
  const auto record = reader.next().value();
  ASSERT_TRUE(record);
  EXPECT_TRUE(record->null_value);
  EXPECT_EQ(record->key, "k");
  EXPECT_EQ(record->timestamp_ms, 5);
  const auto kept = storage::headers_of(*record);
  ASSERT_EQ(kept.size(), 2u);
  EXPECT_EQ(kept[0].value, "1");
  EXPECT_TRUE(kept[1].null_value);
}

TEST_F(GroupCursorTest, ReleasesABatchWithItsLastRecord) {
  append({"a", "b"});
  const auto batch = watch_last_batch();
  make(Offset(0));
  EXPECT_EQ(take(2), "a b end");
  batches_.clear();
  EXPECT_TRUE(batch.expired());
}

TEST_F(GroupCursorTest, ReleasesRecordsReadAheadWhenNoRequestComes) {
  append({"a", "b"});
  append({"c"});
  const auto batch = watch_last_batch();
  make(Offset(0));
  EXPECT_EQ(take(1), "a more");
  batches_.back() = SharedBytes::copy_of(batches_.back().view());
  cursor_->drop_idle();
  EXPECT_FALSE(batch.expired()) << "it has moved since";
  cursor_->drop_idle();
  EXPECT_TRUE(batch.expired());
  EXPECT_EQ(take(5), "b c end");
}

TEST_F(GroupCursorTest, AFrozenCursorDoesNotMove) {
  append({"a", "b"});
  slow_ = true;
  make(Offset(0));
  std::string answer = "waiting";
  cursor_->take(1, 100, [&](Result<Taken> taken) { answer = describe(taken); });
  cursor_->freeze();
  EXPECT_EQ(answer, "ERR NotLeaderError");
  release();
  EXPECT_EQ(cursor_->position(), Offset(0));
  EXPECT_EQ(take(1), "ERR NotLeaderError");
}

}  // namespace
}  // namespace walrus::cursors
