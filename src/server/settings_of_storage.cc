// The settings of disks, metadata, compaction and the bucket (setting_tables.h).
#include <chrono>
#include <cstdint>
#include <string>

#include "metadata/state/feature_level.h"
#include "server/setting_parsers.h"
#include "server/setting_tables.h"
#include "server/sized_settings.h"

namespace walrus::server {
namespace {

using namespace parsers;

/// Accepts a time from one second up to `max_ms`.
Assign retention_time(auto metadata::RetentionTimes::* member, std::uint64_t max_ms, bool may_be_forever = false) {
  return [=](Config& config, const std::string& text) -> Status {
    if (may_be_forever && (text == "0" || text == "-1")) {
      config.retention_times.*member = metadata::RetentionTimes::kForever;
      return {};
    }
    WALRUS_ASSIGN(const std::uint64_t ms, parse_number(text, 1'000, max_ms));
    config.retention_times.*member = std::chrono::milliseconds(ms);
    return {};
  };
}

/// Accepts 0, or a rate of at least `min_rate`. A lower one is probably in another unit, and would stall the readers.
Assign disk_rate(std::uint64_t Config::* member, std::uint64_t min_rate) {
  return [=](Config& config, const std::string& text) -> Status {
    config.*member = 0;
    if (text == "0") return {};
    WALRUS_ASSIGN(config.*member, parse_number(text, min_rate, std::uint64_t{1} << 40));
    return {};
  };
}

Assign bucket_text(std::string object_store::Settings::* member) {
  return [=](Config& config, const std::string& value) -> Status {
    config.bucket.*member = value;
    return {};
  };
}

Status assign_bucket(Config& config, const std::string& value) {
  if (value.empty()) return {};
  WALRUS_ASSIGN(config.bucket.location, object_store::canonical_location(value));
  return {};
}

}  // namespace

std::vector<Setting> disk_settings() {
  using std::to_string;
  return {
      {.name = "disk-reserve-bytes",
       .value = "BYTES",
       .default_text = "0",
       .help = "free space at which writers are refused, at least 28 MiB; 0: a hundredth of the volume, up to 256 MiB",
       .assign = number(&Config::disk_reserve_bytes, 0, std::uint64_t{1} << 50)},
      {.name = "disk-bytes-per-second",
       .value = "BYTES",
       .default_text = "0",
       .help =
           "the data volume's bandwidth, which reads and background work then stay below; 0: learnt from its latency",
       .assign = disk_rate(&Config::disk_bytes_per_second, 1'000'000)},
      {.name = "disk-operations-per-second",
       .value = "N",
       .default_text = "0",
       .help = "the same for the data volume's IOPS",
       .assign = disk_rate(&Config::disk_operations_per_second, 100)},
      {.name = "scrub-interval-s",
       .value = "S",
       .default_text = to_string(std::chrono::seconds(limits::kScrubInterval).count()),
       .help = "how often all files are read and checked; 0: only by hand",
       .assign = seconds(&Config::scrub_interval)},
  };
}

std::vector<Setting> metadata_settings() {
  using metadata::RetentionTimes;
  using std::to_string;
  constexpr std::uint64_t kCenturyMs = 100 * 366 * 86'400'000ULL;
  const RetentionTimes defaults;
  return {
      {.name = "metadata-bytes",
       .value = "BYTES",
       .default_text = to_string(sized_defaults().metadata_bytes),
       .help = "budget for all topics, segments, groups, offsets and transactional ids; the lowest of all nodes counts",
       .assign = number(&Config::metadata_bytes, limits::kMiB, limits::kMaxMetadataBytes)},
      {.name = "offsets-retention-ms",
       .value = "MS",
       .help = "how long unused offsets of consumer groups are kept; 0 or -1: forever; default: while the metadata has "
               "space",
       .assign = retention_time(&RetentionTimes::offsets, kCenturyMs, true)},
      {.name = "share-group-retention-ms",
       .value = "MS",
       .help = "how long an unused share group is kept, and the configs of a missing group; 0 or -1: forever; "
               "default: the group while the metadata has space, the configs for 35 days",
       .assign = retention_time(&RetentionTimes::share_groups, kCenturyMs, true)},
      {.name = "transactional-id-expiration-ms",
       .value = "MS",
       .default_text = to_string(defaults.transactional_ids.count()),
       .help = "how long an unused transactional id is kept",
       .assign = retention_time(&RetentionTimes::transactional_ids, INT32_MAX)},
      {.name = "producer-id-expiration-ms",
       .value = "MS",
       .default_text = to_string(Config().producer_life.count()),
       .help = "how long a partition remembers an idempotent Kafka producer; more than any producer retries",
       .assign = number(&Config::producer_life, 1'000, INT32_MAX)},
      {.name = "max-metadata-level",
       .value = "N",
       .default_text = to_string(metadata::kKnownLevel),
       .help = "holds the cluster's metadata level, so that an upgrade can be undone",
       .assign = number(&Config::max_metadata_level, 1, metadata::kKnownLevel)},
  };
}

std::vector<Setting> cleaner_settings() {
  return {
      {.name = "pause-cleaner",
       .help = "compacted topics are not cleaned; set it on all nodes",
       .assign = flag(&Config::cleaner_paused, true)},
      {.name = "cleaner-map-bytes",
       .value = "BYTES",
       .default_text = std::to_string(sized_defaults().cleaner_map_bytes),
       .help = "memory for the keys of one pass of compaction, 20 bytes for each; more keys take more passes",
       .assign = number(&Config::cleaner_map_bytes, limits::kKiB, 16 * limits::kKiB * limits::kMiB)},
  };
}

std::vector<Setting> bucket_settings() {
  using object_store::Settings;
  using std::to_string;
  const Config defaults;
  return {
      {.name = "bucket",
       .value = "BUCKET",
       .help = "s3://NAME/PREFIX or a directory, for backup and tiering; the same on all nodes",
       .assign = assign_bucket},
      {.name = "bucket-endpoint", .value = "URL", .help = "the S3 server", .assign = bucket_text(&Settings::endpoint)},
      {.name = "bucket-credentials",
       .value = "SOURCE",
       .help = "env, file:PATH, web-identity:URL, container:URL, instance:URL or none",
       .assign = bucket_text(&Settings::credentials)},
      {.name = "bucket-region",
       .value = "NAME",
       .default_text = "us-east-1",
       .help = "the region that requests are signed for",
       .assign = bucket_text(&Settings::region)},
      {.name = "bucket-ca",
       .value = "FILE",
       .default_text = "the system's",
       .help = "the CA that signs the S3 server's certificate",
       .assign = bucket_text(&Settings::ca_file)},
      {.name = "bucket-encryption",
       .value = "KIND",
       .default_text = "the bucket's",
       .help = "encryption by the server: s3, kms or kms:KEY-ID",
       .assign = bucket_text(&Settings::encryption)},
      {.name = "backup-interval-s",
       .value = "S",
       .default_text = to_string(defaults.backup_interval.count()),
       .help = "how often a checkpoint is taken",
       .assign = number(&Config::backup_interval, 1, 86'400)},
      {.name = "bucket-keep-s",
       .value = "S",
       .default_text = to_string(defaults.bucket_keep.count()),
       .help = "how far back a restore can go",
       .assign = seconds(&Config::bucket_keep)},
      {.name = "bucket-bytes-per-second",
       .value = "BYTES",
       .default_text = to_string(defaults.bucket_bytes_per_second),
       .help = "throttles this node's uploads; 0: no limit",
       .assign = bound(&Config::bucket_bytes_per_second)},
      {.name = "bucket-cache-bytes",
       .value = "BYTES",
       .default_text = to_string(sized_defaults().bucket_cache_bytes),
       .help = "memory of each shard for reads from the bucket",
       .assign = number(&Config::bucket_cache_bytes, 4 * limits::kMiB)},
      {.name = "evict-above-percent",
       .value = "N",
       .default_text = to_string(defaults.evict_above_percent),
       .help = "on a fuller disk, old segments that the bucket has are deleted; 100: never",
       .assign = number(&Config::evict_above_percent, 0, 100)},
  };
}

}  // namespace walrus::server
