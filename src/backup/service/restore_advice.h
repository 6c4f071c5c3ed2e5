// The settings of a restored topic, and the warnings of its restore. Each warning has a command that gives the records
// which it is about. A `content` has one topic (topic_content.h). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "admin/topic_restore.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::backup {

/// Gives the topic the settings of the request. Fails as an alteration does.
Status change_settings(metadata::Snapshot& content, const metadata::View& view, const admin::TopicRestore& request);

/// The copy whose command the reply has, apart from its warnings about the topic's settings.
enum class OtherCopy : std::uint8_t {
  kNone,
  kWithMore,  ///< it has the restored records, and more
  kWithRest,  ///< it has the records that follow the restored ones
};

struct RestoreAdvice {
  const metadata::View& view;
  const admin::TopicRestore& request;
  std::int64_t now_ms = 0;

  /// The command that makes a copy with all records of `content`, which is of the `checkpoint`, and keeps them.
  /// The second command of one reply gives its copy another name, so that both can be run.
  std::string copy_command(metadata::Snapshot content, std::string_view checkpoint, bool is_second = false) const;
  /// As copy_command(), for a copy that also has the records of all later checkpoints.
  std::string joining_command(metadata::Snapshot content, std::string_view checkpoint) const;
  /// A line, after a line break, if the topic's own settings will delete restored records.
  std::string loss_warning(const metadata::Snapshot& content, std::string_view checkpoint, bool in_place,
                           OtherCopy other) const;
  /// A line, after a line break, if the topic that is created had lost records before its checkpoint.
  std::string earlier_loss(const metadata::Snapshot& content, OtherCopy other) const;
  /// A line, after a line break, if the topic that is restored in place had lost records before its checkpoint.
  static std::string still_missing(const metadata::Snapshot& content);
};

/// A line, after a line break, if the topic that is created aborts transactions.
std::string aborted_transactions(const metadata::Snapshot& content);
/// Why `later` does not continue `earlier`, for people.
std::string gap_between(const metadata::Snapshot& earlier, const metadata::Snapshot& later);
/// The text as one word for bash, on one line.
std::string shell_word(std::string_view text);
/// The first few items, with commas, and the number of the others.
std::string short_list(const std::vector<std::string>& items);

/// The start of a `walrus-cli topic` command, for a shell.
std::string topic_command(std::string_view action, std::string_view topic);

}  // namespace walrus::backup
