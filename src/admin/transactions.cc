#include "admin/transactions.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>
#include <vector>

#include "metadata/state/change_results.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::admin {
namespace {

constexpr std::size_t kMaxShownTransactions = 500;
constexpr std::size_t kMaxShownPartitions = 16;

struct Unfinished {
  const metadata::TransactionalId* id;
  const metadata::Transaction* transaction;

  /// -1 once a later transaction of the id has begun.
  std::int64_t begun_ms() const { return transaction->serial == id->serial ? id->begun_ms : -1; }
};

bool may_describe(const Call& call, metadata::Resource resource, std::string_view name) {
  return call.authorizer == nullptr ||
         call.authorizer->may(*call.caller, metadata::Operation::kDescribe, resource, name);
}

Json transaction_row(const Call& call, const metadata::View& view, const Unfinished& one, std::int64_t now_ms) {
  const metadata::Transaction& transaction = *one.transaction;
  Json partitions = Json::array();
  for (const PartitionId id : transaction.partitions) {
    if (partitions.size() == kMaxShownPartitions) break;
    const metadata::PartitionPtr partition = view.find_partition(id);
    if (!partition || !may_describe(call, metadata::Resource::kTopic, partition->topic->name)) continue;
    partitions.push_back({{"topic", partition->topic->name}, {"partition", partition->index}});
  }
  const char* const ending = transaction.outcome == metadata::Outcome::kCommit ? "committing" : "aborting";
  return {{"transactional_id", *one.id->name},
          {"serial", transaction.serial},
          {"state", transaction.open() ? "open" : ending},
          {"age_ms", one.begun_ms() < 0 ? Json() : Json(std::max<std::int64_t>(0, now_ms - one.begun_ms()))},
          {"timeout_ms", one.id->timeout_ms},
          {"partition_count", transaction.partitions.size()},
          {"partitions", std::move(partitions)}};
}

Status outcome_of_abort(const Result<metadata::Applied>& applied) {
  WALRUS_TRY(metadata::outcome_of(applied));
  metadata::ChangeResults results;
  if (!results.ParseFromString(applied->results) || results.results_size() != 1) {
    return fail(ErrorCode::kOutcomeUnknown, "malformed results from the Raft leader");
  }
  if (!metadata::status_of(results.results(0))) return fail(ErrorCode::kNotFound, "the transaction has just ended");
  return {};
}

void propose_abort(const Call& call, const std::string& name, std::optional<std::uint64_t> serial, io::Done done) {
  const auto id = call.metadata.view()->transactions().ids.find(name);
  const metadata::Transaction* open = id ? id->open() : nullptr;
  if (open == nullptr) return done(fail(ErrorCode::kNotFound, "this transactional id has no open transaction"));
  if (serial && *serial != open->serial) {
    return done(fail(ErrorCode::kNotFound, "the open transaction of this transactional id is another one"));
  }
  metadata::Command command;
  auto& change = *command.mutable_change_transactions()->add_changes();
  *change.mutable_producer() = metadata::producer_message(name, open->producer);
  change.mutable_abort()->set_serial(open->serial);
  call.metadata.propose(std::move(command), [done = std::move(done)](const Result<metadata::Applied>& applied) mutable {
    done(outcome_of_abort(applied));
  });
}

}  // namespace

OpenTransactions open_transactions(const metadata::View& view, std::int64_t now_ms) {
  OpenTransactions open;
  view.transactions().ids.each([&](const metadata::TransactionalId& id) {
    if (id.open() == nullptr) return;
    ++open.count;
    if (id.begun_ms >= 0) open.oldest_age_ms = std::max(open.oldest_age_ms, now_ms - id.begun_ms);
  });
  return open;
}

Json transactions_json(const Call& call, const metadata::View& view, std::int64_t now_ms, std::string_view topic) {
  const auto is_of_topic = [&](PartitionId id) {
    const metadata::PartitionPtr partition = view.find_partition(id);
    return partition && partition->topic->name == topic && may_describe(call, metadata::Resource::kTopic, topic);
  };
  std::vector<Unfinished> found;
  view.transactions().ids.each([&](const metadata::TransactionalId& id) {
    if (id.unfinished.empty() || !may_describe(call, metadata::Resource::kTransactionalId, *id.name)) return;
    for (const auto& transaction : id.unfinished) {
      if (topic.empty() || std::ranges::any_of(transaction->partitions, is_of_topic)) {
        found.push_back({&id, transaction.get()});
      }
    }
  });
  std::ranges::sort(found, {}, &Unfinished::begun_ms);
  Json rows = Json::array();
  for (std::size_t i = 0; i < std::min(found.size(), kMaxShownTransactions); ++i) {
    rows.push_back(transaction_row(call, view, found[i], now_ms));
  }
  return {{"transactions", std::move(rows)}, {"total", found.size()}};
}

void abort_transaction(const Call& call, std::string transactional_id, std::optional<std::uint64_t> serial,
                       io::Done done) {
  current_view(call, access::Action::kAlterCluster, {},
               [call, name = std::move(transactional_id), serial, done = std::move(done)](const auto& view) mutable {
                 view ? propose_abort(call, name, serial, audited(call, std::move(done))) : done(fail(view.error()));
               });
}

}  // namespace walrus::admin
