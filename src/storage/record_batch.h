// The Kafka record batch, version 2 (magic 2): the unit of storage, replication and transfer. Format and field names:
// https://kafka.apache.org/documentation/#recordbatch and docs/internals/format/record_batch.md. Integers of the batch
// header are big-endian; the CRC-32C covers everything after the crc field, so that base offset and leader epoch can be
// set without a second pass. Stateless; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/producer.h"
#include "base/result.h"

namespace walrus::storage {

inline constexpr std::size_t kBatchHeaderBytes = 61;

struct RecordHeader {
  std::string_view key;
  std::string_view value;
  bool null_value = false;  ///< `value` is empty then
};

/// One record as a view into its batch.
struct RecordView {
  Offset offset;
  std::int64_t timestamp_ms = 0;
  std::optional<std::string_view> key;
  std::string_view value;
  bool null_value = false;       ///< `value` is empty then. In a compacted topic such a record deletes its key
  std::string_view raw_headers;  ///< as in the batch; headers_of() decodes them
};

/// The headers of a record that a BatchReader gave.
std::vector<RecordHeader> headers_of(const RecordView& record);

/// How the records of a batch are compressed. The numbers are those of the format.
enum class Codec : std::uint8_t { kNone = 0, kGzip = 1, kSnappy = 2, kLz4 = 3, kZstd = 4 };

// Bits of BatchHeader::attributes.
inline constexpr std::uint16_t kCodecBits = 0x07;
inline constexpr std::uint16_t kLogAppendTimeBit = 0x08;
inline constexpr std::uint16_t kTransactionalBit = 0x10;
inline constexpr std::uint16_t kControlBit = 0x20;

/// The header of a batch, decoded and checked for shape (sizes, magic, counts), not for its CRC.
struct BatchHeader {
  Offset base_offset;
  std::uint32_t size = 0;  ///< of the whole batch in bytes, header included
  std::uint32_t leader_epoch = 0;
  std::uint32_t crc = 0;
  std::uint16_t attributes = 0;
  std::uint32_t records = 0;            ///< 0 in a batch from which all were removed
  std::uint32_t last_offset_delta = 0;  ///< records - 1, or more in a batch from which records were removed
  std::int64_t first_timestamp_ms = 0;  ///< of the first record, unless log_append_time()
  std::int64_t max_timestamp_ms = 0;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t base_sequence = -1;

  Offset end_offset() const { return base_offset + last_offset_delta + 1; }
  /// kNone to kZstd; other values are possible in a batch from another program.
  Codec codec() const { return static_cast<Codec>(attributes & kCodecBits); }
  /// All records have the batch's max timestamp, which a node has set; the producer's timestamps do not count.
  bool log_append_time() const { return (attributes & kLogAppendTimeBit) != 0; }
  /// Part of a transaction, which may have been aborted.
  bool transactional() const { return (attributes & kTransactionalBit) != 0; }
  /// The batch's record ends a transaction, and is not for readers.
  bool control() const { return (attributes & kControlBit) != 0; }
};

/// The producer that has numbered the batch; nothing when none has.
std::optional<ProducerStamp> producer_of(const BatchHeader& header);

/// Decodes the header of the batch at the front of `bytes`; more may follow it. kCorrupt when there is no batch.
Result<BatchHeader> parse_batch_header(std::string_view bytes);

/// Whether `bytes` are as long as the length at their front says. Checks nothing else.
bool has_stated_length(std::string_view bytes);

/// REQUIRES: `batch` has a whole header. The record count is its last field.
inline std::uint32_t record_count(std::string_view batch) {
  return load_big<std::uint32_t>(batch.data() + kBatchHeaderBytes - sizeof(std::uint32_t));
}

/// Writes `header` to the front of `batch`, whose other bytes are complete. Sets size and CRC in both.
void store_batch_header(std::string& batch, BatchHeader& header);

/// As parse_batch_header(), and checks that `bytes` are exactly one batch with a correct CRC.
Result<BatchHeader> check_batch(std::string_view bytes);
/// The rest of check_batch(), for a batch whose header is parsed already.
Status check_crc(const BatchHeader& header, std::string_view bytes);

/// Gathers records into one batch. Reusable after finish(). No allocation per record beyond the growth of one buffer.
class BatchBuilder {
 public:
  BatchBuilder();
  void add(std::string_view value, std::int64_t timestamp_ms);
  /// Without a `value` the record's value is null.
  void add(std::optional<std::string_view> key, std::optional<std::string_view> value,
           std::span<const RecordHeader> headers, std::int64_t timestamp_ms);
  /// Copies a record of another batch, except for its offset.
  void add(const RecordView& record);
  /// The next `count` offsets have no record.
  void leave_out(std::uint32_t count);
  /// Sets the producer of the next batch to be finished. By default a batch has no producer (-1).
  void set_producer(std::int64_t id, std::int16_t epoch, std::int32_t base_sequence);
  void set_producer(const ProducerStamp& stamp);
  std::uint32_t records() const { return records_; }
  /// Offsets that the batch covers: records, and those left out.
  std::uint32_t offsets() const { return offsets_; }
  /// Size of the batch if it were finished now; 0 without records.
  std::size_t bytes() const { return buffer_.size(); }
  bool empty() const { return offsets_ == 0; }
  /// Completes the header and returns the batch; the builder is empty then. The next batch uses the memory of `next`,
  /// whose content is dropped. REQUIRES: !empty().
  std::string finish(Offset base, std::string next = {});
  /// As finish(), but returns shared bytes. A small batch is copied, and the builder keeps its memory.
  SharedBytes finish_shared(Offset base);
  /// If the next batch needs new memory, it reserves this many bytes.
  void expect(std::size_t bytes) { last_size_ = bytes; }
  /// Drops the records added since the last finish(), and the memory if it is large.
  void clear();

  struct Mark {
    std::size_t bytes = 0;
    std::uint32_t records = 0;
    std::uint32_t offsets = 0;
    std::int64_t max_timestamp_ms = 0;
  };
  Mark mark() const { return {buffer_.size(), records_, offsets_, max_timestamp_ms_}; }
  /// Drops the records added to the same batch since mark(). Also allowed after add() has thrown std::bad_alloc.
  void back_to(const Mark& mark);

 private:
  void complete(Offset base);
  void forget();
  char* grow(std::size_t bytes);
  char* begin_record(std::int64_t timestamp_ms, std::size_t content_bytes);
  std::int64_t note_time(std::int64_t timestamp_ms);

  std::string buffer_;  // header space first; empty while there is no record
  std::size_t last_size_ = 0;
  std::uint32_t records_ = 0;
  std::uint32_t offsets_ = 0;
  std::int64_t first_timestamp_ms_ = 0;
  std::int64_t max_timestamp_ms_ = 0;
  std::int64_t producer_id_ = -1;
  std::int16_t producer_epoch_ = -1;
  std::int32_t base_sequence_ = -1;
};

/// Sets the base offset of a finished batch in place; the CRC does not cover it.
void set_base_offset(std::string& batch, Offset base);

/// Marks a finished batch as LogAppendTime, with this time. Does not read its records: a wrong CRC stays wrong.
/// REQUIRES: `batch` has a whole header.
void set_append_time(std::string& batch, std::int64_t time_ms);

/// Returns the records of a plain batch in [first, next), as a batch that covers just these offsets and has no
/// producer, nor any attribute but LogAppendTime. If `batch` has no other offsets, it is returned as it is. kCorrupt
/// when the batch is damaged or has no such offset; kUnsupported when it is compressed.
Result<SharedBytes> cut(const SharedBytes& batch, Offset first, Offset next);

/// Reads the records of a plain batch (plain_batch.h) from front to back. Their offsets grow, but some may be missing.
/// A control batch has none for readers. Safe with any bytes. Does not check the CRC: check_batch() does.
class BatchReader {
 public:
  explicit BatchReader(std::string_view batch);
  /// The next record; nullopt at the end. kCorrupt when lengths or counts are wrong, kUnsupported for compressed
  /// records.
  Result<std::optional<RecordView>> next();
  const BatchHeader& header() const { return header_; }
  /// From now on a control batch is read like any other.
  void include_control_records() { header_.attributes &= ~kControlBit; }

 private:
  BatchHeader header_;
  std::string_view rest_;
  std::uint32_t taken_ = 0;
  std::int64_t next_delta_ = 0;  // the min offset delta that the next record may have
};

}  // namespace walrus::storage
