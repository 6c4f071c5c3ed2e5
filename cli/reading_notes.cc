// What the reading commands say on stderr about a topic (reading.h).
#include <fmt/core.h>

#include <string_view>

#include "base/partition_name.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/reading.h"
#include "protocol/words.h"
#include "walrus/client/partitions.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kMaxHeldBackNotes = 10;
constexpr std::uint64_t kSecondsTo2001 = 1'000'000'000;

}  // namespace

bool reports_missing_partition(client::Connection& connection, const std::string& name) {
  const auto split = split_partition_name(name);
  if (!split || ask(connection, "DESCRIBE " + name)) return false;
  const auto described = ask(connection, fmt::format("DESCRIBE {}", split->topic));
  const std::uint32_t count = described ? client::partitions_in(*described) : UINT32_MAX;
  if (split->index < count) return false;
  print_error(printable(fmt::format("{} has the partitions 0 to {}", split->topic, count - 1)));
  return true;
}

void note_held_back(client::Connection& connection, const std::string& name, const std::string& description) {
  const OrderedJson topic = OrderedJson::parse(description, nullptr, false);
  if (!topic.contains("partitions_in_transactions")) return;
  const bool is_partition = name.ends_with("#0") || split_partition_name(name);
  std::size_t notes = 0;
  for (const OrderedJson& listed : topic["partitions_in_transactions"]) {
    const std::string partition = listed.get<std::string>();
    if (is_partition && partition != name && partition + "#0" != name) continue;
    const auto state = ask_json(connection, "STATE " + partition);
    if (!state) return;  // reading will fail, too, and say why
    if (!state->contains("last_stable_offset")) continue;
    if (++notes > kMaxHeldBackNotes) {
      return print_error("so are those of more partitions: see walrus-cli topic describe");
    }
    const auto split = split_partition_name(partition);
    print_error(printable(fmt::format(
        "the records of partition {} from offset {} on are held back by {}: see walrus-cli transaction list",
        split ? split->index : 0, cell_of(*state, "last_stable_offset"),
        state->contains("held_back_by") ? "the open transaction of " + cell_of(*state, "held_back_by")
                                        : "an open transaction")));
  }
}

client::Error with_range_advice(client::Error error, const ReadingOptions& options, std::uint32_t partition,
                                std::size_t count) {
  constexpr std::string_view kOutOfRange = "offset out of range: the topic ";
  if (!error.text.starts_with(kOutOfRange)) return error;
  const std::string bound = error.text.substr(kOutOfRange.size());
  const auto split = split_partition_name(options.topic);
  if (count > 1 || split || options.topic.ends_with("#0")) {
    error.text = fmt::format("offset out of range: partition {} {}", split ? split->index : partition, bound);
  }
  const auto offset = protocol::parse_number(options.from);
  if (offset >= kSecondsTo2001 && bound.starts_with("ends")) {
    error.text += fmt::format("; for a time, write --from @{}", options.from);
  } else if (offset && count > 1) {
    error.text += "; each partition has its own offsets, and --partition chooses one";
  }
  return error;
}

}  // namespace walrus::cli
