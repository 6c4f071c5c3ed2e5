// Arguments of the verbs that read: a position in the partition, and how much to return
// (docs/reference/text-protocol.md). Pure; any thread.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/ids.h"
#include "base/limits.h"
#include "base/result.h"

namespace walrus::protocol {

/// Max value of the option `wait`.
inline constexpr std::uint64_t kMaxWaitMs = std::chrono::milliseconds(limits::kMaxReadWait).count();

/// `<offset>`, `earliest`, `latest` or `@<timestamp in milliseconds>`.
struct Position {
  enum class Kind : std::uint8_t { kOffset, kEarliest, kLatest, kTime };
  Kind kind = Kind::kOffset;
  std::uint64_t value = 0;  ///< the offset, or the timestamp

  friend bool operator==(const Position&, const Position&) = default;
};

/// kInvalidArgument when `word` is not a position.
Result<Position> parse_position(std::string_view word);

/// How much one reply may hold. The first limit reached applies, but one record is always allowed.
struct ReadBounds {
  enum class Form : std::uint8_t { kRecords, kBatches };
  std::uint32_t records = limits::kMaxReadRecords;
  std::uint32_t bytes = limits::kReadBytes;
  Form form = Form::kRecords;
  bool nulls = false;         ///< the client has asked to be told which values are null (HELLO)
  bool null_headers = false;  ///< and which values of headers
  bool compressed = false;    ///< FETCH form=batches codecs=all: batches that are compressed stay so
  bool gaps = false;          ///< FETCH gaps=1: the reply goes on after offsets without a record

  friend auto operator<=>(const ReadBounds&, const ReadBounds&) = default;
};

/// FETCH
struct FetchArguments {
  Position from = {};
  ReadBounds bounds = {};
  std::uint32_t wait_ms = 0;  ///< at the end of the partition: how long to wait for more

  friend bool operator==(const FetchArguments&, const FetchArguments&) = default;
};

/// "<position> [max=] [bytes=] [wait=] [form=]"; kInvalidArgument with what is wrong.
Result<FetchArguments> parse_fetch_arguments(std::string_view text);

/// READ, COMMIT, SEEK and FORGET.
struct GroupArguments {
  Position position = {};  ///< COMMIT (an offset) and SEEK
  ReadBounds bounds = {};  ///< READ only, like the members below
  std::uint32_t wait_ms = 0;
  bool advance = true;                ///< commit=auto: the group's position advances past what is read
  std::optional<bool> of_kafka = {};  ///< SEEK and FORGET: kind=kafka, or kind=cursor

  friend bool operator==(const GroupArguments&, const GroupArguments&) = default;
};

/// "[max=] [bytes=] [wait=] [form=] [commit=auto|none]" after the group of READ.
Result<GroupArguments> parse_read_arguments(std::string_view text);
/// "<offset>" after the group of COMMIT, "<position> [kind=]" after that of SEEK, and "[kind=]" after that of FORGET.
Result<GroupArguments> parse_commit_arguments(std::string_view text);
Result<GroupArguments> parse_seek_arguments(std::string_view text);
Result<GroupArguments> parse_forget_arguments(std::string_view text);

}  // namespace walrus::protocol
