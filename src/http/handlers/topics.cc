// Lists, shows, creates, changes and deletes topics.
#include "admin/topics.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "admin/cluster_defaults.h"
#include "admin/topic_configs.h"
#include "base/text_encoding.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "metadata/state/partitions/topic_settings.h"
#include "protocol/restore_words.h"
#include "protocol/topic_name.h"
#include "protocol/typed_position.h"

namespace walrus::http {
namespace {

constexpr std::string_view kOptionNames =
    "partitions replicas segment_entries fsync retention_ms retention_bytes retention_records max_bytes_per_second";

/// The topic's sort key. Greater ranks come first; topics of equal rank are ordered by name.
double rank_of(std::string_view sort, const metadata::View& view, const metadata::TopicInfo& topic,
               const stats::ClusterFigures& figures, const stats::Viewer& viewer) {
  if (sort == "partitions") return topic.partitions;
  if (sort == "health") return stats::health_of(view, topic, figures) == "healthy" ? 0 : 1;
  const auto found = figures.topics.find(topic.name);
  if (sort == "name" || found == figures.topics.end()) return 0;
  const stats::ClusterFigures::Topic& sums = found->second;
  if (sort == "rate") return sums.rates[stats::kRecordsIn];
  if (sort == "lag") return viewer.figures_of(topic.name, figures).lag_seconds;
  return static_cast<double>(sort == "bytes" ? sums.bytes : sums.records);
}

Json defaults_json(const metadata::View& view, const admin::TopicDefaults& defaults) {
  const metadata::TopicOptions options =
      admin::options_from(metadata::with_defaults({}, view.cluster_defaults()), defaults);
  return {{"partitions", defaults.partitions},
          {"replicas", defaults.replicas},
          {"retention_ms", options.retention_ms},
          {"retention_bytes", options.retention_bytes}};
}

Json topic_json(const Exchange& exchange, const metadata::TopicInfo& topic, const stats::ClusterFigures& figures) {
  using enum metadata::Operation;
  const auto may = [&](metadata::Operation operation) {
    return exchange.authorizer().may(*exchange.caller, operation, metadata::Resource::kTopic, topic.name);
  };
  Json json = stats::topic_row(*exchange.context.metadata.view(), topic, figures, exchange.viewer());
  json["options"] = api::options_json(topic);
  json["configs"] = may(kDescribeConfigs)
                        ? api::settings_json(*exchange.context.metadata.view(), topic, exchange.context.topic_defaults)
                        : Json::array();
  json["allowed"] = {{"read", may(kRead)},
                     {"write", may(kWrite)},
                     {"alter", may(kAlter)},
                     {"alter_configs", may(kAlterConfigs)},
                     {"delete", may(kDelete)}};
  return json;
}

Handled topic_response(Exchange& exchange, int status) {
  const stats::ClusterFiguresPtr figures = co_await cluster_figures(exchange);
  WALRUS_CO_ASSIGN(const metadata::TopicPtr topic, co_await find_topic(exchange, exchange.topic));
  co_return json_response(topic_json(exchange, *topic, *figures), status);
}

Result<admin::TopicChange> requested_change(const Parameters& parameters) {
  WALRUS_ASSIGN(const std::string text, parameters.as_options(kOptionNames));
  WALRUS_ASSIGN(const protocol::TopicOptions options, protocol::parse_topic_options(text));
  return api::change_from(options, parameters.configs());
}

Handled defaults_response(Exchange& exchange) {
  const metadata::ViewPtr view = exchange.context.metadata.view();
  co_return json_response({{"settings", api::cluster_defaults_json(*view, exchange.context.topic_defaults)}});
}

}  // namespace

Handled list_topics(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const Page page, Page::of(exchange.parameters));
  WALRUS_CO_ASSIGN(const std::string sort, exchange.parameters.choice("sort", {"name", "bytes", "records", "rate",
                                                                               "lag", "partitions", "health"}));
  const std::string text = lower_case(exchange.parameters.text("q").value_or(""));
  const stats::ClusterFiguresPtr figures = co_await cluster_figures(exchange);
  const metadata::ViewPtr view = exchange.context.metadata.view();
  if (view->version() == 0) co_return fail(ErrorCode::kRaftNotInitialized);
  const bool sees_all = exchange.viewer().sees(metadata::kAny);
  std::vector<std::tuple<double, std::string_view, const metadata::TopicInfo*>> found;
  for (const auto& [name, partition] : view->partitions()) {
    if (partition->index != 0 || (!text.empty() && !lower_case(name).contains(text)) ||
        (!sees_all && !exchange.viewer().sees(name))) {
      continue;
    }
    found.emplace_back(-rank_of(sort, *view, *partition->topic, *figures, exchange.viewer()), name,
                       partition->topic.get());
  }
  std::ranges::sort(found);
  Json rows = Json::array();
  for (const auto& [rank, name, topic] : page.in(found)) {
    rows.push_back(stats::topic_row(*view, *topic, *figures, exchange.viewer()));
  }
  co_return json_response({{"topics", std::move(rows)},
                           {"total", found.size()},
                           {"defaults", defaults_json(*view, exchange.context.topic_defaults)},
                           {"coverage", stats::coverage_json(*view, *figures)}});
}

Handled get_topic(Exchange& exchange) { return topic_response(exchange, 200); }

Handled create_topic(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const admin::TopicChange settings, requested_change(exchange.parameters));
  const admin::NewTopic wanted = api::new_topic(exchange.topic, settings);
  if (!exchange.context.metadata.view()->find_topic(exchange.topic)) {
    const auto created = co_await exchange.context.changes.run(
        admin::create_topic(exchange.call(), wanted, exchange.context.topic_defaults));
    if (created) co_return co_await topic_response(exchange, 201);
    if (created.error().code != ErrorCode::kExists || !exchange.context.metadata.view()->find_topic(exchange.topic)) {
      co_return fail(created.error());
    }
  }
  WALRUS_CO_ASSIGN(const metadata::TopicPtr topic, co_await find_topic(exchange, exchange.topic));
  WALRUS_CO_TRY(admin::check_same(*exchange.context.metadata.view(), *topic, wanted, exchange.context.topic_defaults));
  co_return co_await topic_response(exchange, 200);
}

Handled alter_topic(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const admin::TopicChange change, requested_change(exchange.parameters));
  if (!change.partitions && !change.replicas && change.aliased.empty() && !change.configs) {
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("a request changes configs, or some of: {}", kOptionNames));
  }
  WALRUS_CO_ASSIGN(const admin::Call call, call_or_dry_run(exchange));
  WALRUS_CO_TRY(co_await exchange.context.changes.run(
      admin::alter_topic(call, exchange.topic, change, exchange.context.topic_defaults)));
  if (call.validate_only) co_return co_await preview_response(exchange, call);
  co_return co_await topic_response(exchange, 200);
}

Handled delete_topic(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const bool skips_backup, exchange.parameters.flag("no_backup"));
  WALRUS_CO_ASSIGN(const admin::Call call, call_or_dry_run(exchange));
  const admin::TopicDeletion deletion{.name = exchange.topic, .skips_backup = skips_backup};
  WALRUS_CO_TRY(co_await exchange.context.changes.run(admin::delete_topic(call, deletion, exchange.context.loop)));
  if (call.validate_only) co_return co_await preview_response(exchange, call);
  co_return no_content();
}

Handled restore_topic(Exchange& exchange) {
  const std::string new_name = exchange.parameters.text("as").value_or("");
  if (!new_name.empty() && !protocol::valid_topic_name(new_name)) co_return fail(ErrorCode::kInvalidTopicName);
  const admin::TopicChange change = api::change_from({}, exchange.parameters.configs());
  admin::TopicRestore request{.topic = exchange.topic,
                              .new_name = new_name,
                              .settings = change.configs.value_or(admin::ConfigChange()),
                              .defaults = exchange.context.topic_defaults};
  WALRUS_CO_ASSIGN(request.with_later_records, exchange.parameters.flag("with_later_records"));
  if (const auto at = exchange.parameters.text("at")) {
    WALRUS_CO_ASSIGN(request.at_ms, protocol::parse_typed_time(*at));
    request.names_checkpoint = protocol::is_checkpoint_name(*at);
  }
  const admin::Call call = exchange.call();
  WALRUS_CO_TRY(co_await admin::current_view(call, access::Action::kAlterCluster));
  if (!exchange.context.restore) co_return fail(ErrorCode::kRefused, "this node has no --bucket");
  AuditAtEnd audit(call);
  const Result<std::string> reply = co_await exchange.context.restore(std::move(request));
  audit.set_outcome(reply ? Status() : fail(reply.error()));
  WALRUS_CO_TRY(reply);
  co_return json_response(api::restored_json(*reply));
}

Handled get_defaults(Exchange& exchange) {
  WALRUS_CO_TRY(co_await described_cluster(exchange));
  co_return co_await defaults_response(exchange);
}

Handled alter_defaults(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const admin::ConfigChange change,
                   admin::as_broker_configs(api::change_from({}, exchange.parameters.configs())));
  WALRUS_CO_ASSIGN(const admin::Call call, call_or_dry_run(exchange));
  WALRUS_CO_TRY(co_await exchange.context.changes.run(
      admin::alter_cluster_defaults(call, change, exchange.context.topic_defaults)));
  if (call.validate_only) co_return co_await preview_response(exchange, call);
  co_return co_await defaults_response(exchange);
}

}  // namespace walrus::http
