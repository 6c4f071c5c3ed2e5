// Calls the administrative routes of the HTTP API through the client port (docs/internals/adr/0084). Main thread.
#pragma once

#include <nlohmann/json.hpp>

#include <chrono>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "base/partition_name.h"
#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

using OrderedJson = nlohmann::ordered_json;

/// "/v1/topics/a%2Fb" of {"topics", "a/b"}.
std::string api_path(std::initializer_list<std::string_view> segments);
/// The JSON of the response; null if it has none. `wait` is how long the node may take besides the timeout.
client::Result<OrderedJson> call_api(client::Connection& connection, std::string_view method, const std::string& path,
                                     const OrderedJson& parameters = {}, std::chrono::milliseconds wait = {});
/// The response to a GET, with the rows of all pages in its member `list`.
client::Result<OrderedJson> get_all_pages(client::Connection& connection, const std::string& path, const char* list);
/// The reply to a request of the text protocol that has JSON.
client::Result<OrderedJson> ask_json(client::Connection& connection, const std::string& request,
                                     std::chrono::milliseconds wait = {});

/// Takes `logs#3` or `logs#0` apart. Nothing for any other name, and if a topic has that very name.
std::optional<PartitionName> partition_named(client::Connection& connection, std::string_view name);

bool is_not_found(const client::Error& error);
/// Says on stderr if some nodes have not contributed to a response.
void note_coverage(const OrderedJson& response);

std::string json_line(const OrderedJson& json);
ExitStatus print_json(const OrderedJson& json);
/// A member for a table: text as it is, the items of a list with commas, and "-" for nothing.
std::string cell_of(const OrderedJson& object, const char* name);

}  // namespace walrus::cli
