#include "listings.h"

#include <nlohmann/json.hpp>

#include "answer.h"

namespace walrus::client {
namespace {

template <class T, class Read>
Result<T> read_json(const Result<Reply>& reply, Read read) {
  const auto text = payload_of(reply);
  if (!text) return std::unexpected(text.error());
  try {
    return read(nlohmann::json::parse(*text));
  } catch (const nlohmann::json::exception& error) {
    return std::unexpected(
        Error{.kind = ErrorKind::kProtocol, .text = std::string("unexpected answer: ") + error.what()});
  }
}

}  // namespace

Result<TopicPage> topics_of(const Result<Reply>& reply) {
  return read_json<TopicPage>(reply, [](const nlohmann::json& json) {
    TopicPage page{.more = json.at("more")};
    for (const nlohmann::json& row : json.at("topics")) {
      page.topics.push_back(
          {.name = row.at("topic"), .partitions = row.value("partitions", 1U), .replicas = row.at("replicas")});
    }
    return page;
  });
}

Result<std::vector<GroupSummary>> groups_of(const Result<Reply>& reply) {
  return read_json<std::vector<GroupSummary>>(reply, [](const nlohmann::json& json) {
    std::vector<GroupSummary> groups;
    for (const nlohmann::json& row : json) {
      groups.push_back({.name = row.at("group"),
                        .offset = row.at("offset"),
                        .committed = row.at("committed"),
                        .lag = row.at("lag")});
    }
    return groups;
  });
}

}  // namespace walrus::client
