// The settings of a node's addresses, process, topics and HTTP port (setting_tables.h).
#include <fmt/core.h>

#include <chrono>
#include <ranges>
#include <string>
#include <utility>

#include "base/memory_pools.h"
#include "base/text_encoding.h"
#include "base/text_file.h"
#include "base/units.h"
#include "net/tcp_acceptor.h"
#include "protocol/topic_name.h"
#include "server/setting_parsers.h"
#include "server/setting_tables.h"
#include "server/sized_settings.h"

namespace walrus::server {
namespace {

using namespace parsers;

Status add_join(Config& config, const std::string& value) {
  std::string address = without_scheme(value);
  WALRUS_TRY(net::split_address(address));
  config.join.push_back(std::move(address));
  return {};
}

Status assign_rack(Config& config, const std::string& value) {
  if (!value.empty() && !protocol::valid_topic_name(value)) {
    return fail(ErrorCode::kInvalidArgument, "a rack is named by 1 to 249 bytes of UTF-8 without blanks");
  }
  config.rack = value;
  return {};
}

Status assign_test_copy(Config& config, const std::string& value) {
  if (!protocol::valid_topic_name(value)) {
    return fail(ErrorCode::kInvalidArgument, "a test copy is named by 1 to 249 bytes of UTF-8 without blanks");
  }
  config.test_copy = value;
  return {};
}

Status assign_memory(Config& config, const std::string& text) {
  WALRUS_ASSIGN(config.memory_bytes, parse_size(text));
  if (config.memory_bytes >= min_memory_bytes(1)) return {};
  return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is {} bytes, and the minimum is {}MiB", text,
                                                       config.memory_bytes, min_memory_bytes(1) / limits::kMiB));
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

Status assign_registry_url(Config& config, const std::string& url) {
  config.schema_registry.url = url;
  return url.empty() ? Status() : schema_registry::check_url(url);
}

Assign registry_file(std::string schema_registry::Settings::* member) {
  return [member](Config& config, const std::string& path) -> Status {
    config.schema_registry.*member = path;
    if (!path.empty()) WALRUS_TRY(read_text_file(path));
    return {};
  };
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

}  // namespace

std::vector<Setting> address_settings() {
  return {
      {.name = "node-id",
       .value = "ID",
       .default_text = "1",
       .help = "number of this node in the cluster, from 1",
       .assign = number(&Config::node_id, 1)},
      {.name = "data-dir",
       .value = "DIR",
       .default_text = "./data",
       .help = "data is stored in DIR/node_<id>",
       .assign = text(&Config::data_dir)},
      {.name = "wal-dir",
       .value = "DIR",
       .default_text = "the data directory",
       .help = "the write-ahead logs are in DIR/node_<id>, for a second volume",
       .assign = text(&Config::wal_dir, true)},
      {.name = "client-host",
       .value = "HOST",
       .default_text = "127.0.0.1",
       .help = "where clients connect",
       .assign = host(&Config::client_host, "--client-port")},
      {.name = "client-port",
       .value = "PORT",
       .default_text = "8080",
       .help = "where clients connect",
       .assign = port(&Config::client_port),
       .other_flag = "--port"},
      {.name = "client-advertise-host",
       .value = "HOST",
       .default_text = "the client host",
       .help = "what clients are told to connect to",
       .assign = host(&Config::client_advertise_host, "--client-port", true)},
      {.name = "raft-host",
       .value = "HOST",
       .default_text = "127.0.0.1",
       .help = "where other nodes connect",
       .assign = host(&Config::raft_host, "--raft-port")},
      {.name = "raft-port",
       .value = "PORT",
       .default_text = "6000",
       .help = "where other nodes connect",
       .assign = port(&Config::raft_port)},
      {.name = "raft-advertise-host",
       .value = "HOST",
       .default_text = "the raft host",
       .help = "how other nodes reach this one",
       .assign = host(&Config::raft_advertise_host, "--raft-port", true)},
      {.name = "raft-advertise-port",
       .value = "PORT",
       .default_text = "the raft port",
       .help = "how other nodes reach this one through a port mapping",
       .assign = port(&Config::raft_advertise_port)},
      {.name = "join",
       .value = "HOST:PORT",
       .help = "Raft address of a member, used to join while the data directory is empty",
       .assign = add_join,
       .many = true},
      {.name = "initial-peer",
       .value = "HOST:PORT",
       .help = "one more address to try when joining",
       .assign = add_join,
       .many = true},
      {.name = "start-empty",
       .help = "begin a new cluster although the data directory or the bucket has another one's data",
       .assign = flag(&Config::start_empty, true)},
  };
}

std::vector<Setting> process_settings() {
  using std::to_string;
  return {
      {.name = "log-file",
       .value = "FILE",
       .default_text = "stderr",
       .help = "where the log goes",
       .assign = text(&Config::log_file, true)},
      {.name = "log-level",
       .variable = "WALRUS_LOG",
       .value = "LEVEL",
       .default_text = "info",
       .help = "trace, debug, info, warn, error or off",
       .assign = assign_level},
      {.name = "memory-bytes",
       .value = "BYTES",
       .default_text = to_string(sized_defaults().memory_bytes),
       .help = "all the memory that the node may use, such as 512MiB; by default that of its container or machine",
       .assign = assign_memory},
      {.name = "shards",
       .value = "N",
       .default_text = to_string(sized_defaults().shards),
       .help = "threads that serve partitions",
       .assign = number(&Config::shards, 1, limits::kMaxShards)},
      {.name = "max-frame-bytes",
       .value = "BYTES",
       .default_text = to_string(limits::kMaxFrameBytes),
       .help = "max size of a request",
       .assign = number(&Config::max_frame_bytes, 64, limits::kMaxSkippedFrameBytes)},
      {.name = "max-connections",
       .value = "N",
       .default_text = to_string(sized_defaults().max_connections),
       .help = "max client connections",
       .assign = number(&Config::max_connections, 1, 1'000'000)},
      {.name = "client-bytes-per-second",
       .value = "BYTES",
       .default_text = "0",
       .help = "throttles the traffic of each connection, both directions together; 0: no limit",
       .assign = number(&Config::client_bytes_per_second, 0)},
  };
}

std::vector<Setting> topic_settings() {
  using std::to_string;
  return {
      {.name = "replication-factor",
       .value = "N",
       .default_text = to_string(Config().replication_factor),
       .help = "replicas of each segment of a new topic, if enough nodes are up",
       .assign = number(&Config::replication_factor, 1, limits::kMaxReplicas)},
      {.name = "default-partitions",
       .value = "N",
       .default_text = "1",
       .help = "partitions of a new topic",
       .assign = number(&Config::default_partitions, 1, limits::kMaxPartitions)},
      {.name = "default-retention-ms",
       .value = "MS",
       .default_text = "0",
       .help = "how long a new topic keeps records; 0 or -1: forever",
       .assign = bound(&Config::default_retention_ms)},
      {.name = "default-retention-bytes",
       .value = "BYTES",
       .default_text = "0",
       .help = "how much each partition of a new topic keeps; 0 or -1: no limit",
       .assign = bound(&Config::default_retention_bytes)},
      {.name = "rack",
       .value = "NAME",
       .help = "this node's rack or zone: replicas are spread over racks",
       .assign = assign_rack},
      {.name = "test-copy",
       .value = "NAME",
       .help = "this directory is a copy for a test: talk only to nodes with the same NAME, from now on",
       .assign = assign_test_copy},
      {.name = "max-segment-entries",
       .value = "N",
       .default_text = to_string(limits::kMaxSegmentEntries),
       .help = "records after which a segment is sealed",
       .assign = number(&Config::max_segment_entries, 1, limits::kMaxSegmentEntriesSetting)},
      {.name = "monitor-check-ms",
       .value = "MS",
       .default_text = to_string(std::chrono::milliseconds(limits::kMonitorInterval).count()),
       .help = "how often all segments are checked",
       .assign = milliseconds(&Config::monitor_interval, 1)},
      {.name = "election-timeout-ms",
       .value = "MS",
       .default_text = "300",
       .help = "silence after which another Raft leader is elected; more on slow networks",
       .assign = milliseconds(&Config::election_timeout, 50)},
      {.name = "repair-grace-s",
       .value = "S",
       .default_text = to_string(std::chrono::seconds(limits::kRepairGrace).count()),
       .help = "how long a node is down before its replicas are rebuilt on other nodes",
       .assign = seconds(&Config::repair_grace)},
      {.name = "restart-wait-s",
       .value = "S",
       .default_text = to_string(limits::kRestartWait.count()),
       .help = "how long a restarted node waits for others that may have later writes; or: forever",
       .assign = assign_restart_wait},
      {.name = "fsync",
       .value = "POLICY",
       .default_text = "always",
       .help = "when a record of a new topic counts as durable: always, or weaker: interval:<ms>, never",
       .assign = assign_fsync},
      {.name = "disable-io-uring",
       .help = "plain system calls instead of io_uring",
       .assign = flag(&Config::use_io_uring, false)},
  };
}

std::vector<Setting> interface_settings() {
  using http::ApiMode;
  return {
      {.name = "bare-json",
       .help = "reply to STATE and METRICS with the JSON alone, without OK in front",
       .assign = flag(&Config::bare_json, true)},
      {.name = "admin-host",
       .value = "HOST",
       .default_text = "127.0.0.1",
       .help = "where the console, the HTTP API, /metrics and probes are served",
       .assign = host(&Config::admin_host, "--admin-port")},
      {.name = "admin-port",
       .value = "PORT",
       .default_text = "0",
       .help = "their port; 0: none",
       .assign = port(&Config::admin_port)},
      {.name = "http-api",
       .value = "MODE",
       .default_text = "auto",
       .help = "status: no records and no changes over HTTP; full; auto: full on loopback or with logins",
       .assign = one_of(&Config::http_api,
                        {{"auto", ApiMode::kAuto}, {"status", ApiMode::kStatus}, {"full", ApiMode::kFull}})},
      {.name = "http-names",
       .value = "NAMES",
       .help = "more host names by which browsers may call the admin port without TLS",
       .assign = add_http_names,
       .many = true},
      {.name = "metrics-topics",
       .value = "N",
       .default_text = std::to_string(limits::kMetricsTopics),
       .help = "how many topics get series of their own in /metrics",
       .assign = number(&Config::metrics_topics, 0, 100'000)},
      {.name = "cluster-name",
       .value = "NAME",
       .default_text = "the beginning of its id",
       .help = "what the console and the questions of walrus-cli call the cluster",
       .assign = text(&Config::cluster_name, true)},
      {.name = "schema-registry-url",
       .value = "URL",
       .help = "a registry with Confluent's API, by which the console and walrus-cli decode records",
       .assign = assign_registry_url},
      {.name = "schema-registry-user-file",
       .value = "FILE",
       .help = "NAME:PASSWORD for that registry",
       .assign = registry_file(&schema_registry::Settings::user_file)},
      {.name = "schema-registry-ca",
       .value = "FILE",
       .default_text = "the system's",
       .help = "the CA of that registry's certificate",
       .assign = registry_file(&schema_registry::Settings::ca_file)},
  };
}

}  // namespace walrus::server
