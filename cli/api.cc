#include "cli/api.h"

#include <fmt/core.h>

#include <cstddef>
#include <utility>

#include "cli/console.h"
#include "cli/one_off.h"
#include "http_client/url.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kRowsOfPage = 1'000;

client::Result<OrderedJson> json_in(const client::Result<std::string>& reply) {
  if (!reply) return std::unexpected(reply.error());
  OrderedJson json = reply->empty() ? OrderedJson() : OrderedJson::parse(*reply, nullptr, false);
  if (!json.is_discarded()) return json;
  return std::unexpected(client::Error{.kind = client::ErrorKind::kProtocol, .text = "the reply is not JSON"});
}

std::string value_cell(const OrderedJson& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

}  // namespace

std::string api_path(std::initializer_list<std::string_view> segments) {
  std::string path = "/v1";
  for (const std::string_view segment : segments) {
    path += (segment.starts_with('~') ? "/~" : "/") + http_client::url_encoded(segment);
  }
  return path;
}

client::Result<OrderedJson> call_api(client::Connection& connection, std::string_view method, const std::string& path,
                                     const OrderedJson& parameters, std::chrono::milliseconds wait) {
  auto reply = ask(connection,
                   fmt::format("API {} {} {}", method, path, parameters.is_null() ? "" : json_line(parameters)), wait);
  if (!reply && reply.error().text.starts_with("unknown command")) {
    reply.error().text = "not supported: this command needs nodes of version 0.4 or later";
  }
  return json_in(reply);
}

client::Result<OrderedJson> get_all_pages(client::Connection& connection, const std::string& path, const char* list) {
  OrderedJson rows = OrderedJson::array();
  for (;;) {
    auto page = call_api(connection, "GET", path, {{"skip", rows.size()}, {"max", kRowsOfPage}});
    if (!page) return page;
    if (!page->contains(list)) {
      return std::unexpected(client::Error{.kind = client::ErrorKind::kProtocol, .text = "the reply has no list"});
    }
    const bool is_last = page->at(list).size() < kRowsOfPage;
    for (OrderedJson& row : page->at(list)) rows.push_back(std::move(row));
    if (!is_last) continue;
    (*page)[list] = std::move(rows);
    return page;
  }
}

client::Result<OrderedJson> ask_json(client::Connection& connection, const std::string& request,
                                     std::chrono::milliseconds wait) {
  return json_in(ask(connection, request, wait));
}

std::optional<PartitionName> partition_named(client::Connection& connection, std::string_view name) {
  const bool is_first = name.size() > 2 && name.ends_with("#0");
  const auto split = is_first ? PartitionName{name.substr(0, name.size() - 2)} : split_partition_name(name);
  if (!split) return std::nullopt;
  const auto topic = call_api(connection, "GET", api_path({"topics", name}));
  return !topic && is_not_found(topic.error()) ? split : std::nullopt;
}

bool is_not_found(const client::Error& error) {
  return error.text.starts_with("not found") || error.text.starts_with("topic not found");
}

void note_coverage(const OrderedJson& response) {
  const OrderedJson& coverage = response.at("coverage");
  if (coverage.at("reporting") >= coverage.at("nodes")) return;
  print_error(fmt::format("only {} of {} nodes have answered, so figures are missing", cell_of(coverage, "reporting"),
                          cell_of(coverage, "nodes")));
}

std::string json_line(const OrderedJson& json) {
  return json.dump(-1, ' ', false, OrderedJson::error_handler_t::replace);
}

ExitStatus print_json(const OrderedJson& json) { return print_reply(json_line(json)); }

std::string cell_of(const OrderedJson& object, const char* name) {
  if (!object.contains(name) || object.at(name).empty()) return "-";
  std::string text;
  for (const OrderedJson& item : object.at(name)) text += (text.empty() ? "" : ",") + value_cell(item);
  return text.empty() ? "-" : text;
}

}  // namespace walrus::cli
