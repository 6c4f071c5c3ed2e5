// Tells systemd how the node is, by the datagram that sd_notify(3) describes. Nothing happens under another parent.
#pragma once

#include <string_view>

namespace walrus::server {

void notify_systemd(std::string_view state);

}  // namespace walrus::server
