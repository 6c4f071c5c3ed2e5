// Reads the message formats 0 and 1 of Kafka before 0.11, which old segments and topics with message.format.version
// still have (https://kafka.apache.org/documentation/#messageset).
//
// Safe with any bytes. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus::mirror {

/// Takes the first message from `rest`, and perhaps some that follow, and gives their records as one batch of the
/// current format. They keep their offsets, times and codec; in format 0 the time is -1. The batch has no leader epoch.
/// kCorrupt if the first message is damaged or cut off.
Result<std::string> take_old_messages(std::string_view& rest);

}  // namespace walrus::mirror
