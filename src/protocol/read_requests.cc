#include "protocol/read_requests.h"

#include <fmt/core.h>

#include "protocol/words.h"

namespace walrus::protocol {

Result<Position> parse_position(std::string_view word) {
  if (word == "earliest") return Position{.kind = Position::Kind::kEarliest, .value = 0};
  if (word == "latest") return Position{.kind = Position::Kind::kLatest, .value = 0};
  const bool time = word.starts_with('@');
  const auto number = parse_number(time ? word.substr(1) : word);
  if (!number || *number > limits::kMaxOffset) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("'{}' is no place: an offset, earliest, latest or @ and milliseconds since 1970", word));
  }
  return Position{.kind = time ? Position::Kind::kTime : Position::Kind::kOffset, .value = *number};
}

namespace {

/// True when the option was one of the bounds.
Result<bool> take_bound(const Option& option, ReadBounds& bounds) {
  if (option.name == "max") {
    WALRUS_ASSIGN(bounds.records, number_of(option, 1, limits::kMaxReadRecords));
  } else if (option.name == "bytes") {
    WALRUS_ASSIGN(bounds.bytes, number_of(option, 1, limits::kMaxReadBytes));
  } else if (option.name == "form") {
    if (option.value != "records" && option.value != "batches") {
      return fail(ErrorCode::kInvalidArgument, "form is records or batches");
    }
    bounds.form = option.value == "records" ? ReadBounds::Form::kRecords : ReadBounds::Form::kBatches;
  } else {
    return false;
  }
  return true;
}

/// Consumes the next word if it is kind=kafka (true) or kind=cursor (false).
std::optional<bool> take_kind(std::string_view& text) {
  std::string_view rest = text;
  const std::string_view word = take_word(rest);
  if (word != "kind=kafka" && word != "kind=cursor") return std::nullopt;
  text = rest;
  return word == "kind=kafka";
}

}  // namespace

Result<FetchArguments> parse_fetch_arguments(std::string_view text) {
  FetchArguments arguments;
  const std::string_view position = take_word(text);
  if (position.empty()) return fail(ErrorCode::kIncomplete, "FETCH requires a place to read from");
  WALRUS_ASSIGN(arguments.from, parse_position(position));
  while (true) {
    WALRUS_ASSIGN(const auto option, take_option(text));
    if (!option) {
      if (!arguments.bounds.compressed || arguments.bounds.form == ReadBounds::Form::kBatches) return arguments;
      return fail(ErrorCode::kInvalidArgument, "codecs=all needs form=batches");
    }
    WALRUS_ASSIGN(const bool bound, take_bound(*option, arguments.bounds));
    if (bound) continue;
    if (option->name == "codecs") {
      if (option->value != "none" && option->value != "all") {
        return fail(ErrorCode::kInvalidArgument, "codecs is none or all");
      }
      arguments.bounds.compressed = option->value == "all";
      continue;
    }
    if (option->name == "gaps") {
      WALRUS_ASSIGN(const std::uint64_t on, number_of(*option, 0, 1));
      arguments.bounds.gaps = on == 1;
      continue;
    }
    if (option->name != "wait") return unknown_word(option->name);
    WALRUS_ASSIGN(arguments.wait_ms, number_of(*option, 0, kMaxWaitMs));
  }
}

Result<GroupArguments> parse_read_arguments(std::string_view text) {
  GroupArguments arguments;
  while (true) {
    WALRUS_ASSIGN(const auto option, take_option(text));
    if (!option) return arguments;
    WALRUS_ASSIGN(const bool bound, take_bound(*option, arguments.bounds));
    if (bound) continue;
    if (option->name == "wait") {
      WALRUS_ASSIGN(arguments.wait_ms, number_of(*option, 0, kMaxWaitMs));
    } else if (option->name == "commit") {
      if (option->value != "auto" && option->value != "none") {
        return fail(ErrorCode::kInvalidArgument, "commit is auto or none");
      }
      arguments.advance = option->value == "auto";
    } else {
      return unknown_word(option->name);
    }
  }
}

Result<GroupArguments> parse_commit_arguments(std::string_view text) {
  const std::string_view word = take_word(text);
  if (word.empty()) return fail(ErrorCode::kIncomplete, "COMMIT requires an offset");
  const auto offset = parse_number(word);
  if (!offset || *offset > limits::kMaxOffset || !take_word(text).empty()) {
    return fail(ErrorCode::kInvalidArgument, "COMMIT takes one offset: that of the next record to be read");
  }
  return GroupArguments{.position = {.kind = Position::Kind::kOffset, .value = *offset}};
}

Result<GroupArguments> parse_seek_arguments(std::string_view text) {
  const std::string_view word = take_word(text);
  if (word.empty()) return fail(ErrorCode::kIncomplete, "SEEK requires a place");
  WALRUS_ASSIGN(const Position position, parse_position(word));
  const std::optional<bool> of_kafka = take_kind(text);
  if (const auto more = take_word(text); !more.empty()) return unknown_word(more);
  return GroupArguments{.position = position, .of_kafka = of_kafka};
}

Result<GroupArguments> parse_forget_arguments(std::string_view text) {
  const std::optional<bool> of_kafka = take_kind(text);
  const std::string_view unexpected = without_trailing_blanks(without_leading_blanks(text));
  if (unexpected.empty()) return GroupArguments{.of_kafka = of_kafka};
  return fail(ErrorCode::kInvalidArgument, fmt::format("unexpected text after the group: '{}'", unexpected));
}

}  // namespace walrus::protocol
