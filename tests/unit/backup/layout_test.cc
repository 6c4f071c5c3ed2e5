// The keys of objects, and the index of an upload.
#include "backup/format/layout.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "backup/format/upload_index.h"
#include "base/crc32c.h"
#include "storage/record_batch.h"
#include "tests/fakes/sim_bucket.h"
#include "tests/fakes/test_seed.h"

namespace walrus::backup {
namespace {

using object_store::BlockingBucket;
using testing::ElementsAre;

TEST(BucketLayout, KeysKeepTheirText) {
  EXPECT_EQ((CheckpointName{0xab, 7, 1'000, 20}.key()), "00000000000000ab/checkpoints/00000000000000000007-1000-20");
  EXPECT_EQ((CheckpointName{0xab, 7, 1'000, 20, false}.key()),
            "00000000000000ab/checkpoints/00000000000000000007-1000-20-partial");
  EXPECT_EQ((DataName{0xab, 3, 4, 50, 0xff, 2}.key()), "00000000000000ab/data/3/4/50-00000000000000ff.2");
  EXPECT_EQ((DataName{0xab, DataName::kShared, 0, 50, 0xff}.key()),
            "00000000000000ab/data/shared/50-00000000000000ff.0");
  EXPECT_EQ(hold_key(0xab, 0xcd), "00000000000000ab/holds/00000000000000cd");
  EXPECT_EQ(time_text(1'700'000'000'007), "2023-11-14T22:13:20.007Z");
}

TEST(BucketLayout, EveryNameIsReadBackAndCheckpointsSortByVersion) {
  std::mt19937_64 random(test_seed());
  const auto any = [&] { return random() >> (1 + random() % 63); };
  for (int i = 0; i < 1'000; ++i) {
    const CheckpointName one{random(), any(), static_cast<std::int64_t>(any()), any(), i % 2 == 0};
    const CheckpointName read = CheckpointName::parse(one.key()).value();
    ASSERT_EQ(read.key(), one.key());
    ASSERT_LT(one.key(), (CheckpointName{one.timeline, one.version + 1 + any()}.key()));
    const DataName data{random(), any(), any(), any(), random(), any()};
    ASSERT_EQ(DataName::parse(data.key()).value().key(), data.key());
    ASSERT_EQ(DataName::parse(data.key() + ".new").value().key(), data.key());
  }
}

/// A sweep deletes only what it can parse.
TEST(BucketLayout, AKeyThatWalrusWouldWriteOtherwiseIsNoName) {
  for (const char* key : {"", "ab/data/3/4/50-00000000000000ff.2", "00000000000000AB/data/3/4/50-00000000000000ff.2",
                          "00000000000000ab/data/03/4/50-00000000000000ff.2", "00000000000000ab/data/3/4/50-ff.2",
                          "00000000000000ab/data/3/4/50-00000000000000ff.2.bak", "00000000000000ab/data/3/4/"}) {
    EXPECT_FALSE(DataName::parse(key)) << key;
  }
  for (const char* rest : {"7-1000-20", "00000000000000000007-1000", "00000000000000000007-1000-20.new",
                           "00000000000000000007-1000-20-part"}) {
    EXPECT_FALSE(CheckpointName::parse(checkpoints_of(0xab) + rest)) << rest;
  }
  for (const char* text : {"", "0", "ab/", "xyz", "10000000000000000"}) EXPECT_FALSE(parse_timeline(text)) << text;
}

TEST(UploadIndex, KeepsItsBytes) {
  const Block block{Offset(1), -2, 3, 4, 5, 6, 7, 8, 9, 10};
  std::string expected = "WALRUSU1";
  for (const std::int64_t field : {1, -2, 3, 4, 5}) append_little(expected, static_cast<std::uint64_t>(field));
  for (const std::uint32_t field : {6U, 7U, 8U, 9U, 10U}) append_little(expected, field);
  EXPECT_EQ(UploadIndex::encode({block}), expected);
  EXPECT_EQ(UploadIndex::encode({UploadIndex(SharedBytes::copy_of(expected))[0]}), expected);
  for (std::size_t size = 0; size < expected.size(); ++size) {
    EXPECT_EQ(UploadIndex(SharedBytes(expected.substr(0, size))).size(), 0U) << size;
  }
}

TEST(UploadIndex, FindsTheBlockOfEveryOffset) {
  std::mt19937_64 random(test_seed());
  std::vector<Block> blocks;
  std::vector<std::size_t> block_of_offset;
  for (std::size_t i = 0; i < 50; ++i) {
    block_of_offset.insert(block_of_offset.end(), 1 + random() % 5, i);
    blocks.push_back({.end = Offset(block_of_offset.size())});
  }
  block_of_offset.push_back(blocks.size());
  const UploadIndex index{SharedBytes(UploadIndex::encode(blocks))};
  for (std::size_t offset = 0; offset < block_of_offset.size(); ++offset) {
    ASSERT_EQ(index.find(Offset(offset)), block_of_offset[offset]) << offset;
  }
}

TEST(UploadIndex, IsAcceptedOnlyWholeAndNamesTheObjectsOfEarlierUploads) {
  const std::string bytes = UploadIndex::encode({{.end = Offset(5), .version = 8, .number = 1},
                                                 {.end = Offset(7), .version = 8, .number = 1},
                                                 {.end = Offset(10), .version = 9, .number = 1}});
  metadata::Upload upload;
  upload.set_version(9);
  upload.set_end(10);
  upload.set_index_bytes(static_cast<std::uint32_t>(bytes.size()));
  upload.set_index_crc(crc32c(bytes));
  object_store::SimBucket objects;
  BlockingBucket bucket(objects);
  const auto read = [&] { return BlockingBucket::run(download_index(bucket, upload)); };
  EXPECT_EQ(read().error().code, ErrorCode::kNotFound);
  SharedBytes& stored = objects.objects[DataName{.version = 9}.key()] = SharedBytes::copy_of(bytes);
  EXPECT_THAT(read().value().keys(upload),
              ElementsAre(DataName{.version = 8, .number = 1}.key(), DataName{.version = 9}.key(),
                          DataName{.version = 9, .number = 1}.key()));
  upload.set_end(11);
  EXPECT_EQ(read().error().code, ErrorCode::kCorrupt) << "it ends too early";
  upload.set_end(10);
  stored = SharedBytes(bytes.substr(0, bytes.size() - 1) + "x");
  EXPECT_EQ(read().error().code, ErrorCode::kCorrupt);
}

std::string two_records_at(std::uint64_t base) {
  storage::BatchBuilder builder;
  builder.add("a", 0);
  builder.add("b", 0);
  return builder.finish(Offset(base));
}

TEST(UploadedBlock, GivesConsecutiveBatchesWithinTheLimitsButAtLeastOne) {
  const std::size_t one = two_records_at(0).size();
  const std::string whole = two_records_at(10) + two_records_at(12) + two_records_at(14);
  const std::string with_gap = two_records_at(10) + two_records_at(14);
  struct Case {
    std::string block;
    std::uint64_t from;
    std::uint64_t limit;
    std::size_t max_bytes;
    std::vector<std::uint64_t> bases;  // empty: the index is corrupt
  };
  for (const Case& each : std::vector<Case>{{whole, 10, 99, 9 * one, {10, 12, 14}},
                                            {whole, 13, 99, 9 * one, {12, 14}},
                                            {whole, 10, 12, 9 * one, {10}},
                                            {whole, 10, 13, 9 * one, {10, 12}},
                                            {whole, 10, 99, 0, {10}},
                                            {whole, 10, 99, 2 * one - 1, {10}},
                                            {whole, 10, 99, 2 * one, {10, 12}},
                                            {whole, 9, 99, 9 * one, {}},
                                            {whole, 16, 99, 9 * one, {}},
                                            {whole.substr(0, 3 * one - 1), 14, 99, 9 * one, {}},
                                            {with_gap, 10, 99, 9 * one, {}}}) {
    SCOPED_TRACE(testing::Message() << each.from << " to " << each.limit << " in " << each.max_bytes << " bytes");
    const auto batches =
        batches_in(SharedBytes::copy_of(each.block), Offset(each.from), Offset(each.limit), each.max_bytes);
    std::vector<std::uint64_t> bases;
    for (const SharedBytes& batch : batches.value_or(storage::Batches())) {
      bases.push_back(storage::parse_batch_header(batch.view())->base_offset.value());
    }
    EXPECT_EQ(bases, each.bases);
    EXPECT_TRUE(batches ? !bases.empty() : batches.error().code == ErrorCode::kCorrupt);
  }
}

}  // namespace
}  // namespace walrus::backup
