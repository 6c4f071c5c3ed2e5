#include "cli/consumed_reply.h"

#include <cerrno>
#include <functional>
#include <system_error>
#include <vector>

#include "base/standard_streams.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/record_output.h"
#include "cli/rewind.h"
#include "cli/stop_signal.h"
#include "client/answer.h"
#include "protocol/name_word.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

/// `find_records` runs only if the line was not taken.
ExitStatus print_or_rewind(client::Connection& connection, const std::string& topic, const std::string& group,
                           std::string_view line, const std::function<std::vector<OffsetRange>()>& find_records) {
  const StopSignal stop;
  RecordOutput output(stop);
  output.add(line, 0);
  if (output.await_reader()) return stop.requested() ? ExitStatus::kInterrupted : ExitStatus::kOk;
  const bool reader_gone = output.error() == EPIPE || output.error() == ETIMEDOUT;
  if (!reader_gone) print_error("cannot write to stdout: " + std::generic_category().message(output.error()));
  const std::vector<OffsetRange> records = find_records();
  if (records.empty()) {
    return report(ExitStatus::kRefused,
                  "a record was taken from the topic but not read from stdout, and will not come "
                  "again: it is no longer just before the shared cursor");
  }
  const Unprinted unprinted = rewind(connection, topic, group, records);
  if (!unprinted.lost.empty()) print_stderr("{}", unprinted_text(unprinted, topic));
  if (!reader_gone || !unprinted.lost.empty()) return ExitStatus::kRefused;
  return output.error() == EPIPE ? ExitStatus::kReaderGone : ExitStatus::kInterrupted;
}

}  // namespace

ExitStatus print_got(client::Connection& connection, const std::string& topic, std::string_view value,
                     std::string_view line) {
  return print_or_rewind(connection, topic, kSharedGroup, line,
                         [&] { return find_last_got(connection, topic, value); });
}

ExitStatus print_shell_reply(client::Connection& connection, std::string_view request, const client::Reply& reply,
                             std::string_view line) {
  const std::string_view verb = protocol::take_word(request);
  const std::string topic(protocol::take_word(request));
  const bool is_ok = reply.kind == client::Reply::Kind::kPayload || reply.kind == client::Reply::Kind::kOk;
  // The reply is copied, since the next request on the connection overwrites it.
  if (verb == "GET" && is_ok) return print_got(connection, topic, std::string(reply.payload), line);
  const std::string group(protocol::name_in(protocol::take_word(request)));
  std::vector<OffsetRange> records;
  if (verb == "READ" && is_ok && !request.contains("commit=none")) {
    for (const client::Record& record : client::records_of(reply).value_or(client::Records())) {
      if (records.empty() || records.back().end != record.offset) records.push_back({.first = record.offset});
      records.back().end = record.offset + 1;
    }
  }
  if (records.empty()) return print_reply(std::string(line));
  return print_or_rewind(connection, topic, group, line, [&records] { return records; });
}

}  // namespace walrus::cli
