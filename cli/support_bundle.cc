// walrus-cli support-bundle (on_call.h): one JSON file with all that the cluster says about itself. No route that it
// calls returns a record or a secret.
#include <fmt/chrono.h>
#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <fcntl.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "base/version.h"
#include "cli/all_nodes.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/on_call.h"
#include "cli/one_off.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kMaxDetailedTopics = 1'000;

class Bundle {
 public:
  /// A part that cannot be read has its error in the file, and on stderr.
  OrderedJson part(std::string_view name, client::Result<OrderedJson> json) {
    if (json) {
      ++read_;
      return *std::move(json);
    }
    ++missing_;
    print_error(fmt::format("the bundle lacks {}: {}", name, json.error().text));
    return {{"error", json.error().text}};
  }
  std::size_t read() const { return read_; }
  std::size_t missing() const { return missing_; }

 private:
  std::size_t read_ = 0;
  std::size_t missing_ = 0;
};

OrderedJson gather_bundle(const client::Options& options, Bundle& bundle) {
  OrderedJson json{{"cli_version", software_version()}};
  const std::vector<NodeReply> replies = ask_all_nodes(options);
  for (const NodeReply& reply : replies) {
    const OrderedJson metrics = OrderedJson::parse(reply.metrics, nullptr, false);
    json["metrics"][reply.address] = bundle.part(
        "the metrics of " + reply.address, metrics.is_object() ? client::Result<OrderedJson>(metrics)
                                                               : std::unexpected(client::Error{.text = reply.failure}));
  }
  if (!has_reached_any(replies)) return json;
  client::Connection connection(options);
  for (const char* name :
       {"cluster", "history", "defaults", "users", "acls", "quotas", "mirrors", "transactions", "connections"}) {
    json[name] = bundle.part(name, call_api(connection, "GET", api_path({name})));
  }
  for (const char* name : {"topics", "groups"}) {
    json[name] = bundle.part(name, get_all_pages(connection, api_path({name}), name));
  }
  for (const OrderedJson& node : json["cluster"].value("nodes", OrderedJson::array())) {
    const std::string id = cell_of(node, "id");
    json["nodes"][id] = bundle.part("the settings and the log of node " + id,
                                    call_api(connection, "GET", api_path({"nodes", id, "diagnostics"})));
  }
  const OrderedJson topics = json["topics"].value("topics", OrderedJson::array());
  for (std::size_t i = 0; i < std::min(topics.size(), kMaxDetailedTopics); ++i) {
    const std::string name = topics[i].at("name");
    json["topic_details"].push_back(
        {{"topic", bundle.part("the topic " + name, call_api(connection, "GET", api_path({"topics", name})))},
         {"partitions", bundle.part("the partitions of " + name,
                                    call_api(connection, "GET", api_path({"topics", name, "partitions"})))}});
  }
  return json;
}

/// Only its owner can read the file. Returns 0 or an errno.
int write_new_file(const std::string& path, std::string_view text) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0) return errno;
  ssize_t written = 0;
  while (!text.empty() && (written = ::write(file, text.data(), text.size())) > 0) {
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  const int error = text.empty() ? 0 : errno;
  return ::close(file) == 0 || error != 0 ? error : errno;
}

}  // namespace

ExitStatus run_support_bundle(const client::Options& connection, const OnCallOptions& options) {
  Bundle bundle;
  const std::string text =
      gather_bundle(connection, bundle).dump(1, ' ', false, OrderedJson::error_handler_t::replace) + "\n";
  if (bundle.read() == 0) return report(ExitStatus::kUnreachable, "nothing was written");
  const auto unless_incomplete = [&bundle](ExitStatus printed) {
    return bundle.missing() > 0 ? ExitStatus::kRefused : printed;
  };
  if (options.file == "-") return unless_incomplete(print_text(text));
  const std::string path = options.file.empty()
                               ? fmt::format("walrus-support-{:%Y%m%dT%H%M%SZ}.json", fmt::gmtime(std::time(nullptr)))
                               : options.file;
  if (const int error = write_new_file(path, text); error != 0) {
    return report(ExitStatus::kRefused,
                  fmt::format("cannot write {}: {}", path, std::generic_category().message(error)));
  }
  if (options.json) return unless_incomplete(print_json({{"file", path}, {"missing_parts", bundle.missing()}}));
  return unless_incomplete(print_reply(
      fmt::format("wrote {}. It has no records, passwords or keys, but the names of topics, users and hosts.", path)));
}

}  // namespace walrus::cli
