#include "admin/known_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "base/edit_distance.h"
#include "base/limits.h"
#include "base/sync_policy.h"
#include "base/text_encoding.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "protocol/words.h"

namespace walrus::admin {
namespace {

constexpr std::int64_t kMaxLong = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kMinLong = std::numeric_limits<std::int64_t>::min();
constexpr std::int64_t kMaxInt = std::numeric_limits<std::int32_t>::max();

std::vector<KnownConfig> configs_with_effect() {
  using enum ConfigType;
  using std::to_string;
  constexpr std::string_view kSyncs = "With any value, every record is synced before it is acknowledged.";
  const std::string endless = to_string(kMaxLong);
  // clang-format off
  return {
      {"cleanup.policy", kList, "delete",
       {"Whether old records are deleted, compacted, or both.", "log.cleanup.policy"}, 0, 0, "compact,delete"},
      {"compression.gzip.level", kInt, "-1", {"The level for compression.type=gzip.", "compression.gzip.level"}, -1, 9},
      {"compression.lz4.level", kInt, "9", {"The level for compression.type=lz4.", "compression.lz4.level"}, 1, 17},
      {"compression.type", kString, "producer",
       {"The codec in which new batches are stored; producer: as they arrive.", "compression.type"}, 0, 0,
       "uncompressed,zstd,lz4,snappy,gzip,producer"},
      {"compression.zstd.level", kInt, "3",
       {"The level for compression.type=zstd.", "compression.zstd.level"}, -131'072, 22},
      {"delete.retention.ms", kLong, to_string(limits::kDeleteRetentionMs),
       {"How long compaction keeps a tombstone.", "log.cleaner.delete.retention.ms"}, 0},
      {"errors.deadletterqueue.group.enable", kBoolean, "false", {"If set to false, the topic takes no dead letters."}},
      {"flush.messages", kLong, endless, {kSyncs, "log.flush.interval.messages"}, 1},
      {"flush.ms", kLong, endless, {kSyncs, "log.flush.interval.ms"}, 0},
      {"local.retention.bytes", kLong, "-2",
       {"With a bucket: the bytes of sealed segments that a partition keeps on the nodes.",
       "log.local.retention.bytes"}, -2},
      {"local.retention.ms", kLong, "-2",
       {"With a bucket: how long a sealed segment stays on the nodes.", "log.local.retention.ms"}, -2},
      {"max.compaction.lag.ms", kLong, endless,
       {"The time after which a record is compacted, whatever the dirty ratio.", "log.cleaner.max.compaction.lag.ms"},
       1},
      {"max.decompressed.message.bytes", kInt, to_string(limits::kMaxRecordBytes),
       {"The largest record in a compressed batch.", "max.decompressed.message.bytes"}, 1, kMaxInt - 8},
      {"max.message.bytes", kInt, to_string(limits::kMessageBytes),
       {"The largest batch that a Kafka client may send, after compression.", "message.max.bytes"}, 0, kMaxInt},
      {"message.timestamp.after.max.ms", kLong, to_string(limits::kTimestampAheadMs),
       {"How far a record's timestamp may be after the node's time.", "log.message.timestamp.after.max.ms"}, 0},
      {"message.timestamp.before.max.ms", kLong, endless,
       {"How far a record's timestamp may be before the node's time.", "log.message.timestamp.before.max.ms"}, 0},
      {"message.timestamp.difference.max.ms", kLong, endless,
       {"How far a record's timestamp may be from the node's time, either way."}, 0, kMaxLong, "", true},
      {"message.timestamp.type", kString, "CreateTime", {"Whether records have their producer's time or the node's.",
       "log.message.timestamp.type"}, 0, 0, "CreateTime,LogAppendTime"},
      {"min.cleanable.dirty.ratio", kDouble, fmt::to_string(limits::kMinDirtyRatio),
       {"The uncompacted share of a partition at which compaction begins.", "log.cleaner.min.cleanable.ratio"}, 0, 1},
      {"min.compaction.lag.ms", kLong, "0",
       {"How long a record is safe from compaction.", "log.cleaner.min.compaction.lag.ms"}, 0},
      {"min.insync.replicas", kInt, "1",
       {"With fewer replicas than this, writes are refused. At most a majority.", "min.insync.replicas"}, 1, kMaxInt},
      {"remote.log.copy.disable", kBoolean, "false",
       {"With true, no more segments are evicted to the bucket. The topic is still backed up."}},
      {"remote.storage.enable", kBoolean, "false",
       {"Whether segments may be evicted to the bucket. With false, evicted ones come back to the nodes."}},
      {"retention.bytes", kLong, "-1",
       {"The size of a partition above which its oldest segments are deleted; -1: no limit.", "log.retention.bytes"},
       kMinLong},
      {"retention.ms", kLong, "-1",
       {"The age at which a sealed segment is deleted; -1: never.", "log.retention.ms"}, -1},
      {"segment.bytes", kInt, to_string(limits::kSegmentBytes),
       {"The size at which a segment is sealed.", "log.segment.bytes"}, limits::kMinSegmentBytes, kMaxInt},
      {"segment.jitter.ms", kLong, "0",
       {"Up to this much is subtracted from segment.ms, for each segment at random.", "log.roll.jitter.ms"}, 0},
      {"segment.ms", kLong, to_string(limits::kSegmentAge.count()),
       {"The age of its first record at which a segment is sealed.", "log.roll.ms"}, 1},
      {metadata::kFsyncConfig, kString, std::string(metadata::kNodeFsync),
       {"When records are synced: always, interval:MS, never, or default: as each node's --fsync says."}},
      {metadata::kWriteRateConfig, kLong, "-1",
       {"The bytes a second that each node accepts for the topic; faster writers wait. -1: no limit."}, -1},
      {metadata::kRetentionRecordsConfig, kLong, "-1",
       {"The records of a partition above which its oldest segments are deleted; -1: no limit."}, -1},
      {metadata::kSegmentRecordsConfig, kLong, "-1",
       {"The records at which a later segment is sealed; -1: as the leader's --max-segment-entries says."}, -1,
       limits::kMaxSegmentEntriesSetting},
  };
  // clang-format on
}

std::vector<KnownConfig> configs_without_effect() {
  using enum ConfigType;
  constexpr std::string_view kTunesFiles = "Has no effect: it tunes the files of Apache Kafka.";
  constexpr std::string_view kOwnRate = "Has no effect: repair always yields to writers at the disk.";
  constexpr std::string_view kOneFormat = "Has no effect: there is one record format.";
  constexpr std::string_view kUploadsAtOnce = "Has no effect: with a bucket, every sealed segment is uploaded at once.";
  // clang-format off
  return {
      {"file.delete.delay.ms", kLong, "60000", {kTunesFiles, "log.segment.delete.delay.ms"}, 0},
      {"follower.replication.throttled.replicas", kList, "", {kOwnRate}},
      {"index.interval.bytes", kInt, "4096", {kTunesFiles, "log.index.interval.bytes"}, 0, kMaxInt},
      {"leader.replication.throttled.replicas", kList, "", {kOwnRate}},
      {"message.downconversion.enable", kBoolean, "true", {kOneFormat}, 0, 0, "", true},
      {"message.format.version", kString, "3.0-IV1", {kOneFormat}, 0, 0, "", true},
      {"preallocate", kBoolean, "false", {kTunesFiles, "log.preallocate"}},
      {"remote.copy.lag.bytes", kLong, "-1", {kUploadsAtOnce, "log.remote.copy.lag.bytes"}, -1},
      {"remote.copy.lag.ms", kLong, "0", {kUploadsAtOnce, "log.remote.copy.lag.ms"}, -1},
      {"remote.log.delete.on.disable", kBoolean, "false",
       {"Has no effect: with remote.storage.enable=false, evicted records come back to the nodes."}},
      {"segment.index.bytes", kInt, "10485760", {kTunesFiles, "log.index.size.max.bytes"}, 4, kMaxInt},
      {"unclean.leader.election.enable", kBoolean, "false",
       {"Must be false: only an operator can give up acknowledged records.", "unclean.leader.election.enable"}},
  };
  // clang-format on
}

struct OtherNames {
  std::string_view name;
  std::string_view alias;
  std::string_view flag = {};
};
constexpr OtherNames kOtherNames[] = {{"max.message.bytes", "", "--kafka-max-message-bytes"},
                                      {"retention.bytes", "retention_bytes", "--default-retention-bytes"},
                                      {"retention.ms", "retention_ms", "--default-retention-ms"},
                                      {metadata::kFsyncConfig, "fsync", "--fsync"},
                                      {metadata::kWriteRateConfig, "max_bytes_per_second"},
                                      {metadata::kRetentionRecordsConfig, "retention_records"},
                                      {metadata::kSegmentRecordsConfig, "segment_entries"}};

std::vector<KnownConfig> make_known_configs() {
  std::vector<KnownConfig> all = configs_with_effect();
  for (KnownConfig& config : all) config.effect = KnownConfig::Effect::kActs;
  for (const OtherNames& names : kOtherNames) {
    KnownConfig& config = *std::ranges::find(all, names.name, &KnownConfig::name);
    config.alias = names.alias;
    config.flag = names.flag;
  }
  std::ranges::move(configs_without_effect(), std::back_inserter(all));
  std::ranges::sort(all, {}, &KnownConfig::name);
  return all;
}

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

/// The most common mistakes are the name of a broker config, and another unit.
std::string_view nearest_config(std::string_view written) {
  constexpr std::size_t kMaxCompared = 64;
  std::string name = lower_case(without_blanks(written).substr(0, kMaxCompared));
  std::ranges::replace_if(name, [](char c) { return c == '_' || c == '-'; }, '.');
  if (name.starts_with("log.")) name.erase(0, 4);
  for (const std::string_view unit : {".hours", ".minutes", ".days", ".seconds"}) {
    if (name.ends_with(unit)) name.replace(name.size() - unit.size(), unit.size(), ".ms");
  }
  if (name == "message.max.bytes") return "max.message.bytes";
  if (name == "roll.ms") return "segment.ms";
  return std::ranges::min_element(known_configs(), {},
                                  [&](const KnownConfig& known) { return edit_distance(name, known.name); })
      ->name;
}

std::unexpected<Error> wrong_value(std::string reason) { return fail(ErrorCode::kInvalidArgument, std::move(reason)); }

template <class Number>
Result<Number> bounded_number(const KnownConfig& config, std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return wrong_value("this is not a number");
  if (number >= static_cast<Number>(config.min) && number <= static_cast<Number>(config.max)) return number;
  if (config.max == kMaxLong) return wrong_value(fmt::format("the least value is {}", config.min));
  return wrong_value(fmt::format("the least value is {}, the greatest {}", config.min, config.max));
}

Status check_choice(const KnownConfig& config, std::string_view item) {
  const std::vector<std::string_view> choices = list_items(config.choices);
  if (choices.empty() || std::ranges::find(choices, item) != choices.end()) return {};
  return wrong_value(fmt::format("'{}' is none of {}", item, fmt::join(choices, ", ")));
}

Result<std::string> canonical_value(const KnownConfig& config, std::string_view value) {
  switch (config.type) {
    case ConfigType::kBoolean: {
      std::string word = lower_case(value);
      if (word != "true" && word != "false") return wrong_value("this is neither true nor false");
      if (config.name == "unclean.leader.election.enable" && word == "true") {
        return wrong_value(
            "Walrus never gives up acknowledged records by itself; an operator can, with walrus-cli topic recover "
            "--lose-data");
      }
      return word;
    }
    case ConfigType::kInt:
    case ConfigType::kLong: {
      WALRUS_ASSIGN(const auto number, bounded_number<std::int64_t>(config, value));
      if (config.name == "compression.gzip.level" && number == 0) return wrong_value("it is 1 to 9, or -1");
      if (metadata::is_walrus_config(config.name) && number == 0) return wrong_value("it is at least 1, or -1");
      return std::to_string(number);
    }
    case ConfigType::kDouble: {
      WALRUS_ASSIGN(const auto number, bounded_number<double>(config, value));
      const std::string text = fmt::format("{}", number);
      return text.find_first_of(".e") == std::string::npos ? text + ".0" : text;
    }
    case ConfigType::kList: {
      const std::vector<std::string_view> items = list_items(value);
      for (const std::string_view item : items) WALRUS_TRY(check_choice(config, item));
      if (config.name.ends_with(".replicas") && value != "*" &&
          value.find_first_not_of("0123456789:, ") != std::string_view::npos) {
        return wrong_value("it is *, or a list of PARTITION:BROKER");
      }
      return fmt::to_string(fmt::join(items, ","));
    }
    case ConfigType::kString:
    case ConfigType::kUnknown:
      break;
  }
  WALRUS_TRY(check_choice(config, value));
  if (config.name == metadata::kFsyncConfig && value != metadata::kNodeFsync) {
    WALRUS_ASSIGN(const SyncPolicy policy, parse_sync_policy(value));
    return to_string(policy);
  }
  return std::string(value);
}

}  // namespace

std::span<const KnownConfig> known_configs() {
  static const std::vector<KnownConfig> all = make_known_configs();
  return all;
}

const KnownConfig* find_config(std::string_view name) {
  const auto found = std::ranges::find(known_configs(), name, &KnownConfig::name);
  return found == known_configs().end() ? nullptr : &*found;
}

metadata::TopicConfigs configs_of_aliases(const protocol::TopicOptions& options) {
  metadata::TopicConfigs configs;
  const std::string text = protocol::to_string(options);
  for (std::string_view rest = text; const auto option = protocol::take_option(rest).value_or(std::nullopt);) {
    const auto known = std::ranges::find(known_configs(), option->name, &KnownConfig::alias);
    if (known != known_configs().end()) configs.emplace(known->name, option->value == "0" ? "-1" : option->value);
  }
  return configs;
}

Result<std::string> check_config(std::string_view name, std::string_view value) {
  if (!is_utf8(name) || !is_utf8(value)) return wrong_value("configs must be text in UTF-8");
  const KnownConfig* const config = find_config(name);
  if (config == nullptr) {
    return wrong_value(fmt::format("Unknown topic config name: {}; did you mean {}?", name, nearest_config(name)));
  }
  return check_value(*config, value);
}

Result<std::string> check_value(const KnownConfig& config, std::string_view value) {
  auto spelling = canonical_value(config, without_blanks(value));
  if (!spelling) return wrong_value(fmt::format("{}={}: {}", config.name, value, spelling.error().detail));
  return spelling;
}

std::vector<std::string_view> list_items(std::string_view value) {
  std::vector<std::string_view> items;
  std::set<std::string_view> seen;
  for (const auto part : std::views::split(without_blanks(value), ',')) {
    const std::string_view item = without_blanks(std::string_view(part));
    if (seen.insert(item).second) items.push_back(item);
  }
  return items;
}

}  // namespace walrus::admin
