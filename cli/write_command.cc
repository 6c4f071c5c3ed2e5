#include "cli/write_command.h"

#include "cli/console.h"
#include "cli/one_off.h"

namespace walrus::cli {

ExitStatus run_write(const client::Options& options, const WriteOptions& write, const std::string& topic,
                     const std::optional<std::string>& payload) {
  std::string request = write.verb + " " + topic;
  if (write.verb != "APPEND") request += " " + std::to_string(write.number);
  if (write.verb != "FENCE") {
    const auto record = record_to_write(payload, write.binary, longest_record(topic, options.max_frame_bytes));
    if (!record) return report(record.error(), RequestKind::kWrite, topic);
    request.append(" ").append(*record);
  }
  client::Connection connection(request.size() > options.max_frame_bytes ? with_extra_header_bytes(options) : options);
  const auto reply = ask(connection, request);
  if (!reply) return report(reply.error(), RequestKind::kWrite, topic);
  return print_reply(*reply);
}

}  // namespace walrus::cli
