#include "cursors/group_list.h"

#include <nlohmann/json.hpp>

namespace walrus::cursors {

std::string group_list_json(const GroupList& list) {
  auto rows = nlohmann::ordered_json::array();
  for (const GroupRow& group : list) {
    rows.push_back({{"group", group.name},
                    {"offset", group.offset.value()},
                    {"committed", group.committed.value()},
                    {"end", group.end.value()},
                    {"lag", group.end > group.offset ? group.end - group.offset : 0}});
    if (group.of_kafka) rows.back().update({{"kind", "kafka"}, {"members", group.members}});
    if (!group.type.empty()) rows.back()["type"] = group.type;
    if (group.type == "share") rows.back()["members"] = group.members;
    if (!group.has_offset) rows.back()["has_offset"] = false;
    if (group.inactive) rows.back()["inactive"] = true;
  }
  return rows.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

Result<GroupList> parse_group_list(std::string_view json) try {
  GroupList list;
  for (const auto& row : nlohmann::ordered_json::parse(json)) {
    const auto offset = [&row](const char* name) { return Offset(row.at(name).get<std::uint64_t>()); };
    list.push_back({.name = row.at("group").get<std::string>(),
                    .offset = offset("offset"),
                    .committed = offset("committed"),
                    .end = offset("end"),
                    .of_kafka = row.contains("kind"),
                    .type = row.value("type", ""),
                    .members = row.value("members", 0U),
                    .has_offset = row.value("has_offset", true),
                    .inactive = row.value("inactive", false)});
  }
  return list;
} catch (const nlohmann::json::exception&) {
  return fail(ErrorCode::kCorrupt, "malformed list of groups from the topic's leader");
}

}  // namespace walrus::cursors
