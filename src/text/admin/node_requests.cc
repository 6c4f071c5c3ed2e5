// NODES, DRAIN and REMOVE.
#include <nlohmann/json.hpp>

#include <map>
#include <utility>

#include "admin/nodes.h"
#include "api/shared_forms.h"
#include "text/admin/requests.h"

namespace walrus::text {
namespace {

const char* state_name(metadata::NodeState state) {
  switch (state) {
    case metadata::NodeState::kUp:
      return "up";
    case metadata::NodeState::kDown:
      return "down";
    case metadata::NodeState::kRemoved:
      return "removed";
  }
  return "";
}

std::string nodes_json(const metadata::ViewPtr& view) {
  std::map<NodeId, admin::NodeLoad> held = admin::node_loads(*view);
  auto list = nlohmann::ordered_json::array();
  for (const auto& [id, node] : view->nodes()) {
    if (node.state == metadata::NodeState::kRemoved && !node.member) continue;
    const admin::NodeLoad& share = held[id];
    list.push_back({{"node_id", id.value()},
                    {"peer_address", node.peer_address},
                    {"client_address", node.client_address},
                    {"kafka_address", node.kafka_address},
                    {"state", state_name(node.state)},
                    {"trouble", metadata::reason_of(node.degradation)},
                    {"draining", node.draining},
                    {"voter", node.voter},
                    {"metadata_level", node.level},
                    {"segments_led", share.leads},
                    {"replicas_held", share.replicas},
                    {"sealed_records_held", share.records},
                    {"sealed_bytes_held", share.bytes},
                    {"disk_id", node.disk_id.hex()}});
    if (!node.rack.empty()) list.back()["rack"] = node.rack;
    list.back()["drained"] = node.draining && share.is_drained();
    list.back()["drain_effects"] = admin::drain_effects(*view, id, share);
    list.back()["removal_effects"] = admin::removal_effects(*view, id, share);
  }
  return api::json_text(list);
}

}  // namespace

TextFlow execute_node_request(const admin::Call& call, const protocol::Request& request) {
  const auto options = request.get<protocol::NodeOptions>();
  if (request.verb == protocol::Verb::kDrain) {
    co_return plain_ok(co_await admin::set_draining(call, options.node, !options.cancel));
  }
  if (request.verb == protocol::Verb::kRemove) {
    co_return plain_ok(co_await admin::remove_node(call, options.node, options.lose_data));
  }
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await admin::current_view(call, access::Action::kDescribeCluster));
  co_return nodes_json(view);
}

}  // namespace walrus::text
