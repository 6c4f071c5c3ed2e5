#include "access/audit.h"

#include <nlohmann/json.hpp>

#include "base/log.h"

namespace walrus::access {

void audit(const Caller& caller, std::string_view change, std::string_view outcome) {
  // As JSON, in which no name can end the line or the text.
  const nlohmann::ordered_json line = {
      {"user", caller.user}, {"address", caller.address}, {"change", change}, {"outcome", outcome}};
  log::audit(line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

}  // namespace walrus::access
