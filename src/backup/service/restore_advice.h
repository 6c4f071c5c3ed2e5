// The settings of a restored topic, and the warnings of its restore. Each warning has a command that gives the records
// which it is about. A `content` has one topic (topic_content.h). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "admin/topic_restore.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::backup {

/// Gives the topic the settings of the request. Fails as an alteration does.
Status change_settings(metadata::Snapshot& content, const metadata::View& view, const admin::TopicRestore& request);

struct RestoreAdvice {
  const metadata::View& view;
  const admin::TopicRestore& request;
  std::int64_t now_ms = 0;

  /// The command that makes a copy with all records of `content`, which is of the `checkpoint`, and keeps them.
  std::string copy_command(metadata::Snapshot content, std::string_view checkpoint) const;
  /// A line, after a line break, if the topic's own settings will delete restored records.
  std::string loss_warning(const metadata::Snapshot& content, std::string_view checkpoint, bool in_place) const;
};

/// The start of a `walrus-cli topic` command, for a shell.
std::string topic_command(std::string_view action, std::string_view topic);

}  // namespace walrus::backup
