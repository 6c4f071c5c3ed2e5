// The requests about topics as a whole: REGISTER, ALTER, TRIM, DELETE, RECOVER, RESTORE, CHECKPOINT, TOPICS.
#include <fmt/core.h>

#include "base/limits.h"
#include "protocol/request_parsers.h"
#include "protocol/words.h"

namespace walrus::protocol {

Result<Request> parse_register(Verb verb, std::string_view rest) {
  const std::string_view topic = rest.substr(0, rest.find(' '));
  WALRUS_ASSIGN(Request request, parse_topic(verb, topic));
  rest.remove_prefix(topic.size());
  WALRUS_ASSIGN(request.arguments, parse_topic_options(rest));
  if (!parse_topic_configs(rest).empty()) request.payload = rest;
  return request;
}

Result<Request> parse_alter(Verb verb, std::string_view rest) {
  WALRUS_ASSIGN(Request request, parse_register(verb, rest));
  if (request.get<TopicOptions>() == TopicOptions{} && request.payload.empty()) {
    return fail(ErrorCode::kIncomplete, "ALTER requires name=value, what is to change");
  }
  return request;
}

Result<Request> parse_trim(Verb verb, std::string_view rest) {
  WALRUS_ASSIGN(Request request, parse_topic(verb, take_until(rest, ' ')));
  rest = without_trailing_blanks(without_leading_blanks(rest));
  if (rest.empty()) return fail(ErrorCode::kIncomplete, "TRIM requires an offset, that of the first record to keep");
  WALRUS_ASSIGN(const Offset before, parse_offset(rest));
  request.arguments = TrimOptions{.before = before};
  return request;
}

Result<Request> parse_delete(Verb verb, std::string_view rest) {
  constexpr std::string_view kOption = " no-backup";
  const std::string_view words = without_trailing_blanks(rest);
  const bool skips_backup = words.ends_with(kOption);
  WALRUS_ASSIGN(Request request,
                parse_topic(verb, skips_backup ? words.substr(0, words.size() - kOption.size()) : rest));
  if (skips_backup) request.arguments = DeleteOptions{.skips_backup = true};
  return request;
}

Result<Request> parse_recover(Verb verb, std::string_view rest) {
  WALRUS_ASSIGN(Request request, parse_topic(verb, take_until(rest, ' ')));
  if (without_trailing_blanks(without_leading_blanks(rest)) != "lose-data") {
    return fail(ErrorCode::kIncomplete, "RECOVER may lose data: confirm that with the word lose-data after the topic");
  }
  return request;
}

Result<Request> parse_restore(Verb verb, std::string_view rest) {
  WALRUS_ASSIGN(Request request, parse_topic(verb, take_word(rest)));
  const std::string_view options = rest;
  while (true) {
    WALRUS_ASSIGN(const auto option, take_option(rest));
    if (!option) break;
    if (option->name != "at" && option->name != "as") request.payload = options;
    if (option->name == "as") {
      if (!valid_topic_name(option->value) || option->value.contains('#')) return fail(ErrorCode::kInvalidTopicName);
      request.name = option->value;
    } else if (option->name == "at" || option->name == "checkpoint") {
      WALRUS_ASSIGN(const std::uint64_t ms, number_of(*option, 1, INT64_MAX));
      request.arguments = RestoreTime{static_cast<std::int64_t>(ms)};
    } else if (option->name == "with_later_records") {
      WALRUS_TRY(number_of(*option, 1, 1));
    } else if (!option->name.contains('.')) {
      return unknown_word(option->name);
    }
  }
  return request;
}

Result<Request> parse_checkpoint(Verb verb, std::string_view rest) {
  CheckpointWait wait;
  while (true) {
    WALRUS_ASSIGN(const auto option, take_option(rest));
    if (!option) return Request{.verb = verb, .arguments = wait};
    if (option->name == "only_writer") {
      WALRUS_ASSIGN(const std::uint64_t flag, number_of(*option, 0, 1));
      wait.is_only_writer = flag == 1;
      continue;
    }
    if (option->name != "wait") return unknown_word(option->name);
    WALRUS_ASSIGN(wait.ms, number_of(*option, 1, CheckpointWait::kMaxMs));
  }
}

Result<Request> parse_topics(Verb verb, std::string_view rest) {
  Request request{.verb = verb};
  TopicPage page;
  while (true) {
    WALRUS_ASSIGN(const auto option, take_option(rest));
    if (!option) break;
    if (option->name == "after") {
      if (!valid_topic_name(option->value)) return fail(ErrorCode::kInvalidTopicName);
      request.name = option->value;
    } else if (option->name == "max") {
      WALRUS_ASSIGN(page.max, number_of(*option, 1, limits::kMaxTopicsListed));
    } else {
      return unknown_word(option->name);
    }
  }
  request.arguments = page;
  return request;
}

}  // namespace walrus::protocol
