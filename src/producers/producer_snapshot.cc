#include "producers/producer_snapshot.h"

#include <cstddef>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "peer.pb.h"
#include "producers/kafka_producer_ids.h"
#include "storage/transaction_batch.h"

namespace walrus::producers {
namespace {

constexpr std::string_view kSnapshotMagic = "WALRUSP1";
constexpr std::size_t kSnapshotHeaderBytes = kSnapshotMagic.size() + sizeof(std::uint32_t);

/// A producer with an old epoch, or without a name by now, cannot write again, so its registration does not matter.
std::uint64_t registration_in(const metadata::View& view, const ProducerStamp& stamp) {
  const metadata::ProducerPtr known = view.find_producer(stamp.id);
  const bool view_lags = known ? known->epoch < stamp.epoch : view.version() < stamp.id.value();
  if (view_lags) return ProducerTable::kUnknownRegistration;
  return known && known->epoch == stamp.epoch ? known->registered : 0;
}

}  // namespace

void ProducerSnapshot::note(const storage::BatchHeader& header, std::string_view batch,
                            metadata::MetadataClient& metadata, io::TimePoint when) {
  pass(header);
  if (header.control() && header.transactional()) {
    if (const auto marker = storage::parse_marker(batch)) {
      table.transactions().note_marker(marker->producer, marker->serial, header.base_offset);
      table.note_marker(marker->producer, header.max_timestamp_ms);
    }
    return;
  }
  const auto stamp = storage::producer_of(header);
  if (!stamp) return;
  if (header.transactional()) table.transactions().note_batch(stamp->id, header.base_offset);
  const std::uint64_t registered = is_kafka_producer(stamp->id) ? 0 : registration_in(*metadata.view(), *stamp);
  // Even if records were removed from the batch, the sequence continues after its original last record.
  table.note(*stamp, header.last_offset_delta + 1, header.base_offset, registered, when, header.max_timestamp_ms,
             header.log_append_time());
}

bool ProducerSnapshot::follow(const metadata::PartitionInfo& partition) {
  const metadata::SegmentInfo& first = partition.segments.first_uncleaned();
  if (end.segment < first.id) {
    const bool is_committed = end.offset == end.base || end.segment.value() + 1 == first.id.value();
    if (end.offset != first.base || !is_committed) return end.offset <= first.base;
    end = LogPosition::start_of(first);
  }
  for (;;) {
    const metadata::SegmentInfo* const segment = partition.segments.find(end.segment);
    if (segment == nullptr) return !end.in_cleaned_segment();
    if (segment->base != end.base) return false;
    if (!segment->sealed()) return true;
    if (end.offset != segment->end) return end.offset < segment->end;
    end = LogPosition::start_of(partition.after(*segment));
  }
}

bool ProducerSnapshot::undo_cut(const metadata::PartitionInfo& partition) {
  const metadata::SegmentInfo* const next = partition.segments.find(SegmentId(end.segment.value() + 1));
  const metadata::SegmentInfo* const own = partition.segments.find(end.segment);
  if (next == nullptr || (own != nullptr && own->base != end.base)) return false;
  if (next->base < end.base || next->base >= end.offset) return false;
  TransactionRanges transactions = std::move(table.transactions());
  transactions.truncate(next->base);
  table.truncate(next->base);
  table.transactions() = std::move(transactions);
  end = LogPosition::start_of(*next);
  return follow(partition);
}

void ProducerSnapshot::forget_finished(const metadata::View& view, const metadata::PartitionInfo& partition,
                                       Offset seen_end) {
  table.transactions().forget_finished(view.transactions().partitions.find(partition.id).get(), seen_end);
  table.transactions().forget_open_before(view.stable_base(partition));
}

void ProducerSnapshot::write(peer::ProducersReply& to, PartitionId partition, io::TimePoint now) const {
  table.write(to, now);
  to.set_last_append_ms(last_append_ms);
  peer::ProducersReply::End& written = *to.mutable_end();
  written.set_topic_id(partition.value());
  written.set_segment_id(end.segment.value());
  written.set_segment_base(end.base.value());
  written.set_offset(end.offset.value());
}

Result<ProducerSnapshot> ProducerSnapshot::read(const peer::ProducersReply& from, io::TimePoint now) {
  const LogPosition end{SegmentId(from.end().segment_id()), Offset(from.end().segment_base()),
                        Offset(from.end().offset())};
  if (end.offset < end.base || end.in_cleaned_segment()) return fail(ErrorCode::kCorrupt, "its position is impossible");
  WALRUS_ASSIGN(ProducerTable table, ProducerTable::read(from, now));
  return ProducerSnapshot{end, std::move(table), from.last_append_ms()};
}

std::string ProducerSnapshot::encode(PartitionId partition, io::TimePoint now) const {
  peer::ProducersReply message;
  write(message, partition, now);
  const std::string content = message.SerializeAsString();
  std::string bytes(kSnapshotMagic);
  append_little(bytes, crc32c(content));
  return bytes + content;
}

Result<ProducerSnapshot> ProducerSnapshot::decode(std::string_view bytes, PartitionId partition, io::TimePoint now) {
  if (bytes.size() < kSnapshotHeaderBytes || !bytes.starts_with(kSnapshotMagic)) {
    return fail(ErrorCode::kCorrupt, "it is no producer snapshot");
  }
  const std::string_view content = bytes.substr(kSnapshotHeaderBytes);
  if (load_little<std::uint32_t>(bytes.data() + kSnapshotMagic.size()) != crc32c(content)) {
    return fail(ErrorCode::kCorrupt, "wrong checksum");
  }
  peer::ProducersReply message;
  if (!message.ParseFromArray(content.data(), static_cast<int>(content.size())) ||
      message.end().topic_id() != partition.value()) {
    return fail(ErrorCode::kCorrupt, "it is not of this partition");
  }
  return read(message, now);
}

}  // namespace walrus::producers
