#include "cli/one_off.h"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <unistd.h>

#include "base/limits.h"
#include "cli/console.h"
#include "cli/consumed_reply.h"
#include "cli/progress.h"
#include "client/answer.h"
#include "protocol/words.h"
#include "walrus/client/partitions.h"

namespace walrus::cli {

client::Result<std::string> ask(client::Connection& connection, const std::string& request,
                                std::chrono::milliseconds wait) {
  const auto reply = connection.call(request, wait);
  if (!reply) return std::unexpected(reply.error());
  if (reply->kind == client::Reply::Kind::kError) return std::unexpected(client::server_error(*reply));
  return std::string(reply->payload);
}

client::Result<std::string> description_of(client::Connection& connection, const std::string& topic) {
  auto description = ask(connection, "DESCRIBE " + topic);
  if (description) return description;
  const client::Error& error = description.error();
  if (error.kind != client::ErrorKind::kServer || client::is_transient(error.text)) return std::unexpected(error);
  return "{}";
}

client::Result<std::uint32_t> count_partitions(client::Connection& connection, const std::string& topic) {
  const auto description = description_of(connection, topic);
  if (!description) return std::unexpected(description.error());
  return client::partitions_in(*description);
}

client::Result<std::uint64_t> offset_of_position(client::Connection& connection, const std::string& partition,
                                                 const std::string& position) {
  if (const auto offset = protocol::parse_number(position)) return *offset;
  const auto found = client::records_of(connection.call(fmt::format("FETCH {} {} max=1 bytes=1", partition, position)));
  if (!found) return std::unexpected(found.error());
  return found->empty() ? found->next_offset() : (*found)[0].offset;
}

ExitStatus print_text(std::string_view text) {
  if (write_stdout(text)) return ExitStatus::kOk;
  return report(ExitStatus::kRefused, "cannot write to stdout: " + std::generic_category().message(errno));
}

ExitStatus print_reply(std::string reply) { return print_text(reply += '\n'); }

namespace {

client::Result<std::string> read_stdin(bool binary, std::size_t limit) {
  std::string bytes;
  char buffer[65536];
  while (bytes.size() <= 2 * limit) {  // UTF-16 may halve when converted to UTF-8
    const ssize_t got = ::read(STDIN_FILENO, buffer, sizeof buffer);
    if (got < 0 && should_retry_stdin()) continue;
    if (got < 0) return client::invalid_request("cannot read stdin: " + std::generic_category().message(errno));
    if (got == 0) break;
    bytes.append(buffer, static_cast<std::size_t>(got));
  }
  TextDecoder text(binary);
  std::string record;
  if (!text.feed(bytes, record) || (bytes.size() <= 2 * limit && !text.finish(record))) {
    return std::unexpected(unreadable(text));
  }
  if (!text.note().empty()) print_error(text.note());
  return record;
}

}  // namespace

client::Result<std::string> record_to_write(const std::optional<std::string>& typed, bool binary, std::size_t limit) {
  auto record = typed ? *typed : read_stdin(binary, limit);
  if (record && record->size() > limit) return std::unexpected(too_long("the record", limit));
  return record;
}

std::size_t longest_record(std::string_view topic, std::size_t max_frame_bytes) {
  const std::size_t around = std::string_view("PUT  ").size() + topic.size();
  const std::size_t frame = max_frame_bytes > around ? max_frame_bytes - around : 0;
  constexpr std::size_t kFraming = 16;  // length fields of a value and its key
  return std::min(frame, limits::kMaxRecordBytes - kFraming);
}

client::Options with_extra_header_bytes(client::Options options) {
  options.max_frame_bytes += kExtraHeaderBytes;
  return options;
}

client::Error unreadable(const TextDecoder& text) {
  return {.kind = client::ErrorKind::kInvalidRequest,
          .text = fmt::format("stdin is {}; --binary stores the bytes as they are", text.error())};
}

client::Error too_long(std::string_view what, std::size_t limit) {
  return {.kind = client::ErrorKind::kInvalidRequest,
          .text = fmt::format("{} is longer than the {} bytes that fit a request; --max-frame-bytes allows more", what,
                              with_commas(limit))};
}

ExitStatus run_register(client::Connection& connection, const std::string& topic) {
  const auto done = connection.register_topic(topic);
  return done ? print_reply("OK") : report(done.error(), RequestKind::kOther, topic);
}

ExitStatus run_put(const client::Options& options, const std::string& topic, const std::optional<std::string>& payload,
                   bool binary) {
  const auto record = record_to_write(payload, binary, longest_record(topic, options.max_frame_bytes));
  if (!record) return report(record.error(), RequestKind::kWrite, topic);
  const auto done = client::Connection(options).put(topic, *record);
  return done ? print_reply("OK") : report(done.error(), RequestKind::kWrite, topic);
}

ExitStatus run_get(client::Connection& connection, const std::string& topic) {
  if (!stdout_has_reader()) return ExitStatus::kReaderGone;
  auto record = connection.get(topic);
  if (!record) return report(record.error(), RequestKind::kRead, topic);
  return *record ? print_got(connection, topic, **record, **record) : print_reply("EMPTY");
}

ExitStatus run_state(client::Connection& connection, const std::string& topic) {
  auto state = connection.state(topic);
  return state ? print_reply(std::move(*state)) : report(state.error(), RequestKind::kOther, topic);
}

ExitStatus run_metrics(client::Connection& connection) {
  auto metrics = connection.metrics();
  return metrics ? print_reply(std::move(*metrics)) : report(metrics.error(), RequestKind::kOther, {});
}

}  // namespace walrus::cli
