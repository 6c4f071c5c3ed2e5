#include "admin/mirrored_options.h"

#include <string>

#include "protocol/topic_options.h"
#include "protocol/words.h"

namespace walrus::admin {

TopicConfig options_config(const metadata::TopicInfo& topic) {
  protocol::TopicOptions options;
  if (topic.segment_entries != 0) options.segment_entries = topic.segment_entries;
  options.fsync = protocol::FsyncChoice{topic.options.fsync};
  options.retention_records = topic.options.retention_records;
  options.max_bytes_per_second = topic.options.max_bytes_per_second;
  return {.name = std::string(kOptionsConfig),
          .value = std::string(protocol::without_leading_blanks(protocol::to_string(options))),
          .type = ConfigType::kString};
}

Result<std::optional<TopicChange>> change_to_options(const metadata::TopicInfo& copy, std::string_view value,
                                                     bool keeps_deleted) {
  WALRUS_ASSIGN(const protocol::TopicOptions source, protocol::parse_topic_options(value));
  protocol::TopicOptions changed;
  if (source.segment_entries.value_or(0) != copy.segment_entries) {
    changed.segment_entries = source.segment_entries.value_or(0);
  }
  // A topic without a policy was created on nodes that always sync.
  const std::optional<SyncPolicy> fsync = source.fsync.value_or(protocol::FsyncChoice()).policy;
  if (fsync && fsync != copy.options.fsync) changed.fsync = protocol::FsyncChoice{fsync};
  if (!fsync && copy.options.fsync && !copy.options.fsync->always()) {
    changed.fsync = protocol::FsyncChoice{SyncPolicy()};
  }
  std::uint64_t records = source.retention_records.value_or(0);
  if (keeps_deleted) records = longer_retention(records, copy.options.retention_records);
  if (records != copy.options.retention_records) changed.retention_records = records;
  const std::uint64_t rate = source.max_bytes_per_second.value_or(0);
  if (rate != copy.options.max_bytes_per_second) changed.max_bytes_per_second = rate;
  if (changed == protocol::TopicOptions()) return std::nullopt;
  return TopicChange{.aliased = configs_of_aliases(changed)};
}

std::string_view changed_mirrored_option(const metadata::TopicInfo& before, const metadata::TopicInfo& after,
                                         bool keeps_deleted) {
  if (before.segment_entries != after.segment_entries) return "segment_entries";
  if (before.options.fsync != after.options.fsync) return "fsync";
  if (before.options.max_bytes_per_second != after.options.max_bytes_per_second) return "max_bytes_per_second";
  const bool changes_retention = before.options.retention_records != after.options.retention_records;
  return changes_retention && !keeps_deleted ? "retention_records" : "";
}

}  // namespace walrus::admin
