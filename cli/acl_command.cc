#include "cli/acl_command.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <iterator>
#include <optional>
#include <utility>

#include "base/standard_streams.h"
#include "base/text_encoding.h"
#include "cli/api.h"
#include "cli/changes.h"
#include "cli/console.h"
#include "cli/listed_acls.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "cli/user_command.h"
#include "client/answer.h"
#include "metadata/state/access/subject.h"
#include "protocol/name_word.h"

namespace walrus::cli {
namespace {

std::string acl_table(const ListedAcls& acls) {
  std::vector<TableRow> rows{{"USER", "MAY", "OPERATION", "RESOURCE", "NAME", "FROM"}};
  for (const ListedAcl& acl : acls) {
    rows.push_back({acl.user, acl.deny ? "no" : "yes", acl.operation, acl.resource + (acl.prefixed ? "s" : ""),
                    acl.name + (acl.prefixed ? "…" : ""), acl.host});
  }
  return table_text(rows);
}

ExitStatus list_acls(client::Connection& connection, bool as_json) {
  const auto reply = ask(connection, "RIGHTS");
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const std::optional<ListedAcls> acls = as_json ? std::nullopt : parse_listed_acls(*reply);
  return print_text(acls ? acl_table(*acls) : *reply + "\n");
}

/// The ACLs of the user in any spelling, of certificates with that name, and of everybody. Nothing if they cannot be
/// listed, as after callers have removed their own.
std::optional<ListedAcls> acls_concerning(client::Connection& connection, std::string_view typed) {
  const std::string user = typed_user(typed);
  std::optional<ListedAcls> acls = parse_listed_acls(ask(connection, "RIGHTS").value_or(""));
  if (!acls) return acls;
  std::erase_if(*acls, [&](const ListedAcl& acl) {
    const bool is_of_anybody = acl.user == "*" || (user == "*" && acl.user == "ANONYMOUS");
    return !is_of_anybody && acl.user != typed && lower_case(acl.user) != lower_case(user) &&
           !metadata::has_name(acl.user, user) && !metadata::has_name(user, acl.user);
  });
  std::ranges::sort(*acls);
  return acls;
}

/// Whether `wide` is for all the names that `narrow` is for.
bool covers_names(const ListedAcl& wide, const ListedAcl& narrow) {
  return wide.prefixed ? narrow.name.starts_with(wide.name) : wide.name == "*" || wide.name == narrow.name;
}

/// Whether both ACLs allow, or both deny, some operation on some resource.
bool acls_overlap(const ListedAcl& one, const ListedAcl& other) {
  return one.deny == other.deny && one.resource == other.resource &&
         (one.operation == other.operation || one.operation == "all" || other.operation == "all") &&
         (covers_names(one, other) || covers_names(other, one));
}

void show_acls(std::string_view heading, ListedAcls acls) {
  constexpr std::size_t kMaxRows = 20;
  if (acls.empty()) return;
  const std::string more = acls.size() > kMaxRows ? fmt::format("and {} more\n", acls.size() - kMaxRows) : "";
  acls.resize(std::min(acls.size(), kMaxRows));
  print_stderr("{}:\n{}{}", heading, acl_table(acls), more);
}

std::vector<Change> acl_changes(Change::Kind kind, const ListedAcls& with, const ListedAcls& without) {
  std::vector<Change> changes;
  for (const ListedAcl& acl : with) {
    if (!std::ranges::binary_search(without, acl)) changes.push_back({kind, acl.text()});
  }
  return changes;
}

/// Quoted, unless a shell takes it as it is.
std::string as_shell_word(std::string_view word) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-,:/").contains(c);
  };
  if (std::ranges::all_of(word, is_plain)) return std::string(word);
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return printable(quoted) + "'";
}

/// An ALLOW for `pay*` is stored, and matches only that very name. The node refuses such a DENY.
void note_pattern(client::Connection& connection, const AclCommandOptions& options) {
  if (options.deny || options.resource.size() < 2) return;
  const std::string& name = options.resource[1];
  std::string kind = lower_case(options.resource[0]);
  const bool is_prefix = kind.ends_with('s');
  if (is_prefix) kind.pop_back();
  if (!name.contains('*') || (name == "*" && !is_prefix)) return;
  if (kind == "topic" && ask(connection, "DESCRIBE " + name)) return;
  const auto command = [&](std::string_view verb, std::string_view resource, std::string_view word) {
    return fmt::format("walrus-cli acl {} {} {} {} {}{}", verb, as_shell_word(options.user),
                       as_shell_word(options.operations), resource, as_shell_word(word),
                       options.host.empty() ? "" : " --host " + options.host);
  };
  const std::string prefix = name.substr(0, name.find('*'));
  std::string text =
      fmt::format("{} is not a pattern: this ACL matches only a name with a * in it.\n", printable(name));
  if (name == "*") {
    text += "For all names: " + command("add", kind, "*");
  } else if (prefix.size() + 1 == name.size()) {
    text += fmt::format("For all that begin with {}: {}", printable(prefix), command("add", kind + "s", prefix));
  } else {
    text += "An ACL is for one name, or for a prefix: " + command("add", kind + "s", "PREFIX");
  }
  print_error(text + "\nTo remove this one: " + command("remove", options.resource[0], name));
}

ExitStatus add_acls(client::Connection& connection, const AclCommandOptions& options, const std::string& request) {
  const std::optional<ListedAcls> before = acls_concerning(connection, options.user);
  if (const auto added = ask(connection, request); !added) return report(added.error(), RequestKind::kOther, {});
  const std::optional<ListedAcls> after = acls_concerning(connection, options.user);
  if (!options.future_user) note_unknown_users(connection, {options.user});
  note_pattern(connection, options);
  if (!before || !after) return options.json ? print_json({{"changes", nullptr}}) : print_reply("OK");
  return print_changes(acl_changes(Change::Kind::kCreated, *after, *before), options.json, "the ACL exists already",
                       "OK");
}

/// Says so if clients without a login have lost their last ACL for a kind of resource.
void note_shut_out(client::Connection& connection, const ListedAcls& before, const ListedAcls& after) {
  std::vector<std::string> closed;
  for (const auto& [resource, words] :
       {std::pair("topic", "any topic"), std::pair("group", "any group"), std::pair("cluster", "the cluster")}) {
    const auto admits = [resource](const ListedAcl& acl) {
      return !acl.deny && acl.resource == resource && (acl.user == "ANONYMOUS" || acl.user == "*");
    };
    if (std::ranges::any_of(before, admits) && std::ranges::none_of(after, admits)) closed.emplace_back(words);
  }
  if (closed.empty()) return;
  const auto login = call_api(connection, "GET", "/v1/login");
  const bool has_no_users = login && !login->value("has_users", true);
  print_error(fmt::format("clients without a login can no longer use {}.{}", fmt::join(closed, " or "),
                          has_no_users ? " The cluster has no users, so that shuts out all clients but those with a "
                                         "certificate. walrus-cli acl add undoes it"
                                       : ""));
}

/// Compares the ACLs before and after, since the reply does not list them, and an older node replies OK in any case.
ExitStatus remove_acls(client::Connection& connection, const AclCommandOptions& options, const std::string& request) {
  const std::optional<ListedAcls> before = acls_concerning(connection, options.user);
  const auto reply = connection.call(request);
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  if (reply->kind == client::Reply::Kind::kError && !(options.if_exists && reply->payload.starts_with("not found"))) {
    return report(client::server_error(*reply), RequestKind::kOther, {});
  }
  const bool is_ok = reply->kind == client::Reply::Kind::kOk;
  std::optional<ListedAcls> after = acls_concerning(connection, options.user);
  if (!is_ok || (before && before == after)) {
    print_error(fmt::format("nothing was removed: {} has no such ACL", printable(options.user)));
    show_acls("These ACLs exist", after.value_or(ListedAcls()));
    if (options.json) print_changes({}, true, {});
    return options.if_exists ? ExitStatus::kOk : ExitStatus::kRefused;
  }
  if (before && after) note_shut_out(connection, *before, *after);
  if (options.json) {
    return before && after ? print_changes(acl_changes(Change::Kind::kDeleted, *before, *after), true, {})
                           : print_json({{"changes", nullptr}});
  }
  if (before && after) {
    ListedAcls removed;
    std::ranges::set_difference(*before, *after, std::back_inserter(removed));
    show_acls("Removed", removed);
    std::erase_if(*after, [&](const ListedAcl& left) {
      return std::ranges::none_of(removed, [&](const ListedAcl& gone) { return acls_overlap(left, gone); });
    });
    show_acls("These ACLs remain, and cover some of the same access", *after);
  }
  return print_text("OK\n");
}

}  // namespace

ExitStatus run_acl(client::Connection& connection, const AclCommandOptions& options) {
  using Action = AclCommandOptions::Action;
  if (options.action == Action::kList) return list_acls(connection, options.json);
  std::string request =
      fmt::format("{} {}", options.action == Action::kAdd ? "GRANT" : "REVOKE", protocol::name_word(options.user));
  if (options.future_user && options.deny) request += " future_user=1";
  if (options.deny) request += " deny=1";
  if (!options.host.empty()) request += " host=" + options.host;
  if (!options.operations.empty()) request += fmt::format(" {}", fmt::join(typed_operations(options.operations), ","));
  if (!options.resource.empty()) request += " " + options.resource.front();
  if (options.resource.size() > 1) request += "=" + protocol::name_word(options.resource[1]);
  return options.action == Action::kRemove ? remove_acls(connection, options, request)
                                           : add_acls(connection, options, request);
}

}  // namespace walrus::cli
