// The table of what the admin port serves. docs/reference/openapi.json describes the routes below /v1.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "access/action.h"
#include "base/counters.h"
#include "http/exchange.h"

namespace walrus::http {

/// Who may use a route, before ACLs are checked.
enum class Exposure : std::uint8_t {
  kProbe,    ///< everybody, even without TLS
  kPage,     ///< everybody; it has no data of the cluster
  kMetrics,  ///< like kStatus, but under any host name if other machines can reach the port
  kStatus,   ///< only pages of the node's own origin, and programs
  kFull,     ///< like kStatus, but only if the port serves records and changes
};

struct Route {
  std::string_view method;
  std::string_view pattern;  ///< {topic}, {node} and any other {name} stand for a segment
  Handler* handler;
  Exposure exposure;
  access::Action action;
  std::string_view parameters = {};
  RequestClass kind = RequestClass::kAdmin;

  bool is_monitoring() const { return exposure == Exposure::kProbe || exposure == Exposure::kMetrics; }
  bool takes_records() const { return kind == RequestClass::kWrite; }
};

struct Match {
  const Route* route = nullptr;  ///< null: no route has this path and method
  std::string allowed = {};      ///< the methods of the path; empty when there is no such path
};
/// Also sets the names of the path in `exchange`.
Match find_route(const std::vector<std::string>& segments, Exchange& exchange);

}  // namespace walrus::http
