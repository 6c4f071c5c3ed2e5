// Reads topics, and prints them: topic list, topic describe, and the cluster-wide defaults. Main thread.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <optional>
#include <string>

#include "cli/changes.h"
#include "cli/topic_command.h"

namespace walrus::cli {

/// The rows of all pages of TOPICS.
client::Result<nlohmann::json> all_topics(client::Connection& connection);

struct TopicValues {
  Values all;  ///< its settings, "partitions" and "replicas"
  Values own;  ///< without the settings that have a default
};
/// Nothing if there is no such topic.
client::Result<std::optional<TopicValues>> read_topic_values(client::Connection& connection, const std::string& topic);
/// `own` are the cluster-wide defaults that are set.
client::Result<TopicValues> read_default_values(client::Connection& connection);

ExitStatus list_topics(client::Connection& connection, bool as_json);
ExitStatus describe_topic(client::Connection& connection, const TopicCommandOptions& options);
ExitStatus list_defaults(client::Connection& connection, bool as_json);

/// The JSON of DESCRIBE as text. Returns unexpected JSON unchanged.
std::string topic_description(const std::string& json);

}  // namespace walrus::cli
