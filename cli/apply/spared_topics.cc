#include "cli/apply/spared_topics.h"

#include <algorithm>
#include <initializer_list>

#include "base/text_encoding.h"
#include "cli/api.h"
#include "cli/deletion_preview.h"

namespace walrus::cli {
namespace {

using Affixes = std::initializer_list<std::string_view>;

/// Goes by the names that these programs choose, or that their manuals suggest.
std::string_view program_that_keeps(std::string_view topic) {
  const std::string name = lower_case(topic);
  const auto begins = [&name](Affixes some) {
    return std::ranges::any_of(some, [&name](std::string_view one) { return name.starts_with(one); });
  };
  const auto ends = [&name](Affixes some) {
    return std::ranges::any_of(some, [&name](std::string_view one) { return name.ends_with(one); });
  };
  if (begins({"_"})) return "names with _ in front are internal ones, such as a schema registry's";
  if (begins({"kafkasql-"}) || name == "registry-events") return "it is named like one of Apicurio Registry";
  if (name.contains("connect") && ends({"offset", "offsets", "config", "configs", "status", "statuses"})) {
    return "it is named like one of Kafka Connect";
  }
  const bool is_of_join = name.contains("-subscription-registration") || name.contains("-subscription-response");
  if (ends({"-changelog", "-repartition"}) || is_of_join) return "it is named like one of Kafka Streams";
  if (ends({".internal", ".heartbeats"}) || name == "heartbeats") return "it is named like one of MirrorMaker";
  if (name.contains("schema-changes") || name.contains("schemahistory") || name.contains("schema-history") ||
      name.contains("dbhistory")) {
    return "it is named like the schema history of Debezium";
  }
  return name.contains(".set-aside-") ? "it has the records that a reversal has set aside" : "";
}

}  // namespace

client::Result<std::string_view> reason_to_spare(client::Connection& connection, const ClusterFile& file,
                                                 const std::string& topic) {
  const auto is_prefix = [&topic](const std::string& prefix) { return topic.starts_with(prefix); };
  if (std::ranges::any_of(file.kept_topic_prefixes, is_prefix)) return "the file keeps its prefix";
  if (const std::string_view reason = program_that_keeps(topic); !reason.empty()) return reason;
  const auto preview = preview_json(connection, "DELETE " + topic);
  if (!preview) return std::unexpected(preview.error());
  const std::string role = preview->value("role", "");
  if (role.empty()) return "";
  return role == "mirrored" ? "a mirror fills it" : "it takes the dead letters of a group";
}

}  // namespace walrus::cli
