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
  }
  return api::json_text(list);
}

}  // namespace

void execute_node_request(const admin::Call& call, const protocol::Request& request, TextDone done) {
  const auto options = request.get<protocol::NodeOptions>();
  switch (request.verb) {
    case protocol::Verb::kDrain:
      return admin::set_draining(call, options.node, !options.cancel, plain_ok(std::move(done)));
    case protocol::Verb::kRemove:
      return admin::remove_node(call, options.node, options.lose_data, plain_ok(std::move(done)));
    default:
      return admin::current_view(call, access::Action::kDescribeCluster, {}, encoded_by(nodes_json, std::move(done)));
  }
}

}  // namespace walrus::text
