#include "admin/mirrors.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "admin/mirror_status.h"
#include "admin/name_pattern.h"
#include "base/limits.h"
#include "base/text_encoding.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::admin {
namespace {

using metadata::ChangeMirror;

/// `fill(mirror, change)` completes the command.
Plan change_of_mirror(std::string name, auto fill) {
  return [name = std::move(name), fill](const metadata::View& view) -> Result<metadata::Command> {
    WALRUS_ASSIGN(const metadata::MirrorPtr mirror, mirror_named(view, name));
    metadata::Command command;
    command.mutable_change_mirror()->set_name(name);
    fill(*mirror, *command.mutable_change_mirror());
    return command;
  };
}

Plan plan_pause(std::string name, bool paused) {
  return change_of_mirror(std::move(name), [paused](const metadata::MirrorInfo& mirror, ChangeMirror& change) {
    change.mutable_configure()->set_expected_version(mirror.version);
    (*change.mutable_configure()->mutable_config() = mirror.config).set_paused(paused);
  });
}

/// Explains the error of a resume's second command: the first has already ended the pause.
Error only_unpaused(Error error) {
  if (!error.detail.empty()) error.detail += "; ";
  error.detail += "the mirror is not paused any more, but its stopped partitions may need another resume";
  return error;
}

Status check_mirror_config(const metadata::MirrorConfig& config) {
  const auto refuse = [](std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); };
  const auto is_address = [](const std::string& server) {
    return server.size() <= limits::kKiB && is_utf8(server) && server.contains(':') &&
           server.find_first_of("/@") == std::string::npos;
  };
  if (config.servers().empty() || std::cmp_greater(config.servers_size(), limits::kMaxMirrorServers) ||
      !std::ranges::all_of(config.servers(), is_address)) {
    return refuse(
        fmt::format("the source is 1 to {} brokers as HOST:PORT, with commas between", limits::kMaxMirrorServers));
  }
  if (!config.credentials().empty() && !is_plain_name(config.credentials())) {
    return refuse("the credentials are the name of a file in the nodes' --mirror-credentials-dir, not a path");
  }
  if (config.topics().empty()) return refuse("a mirror needs a pattern of topics; .* is all");
  for (const std::string& pattern : {config.topics(), config.excluded(), config.groups(), config.acl_users()}) {
    const auto compiled = is_utf8(pattern) ? NamePattern::compile(pattern) : refuse("it is not UTF-8");
    if (!compiled) return refuse("a pattern is a regular expression, such as orders|pay.*: " + compiled.error().detail);
  }
  for (const std::string& pattern : {config.topics(), config.excluded()}) {
    if (pattern.contains(',') && !pattern.contains('{')) {
      return refuse("no topic has a comma: write a|b for two of them");
    }
  }
  return {};
}

io::Flow<Result<std::size_t>> probe_and_configure(const Call& call, MirrorSources& sources, const std::string& name,
                                                  const MirrorChange& change) {
  WALRUS_CO_ASSIGN(metadata::Command command, plan_mirror(*call.metadata.view(), name, change));
  metadata::MirrorConfig& config = *command.mutable_change_mirror()->mutable_configure()->mutable_config();
  WALRUS_CO_ASSIGN(const MirrorSources::Found source, co_await sources.probe(config));
  config.set_source_cluster(source.cluster_id);
  WALRUS_CO_TRY(co_await propose(call, fixed_plan(std::move(command))));
  co_return source.topics;
}

}  // namespace

Result<metadata::Command> plan_mirror(const metadata::View& view, const std::string& name, const MirrorChange& change) {
  if (!is_plain_name(name)) {
    return fail(ErrorCode::kInvalidArgument, "a mirror's name has up to 64 letters, digits and . _ -");
  }
  if (change.is_new && metadata::find_mirror(view, name)) return fail(ErrorCode::kExists, "mirror " + name);
  metadata::Command command;
  command.mutable_change_mirror()->set_name(name);
  ChangeMirror::Configure& configure = *command.mutable_change_mirror()->mutable_configure();
  metadata::MirrorConfig& config = *configure.mutable_config();
  config.set_groups(".*");
  config.set_refresh_ms(limits::kMirrorRefresh.count());
  if (!change.is_new) {
    WALRUS_ASSIGN(const metadata::MirrorPtr before, mirror_named(view, name));
    config = before->config;
    configure.set_expected_version(before->version);
  }
  if (change.servers) config.mutable_servers()->Assign(change.servers->begin(), change.servers->end());
  if (change.credentials) config.set_credentials(*change.credentials);
  if (change.topics) config.set_topics(*change.topics);
  if (change.excluded) config.set_excluded(*change.excluded);
  if (change.groups) config.set_groups(*change.groups);
  if (change.keeps_deleted) config.set_keeps_deleted(*change.keeps_deleted);
  if (change.bytes_per_second) config.set_bytes_per_second(*change.bytes_per_second);
  if (change.refresh_ms) config.set_refresh_ms(*change.refresh_ms);
  if (change.start_ms) config.set_start_ms(*change.start_ms);
  if (change.acl_users) config.set_acl_users(*change.acl_users);
  WALRUS_TRY(check_mirror_config(config));
  return command;
}

Result<metadata::MirrorPtr> mirror_named(const metadata::View& view, const std::string& name) {
  if (metadata::MirrorPtr mirror = metadata::find_mirror(view, name)) return mirror;
  return fail(ErrorCode::kNotFound, "no mirror " + printable(name));
}

Result<metadata::TopicPtr> mirrored_topic(const metadata::View& view, const std::string& name) {
  metadata::TopicPtr topic = view.find_topic(name);
  if (!topic) return fail(ErrorCode::kTopicNotFound, printable(name));
  if (topic->mirror.empty()) return fail(metadata::wrong_writer(*topic));
  return topic;
}

io::Flow<Result<std::size_t>> configure_mirror(Call call, MirrorSources& sources, std::string name,
                                               MirrorChange change) {
  WALRUS_CO_TRY(co_await current_view(call, access::Action::kAlterCluster));
  co_return call.audited(co_await probe_and_configure(call, sources, name, change));
}

io::Flow<Status> pause_mirror(Call call, std::string name) {
  return change_cluster(std::move(call), access::Action::kAlterCluster, {}, plan_pause(std::move(name), true),
                        OnConflict::kPlanAgain);
}

io::Flow<Status> resume_mirror(Call call, std::string name) {
  WALRUS_CO_TRY(co_await current_view(call, access::Action::kAlterCluster));
  const Status unpaused = co_await propose(call, plan_pause(name, false), OnConflict::kPlanAgain);
  if (!unpaused) co_return call.audited(unpaused);
  Status restarted = co_await propose(
      call, change_of_mirror(name, [](const auto&, ChangeMirror& change) { change.mutable_restart(); }));
  if (!restarted) restarted = fail(only_unpaused(restarted.error()));
  co_return call.audited(restarted);
}

io::Flow<Status> remove_mirror(Call call, std::string name) {
  Plan plan = change_of_mirror(std::move(name), [](const auto&, ChangeMirror& change) { change.mutable_remove(); });
  return change_cluster(std::move(call), access::Action::kAlterCluster, {}, std::move(plan));
}

io::Flow<Status> skip_missing(Call call, std::string topic) {
  auto plan = [name = std::move(topic)](const metadata::View& view) -> Result<metadata::Command> {
    WALRUS_ASSIGN(const metadata::TopicPtr found, mirrored_topic(view, name));
    const MirrorLag lag = describe_mirrored(view, *found, 0).lag;
    if (lag.stopped == lag.diverged) {
      return fail(
          ErrorCode::kRefused,
          lag.stopped == 0
              ? "no partition of the topic has stopped"
              : "the topic has records that the source has lost: delete it to copy it anew, or promote it by force");
    }
    return change_of_mirror(found->mirror, [&](const auto&, ChangeMirror& change) {
      change.mutable_restart()->set_topic_id(found->id.value());
      change.mutable_restart()->set_skip(true);
    })(view);
  };
  return change_cluster(std::move(call), access::Action::kAlterCluster, {}, std::move(plan));
}

bool is_plain_name(std::string_view name) {
  constexpr std::size_t kMaxBytes = 64;
  return !name.empty() && name.size() <= kMaxBytes && !name.starts_with('.') &&
         std::ranges::all_of(name, [](unsigned char c) {
           return (c <= 'z' && std::isalnum(c) != 0) || c == '.' || c == '_' || c == '-';
         });
}

bool is_local_config(std::string_view name) {
  return name.ends_with(".replicas") || name.starts_with("remote.") || name.starts_with("local.");
}

bool follows_config(const metadata::MirrorConfig& mirror, std::string_view name) {
  return !is_local_config(name) &&
         !(mirror.keeps_deleted() && (name.starts_with("retention.") || name == "cleanup.policy"));
}

}  // namespace walrus::admin
