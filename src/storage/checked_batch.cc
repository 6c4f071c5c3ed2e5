#include "storage/checked_batch.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "storage/decompress.h"

namespace walrus::storage {
namespace {

constexpr std::size_t kWindowBytes = 64 * limits::kKiB;
constexpr std::size_t kSetupBytes = 1 * limits::kKiB;  // fixed cost of a batch in the budget
constexpr std::int64_t kMaxHeaders = 65'535;           // the most that the text protocol can show
constexpr std::int64_t kMaxHeaderName = 65'535;        // bytes; the longest that the text protocol can show
constexpr std::size_t kMaxReasons = 16;                // invalid records of a batch that get a reason

std::unexpected<Error> malformed(const char* what) { return fail(ErrorCode::kCorrupt, fmt::format("batch: {}", what)); }
std::unexpected<Error> forbidden(const char* what) { return fail(ErrorCode::kInvalidArgument, what); }

Status spend(std::uint64_t& budget, std::uint64_t bytes) {
  budget -= std::min(budget, bytes);
  return budget > 0 ? Status() : fail(ErrorCode::kOverloaded, "too many bytes are checked at once");
}

/// The bytes of a batch's records from front to back: in place, or through a window if they are compressed.
class RecordBytes {
 public:
  explicit RecordBytes(std::string_view plain) : here_(plain), loaded_(plain.size()) {}
  RecordBytes(std::unique_ptr<Decompressor> more, std::uint64_t& budget)
      : more_(std::move(more)), budget_(&budget), window_(std::make_unique_for_overwrite<char[]>(kWindowBytes)) {}

  /// Bytes parsed and skipped so far.
  std::uint64_t position() const { return loaded_ - here_.size(); }

  bool take_long(std::int64_t& value) {
    if (here_.size() < kMaxVarintBytes) load();
    return take_varint(here_, value);
  }

  /// Java's consumers read no more than five bytes of a 32-bit number, even if the others are zeros.
  bool take(std::int64_t& value) {
    const std::uint64_t begin = position();
    return take_long(value) && position() - begin <= 5;
  }

  bool skip(std::uint64_t count) {
    while (count > here_.size()) {
      count -= here_.size();
      here_ = {};
      load();
      if (here_.empty()) return false;
    }
    here_.remove_prefix(count);
    return true;
  }

  bool at_end() {
    if (here_.empty()) load();
    return here_.empty();
  }

  /// The error that has ended the bytes early; OK if there was none.
  const Status& status() const { return status_; }

 private:
  /// Refills the window, keeping its unread bytes.
  void load() {
    if (!more_) return;
    const std::size_t left = here_.size();
    if (left > 0) std::memmove(window_.get(), here_.data(), left);
    auto count = more_->read({window_.get() + left, kWindowBytes - left});
    if (Status spent = spend(*budget_, count.value_or(kWindowBytes)); !spent) count = fail(std::move(spent.error()));
    here_ = {window_.get(), left + count.value_or(0)};
    loaded_ += count.value_or(0);
    if (count && *count > 0) return;
    if (!count) status_ = fail(count.error());
    more_.reset();
  }

  std::unique_ptr<Decompressor> more_;  // null: nothing follows here_
  std::uint64_t* budget_ = nullptr;
  std::unique_ptr<char[]> window_;
  std::string_view here_;
  std::uint64_t loaded_ = 0;
  Status status_;
};

/// Walks over the records as a BatchReader does, without looking at their content.
class RecordWalk {
 public:
  RecordWalk(const BatchHeader& header, const BatchRules& rules, RecordBytes bytes, InvalidRecords* invalid)
      : header_(header), rules_(rules), bytes_(std::move(bytes)), invalid_(invalid) {}

  /// The greatest timestamp of all records.
  Result<std::int64_t> run() {
    for (std::uint32_t index = 0; index < header_.records; ++index) {
      if (Status valid = check_record(index); !valid) {
        WALRUS_TRY(bytes_.status());
        return fail(std::move(valid.error()));
      }
    }
    const bool whole = bytes_.at_end();
    WALRUS_TRY(bytes_.status());
    if (!whole) return malformed("bytes after the last record");
    if (refusal_) return latest_ms_;
    if (invalid_ != nullptr) invalid_->listed = std::move(listed_);
    return fail(std::move(refusal_.error()));
  }

 private:
  /// Notes an invalid record; the walk goes on. As in Kafka, a timestamp error takes precedence as the batch's error.
  void refuse(std::uint32_t index, ErrorCode code, auto reason) {
    const bool first_time = code == ErrorCode::kInvalidTimestamp && !refusal_ && refusal_.error().code != code;
    if (refusal_ || first_time) refusal_ = fail(code, reason());
    if (invalid_ == nullptr || listed_.size() == invalid_->max_count) return;
    listed_.push_back({.index = index, .reason = listed_.size() < kMaxReasons ? reason() : std::string()});
  }

  /// Fails only if the whole batch is at fault.
  Status check_record(std::uint32_t index) {
    std::int64_t size = 0;
    if (!bytes_.take(size) || size <= 0) return malformed("record cut off");
    const std::uint64_t end = bytes_.position() + static_cast<std::uint64_t>(size);
    content_ = 0;
    broken_rule_ = nullptr;

    std::int64_t time_delta = 0;
    std::int64_t offset_delta = 0;
    std::int64_t key = 0;
    std::int64_t value = 0;
    if (!bytes_.skip(1) || !bytes_.take_long(time_delta) || !bytes_.take(offset_delta)) {
      return malformed("record cut off");
    }
    if (offset_delta != index) {
      if (!rules_.from_log) return malformed("offsets are not dense");
      if (offset_delta > header_.last_offset_delta) return malformed("an offset is past its end");
    }
    if (offset_delta <= std::exchange(last_delta_, offset_delta)) return malformed("offsets do not grow");
    if (!skip_sized(key) || !skip_sized(value)) return malformed("key or value cut off");
    if (rules_.needs_keys && key < 0) broken_rule_ = "each record of a compacted topic needs a key";
    WALRUS_TRY(check_headers());
    if (bytes_.position() != end) return malformed("its parts do not fill the record");
    if (content_ > rules_.max_record_bytes) {
      return fail(ErrorCode::kTooLarge,
                  fmt::format("a record has {} bytes, {} are allowed", content_, rules_.max_record_bytes));
    }
    if (header_.codec() != Codec::kNone && content_ > rules_.max_compressed_record_bytes) {
      broken_rule_ = "a record has more bytes, once inflated, than max.decompressed.message.bytes allows";
    }
    if (broken_rule_ != nullptr) {
      refuse(index, ErrorCode::kInvalidArgument, [this] { return std::string(broken_rule_); });
    } else {
      check_time(index, time_delta);
    }
    return {};
  }

  Status check_headers() {
    std::int64_t count = 0;
    if (!bytes_.take(count) || count < 0) return malformed("headers cut off");
    if (count > kMaxHeaders) broken_rule_ = "a record has more than 65,535 headers";
    for (; count > 0; --count) {
      std::int64_t name = 0;
      std::int64_t value = 0;
      if (!skip_sized(name) || name < 0 || !skip_sized(value)) return malformed("headers cut off");
      if (name > kMaxHeaderName) broken_rule_ = "the name of a header has more than 65,535 bytes";
    }
    return {};
  }

  void check_time(std::uint32_t index, std::int64_t delta) {
    const auto time = static_cast<std::int64_t>(static_cast<std::uint64_t>(header_.first_timestamp_ms) +
                                                static_cast<std::uint64_t>(delta));
    latest_ms_ = index == 0 ? time : std::max(latest_ms_, time);
    const bool in_bounds = time <= rules_.latest_ms && (time >= rules_.earliest_ms || time == -1);
    if (in_bounds || rules_.append_time_ms) return;
    refuse(index, ErrorCode::kInvalidTimestamp, [&] {
      const bool late = time > rules_.latest_ms;
      return fmt::format("a record's timestamp is {}, too far in the {}: message.timestamp.{}.max.ms allows {}", time,
                         late ? "future" : "past", late ? "after" : "before",
                         late ? rules_.latest_ms : rules_.earliest_ms);
    });
  }

  /// Skips a length and the bytes that it counts. A length of -1 means null.
  bool skip_sized(std::int64_t& length) {
    if (!bytes_.take(length) || length < -1) return false;
    if (length <= 0) return true;
    content_ += static_cast<std::uint64_t>(length);
    return bytes_.skip(static_cast<std::uint64_t>(length));
  }

  const BatchHeader& header_;
  const BatchRules& rules_;
  RecordBytes bytes_;
  InvalidRecords* const invalid_;      // may be null
  std::uint64_t content_ = 0;          // bytes of the current record's key, value and headers
  const char* broken_rule_ = nullptr;  // the rule that the current record breaks, if any
  std::int64_t latest_ms_ = 0;
  std::int64_t last_delta_ = -1;
  Status refusal_;  // the batch's error for the invalid records so far
  std::vector<InvalidRecords::Record> listed_;
};

Status check_producer_header(const BatchHeader& header) {
  if (header.base_offset != Offset(0)) return forbidden("a producer's batch has the base offset 0");
  if (header.records == 0 || header.last_offset_delta != header.records - 1) {
    return malformed("its record count does not fit its offsets");
  }
  if (header.control()) return forbidden("clients cannot write control batches");
  if (header.producer_id >= 0 && header.base_sequence < 0) return forbidden("a batch with a producer needs a sequence");
  if (header.transactional() && !producer_of(header)) return forbidden("a transactional batch needs a producer");
  if (header.log_append_time()) return forbidden("a producer's batch has its own timestamps, not the log's");
  return {};
}

Status check_size(const BatchHeader& header) {
  if (header.records > limits::kMaxWriteRecords || header.size > limits::kMaxDecompressedBatchBytes) {
    return fail(ErrorCode::kTooLarge, fmt::format("a batch may have {} records and {} MiB", limits::kMaxWriteRecords,
                                                  limits::kMaxDecompressedBatchBytes / limits::kMiB));
  }
  return {};
}

/// Refuses what the library of a codec reads, but Java's consumers do not.
Status check_framing(Codec codec, std::string_view frame) {
  // An lz4 frame begins with a 4-byte magic number, then its flags. Snappy's framing has a version after its magic.
  constexpr char kIndependentBlocks = 0x20;
  constexpr char kDictionary = 0x01;
  constexpr std::string_view kSnappyName{"\x82SNAPPY\0", 8};
  if (codec == Codec::kLz4 && frame.size() > 4 &&
      (frame[4] & (kIndependentBlocks | kDictionary)) != kIndependentBlocks) {
    return forbidden(
        "the blocks of an lz4 frame must be independent, without a dictionary: Java consumers read no others");
  }
  const bool framed =
      codec == Codec::kSnappy && frame.starts_with(kSnappyName) && frame.size() >= kSnappyName.size() + 4;
  if (framed && static_cast<std::int32_t>(load_big<std::uint32_t>(frame.data() + kSnappyName.size())) < 1) {
    return forbidden("the framing of snappy must have a version of 1 or more: Java consumers read no other");
  }
  return {};
}

Result<RecordBytes> open_records(const BatchHeader& header, std::string_view records, std::uint64_t& budget) {
  if (header.codec() == Codec::kNone) return RecordBytes(records);
  WALRUS_TRY(check_framing(header.codec(), records));
  WALRUS_ASSIGN(auto decompressor, Decompressor::open(header.codec(), records, Decompressor::Frames::kOne));
  return RecordBytes(std::move(decompressor), budget);
}

}  // namespace

Result<CheckedBatch> CheckedBatch::check(std::string_view bytes, const BatchRules& rules) {
  std::uint64_t budget = std::numeric_limits<std::uint64_t>::max();
  return check(bytes, rules, budget);
}

Result<CheckedBatch> CheckedBatch::check(std::string_view bytes, const BatchRules& rules, std::uint64_t& budget,
                                         InvalidRecords* invalid) {
  WALRUS_TRY(spend(budget, bytes.size() + kSetupBytes));
  WALRUS_ASSIGN(BatchHeader header, check_batch(bytes));
  if (!rules.from_log) WALRUS_TRY(check_producer_header(header));
  WALRUS_TRY(check_size(header));
  WALRUS_ASSIGN(RecordBytes records, open_records(header, bytes.substr(kBatchHeaderBytes), budget));
  WALRUS_ASSIGN(const std::int64_t latest_ms, RecordWalk(header, rules, std::move(records), invalid).run());

  const bool time_is_correct =
      (header.max_timestamp_ms == latest_ms || header.log_append_time()) && !rules.append_time_ms;
  std::string checked(bytes);
  if (time_is_correct) return CheckedBatch(std::move(checked), header);
  header.max_timestamp_ms = latest_ms;
  if (rules.append_time_ms) {
    header.attributes |= kLogAppendTimeBit;
    header.first_timestamp_ms = header.max_timestamp_ms = *rules.append_time_ms;
  }
  store_batch_header(checked, header);
  return CheckedBatch(std::move(checked), header);
}

}  // namespace walrus::storage
