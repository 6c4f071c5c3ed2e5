#include "text/state_reply.h"

#include <nlohmann/json.hpp>

namespace walrus::text {

std::string visible_state(std::string_view json, const access::Authorizer& authorizer, access::Caller& caller) {
  // The reply may have megabytes, so only this member is parsed. Quotes within a JSON string are escaped.
  constexpr std::string_view kMember = R"(,"held_back_by":")";
  std::string state(json);
  const std::size_t begin = json.find(kMember);
  if (begin == std::string_view::npos) return state;
  const std::size_t opening = begin + kMember.size() - 1;
  std::size_t closing = opening + 1;
  while (closing < json.size() && json[closing] != '"') closing += json[closing] == '\\' ? 2 : 1;
  const auto id = nlohmann::json::parse(json.substr(opening, closing + 1 - opening), nullptr, false);
  const bool visible = id.is_string() && authorizer.may(caller, metadata::Operation::kDescribe,
                                                        metadata::Resource::kTransactionalId, id.get<std::string>());
  if (!visible) state.erase(begin, closing + 1 - begin);
  return state;
}

}  // namespace walrus::text
