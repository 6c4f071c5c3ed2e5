#include "server/setting.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <iterator>
#include <limits>
#include <ranges>
#include <utility>

#include "base/text_encoding.h"
#include "metadata/state/feature_level.h"
#include "net/tcp_acceptor.h"
#include "protocol/topic_name.h"
#include "server/kafka_listeners.h"
#include "server/setting_parsers.h"

namespace walrus::server {
namespace {

using namespace parsers;

Status add_join(Config& config, const std::string& value) {
  std::string address = without_scheme(value);
  WALRUS_TRY(net::split_address(address));
  config.join.push_back(std::move(address));
  return {};
}

Status assign_kafka_advertise(Config& config, const std::string& value) {
  return add_kafka_advertised(config, without_scheme(value));
}

Status assign_rack(Config& config, const std::string& value) {
  if (!value.empty() && !protocol::valid_topic_name(value)) {
    return fail(ErrorCode::kInvalidArgument, "a rack is named by 1 to 249 bytes of UTF-8 without blanks");
  }
  config.rack = value;
  return {};
}

Status assign_level(Config& config, const std::string& value) {
  WALRUS_ASSIGN(config.log_level, log::parse_level(lower_case(value)));
  return {};
}

Status assign_fsync(Config& config, const std::string& value) {
  WALRUS_ASSIGN(config.fsync, parse_sync_policy(lower_case(value)));
  return {};
}

Status assign_restart_wait(Config& config, const std::string& value) {
  if (lower_case(value) == "forever") {
    config.restart_wait = std::chrono::years(100);
    return {};
  }
  const Status assigned = seconds(&Config::restart_wait)(config, value);
  return assigned ? assigned : fail(assigned.error().code, assigned.error().detail + "; or give forever");
}

/// Takes names with commas between them, and ignores a scheme or a port, as in a pasted URL.
Status add_http_names(Config& config, const std::string& value) {
  for (const auto item : std::views::split(value, ',')) {
    std::string name(item.begin(), item.end());
    std::erase(name, ' ');
    if (const auto scheme = name.find("://"); scheme != std::string::npos) name.erase(0, scheme + 3);
    name = name.substr(0, name.find_first_of(":/"));
    if (name.contains('*')) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is a pattern; list the names", name));
    }
    if (!name.empty()) config.http_names.push_back(std::move(name));
  }
  return {};
}

std::vector<Setting> security_settings() {
  return {
      {"tls-cert", "", "FILE", "", "this node's certificate: turns TLS on, on all ports",
       text(&Config::tls_certificate, true)},
      {"tls-key", "", "FILE", "the file of the certificate", "its private key", text(&Config::tls_key, true)},
      {"tls-ca", "", "FILE", "", "the CA that signs the certificates of nodes, and of nobody else",
       text(&Config::tls_ca, true)},
      {"tls-client-ca", "", "FILE", "",
       "the CA that signs the certificates of clients; the name in one is the user name",
       text(&Config::tls_client_ca, true)},
      {"tls-clients", "", "MODE", "required",
       "optional: clients without TLS are served, too; certificate: clients must have one",
       one_of(&Config::tls_clients, {{"optional", TlsClients::kOptional},
                                     {"required", TlsClients::kRequired},
                                     {"certificate", TlsClients::kCertificate}})},
      {"tls-nodes", "", "MODE", "required", "optional: also accept nodes without TLS, while a cluster migrates to it",
       one_of(&Config::tls_nodes_optional, {{"optional", true}, {"required", false}})},
      {"admin-user-file", "", "FILE", "", "NAME:PASSWORD of the first administrator, created if there are no users",
       text(&Config::admin_user_file, true)},
      {"reset-admin", "", "", "", "recreate that administrator with this password, even if there are users",
       flag(&Config::reset_admin, true)},
      {"require-login", "", "", "", "reject unauthenticated clients, whatever the ACLs of * and ANONYMOUS allow",
       flag(&Config::require_login, true)},
      {"audit-file", "", "FILE", "the log", "where changes of topics, nodes, users and ACLs are recorded",
       text(&Config::audit_file, true)},
      {"mirror-credentials-dir", "", "DIR", "", "the files with which mirrors log in to their sources",
       text(&Config::mirror_credentials_dir, true)},
  };
}

std::vector<Setting> kafka_settings() {
  return {
      {"kafka-host", "", "HOST", "127.0.0.1", "where Kafka clients connect", host(&Config::kafka_host, "--kafka-port")},
      {"kafka-port", "", "PORT", "0", "where Kafka clients connect; 0: none are served", port(&Config::kafka_port)},
      {"kafka-listeners", "", "NAME://HOST:PORT", "", "further ports for Kafka clients, each with a name",
       add_kafka_listener, true},
      {"kafka-advertise", "", "[NAME://]HOST[:PORT]", "the host and port of each",
       "the address that a listener advertises to Kafka clients", assign_kafka_advertise, true},
      {"kafka-listener-protocols", "", "NAME:PROTOCOL", "by the name, else as --tls-clients says",
       "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL for a listener", add_kafka_protocol, true},
      {"kafka-max-message-bytes", "", "BYTES", std::to_string(limits::kMessageBytes),
       "max.message.bytes of a topic that a Kafka client creates",
       number(&Config::kafka_max_message_bytes, 1, limits::kMaxDecompressedBatchBytes)},
      {"transaction-max-timeout-ms", "", "MS", std::to_string(limits::kMaxTransactionTimeout.count()),
       "the longest transaction.timeout.ms that a producer may ask for",
       number(&Config::max_transaction_timeout_ms, 1, INT32_MAX)},
      {"group-initial-rebalance-delay-ms", "", "MS", std::to_string(limits::kInitialRebalanceDelay.count()),
       "how long a new consumer group of the classic protocol waits for more members",
       number(&Config::initial_rebalance_delay, 0, INT32_MAX)},
      {"disable-kafka-topic-creation", "", "", "",
       "do not create topics automatically when Kafka clients first use them",
       flag(&Config::kafka_creates_topics, false)},
      {"kafka-placeholder-replicas", "", "", "",
       "let Kafka clients create topics with more replicas than there are nodes; the rest are shown as offline",
       flag(&Config::kafka_placeholder_replicas, true)},
  };
}

/// Accepts a time from one second up to `max_ms`.
Assign retention_time(std::chrono::milliseconds metadata::RetentionTimes::* member, std::uint64_t max_ms,
                      bool may_be_forever = false) {
  return [=](Config& config, const std::string& text) -> Status {
    std::uint64_t ms = 0;
    if (!may_be_forever || (text != "0" && text != "-1")) {
      WALRUS_ASSIGN(ms, parse_number(text, 1'000, max_ms));
    }
    config.retention_times.*member = std::chrono::milliseconds(ms);
    return {};
  };
}

std::vector<Setting> metadata_settings() {
  using metadata::RetentionTimes;
  using std::to_string;
  constexpr std::uint64_t kCenturyMs = 100 * 366 * 86'400'000ULL;
  const RetentionTimes defaults;
  return {
      {"metadata-bytes", "", "BYTES", to_string(sized_defaults().metadata_bytes),
       "budget for all topics, segments, groups, offsets and transactional ids; the lowest of all nodes counts",
       number(&Config::metadata_bytes, limits::kMiB, limits::kMaxMetadataBytes)},
      {"offsets-retention-ms", "", "MS", to_string(defaults.offsets.count()),
       "how long the offsets of an unused consumer group are kept",
       retention_time(&RetentionTimes::offsets, kCenturyMs)},
      {"share-group-retention-ms", "", "MS", to_string(defaults.share_groups.count()),
       "how long an unused share group is kept, and the configs of a missing group; 0 or -1: forever",
       retention_time(&RetentionTimes::share_groups, kCenturyMs, true)},
      {"transactional-id-expiration-ms", "", "MS", to_string(defaults.transactional_ids.count()),
       "how long an unused transactional id is kept", retention_time(&RetentionTimes::transactional_ids, INT32_MAX)},
      {"producer-id-expiration-ms", "", "MS", to_string(Config().producer_life.count()),
       "how long a partition remembers an idempotent Kafka producer; more than any producer retries",
       number(&Config::producer_life, 1'000, INT32_MAX)},
      {"max-metadata-level", "", "N", to_string(metadata::kKnownLevel),
       "holds the cluster's metadata level, so that an upgrade can be undone",
       number(&Config::max_metadata_level, 1, metadata::kKnownLevel)},
  };
}

std::vector<Setting> disk_settings() {
  using std::to_string;
  return {
      {"disk-reserve-bytes", "", "BYTES", "0",
       "free space at which writers are refused, at least 28 MiB; 0: a hundredth of the volume, up to 256 MiB",
       number(&Config::disk_reserve_bytes, 0, std::uint64_t{1} << 50)},
      {"scrub-interval-s", "", "S", to_string(std::chrono::seconds(limits::kScrubInterval).count()),
       "how often all files are read and checked; 0: only by hand", seconds(&Config::scrub_interval)},
  };
}

std::vector<Setting> cleaner_settings() {
  return {
      {"pause-cleaner", "", "", "", "compacted topics are not cleaned; set it on all nodes",
       flag(&Config::cleaner_paused, true)},
      {"cleaner-map-bytes", "", "BYTES", std::to_string(sized_defaults().cleaner_map_bytes),
       "memory for the keys of one pass of compaction, 20 bytes for each; more keys take more passes",
       number(&Config::cleaner_map_bytes, limits::kKiB, 16 * limits::kKiB * limits::kMiB)},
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

std::vector<Setting> bucket_settings() {
  using object_store::Settings;
  using std::to_string;
  const Config defaults;
  return {
      {"bucket", "", "BUCKET", "", "s3://NAME/PREFIX or a directory, for backup and tiering; the same on all nodes",
       assign_bucket},
      {"bucket-endpoint", "", "URL", "", "the S3 server", bucket_text(&Settings::endpoint)},
      {"bucket-credentials", "", "SOURCE", "", "env, file:PATH, web-identity:URL, container:URL, instance:URL or none",
       bucket_text(&Settings::credentials)},
      {"bucket-region", "", "NAME", "us-east-1", "the region that requests are signed for",
       bucket_text(&Settings::region)},
      {"bucket-ca", "", "FILE", "the system's", "the CA that signs the S3 server's certificate",
       bucket_text(&Settings::ca_file)},
      {"bucket-encryption", "", "KIND", "the bucket's", "encryption by the server: s3, kms or kms:KEY-ID",
       bucket_text(&Settings::encryption)},
      {"backup-interval-s", "", "S", to_string(defaults.backup_interval.count()), "how often a checkpoint is taken",
       number(&Config::backup_interval, 1, 86'400)},
      {"bucket-keep-s", "", "S", to_string(defaults.bucket_keep.count()), "how far back a restore can go",
       seconds(&Config::bucket_keep)},
      {"bucket-bytes-per-second", "", "BYTES", to_string(defaults.bucket_bytes_per_second),
       "throttles this node's uploads; 0: no limit", bound(&Config::bucket_bytes_per_second)},
      {"bucket-cache-bytes", "", "BYTES", to_string(defaults.bucket_cache_bytes),
       "memory of each shard for reads from the bucket", number(&Config::bucket_cache_bytes, 4 * limits::kMiB)},
      {"evict-above-percent", "", "N", to_string(defaults.evict_above_percent),
       "on a fuller disk, old segments that the bucket has are deleted; 100: never",
       number(&Config::evict_above_percent, 0, 100)},
  };
}

std::vector<Setting> oidc_settings() {
  using oidc::Settings;
  const auto setting = [](const char* name, const char* kind, std::string Settings::* member, const char* help) {
    const Assign assign = [member](Config& config, const std::string& value) {
      config.oidc.*member = value;
      return Status();
    };
    return Setting{name, "", kind, Settings().*member, help, assign};
  };
  return {
      setting("oidc-issuer", "URL", &Settings::issuer, "the identity provider whose OAuth tokens are logins"),
      setting("oidc-audience", "NAME", &Settings::audience, "what a token must have in its claim aud"),
      setting("oidc-user-claim", "CLAIM", &Settings::user_claim, "the claim with the name of a token's user"),
      setting("oidc-user-prefix", "TEXT", &Settings::user_prefix, "what ACLs have in front of that name"),
      setting("oidc-groups-claim", "CLAIM", &Settings::groups_claim, "the claim with the user's groups"),
      setting("oidc-ca", "FILE", &Settings::ca_file, "the CA of the provider's certificate, in place of the system's"),
      setting("oidc-keys-file", "FILE", &Settings::keys_file,
              "the provider's keys as a JWK Set; it is never asked then"),
      setting("oidc-client-id", "ID", &Settings::client_id, "the console's client at the provider, for single sign-on"),
      setting("oidc-client-secret-file", "FILE", &Settings::client_secret_file, "its secret, if it has one"),
      setting("oidc-console-url", "URL", &Settings::console_url, "where browsers open the console: its redirect URI"),
      setting("oidc-scopes", "WORDS", &Settings::scopes, "what the console asks the provider for"),
  };
}

std::vector<Setting> make_settings() {
  using http::ApiMode;
  using std::to_string;
  std::vector<Setting> all = {
      {"node-id", "", "ID", "1", "number of this node in the cluster, from 1", number(&Config::node_id, 1)},
      {"data-dir", "", "DIR", "./data", "data is stored in DIR/node_<id>", text(&Config::data_dir)},
      {"client-host", "", "HOST", "127.0.0.1", "where clients connect", host(&Config::client_host, "--client-port")},
      {"client-port", "", "PORT", "8080", "where clients connect", port(&Config::client_port), false, "--port"},
      {"client-advertise-host", "", "HOST", "the client host", "what clients are told to connect to",
       host(&Config::client_advertise_host, "--client-port", true)},
      {"raft-host", "", "HOST", "127.0.0.1", "where other nodes connect", host(&Config::raft_host, "--raft-port")},
      {"raft-port", "", "PORT", "6000", "where other nodes connect", port(&Config::raft_port)},
      {"raft-advertise-host", "", "HOST", "the raft host", "how other nodes reach this one",
       host(&Config::raft_advertise_host, "--raft-port", true)},
      {"raft-advertise-port", "", "PORT", "the raft port", "how other nodes reach this one through a port mapping",
       port(&Config::raft_advertise_port)},
      {"join", "", "HOST:PORT", "", "Raft address of a member, used to join while the data directory is empty",
       add_join, true},
      {"initial-peer", "", "HOST:PORT", "", "one more address to try when joining", add_join, true},
      {"log-file", "", "FILE", "stderr", "where the log goes", text(&Config::log_file, true)},
      {"log-level", "WALRUS_LOG", "LEVEL", "info", "trace, debug, info, warn, error or off", assign_level},
      {"shards", "", "N", to_string(sized_defaults().shards), "threads that serve partitions",
       number(&Config::shards, 1, limits::kMaxShards)},
      {"max-frame-bytes", "", "BYTES", to_string(limits::kMaxFrameBytes), "max size of a request",
       number(&Config::max_frame_bytes, 64, limits::kMaxSkippedFrameBytes)},
      {"max-connections", "", "N", to_string(limits::kMaxConnections), "max client connections",
       number(&Config::max_connections, 1, 1'000'000)},
      {"client-bytes-per-second", "", "BYTES", "0",
       "throttles the traffic of each connection, both directions together; 0: no limit",
       number(&Config::client_bytes_per_second, 0)},
      {"replication-factor", "", "N", to_string(Config().replication_factor),
       "replicas of each segment of a new topic, if enough nodes are up",
       number(&Config::replication_factor, 1, limits::kMaxReplicas)},
      {"default-partitions", "", "N", "1", "partitions of a new topic",
       number(&Config::default_partitions, 1, limits::kMaxPartitions)},
      {"default-retention-ms", "", "MS", "0", "how long a new topic keeps records; 0 or -1: forever",
       bound(&Config::default_retention_ms)},
      {"default-retention-bytes", "", "BYTES", "0", "how much each partition of a new topic keeps; 0 or -1: no limit",
       bound(&Config::default_retention_bytes)},
      {"rack", "", "NAME", "", "this node's rack or zone: replicas are spread over racks", assign_rack},
      {"max-segment-entries", "", "N", to_string(limits::kMaxSegmentEntries), "records after which a segment is sealed",
       number(&Config::max_segment_entries, 1, limits::kMaxSegmentEntriesSetting)},
      {"monitor-check-ms", "", "MS", to_string(std::chrono::milliseconds(limits::kMonitorInterval).count()),
       "how often all segments are checked", milliseconds(&Config::monitor_interval, 1)},
      {"election-timeout-ms", "", "MS", "300",
       "silence after which another Raft leader is elected; more on slow networks",
       milliseconds(&Config::election_timeout, 50)},
      {"repair-grace-s", "", "S", to_string(std::chrono::seconds(limits::kRepairGrace).count()),
       "how long a node is down before its replicas are rebuilt on other nodes", seconds(&Config::repair_grace)},
      {"restart-wait-s", "", "S", to_string(limits::kRestartWait.count()),
       "how long a restarted node waits for others that may have later writes; or: forever", assign_restart_wait},
      {"fsync", "", "POLICY", "always",
       "when a record of a new topic counts as durable: always, or weaker: interval:<ms>, never", assign_fsync},
      {"disable-io-uring", "", "", "", "plain system calls instead of io_uring", flag(&Config::use_io_uring, false)},
      {"bare-json", "", "", "", "reply to STATE and METRICS with the JSON alone, without OK in front",
       flag(&Config::bare_json, true)},
      {"admin-host", "", "HOST", "127.0.0.1", "where the console, the HTTP API, /metrics and probes are served",
       host(&Config::admin_host, "--admin-port")},
      {"admin-port", "", "PORT", "0", "their port; 0: none", port(&Config::admin_port)},
      {"http-api", "", "MODE", "auto",
       "status: no records and no changes over HTTP; full; auto: full on loopback or with logins",
       one_of(&Config::http_api, {{"auto", ApiMode::kAuto}, {"status", ApiMode::kStatus}, {"full", ApiMode::kFull}})},
      {"http-names", "", "NAMES", "", "more host names by which browsers may call the admin port without TLS",
       add_http_names, true},
      {"metrics-topics", "", "N", std::to_string(limits::kMetricsTopics),
       "how many topics get series of their own in /metrics", number(&Config::metrics_topics, 0, 100'000)},
  };
  std::ranges::move(disk_settings(), std::back_inserter(all));
  std::ranges::move(metadata_settings(), std::back_inserter(all));
  std::ranges::move(cleaner_settings(), std::back_inserter(all));
  std::ranges::move(bucket_settings(), std::back_inserter(all));
  std::ranges::move(kafka_settings(), std::back_inserter(all));
  std::ranges::move(security_settings(), std::back_inserter(all));
  std::ranges::move(oidc_settings(), std::back_inserter(all));
  for (Setting& setting : all) {
    if (!setting.variable.empty()) continue;
    setting.variable = "WALRUS_" + upper_case(setting.name);
    std::ranges::replace(setting.variable, '-', '_');
  }
  return all;
}

}  // namespace

const SizedDefaults& sized_defaults() {
  static const SizedDefaults defaults = defaults_within(own_limits());
  return defaults;
}

const std::vector<Setting>& settings() {
  static const std::vector<Setting> all = make_settings();
  return all;
}

bool note_changed_settings(std::vector<Origin>& in_force, const std::vector<Origin>& now) {
  constexpr std::string_view kReloaded[] = {"log-level",
                                            "max-connections",
                                            "max-frame-bytes",
                                            "client-bytes-per-second",
                                            "pause-cleaner",
                                            "disk-reserve-bytes",
                                            "offsets-retention-ms",
                                            "share-group-retention-ms",
                                            "transactional-id-expiration-ms"};
  bool any = false;
  for (std::size_t i = 0; i < now.size(); ++i) {
    if (now[i].value == in_force[i].value) continue;
    if (std::ranges::count(kReloaded, now[i].name) == 0) {
      log::warn("{} is {} from the next start on ({})", now[i].name, now[i].value, now[i].source);
      continue;
    }
    log::info("{} is {} now ({})", now[i].name, now[i].value, now[i].source);
    in_force[i] = now[i];
    any = true;
  }
  return any;
}

}  // namespace walrus::server
