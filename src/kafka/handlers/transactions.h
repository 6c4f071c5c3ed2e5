// Handles the requests about transactions, by translating them into calls to transactions::Coordinator.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/produce.h"
#include "kafka_protocol/transactions.h"

namespace walrus::kafka {

/// The node that clients are sent to. Any other node would serve them, too.
NodeId transaction_coordinator(const metadata::View& view, std::string_view transactional_id);

/// kNone if the id is valid, the caller may write with it, and the cluster has transactions.
KafkaError transactional_id_error(const Context& context, const Caller& caller, std::string_view transactional_id);

/// `named`: a request or a batch header.
metadata::TransactionalProducer producer_in(std::string_view transactional_id, const auto& named) {
  return metadata::producer_message(transactional_id, {ProducerId(static_cast<std::uint64_t>(named.producer_id)),
                                                       static_cast<std::uint16_t>(named.producer_epoch)});
}

// The requests of producers (transactions.cc). InitProducerId also serves producers that are only idempotent.
io::Flow<> handle_init_producer_id(const Context&, const Caller&, const InitProducerIdRequest&, Responder);
io::Flow<> handle_add_partitions_to_txn(const Context&, const Caller&, const AddPartitionsToTxnRequest&, Responder);
io::Flow<> handle_add_offsets_to_txn(const Context&, const Caller&, const AddOffsetsToTxnRequest&, Responder);
io::Flow<> handle_end_txn(const Context&, const Caller&, const EndTxnRequest&, Responder);

// The requests of tools (transaction_tools.cc).
/// Aborts whole transactions. Commit markers are refused.
io::Flow<> handle_write_txn_markers(const Context&, const Caller&, const WriteTxnMarkersRequest&, Responder);
io::Flow<> handle_describe_producers(const Context&, const Caller&, const DescribeProducersRequest&, Responder);
io::Flow<> handle_describe_transactions(const Context&, const Caller&, const DescribeTransactionsRequest&, Responder);
/// Lists only the ids whose coordinator is this node: clients ask every node.
io::Flow<> handle_list_transactions(const Context&, const Caller&, const ListTransactionsRequest&, Responder);

}  // namespace walrus::kafka
