// Says what a request would delete before it is sent, and asks at a terminal. Main thread.
#pragma once

#include <optional>
#include <string>

#include "cli/api.h"
#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the library's name
class App;
}

namespace walrus::cli {

struct PreviewOptions {
  bool dry_run = false;
  bool yes = false;
  bool json = false;  ///< for the result of a dry run
};
void add_preview_flags(CLI::App& command, PreviewOptions& options);

/// The JSON of PREVIEW as text; empty if nothing is deleted.
std::string preview_text(const std::string& json);
/// The result of a dry run.
ExitStatus print_preview(const std::string& json, bool as_json);
/// The reply to PREVIEW.
client::Result<OrderedJson> preview_json(client::Connection& connection, const std::string& request);
/// What `request` would delete; empty if nothing. An error if it will be refused.
client::Result<std::string> preview_request(client::Connection& connection, const std::string& request);
/// Prints that on stderr. False if it deletes nothing, or will be refused.
bool announce_deletions(client::Connection& connection, const std::string& request);

/// A TRIM with the offset at which it would end now, so that it spares a segment that is sealed after its preview.
/// Other requests stay as they are.
std::string with_fixed_end(client::Connection& connection, const std::string& request);

/// Consent is for the topic whose records were counted, and not for a new one of its name. Make this before the
/// preview.
class CountedTopic {
 public:
  CountedTopic(client::Connection& connection, std::string name, const PreviewOptions& options);

  /// True, with a message, if the topic was deleted and created again since.
  bool is_replaced() const;

 private:
  std::string read_id() const;

  client::Connection& connection_;
  const std::string name_;
  const std::string id_;  // empty if it is unknown, or if nobody is asked
};

/// Nothing if `request` is to be sent; otherwise the status with which the command ends. Only a terminal is asked, so
/// scripts go on.
std::optional<ExitStatus> confirm_deletions(client::Connection& connection, const std::string& request,
                                            const PreviewOptions& options);

}  // namespace walrus::cli
