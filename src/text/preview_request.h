// PREVIEW: validates another request, and replies with the records that it would delete. Loop thread only.
#pragma once

#include <string_view>

#include "admin/call.h"
#include "broker/broker.h"
#include "text/request_flow.h"

namespace walrus::text {

/// The arguments outlive the flow.
TextFlow execute_preview(broker::Broker& broker, const admin::Call& call, std::string_view text);

}  // namespace walrus::text
