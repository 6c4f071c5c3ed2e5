// How much of the metadata's budget (budget.h) each table takes. Plain values.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace walrus::metadata {

enum class Table : std::uint8_t {
  kPartitions,
  kSegments,
  kCursors,  ///< the position of a text protocol group or a share group, in one partition
  kConsumerGroups,
  kOffsets,
  kGroupConfigs,
  kTransactionalIds,
  kProducers,  ///< the named producers of the text protocol
  kUsersAndAcls,
};
/// The names of the tables, as metrics and messages spell them.
inline constexpr std::array<std::string_view, 9> kTableNames = {"partitions",        "segments",  "cursors",
                                                                "consumer_groups",   "offsets",   "group_configs",
                                                                "transactional_ids", "producers", "users_and_acls"};

struct TableUse {
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;

  friend bool operator==(const TableUse&, const TableUse&) = default;
};

struct Usage {
  std::array<TableUse, kTableNames.size()> tables = {};

  const TableUse& operator[](Table table) const { return tables[std::to_underlying(table)]; }
  /// Records that an entry of the table has changed its use from `before` to `after`.
  void replace(Table table, TableUse before, TableUse after) {
    TableUse& use = tables[std::to_underlying(table)];
    use.entries += after.entries - before.entries;
    use.bytes += after.bytes - before.bytes;
  }
  std::uint64_t bytes() const {
    std::uint64_t sum = 0;
    for (const TableUse& use : tables) sum += use.bytes;
    return sum;
  }
  /// The name of the table with the most bytes.
  std::string_view largest() const {
    return kTableNames[static_cast<std::size_t>(std::ranges::max_element(tables, {}, &TableUse::bytes) -
                                                tables.begin())];
  }
  friend bool operator==(const Usage&, const Usage&) = default;
};

}  // namespace walrus::metadata
