#include "mirror/message_set.h"

#include <boost/crc.hpp>

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/limits.h"
#include "storage/compress.h"
#include "storage/decompress.h"
#include "storage/record_batch.h"

namespace walrus::mirror {
namespace {

/// Uncompressed messages are joined up to this size.
constexpr std::size_t kJoinedMessageBytes = 64 * limits::kKiB;
constexpr std::uint64_t kMaxOldOffset = INT64_MAX / 2;

struct OldMessage {
  std::uint64_t offset = 0;
  std::uint8_t magic = 0;
  std::uint8_t attributes = 0;
  std::int64_t timestamp_ms = -1;
  std::optional<std::string_view> key = {};
  std::optional<std::string_view> value = {};

  storage::Codec codec() const { return static_cast<storage::Codec>(attributes & storage::kCodecBits); }
  bool has_append_time() const { return magic == 1 && (attributes & storage::kLogAppendTimeBit) != 0; }
};

std::unexpected<Error> damaged_message(std::string_view why) {
  return fail(ErrorCode::kCorrupt, std::string("message of an old format: ").append(why));
}

template <class Number>
bool take_number(std::string_view& bytes, Number& number) {
  if (bytes.size() < sizeof(Number)) return false;
  number = load_big<Number>(bytes.data());
  bytes.remove_prefix(sizeof(Number));
  return true;
}

bool take_nullable(std::string_view& bytes, std::optional<std::string_view>& field) {
  std::uint32_t length = 0;
  if (!take_number(bytes, length)) return false;
  if (length == UINT32_MAX) return true;
  if (length > bytes.size()) return false;
  field = bytes.substr(0, length);
  bytes.remove_prefix(length);
  return true;
}

Result<OldMessage> take_message(std::string_view& rest) {
  OldMessage message;
  std::optional<std::string_view> body;
  std::uint32_t crc = 0;
  if (!take_number(rest, message.offset) || !take_nullable(rest, body) || !body || !take_number(*body, crc) ||
      body->size() < 2) {
    return damaged_message("cut off");
  }
  message.magic = static_cast<std::uint8_t>((*body)[0]);
  message.attributes = static_cast<std::uint8_t>((*body)[1]);
  if (message.magic > 1 || message.offset > kMaxOldOffset) return damaged_message("impossible magic or offset");
  boost::crc_32_type computed;
  computed.process_bytes(body->data(), body->size());
  if (computed.checksum() != crc) return damaged_message("CRC mismatch");
  body->remove_prefix(2);
  std::uint64_t time = UINT64_MAX;
  if ((message.magic == 1 && !take_number(*body, time)) || !take_nullable(*body, message.key) ||
      !take_nullable(*body, message.value) || !body->empty()) {
    return damaged_message("its parts do not fill it");
  }
  message.timestamp_ms = static_cast<std::int64_t>(time);
  return message;
}

/// Whether a batch that begins with `first` and ends with `last` so far can take `next`.
bool can_follow(const OldMessage& first, const OldMessage& last, const OldMessage& next) {
  return next.codec() == storage::Codec::kNone && next.offset > last.offset && next.offset - first.offset < INT32_MAX;
}

/// `envelope` has the codec and the kind of time. REQUIRES: each message can follow the one before.
Result<std::string> batch_of(const std::vector<OldMessage>& messages, std::uint64_t shift, const OldMessage& envelope) {
  storage::BatchBuilder builder;
  for (const OldMessage& message : messages) {
    const auto gap = static_cast<std::uint32_t>(message.offset - messages.front().offset) - builder.offsets();
    if (gap > 0) builder.leave_out(gap);
    builder.add(message.key, message.value, {},
                envelope.has_append_time() ? envelope.timestamp_ms : message.timestamp_ms);
  }
  std::string batch = builder.finish(Offset(messages.front().offset + shift));
  WALRUS_ASSIGN(storage::BatchHeader header, storage::parse_batch_header(batch));
  header.leader_epoch = UINT32_MAX;
  header.attributes = std::to_underlying(envelope.codec());
  if (envelope.has_append_time()) header.attributes |= storage::kLogAppendTimeBit;
  if (envelope.codec() != storage::Codec::kNone) {
    std::string compressed = batch.substr(0, storage::kBatchHeaderBytes);
    WALRUS_TRY(
        storage::compress(envelope.codec(), std::string_view(batch).substr(storage::kBatchHeaderBytes), compressed));
    batch = std::move(compressed);
  }
  storage::store_batch_header(batch, header);
  return batch;
}

Result<std::string> inner_messages_of(const OldMessage& wrapper) {
  // In format 0, Kafka computed the checksum of an lz4 frame's header over too many bytes. This is the header of those
  // frames, with the correct checksum.
  constexpr std::string_view kLz4Header = "\x04\x22\x4d\x18\x60\x40\x82";
  std::string compressed(wrapper.value.value_or(""));
  if (wrapper.magic == 0 && compressed.size() >= kLz4Header.size() && compressed.starts_with(kLz4Header.substr(0, 6))) {
    compressed[6] = kLz4Header[6];
  }
  WALRUS_ASSIGN(const auto decompressor,
                storage::Decompressor::open(wrapper.codec(), compressed, storage::Decompressor::Frames::kAny));
  std::string inner;
  for (std::size_t more = kJoinedMessageBytes; more == kJoinedMessageBytes;) {
    const std::size_t filled = inner.size();
    inner.resize(filled + kJoinedMessageBytes);
    WALRUS_ASSIGN(more, decompressor->read({inner.data() + filled, kJoinedMessageBytes}));
    inner.resize(filled + more);
  }
  return inner;
}

/// In format 1 the inner offsets are relative, and the wrapper has the absolute offset of the last message.
Result<std::string> unwrap(const OldMessage& wrapper) {
  WALRUS_ASSIGN(const std::string inner, inner_messages_of(wrapper));
  std::vector<OldMessage> messages;
  for (std::string_view rest = inner; !rest.empty();) {
    WALRUS_ASSIGN(const OldMessage next, take_message(rest));
    const bool fits =
        messages.empty() ? next.codec() == storage::Codec::kNone : can_follow(messages.front(), messages.back(), next);
    if (!fits) return damaged_message("its inner messages are out of order, or compressed again");
    messages.push_back(next);
  }
  if (messages.empty() || messages.back().offset > wrapper.offset) return damaged_message("impossible inner messages");
  return batch_of(messages, wrapper.magic == 0 ? 0 : wrapper.offset - messages.back().offset, wrapper);
}

}  // namespace

Result<std::string> take_old_messages(std::string_view& rest) {
  const std::size_t size_before = rest.size();
  WALRUS_ASSIGN(const OldMessage first, take_message(rest));
  if (first.codec() != storage::Codec::kNone) return unwrap(first);
  std::vector<OldMessage> messages{first};
  for (std::string_view after = rest; size_before - rest.size() < kJoinedMessageBytes; rest = after) {
    const Result<OldMessage> next = take_message(after);
    if (!next || !can_follow(first, messages.back(), *next) || next->has_append_time() != first.has_append_time()) {
      break;
    }
    if (first.has_append_time() && next->timestamp_ms != first.timestamp_ms) break;
    messages.push_back(*next);
  }
  return batch_of(messages, 0, first);
}

}  // namespace walrus::mirror
