// Where in the partitions of a topic a read begins or ends. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "protocol/read_requests.h"

namespace walrus::http {

/// One of the three is set.
struct TopicPosition {
  std::optional<protocol::Position> in_each = {};  ///< an offset, earliest, latest or a time, as in walrus-cli
  std::optional<std::uint64_t> before_end = {};    ///< "-50": 50 records before the end of each partition
  std::map<std::uint32_t, Offset> cursor = {};     ///< "0:12,1:40": an offset for each partition
};

/// kInvalidArgument names `parameter`.
Result<TopicPosition> parse_topic_position(std::string_view parameter, std::string_view text);

}  // namespace walrus::http
