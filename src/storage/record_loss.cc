#include "storage/record_loss.h"

#include <vector>

#include "base/checksummed_text.h"
#include "storage/layout.h"
#include "storage/promises/promise_table.h"
#include "storage/state_file_checks.h"

namespace walrus::storage {

std::optional<std::uint64_t> find_record_loss(io::Disk& disk, const std::string& node) {
  for (const StoredStateFile& stored : list_state_files(disk, node).value_or(std::vector<StoredStateFile>())) {
    if (row_of(stored.file).codec != StateFileRow::Codec::kPromises) continue;
    const auto table = PromiseTable::decode(disk.read_file(stored.path).value_or(""));  // others report its damage
    if (!table || !table->has_lost_records()) continue;
    const std::string bound = disk.read_file(layout::promises_lost_at(node)).value_or("");
    return parse_number_file(kLossBoundName, bound).value_or(UINT64_MAX);
  }
  return std::nullopt;
}

}  // namespace walrus::storage
