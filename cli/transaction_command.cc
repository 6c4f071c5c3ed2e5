#include "cli/transaction_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <cstdint>
#include <unistd.h>
#include <vector>

#include "cli/changes.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "protocol/name_word.h"
#include "walrus/client/partitions.h"

namespace walrus::cli {
namespace {

using Json = nlohmann::json;

TableRow transaction_row(const Json& transaction) {
  const auto seconds = [&](const char* field) {
    const Json ms = transaction.value(field, Json());
    return ms.is_number() ? fmt::format("{:.1f} s", ms.get<double>() / 1e3) : "-";
  };
  std::vector<std::string> names;
  for (const Json& one : transaction.value("partitions", Json::array())) {
    const std::uint32_t partition = one.value("partition", 0U);
    names.push_back(client::partition_name(one.value("topic", std::string()), partition));
    if (partition == 0 && ::isatty(STDOUT_FILENO) == 1) names.back() += "#0";
  }
  if (const std::size_t all = transaction.value("partition_count", 0U); all > names.size()) {
    names.push_back(fmt::format("({} in all)", all));
  }
  return {transaction.value("transactional_id", std::string()), transaction.value("state", std::string()),
          seconds("age_ms"), seconds("timeout_ms"), fmt::to_string(fmt::join(names, " "))};
}

}  // namespace

ExitStatus run_transaction(client::Connection& connection, const TransactionOptions& options) {
  const bool lists = options.abort.empty();
  const auto reply = ask(connection, lists ? "TRANSACTIONS" : "ABORT " + protocol::name_word(options.abort));
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  if (!lists) {
    return print_change({.subject = "transaction " + options.abort, .values = {{"state", "open", "aborted"}}},
                        options.json, "OK");
  }
  const Json page = Json::parse(*reply, nullptr, false);
  if (options.json || !page.contains("transactions")) return print_text(*reply + "\n");
  std::vector<TableRow> rows{{"TRANSACTIONAL ID", "STATE", "AGE", "TIMEOUT", "PARTITIONS"}};
  for (const Json& transaction : page["transactions"]) rows.push_back(transaction_row(transaction));
  const std::size_t total = page.value("total", 0U);
  return print_text(table_text(rows) +
                    (total >= rows.size() ? fmt::format("These are the oldest of {}.\n", total) : ""));
}

}  // namespace walrus::cli
