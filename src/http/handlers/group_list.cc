#include "http/handlers/group_list.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/text_encoding.h"
#include "consumer_groups/membership.h"
#include "http/handlers/handlers.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::http {
namespace {

/// A group in some of its topics, the one furthest behind first.
using ListedGroup = std::vector<const stats::GroupFigures*>;

Json merged_group_json(const metadata::View& view, const ListedGroup& group) {
  Json row = group_json(view, *group.front());
  for (std::size_t i = 1; i < group.size(); ++i) {
    const Json other = stats::group_row(view, *group[i]);
    for (const char* sum :
         {"lag_records", "leased", "failed", "dead", "dropped", "dead_waiting", "partitions_without_offset"}) {
      if (other.contains(sum)) row[sum] = row.value(sum, std::uint64_t{0}) + other.value(sum, std::uint64_t{0});
    }
  }
  row["topic_count"] = group.size();
  return row;
}

}  // namespace

Json group_json(const metadata::View& view, const stats::GroupFigures& group) {
  Json row = stats::group_row(view, group);
  const metadata::ConsumerGroupPtr kafka = stats::kafka_group_of(view, group);
  if (kafka && (kafka->members == 0 || kafka->has_stored_members())) {
    row["state"] = consumer_groups::Membership(*kafka, {}).state_name();
  }
  return row;
}

Handled list_groups(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const Page page, Page::of(exchange.parameters));
  WALRUS_CO_ASSIGN(const std::string sort, exchange.parameters.choice("sort", {"lag", "name", "topic"}));
  const std::string text = lower_case(exchange.parameters.text("q").value_or(""));
  const auto topic = exchange.parameters.text("topic");
  const auto name = exchange.parameters.text("name");
  WALRUS_CO_ASSIGN(const bool merges, exchange.parameters.flag("merge"));
  const stats::ClusterFiguresPtr figures = co_await cluster_figures(exchange);
  std::vector<ListedGroup> found;
  std::map<std::pair<std::string_view, int>, std::size_t> places;  // in `found`, by name and kind
  for (const stats::GroupFigures& group : figures->groups) {
    const bool fits = (!topic || *topic == group.topic()) && (!name || *name == group.name());
    if (!fits || !exchange.viewer().sees(group)) continue;
    std::size_t place = found.size();
    const bool spans_topics = !group.name().empty() && group.name() != metadata::kSharedGroup;
    if (merges && spans_topics) place = places.try_emplace({group.name(), group.kind()}, place).first->second;
    if (place == found.size()) found.emplace_back();
    found[place].push_back(&group);
  }
  std::erase_if(found, [&](const ListedGroup& group) {
    return std::ranges::none_of(group, [&](const auto* one) {
      return lower_case(one->name()).contains(text) || lower_case(one->topic()).contains(text);
    });
  });
  if (sort != "lag") {
    std::ranges::sort(found, {}, [&](const ListedGroup& group) {
      const stats::GroupFigures* const one = group.front();
      return sort == "name" ? std::tie(one->name(), one->topic()) : std::tie(one->topic(), one->name());
    });
  }
  const metadata::ViewPtr view = exchange.context.metadata.view();
  Json rows = Json::array();
  for (const ListedGroup& group : page.in(found)) {
    rows.push_back(merges ? merged_group_json(*view, group) : group_json(*view, *group.front()));
  }
  co_return json_response(
      {{"groups", std::move(rows)}, {"total", found.size()}, {"coverage", stats::coverage_json(*view, *figures)}});
}

}  // namespace walrus::http
