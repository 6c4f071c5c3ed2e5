#include "transactions/coordinator.h"

#include <algorithm>

#include "base/limits.h"
#include "base/planted_bug.h"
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

void Coordinator::init(const Producer& producer, bool resumes, std::uint32_t timeout_ms, const Origin& origin,
                       ChangeProposer::Done done) {
  ChangeProposer::Change change = change_by(producer, origin);
  change.mutable_init()->set_resumes(resumes);
  change.mutable_init()->set_timeout_ms(timeout_ms);
  proposer_.propose(std::move(change), std::move(done));
}

void Coordinator::add_partitions(const Producer& producer, Partitions partitions, const Origin& origin, io::Done done) {
  ChangeProposer::Change change = addition(producer, partitions, origin);
  auto is_marked = [producer, partitions = std::move(partitions)](const metadata::View& view) {
    return earlier_are_marked(view, producer, partitions) || planted(PlantedBug::kAddSkipsMarkers);
  };
  propose(std::move(change), [this, is_marked = std::move(is_marked), done = std::move(done)](Status added) mutable {
    if (!added) return done(std::move(added));
    metadata::await_view(
        loop_, metadata_, loop_.now() + limits::kQuorumTimeout, std::move(is_marked),
        [done = std::move(done)](const Status& marked) mutable {
          done(marked ? Status() : fail(ErrorCode::kOverloaded, "the last transaction waits for its markers"));
        });
  });
}

void Coordinator::add_group(const Producer& producer, std::string group, const Origin& origin, io::Done done) {
  ChangeProposer::Change change = addition(producer, {}, origin);
  change.mutable_add()->set_group(std::move(group));
  propose(std::move(change), std::move(done));
}

void Coordinator::end(const Producer& producer, bool commit, const std::optional<Origin>& origin,
                      ChangeProposer::Done done) {
  ChangeProposer::Change change = change_by(producer, origin);
  change.mutable_end()->set_commit(commit);
  change.mutable_end()->set_raises_epoch(!origin);
  proposer_.propose(std::move(change), std::move(done));
}

void Coordinator::abort(const metadata::ListedTransaction& transaction, io::Done done) {
  auto change = change_by(metadata::producer_message(*transaction.transactional_id, transaction.producer), {});
  change.mutable_abort()->set_serial(transaction.serial);
  propose(std::move(change), std::move(done));
}

void Coordinator::admit(const Producer& producer, const Partitions& partitions, bool adds,
                        std::move_only_function<void(Tickets)> done) {
  if (Tickets tickets = tickets_in(*metadata_.view(), producer, partitions, adds); all_admitted(tickets)) {
    return done(std::move(tickets));
  }
  auto decide =
      guard_.wrap([this, producer, partitions, adds, done = std::move(done)](const Status& is_current) mutable {
        done(is_current ? tickets_in(*metadata_.view(), producer, partitions, adds)
                        : Tickets(partitions.size(), fail(is_current.error())));
      });
  if (adds) return propose(addition(producer, partitions, {}), std::move(decide));
  metadata::await_view(
      loop_, metadata_, loop_.now() + kUsualViewLag,
      [producer, partitions](const metadata::View& view) {
        return all_admitted(tickets_in(view, producer, partitions, false));
      },
      guard_.wrap([this, decide = std::move(decide)](const Status& listed) mutable {
        if (listed) return decide(listed);
        metadata_.barrier(std::move(decide));
      }));
}

ChangeProposer::Change Coordinator::addition(const Producer& producer, const Partitions& partitions,
                                             const std::optional<Origin>& origin) const {
  ChangeProposer::Change change = change_by(producer, origin);
  change.mutable_add()->set_time_ms(loop_.wall_ms());
  for (const PartitionId partition : partitions) change.mutable_add()->add_partitions(partition.value());
  return change;
}

void Coordinator::propose(ChangeProposer::Change change, io::Done done) {
  proposer_.propose(std::move(change),
                    guard_.wrap([done = std::move(done)](const Result<metadata::ProducerEpoch>& result) mutable {
                      done(result ? Status() : fail(result.error()));
                    }));
}

}  // namespace walrus::transactions
