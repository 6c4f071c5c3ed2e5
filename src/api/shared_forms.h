// What the text protocol and the HTTP API both accept and show: the same words, and the same JSON. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "admin/planned_deletions.h"
#include "admin/topics.h"
#include "admin/transactions.h"
#include "base/result.h"
#include "metadata/state/access/access.h"
#include "metadata/state/view.h"
#include "protocol/topic_options.h"

namespace walrus::api {

using Json = nlohmann::ordered_json;

/// Replaces bytes that are not UTF-8.
std::string json_text(const Json& json);

/// A config without a value gets its default.
admin::TopicChange change_from(const protocol::TopicOptions& options,
                               const std::map<std::string, std::optional<std::string>>& given_configs);
admin::NewTopic new_topic(std::string name, const admin::TopicChange& settings);
/// All settings that have an effect, and any others that are set.
Json settings_json(const metadata::View& view, const metadata::TopicInfo& topic, const admin::TopicDefaults& defaults);
/// The settings that can have a cluster-wide default, as a topic that this node creates now would have them.
Json cluster_defaults_json(const metadata::View& view, const admin::TopicDefaults& defaults);
Json preview_json(const admin::DeletionPreview& preview);
/// The reply to RESTORE.
Json restored_json(std::string_view reply);
Json options_json(const metadata::TopicInfo& topic);
Json compaction_json(const metadata::PartitionInfo& partition);
Json segment_json(const metadata::SegmentInfo& segment);
Json transactions_json(const admin::TransactionPage& page, std::int64_t now_ms);

/// ANONYMOUS is case-insensitive.
std::string user_named(std::string_view user);
Result<metadata::Operation> parse_operation(std::string_view word);
std::optional<metadata::Resource> resource_named(std::string_view word);
bool is_administrator(const metadata::AccessPtr& access, const std::string& user);
Json users_json(const metadata::AccessPtr& access, bool requires_login);
Json acls_json(const metadata::View& view);

}  // namespace walrus::api
