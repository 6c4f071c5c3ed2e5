#include "cli/apply/cluster_file.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/ip_address.h"
#include "base/text_encoding.h"
#include "client/answer.h"
#include "protocol/words.h"
#include "settings/document.h"

namespace walrus::cli {
namespace {

using settings::DocumentNode;
using NodeKind = DocumentNode::Kind;

std::unexpected<Error> wrong_entry(const DocumentNode& node, std::string_view why) {
  return fail(ErrorCode::kInvalidArgument,
              printable(node.line != 0 ? fmt::format("line {}: {}", node.line, why) : std::string(why)));
}

Result<DocumentNode> document_of_json(const OrderedJson& json, std::size_t depth) {
  DocumentNode node{.kind = json.is_object() ? NodeKind::kTable : json.is_array() ? NodeKind::kList : NodeKind::kValue};
  if (depth > settings::kMaxDocumentDepth) return wrong_entry(node, "it is nested too deeply");
  if (node.kind == NodeKind::kValue) {
    node.text = json.is_null() ? "" : json.is_string() ? json.get<std::string>() : json.dump();
    return node;
  }
  for (const auto& [name, child] : json.items()) {
    WALRUS_ASSIGN(node.children.emplace_back(), document_of_json(child, depth + 1));
    if (json.is_object()) node.children.back().name = name;
  }
  return node;
}

/// The library would keep the last of two members with one name, and so drop entries without a word.
Result<DocumentNode> parse_json_document(const std::string& text) {
  std::vector<std::set<std::string>> names(2 * settings::kMaxDocumentDepth);
  std::optional<std::string> repeated;
  const auto is_kept = [&](int signed_depth, OrderedJson::parse_event_t event, const OrderedJson& parsed) {
    const auto depth = static_cast<std::size_t>(signed_depth);
    if (depth + 1 >= names.size()) return false;
    if (event == OrderedJson::parse_event_t::object_start) names[depth + 1].clear();
    if (event == OrderedJson::parse_event_t::key && !names[depth].insert(parsed.get<std::string>()).second) {
      repeated = parsed.get<std::string>();
    }
    return true;
  };
  try {
    const OrderedJson json = OrderedJson::parse(text, is_kept, true, /*ignore_comments=*/true);
    if (repeated) return wrong_entry({}, fmt::format("'{}' is given twice", *repeated));
    if (!json.is_object()) return wrong_entry({}, "it is not an object with topics, acls, quotas and defaults");
    return document_of_json(json, 0);
  } catch (const OrderedJson::exception& error) {
    std::string_view why = error.what();
    protocol::take_until(why, ' ');  // the library's number of the error
    return wrong_entry({}, why);
  }
}

Result<DocumentNode> parse_document(std::string_view bytes) {
  WALRUS_ASSIGN(const std::string text, to_utf8(bytes));
  if (!is_utf8(text)) return wrong_entry({}, "it is not text in UTF-8");
  if (const std::size_t first = text.find_first_not_of(" \t\r\n");
      first < text.size() && (text[first] == '{' || text[first] == '/')) {
    return parse_json_document(text);
  }
  Result<DocumentNode> document = settings::parse_toml_document(text);
  const auto begins_line = [&text](const char* key) { return ("\n" + text).contains(fmt::format("\n{}:", key)); };
  if (document || !(begins_line("topics") || begins_line("acls") || begins_line("quotas"))) return document;
  return wrong_entry({}, "it is YAML, not TOML or JSON; yq -o json converts it");
}

/// A list stands for its values with commas between them.
Result<std::string> value_of_node(const DocumentNode& node) {
  if (node.kind == NodeKind::kTable) return wrong_entry(node, node.name + " is a text or a number");
  std::string text = node.text;
  for (const DocumentNode& item : node.children) {
    if (item.kind != NodeKind::kValue) return wrong_entry(node, node.name + " is a list of texts");
    text += (&item == &node.children.front() ? "" : ",") + item.text;
  }
  return text;
}

Result<bool> flag_of_node(const DocumentNode& node) {
  if (node.text == "true" || node.text == "false") return node.text == "true";
  return wrong_entry(node, node.name + " is true or false");
}

/// TOML reads `retention.ms = 1` as a table `retention`.
Status add_settings(TopicSettings& to, const DocumentNode& node, const std::string& name) {
  if (node.kind != NodeKind::kTable) {
    if (name.empty()) {
      return node.text.empty() && node.children.empty() ? Status()
                                                        : wrong_entry(node, node.name + " is a table of settings");
    }
    WALRUS_ASSIGN(const std::string value, value_of_node(node));
    const Status added = add_typed_setting(to, name, value);
    return added ? added : wrong_entry(node, added.error().detail);
  }
  for (const DocumentNode& child : node.children) {
    WALRUS_TRY(add_settings(to, child, name.empty() ? child.name : name + "." + child.name));
  }
  return {};
}

Status add_topic_entry(ClusterFile& file, const DocumentNode& entry) {
  ClusterFile::Topic topic;
  for (const DocumentNode& member : entry.children) {
    if (member.name == "name") {
      WALRUS_ASSIGN(topic.name, value_of_node(member));
    } else if (member.name == "absent") {
      WALRUS_ASSIGN(topic.absent, flag_of_node(member));
    } else if (member.name == "config" || member.name == "partitions" || member.name == "replicas") {
      WALRUS_TRY(add_settings(topic.settings, member, member.name == "config" ? "" : member.name));
    } else {
      return wrong_entry(
          member, fmt::format("a topic has name, partitions, replicas, config and absent, not '{}'", member.name));
    }
  }
  if (const auto valid = client::check_topic(topic.name); !valid) {
    return wrong_entry(entry, topic.name.empty() ? "a topic has no name" : valid.error().text);
  }
  // They have no default to go back to.
  std::erase_if(topic.settings, [](const auto& setting) {
    return setting.second.empty() && (setting.first == "partitions" || setting.first == "replicas");
  });
  file.topics.push_back(std::move(topic));
  return {};
}

Status add_acl_entry(ClusterFile& file, const DocumentNode& entry) {
  ClusterFile::Acl added{.acl = {.host = "*"}};
  const std::map<std::string, bool*> flags = {
      {"deny", &added.acl.deny}, {"absent", &added.absent}, {"future_user", &added.future_user}};
  Values texts;
  for (const DocumentNode& member : entry.children) {
    if (const auto flag = flags.find(member.name); flag != flags.end()) {
      WALRUS_ASSIGN(*flag->second, flag_of_node(member));
    } else if (std::set<std::string>{"user", "operations", "resource", "name", "prefix", "host"}.contains(
                   member.name)) {
      WALRUS_ASSIGN(texts[member.name], value_of_node(member));
    } else {
      return wrong_entry(
          member,
          fmt::format(
              "an ACL has user, operations, resource, name, prefix, host, deny, future_user and absent, not '{}'",
              member.name));
    }
  }
  std::erase_if(texts, [](const auto& text) { return text.second.empty(); });
  for (const char* name : {"user", "operations", "resource"}) {
    if (!texts.contains(name)) return wrong_entry(entry, fmt::format("an ACL has no {}", name));
  }
  ListedAcl& acl = added.acl;
  acl.user = typed_user(texts["user"]);
  acl.resource = lower_case(texts["resource"]);
  if (acl.resource == "transactional_id" || acl.resource == "transactionalid") acl.resource = "transactional-id";
  if (!std::set<std::string>{"topic", "group", "transactional-id", "cluster"}.contains(acl.resource)) {
    return wrong_entry(entry,
                       fmt::format("a resource is topic, group, transactional-id or cluster, not '{}'", acl.resource));
  }
  if (texts.count("name") + texts.count("prefix") != (acl.resource == "cluster" ? 0U : 1U)) {
    return wrong_entry(entry,
                       fmt::format("an ACL of {} needs either name or prefix, and for the cluster neither", acl.user));
  }
  acl.prefixed = texts.contains("prefix");
  acl.name = texts[acl.prefixed ? "prefix" : "name"];
  if (texts.contains("host")) acl.host = canonical_address(texts["host"]).value_or(texts["host"]);
  for (std::string& operation : typed_operations(texts["operations"])) {
    acl.operation = std::move(operation);
    file.acls.push_back(added);
  }
  return {};
}

Status add_quota_entry(ClusterFile& file, const DocumentNode& entry) {
  ClusterFile::QuotaEntry added;
  for (const DocumentNode& member : entry.children) {
    if (member.name == "absent") {
      WALRUS_ASSIGN(added.absent, flag_of_node(member));
      continue;
    }
    WALRUS_ASSIGN(const std::string value, value_of_node(member));
    if (const Status taken = add_to_quota(added.quota, member.name, value); !taken) {
      return wrong_entry(member, taken.error().detail);
    }
  }
  if (added.quota.entity.empty()) return wrong_entry(entry, "a quota has no user, client_id or ip");
  if (added.quota.rates.empty() && !added.absent) {
    return wrong_entry(entry, "a quota has no rate; absent = true deletes it");
  }
  file.quotas.push_back(std::move(added));
  return {};
}

Status add_prune_section(ClusterFile& file, const DocumentNode& section) {
  if (section.kind != NodeKind::kTable) return wrong_entry(section, "prune is a table; in TOML it begins with [prune]");
  for (const DocumentNode& member : section.children) {
    if (member.name != "keep_topic_prefixes") {
      return wrong_entry(member, fmt::format("prune has keep_topic_prefixes, not '{}'", member.name));
    }
    if (member.kind != NodeKind::kList) return wrong_entry(member, member.name + " is a list of texts");
    for (const DocumentNode& prefix : member.children) {
      // A pattern would match no topic, and all that it was meant for would be deleted.
      if (prefix.kind != NodeKind::kValue || prefix.text.contains('*') || !client::check_topic(prefix.text)) {
        return wrong_entry(member, member.name + " has beginnings of names, such as \"legacy-\", without * or blanks");
      }
      file.kept_topic_prefixes.push_back(prefix.text);
    }
  }
  return {};
}

Status check_each_once(const ClusterFile& file) {
  std::set<std::string> seen;
  for (const ClusterFile::Topic& topic : file.topics) {
    if (!seen.insert(topic.name).second) {
      return wrong_entry({}, fmt::format("the topic {} is listed twice", topic.name));
    }
  }
  for (const ClusterFile::QuotaEntry& entry : file.quotas) {
    const std::string subject = quota_change(entry.quota.entity, {}, {}).subject;
    if (!seen.insert(subject).second) return wrong_entry({}, fmt::format("the {} is listed twice", subject));
  }
  return {};
}

OrderedJson scalar_json(const std::string& text) {
  const OrderedJson number = OrderedJson::parse(text, nullptr, false);
  return number.is_number_integer() && number.dump() == text ? number : OrderedJson(text);
}

std::string toml_value(const OrderedJson& value) {
  std::string text = json_line(value);
  for (std::size_t at = 0; (at = text.find('\x7f', at)) != std::string::npos;) text.replace(at, 1, "\\u007f");
  return text;
}

}  // namespace

Result<ClusterFile> parse_cluster_file(std::string_view bytes) {
  WALRUS_ASSIGN(const DocumentNode root, parse_document(bytes));
  ClusterFile file;
  for (const DocumentNode& section : root.children) {
    if (section.name == "defaults") {
      WALRUS_TRY(add_settings(file.defaults, section, ""));
      continue;
    }
    if (section.name == "prune") {
      WALRUS_TRY(add_prune_section(file, section));
      continue;
    }
    const auto add = section.name == "topics"   ? add_topic_entry
                     : section.name == "acls"   ? add_acl_entry
                     : section.name == "quotas" ? add_quota_entry
                                                : nullptr;
    if (add == nullptr) {
      return wrong_entry(section,
                         fmt::format("the file has topics, acls, quotas, defaults and prune, not '{}'", section.name));
    }
    const auto is_table = [](const DocumentNode& entry) { return entry.kind == NodeKind::kTable; };
    if (is_table(section) || !section.text.empty() || !std::ranges::all_of(section.children, is_table)) {
      return wrong_entry(section,
                         fmt::format("{0} is a list of entries; in TOML each begins with [[{0}]]", section.name));
    }
    for (const DocumentNode& entry : section.children) WALRUS_TRY(add(file, entry));
  }
  WALRUS_TRY(check_each_once(file));
  return file;
}

OrderedJson cluster_file_json(const ClusterFile& file) {
  OrderedJson json = OrderedJson::object();
  for (const auto& [name, value] : file.defaults) json["defaults"][name] = scalar_json(value);
  for (const ClusterFile::Topic& topic : file.topics) {
    OrderedJson& entry = json["topics"].emplace_back(OrderedJson{{"name", topic.name}});
    for (const char* name : {"partitions", "replicas"}) {
      if (topic.settings.contains(name)) entry[name] = scalar_json(topic.settings.at(name));
    }
    for (const auto& [name, value] : topic.settings) {
      if (!entry.contains(name)) entry["config"][name] = scalar_json(value);
    }
  }
  std::map<ListedAcl, std::vector<std::string>> operations;
  for (ClusterFile::Acl entry : file.acls) {
    std::string operation = std::exchange(entry.acl.operation, {});
    operations[entry.acl].push_back(std::move(operation));
  }
  for (const auto& [acl, list] : operations) {
    OrderedJson& entry = json["acls"].emplace_back(
        OrderedJson{{"user", exact_user(acl.user)}, {"operations", list}, {"resource", acl.resource}});
    if (!acl.name.empty()) entry[acl.prefixed ? "prefix" : "name"] = acl.name;
    if (acl.host != "*") entry["host"] = acl.host;
    if (acl.deny) entry["deny"] = true;
  }
  for (const ClusterFile::QuotaEntry& quota : file.quotas) {
    OrderedJson& entry = json["quotas"].emplace_back(quota.quota.entity);
    for (const auto& [name, rate] : quota.quota.rates) entry[name] = scalar_json(rate);
  }
  return json;
}

std::string cluster_file_toml(const ClusterFile& file) {
  const OrderedJson json = cluster_file_json(file);
  std::string text;
  const auto add_table = [&text](const std::string& heading, const OrderedJson& table) {
    text += fmt::format("{}{}\n", text.empty() ? "" : "\n", heading);
    for (const auto& [name, value] : table.items()) {
      if (!value.is_object()) {
        text += fmt::format("{} = {}\n", name.contains('.') ? toml_value(name) : name, toml_value(value));
      }
      for (const auto& [inner, setting] : value.items()) {
        if (value.is_object()) text += fmt::format("{}.{} = {}\n", name, toml_value(inner), toml_value(setting));
      }
    }
  };
  for (const auto& [section, entries] : json.items()) {
    if (entries.is_object()) add_table(fmt::format("[{}]", section), entries);
    for (const OrderedJson& entry : entries) {
      if (entries.is_array()) add_table(fmt::format("[[{}]]", section), entry);
    }
  }
  return text;
}

}  // namespace walrus::cli
