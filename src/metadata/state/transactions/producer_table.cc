#include "metadata/state/transactions/producer_table.h"

#include <fmt/core.h>

#include <memory>
#include <utility>

#include "base/limits.h"
#include "metadata/state/budget.h"

namespace walrus::metadata {
namespace {

void put_producer(Draft& draft, ProducerPtr producer) {
  draft.count(Table::kProducers, {}, cost_of(*producer));
  draft.producers_by_age[producer->registered] = producer;
  draft.ids_for_writing(producer->id).producers[producer->id] = producer;
  draft.stripe_for_writing(producer->name).producers[producer->name] = std::move(producer);
}

void drop_producer(Draft& draft, const ProducerInfo& producer) {
  draft.count(Table::kProducers, cost_of(producer), {});
  draft.producers_by_age.erase(producer.registered);
  draft.ids_for_writing(producer.id).producers.erase(producer.id);
  draft.stripe_for_writing(producer.name).producers.erase(producer.name);
}

}  // namespace

Status register_producer(Draft& draft, Version index, const RegisterProducer& command) {
  if (command.name().empty() || command.name().size() > limits::kMaxProducerNameBytes || command.instance() == 0) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("a producer needs a name of 1 to {} bytes and an instance", limits::kMaxProducerNameBytes));
  }
  const ProducerPtr before = draft.find_producer(command.name());
  if (before != nullptr && before->instance == command.instance()) return {};
  const bool replaced =
      before != nullptr && (before->id != ProducerId(command.after_id()) || before->epoch != command.after_epoch());
  if (command.after_id() != 0 && replaced) return fail(ErrorCode::kProducerFenced);
  // The command was delayed on its way. Its producer may have registered through another node since, and must not be
  // fenced by its own command.
  const bool late = before != nullptr && command.seen() != 0 && command.seen() < before->registered;
  if (late) return fail(ErrorCode::kConflict, "the name was registered meanwhile");
  ProducerInfo producer{
      .id = ProducerId(index), .name = command.name(), .epoch = 0, .instance = command.instance(), .registered = index};
  if (before != nullptr) {
    if (before->epoch < kMaxProducerEpoch) {
      producer.id = before->id;
      producer.epoch = static_cast<std::uint16_t>(before->epoch + 1);
    }
    drop_producer(draft, *before);
  } else if (draft.producers_by_age.size() >= limits::kMaxProducers) {
    drop_producer(draft, ProducerInfo(*draft.producers_by_age.begin()->second));
  } else {
    WALRUS_TRY(check_producer_growth(draft, cost_of(producer).bytes));
  }
  put_producer(draft, std::make_shared<const ProducerInfo>(std::move(producer)));
  return {};
}

void write_producers(const Draft& draft, Snapshot& to) {
  for (const auto& [registered, producer] : draft.producers_by_age) {
    Snapshot::Producer& written = *to.add_producers();
    written.set_name(producer->name);
    written.set_id(producer->id.value());
    written.set_epoch(producer->epoch);
    written.set_instance(producer->instance);
    written.set_registered(registered);
  }
}

Status restore_producers(Draft& draft, const Snapshot& from) {
  for (const Snapshot::Producer& read : from.producers()) {
    const ProducerId id(read.id());
    const bool makes_sense = read.epoch() <= kMaxProducerEpoch && read.registered() <= from.version() &&
                             read.id() <= read.registered() && !read.name().empty() && read.instance() != 0;
    if (!makes_sense || draft.find_producer(id) != nullptr || draft.find_producer(read.name()) != nullptr ||
        draft.producers_by_age.contains(read.registered())) {
      return fail(ErrorCode::kCorrupt, fmt::format("snapshot: producer {} is there twice, or not possible", read.id()));
    }
    put_producer(draft,
                 std::make_shared<const ProducerInfo>(ProducerInfo{.id = id,
                                                                   .name = read.name(),
                                                                   .epoch = static_cast<std::uint16_t>(read.epoch()),
                                                                   .instance = read.instance(),
                                                                   .registered = read.registered()}));
  }
  return {};
}

}  // namespace walrus::metadata
