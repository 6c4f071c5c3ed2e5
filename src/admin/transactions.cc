#include "admin/transactions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "metadata/state/change_results.h"

namespace walrus::admin {
namespace {

constexpr std::size_t kMaxShownTransactions = 500;
constexpr std::size_t kMaxShownPartitions = 16;

Status outcome_of_abort(const Result<metadata::Applied>& applied) {
  WALRUS_TRY(metadata::outcome_of(applied));
  metadata::ChangeResults results;
  if (!results.ParseFromString(applied->results) || results.results_size() != 1) {
    return fail(ErrorCode::kOutcomeUnknown, "malformed results from the Raft leader");
  }
  if (!metadata::status_of(results.results(0))) return fail(ErrorCode::kNotFound, "the transaction has just ended");
  return {};
}

io::Flow<Status> propose_abort(const Call& call, const std::string& name, std::optional<std::uint64_t> serial) {
  const auto id = call.metadata.view()->transactions().ids.find(name);
  const metadata::Transaction* open = id ? id->open() : nullptr;
  if (open == nullptr) co_return fail(ErrorCode::kNotFound, "this transactional id has no open transaction");
  if (serial && *serial != open->serial) {
    co_return fail(ErrorCode::kNotFound, "the open transaction of this transactional id is another one");
  }
  metadata::Command command;
  auto& change = *command.mutable_change_transactions()->add_changes();
  *change.mutable_producer() = metadata::producer_message(name, open->producer);
  change.mutable_abort()->set_serial(open->serial);
  co_return outcome_of_abort(co_await io::completion<Result<metadata::Applied>>(
      [&](auto done) { call.metadata.propose(std::move(command), std::move(done)); }));
}

}  // namespace

OpenTransactions open_transactions(const metadata::View& view, std::int64_t now_ms) {
  OpenTransactions open;
  view.transactions().each_unfinished([&](const metadata::TransactionalId& id) {
    if (id.open() == nullptr) return;
    ++open.count;
    if (id.begun_ms >= 0) open.oldest_age_ms = std::max(open.oldest_age_ms, now_ms - id.begun_ms);
  });
  return open;
}

TransactionPage list_transactions(const Call& call, const metadata::View& view, std::string_view topic) {
  const auto is_of_topic = [&](PartitionId id) {
    const metadata::PartitionPtr partition = view.find_partition(id);
    return partition && partition->topic->name == topic && call.may_describe(metadata::Resource::kTopic, topic);
  };
  std::vector<UnfinishedTransaction> found;
  view.transactions().each_unfinished([&](const metadata::TransactionalId& id) {
    if (!call.may_describe(metadata::Resource::kTransactionalId, *id.name)) return;
    for (const auto& transaction : id.unfinished) {
      if (topic.empty() || std::ranges::any_of(transaction->partitions, is_of_topic)) {
        found.push_back({&id, transaction.get(), transaction->serial == id.serial ? id.begun_ms : -1});
      }
    }
  });
  std::ranges::sort(found, {}, &UnfinishedTransaction::begun_ms);
  const std::size_t total = found.size();
  found.resize(std::min(total, kMaxShownTransactions));
  for (UnfinishedTransaction& one : found) {
    for (const PartitionId id : one.transaction->partitions) {
      if (one.partitions.size() == kMaxShownPartitions) break;
      const metadata::PartitionPtr partition = view.find_partition(id);
      if (partition && call.may_describe(metadata::Resource::kTopic, partition->topic->name)) {
        one.partitions.push_back(partition);
      }
    }
  }
  return {.transactions = std::move(found), .total = total};
}

io::Flow<Status> abort_transaction(Call call, std::string transactional_id, std::optional<std::uint64_t> serial) {
  WALRUS_CO_TRY(co_await current_view(call, access::Action::kAlterCluster));
  co_return call.audited(co_await propose_abort(call, transactional_id, serial));
}

}  // namespace walrus::admin
