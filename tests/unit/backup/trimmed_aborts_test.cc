#include "backup/service/trimmed_aborts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "metadata/state/transactions/transactions.h"
#include "storage/record_batch.h"
#include "storage/transaction_batch.h"
#include "tests/unit/backup/backed_up_cluster.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

class TrimmedAborts : public BackedUpCluster {
 protected:
  static constexpr std::int64_t kProducer = 7;

  /// r: a record of the producer, a and c: its markers, o: a record of another producer.
  static std::string batch_of(char kind, Offset offset) {
    storage::BatchBuilder builder;
    builder.set_producer(kind == 'o' ? kProducer + 1 : kProducer, 0, 0);
    builder.add("value", 0);
    std::string batch = kind == 'a' || kind == 'c'
                            ? storage::marker_batch({.producer = ProducerId(kProducer), .commit = kind == 'c'}, 0)
                            : builder.finish(offset);
    storage::BatchHeader header = *storage::parse_batch_header(batch);
    header.base_offset = offset;
    header.attributes |= storage::kTransactionalBit;
    storage::store_batch_header(batch, header);
    return batch;
  }

  /// The segment has one block.
  void add_segment(std::string_view kinds, Snapshot::Topic& to) {
    const std::uint64_t base = to.restored_end();
    Snapshot::Segment& segment = *to.add_segments();
    segment.set_id(static_cast<std::uint64_t>(to.segments_size()) - 1);
    segment.set_base(base);
    segment.set_end(base + kinds.size());
    to.set_restored_end(segment.end());
    std::string bytes;
    for (std::size_t i = 0; i < kinds.size(); ++i) bytes += batch_of(kinds[i], Offset(base + i));
    metadata::Upload& upload = *segment.mutable_upload() = write_objects(segment.id(), segment.end());
    const Block block{.end = Offset(segment.end()),
                      .version = upload.version(),
                      .nonce = upload.nonce(),
                      .number = 1,
                      .size = static_cast<std::uint32_t>(bytes.size()),
                      .crc = crc32c(bytes)};
    const std::string index = UploadIndex::encode({block});
    upload.set_index_crc(crc32c(index));
    objects_.objects[DataName::index_of(upload).key()] = SharedBytes::copy_of(index);
    objects_.objects[block.extent(upload).key] = SharedBytes::copy_of(bytes);
  }

  /// The first offsets and markers that are added, if the producer was aborting at the first checkpoint, and the next
  /// one has only the last of the `segments`.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> found_in(const std::vector<std::string_view>& segments) {
    Snapshot content;
    Snapshot::Topic& partition = *content.add_topics();
    partition.set_id(id_);
    for (const std::string_view kinds : segments) add_segment(kinds, partition);
    Snapshot::Transaction& aborting = *content.add_transactional_ids()->add_unfinished();
    aborting.set_producer_id(kProducer);
    aborting.set_outcome(std::to_underlying(metadata::Outcome::kAbort));
    aborting.add_partitions(id_);
    aborting.add_from_segments(0);
    Snapshot later;
    *later.add_topics()->add_segments() = *partition.segments().rbegin();

    std::optional<Status> outcome;
    object_store::Bucket& bucket = objects_.on(world_, loop_);
    io::RunningFlow running;
    running.start([](io::Flow<Status> search, std::optional<Status>& to) -> io::Flow<> {
      to = co_await std::move(search);
    }(add_trimmed_aborts(bucket, content, later), outcome));
    world_.run_until([&] { return outcome.has_value(); }, std::chrono::minutes(1));
    EXPECT_TRUE(outcome && *outcome);
    std::vector<std::pair<std::uint64_t, std::uint64_t>> found;
    for (const Snapshot::PartitionAborts& aborts : content.aborts()) {
      for (const auto& entry : aborts.entries()) found.emplace_back(entry.first(), entry.marker());
    }
    return found;
  }
};

TEST_F(TrimmedAborts, AnAbortWhoseMarkerIsTrimmedIsFoundInTheRecords) {
  EXPECT_THAT(found_in({"rcor", "orao", "rc"}), ElementsAre(Pair(3, 6)));
}

TEST_F(TrimmedAborts, AMarkerThatTheLaterCheckpointHasIsLeftToItsIndex) {
  EXPECT_THAT(found_in({"rcor", "ar"}), IsEmpty());
}

TEST_F(TrimmedAborts, AnAbortWithoutRecordsAddsNothing) { EXPECT_THAT(found_in({"rcao", "r"}), IsEmpty()); }

}  // namespace
}  // namespace walrus::backup
