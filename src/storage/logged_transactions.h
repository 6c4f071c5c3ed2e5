// The last step of each transactional producer in each segment, as far as recovery has seen it in the write-ahead
// logs. Pure; one thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/producer.h"
#include "storage/segment.h"

namespace walrus::storage {

struct LoggedTransaction {
  std::uint16_t epoch = 0;                     ///< of the last batch or marker
  std::optional<std::uint32_t> marker_serial;  ///< of the last marker
  bool ends_with_batch = false;                ///< a batch follows the last marker
};
using LoggedTransactions = std::map<std::pair<SegmentKey, ProducerId>, LoggedTransaction>;

/// Ignores a batch that is not part of a transaction. Safe with any bytes.
void note_logged_batch(LoggedTransactions& logged, SegmentKey key, std::string_view batch);

}  // namespace walrus::storage
