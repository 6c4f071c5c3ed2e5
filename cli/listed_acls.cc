#include "cli/listed_acls.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "base/text_encoding.h"
#include "metadata/state/access/subject.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

std::string only_letters(std::string_view word) {
  std::string letters = lower_case(word);
  std::erase_if(letters, [](char c) { return c == '_' || c == '-' || c == ' '; });
  return letters;
}

}  // namespace

std::string ListedAcl::text() const {
  return fmt::format("ACL: {} {} {} on {}{}{}{}", deny ? "deny" : "allow", user, operation, resource,
                     prefixed       ? "s that begin with "
                     : name.empty() ? ""
                                    : " ",
                     name, host == "*" ? "" : " from " + host);
}

bool ListedAcl::opens_cluster() const {
  const bool is_for_all = resource == "cluster" || ((resource == "topic" || resource == "group") && name == "*");
  return user == "ANONYMOUS" && !deny && operation == "all" && is_for_all && !prefixed && host == "*";
}

std::optional<ListedAcls> parse_listed_acls(const std::string& reply) {
  const auto json = nlohmann::json::parse(reply, nullptr, false);
  if (!json.is_array()) return std::nullopt;
  ListedAcls acls;
  for (const nlohmann::json& acl : json) {
    const auto text = [&acl](const char* field) { return acl.value(field, std::string()); };
    acls.push_back({text("user"), acl.value("deny", false), text("operation"), text("resource"),
                    acl.value("prefixed", false), text("resource") == "cluster" ? "" : text("name"), text("host")});
  }
  return acls;
}

std::vector<std::string> typed_operations(std::string_view list) {
  std::vector<std::string> operations;
  while (!list.empty()) {
    const std::string_view word = protocol::take_until(list, ',');
    const auto* const known = std::ranges::find(kOperations, only_letters(word), only_letters);
    operations.emplace_back(known != std::end(kOperations) ? *known : word);
  }
  return operations;
}

std::string typed_user(std::string_view user) {
  user.remove_prefix(metadata::user_type_length(user));
  return std::string(lower_case(user) == "anonymous" ? "ANONYMOUS" : user);
}

std::string exact_user(const std::string& user) { return metadata::user_type_length(user) > 0 ? "User:" + user : user; }

}  // namespace walrus::cli
