#include "transactions/coordinator.h"

#include <algorithm>

#include "base/limits.h"
#include "base/planted_bug.h"
#include "metadata/await_barrier.h"
#include "metadata/await_view.h"
#include "metadata/state/transactions/transaction_table.h"

namespace walrus::transactions {
namespace {

/// A client may learn that its partitions were added to the transaction a moment before this node does. Waiting this
/// long for the view is cheaper than a barrier.
constexpr auto kUsualViewLag = std::chrono::milliseconds(10);

ChangeProposer::Change change_by(const Coordinator::Producer& producer,
                                 const std::optional<Coordinator::Origin>& origin) {
  ChangeProposer::Change change;
  *change.mutable_producer() = producer;
  if (origin) {
    change.mutable_origin()->set_connection(origin->connection);
    change.mutable_origin()->set_request(origin->request);
    change.mutable_origin()->set_connected_at(origin->connected_at);
  }
  return change;
}

bool earlier_are_marked(const metadata::View& view, const Coordinator::Producer& producer,
                        const Coordinator::Partitions& partitions) {
  const auto id = view.transactions().ids.find(producer.transactional_id());
  return !id || std::ranges::none_of(id->unfinished, [&](const auto& earlier) {
    return !earlier->open() && earlier->producer.epoch == producer.epoch() &&
           std::ranges::any_of(partitions, [&](PartitionId partition) { return earlier->has(partition); });
  });
}

Coordinator::Tickets tickets_in(const metadata::View& view, const Coordinator::Producer& producer,
                                const Coordinator::Partitions& partitions, bool adds) {
  const auto id = view.transactions().ids.find(producer.transactional_id());
  const auto ticket_for = [&](PartitionId partition) -> Result<TransactionTicket> {
    WALRUS_TRY(metadata::check_producer(id.get(), producer));
    if (id->open() != nullptr && id->open()->has(partition)) {
      return TransactionTicket{.serial = id->serial, .version = id->changed, .starts_at_zero = adds};
    }
    if (!view.find_partition(partition)) return fail(ErrorCode::kTopicNotFound);
    return fail(ErrorCode::kInvalidTransactionState, "the partition was not added to the transaction");
  };
  Coordinator::Tickets tickets;
  std::ranges::transform(partitions, std::back_inserter(tickets), ticket_for);
  return tickets;
}

bool all_admitted(const Coordinator::Tickets& tickets) {
  return std::ranges::all_of(tickets, [](const auto& ticket) { return ticket.has_value(); });
}

}  // namespace

io::Flow<Result<metadata::ProducerEpoch>> Coordinator::init(const Producer& producer, bool resumes,
                                                            std::uint32_t timeout_ms, const Origin& origin) {
  ChangeProposer::Change change = change_by(producer, origin);
  change.mutable_init()->set_resumes(resumes);
  change.mutable_init()->set_timeout_ms(timeout_ms);
  return propose(std::move(change));
}

io::Flow<Status> Coordinator::add_partitions(Producer producer, Partitions partitions, Origin origin) {
  WALRUS_CO_TRY(co_await propose(addition(producer, partitions, origin)));
  const auto is_marked = [&](const metadata::View& view) {
    return earlier_are_marked(view, producer, partitions) || planted(PlantedBug::kAddSkipsMarkers);
  };
  if (co_await metadata::await_view(loop_, metadata_, limits::kQuorumTimeout, is_marked)) co_return Status();
  co_return fail(ErrorCode::kOverloaded, "the last transaction waits for its markers");
}

io::Flow<Status> Coordinator::add_group(const Producer& producer, std::string group, const Origin& origin) {
  ChangeProposer::Change change = addition(producer, {}, origin);
  change.mutable_add()->set_group(std::move(group));
  return apply(std::move(change));
}

io::Flow<Result<metadata::ProducerEpoch>> Coordinator::end(const Producer& producer, bool commit,
                                                           const std::optional<Origin>& origin) {
  ChangeProposer::Change change = change_by(producer, origin);
  change.mutable_end()->set_commit(commit);
  change.mutable_end()->set_raises_epoch(!origin);
  return propose(std::move(change));
}

io::Flow<Status> Coordinator::abort(const metadata::ListedTransaction& transaction) {
  auto change = change_by(metadata::producer_message(*transaction.transactional_id, transaction.producer), {});
  change.mutable_abort()->set_serial(transaction.serial);
  return apply(std::move(change));
}

void Coordinator::admit(const Producer& producer, const Partitions& partitions, bool adds,
                        std::move_only_function<void(Tickets)> done) {
  if (Tickets tickets = tickets_in(*metadata_.view(), producer, partitions, adds); all_admitted(tickets)) {
    return done(std::move(tickets));
  }
  admissions_.start(await_tickets(producer, partitions, adds),
                    [count = partitions.size(), done = std::move(done)](Result<Tickets> tickets) mutable {
                      done(tickets ? *std::move(tickets) : Tickets(count, fail(tickets.error())));
                    });
}

io::Flow<Result<Coordinator::Tickets>> Coordinator::await_tickets(Producer producer, Partitions partitions, bool adds) {
  const auto has_all = [&](const metadata::View& view) {
    return all_admitted(tickets_in(view, producer, partitions, adds));
  };
  if (adds) {
    WALRUS_CO_TRY(co_await propose(addition(producer, partitions, {})));
  } else if (!co_await metadata::await_view(loop_, metadata_, kUsualViewLag, has_all)) {
    WALRUS_CO_TRY(co_await metadata::find_or_catch_up(metadata_, has_all));
  }
  co_return tickets_in(*metadata_.view(), producer, partitions, adds);
}

ChangeProposer::Change Coordinator::addition(const Producer& producer, const Partitions& partitions,
                                             const std::optional<Origin>& origin) const {
  ChangeProposer::Change change = change_by(producer, origin);
  change.mutable_add()->set_time_ms(loop_.wall_ms());
  for (const PartitionId partition : partitions) change.mutable_add()->add_partitions(partition.value());
  return change;
}

io::Flow<Result<metadata::ProducerEpoch>> Coordinator::propose(ChangeProposer::Change change) {
  co_return co_await io::completion<Result<metadata::ProducerEpoch>>(
      [&](auto done) { proposer_.propose(std::move(change), std::move(done)); });
}

io::Flow<Status> Coordinator::apply(ChangeProposer::Change change) {
  WALRUS_CO_TRY(co_await propose(std::move(change)));
  co_return Status();
}

}  // namespace walrus::transactions
