#include "producers/producer_handover.h"

#include <utility>

#include "io/message.h"
#include "peer.pb.h"

namespace walrus::producers {

void ProducerHandover::keep(PartitionId partition, SegmentId segment, ProducerTable table) {
  if (const auto before = kept_.find(partition); before != kept_.end()) {
    producers_ -= before->second.table.size();
    kept_.erase(before);
  }
  if (producers_ + table.size() > kMaxProducers) {
    kept_.clear();
    producers_ = 0;
  }
  producers_ += table.size();
  kept_.emplace(partition, Kept{.segment = segment, .table = std::move(table)});
}

const ProducerTable* ProducerHandover::find(PartitionId partition, SegmentId segment) const {
  const auto kept = kept_.find(partition);
  return kept != kept_.end() && kept->second.segment == segment ? &kept->second.table : nullptr;
}

Result<io::Message> ProducerHandover::tell(PartitionId partition, SegmentId segment) const {
  const ProducerTable* table = find(partition, segment);
  if (table == nullptr) return fail(ErrorCode::kNotFound, "nothing is known of the segment's producers");
  peer::ProducersReply state;
  table->write(state, loop_.now());
  return io::make_message(peer::PRODUCERS_REPLY, state);
}

void ProducerHandover::ask(const metadata::PartitionInfo& partition, Done done) {
  if (partition.segments.size() < 2) return done(fail(ErrorCode::kNotFound, "the topic has no earlier segment"));
  const metadata::SegmentInfo& before = partition.segments[partition.segments.size() - 2];
  if (before.leader == self_) {
    const ProducerTable* table = find(partition.id, before.number());
    return done(table != nullptr ? Result<ProducerTable>(*table) : fail(ErrorCode::kNotFound));
  }
  const metadata::ViewPtr view = metadata_.view();
  if (!view->is_up(before.leader)) return done(fail(ErrorCode::kUnavailable, "its leader is down"));
  peer::Producers request;
  request.set_topic_id(partition.id.value());
  request.set_segment_id(before.number().value());
  request.set_version(view->version());
  transport_.call(before.leader, io::make_message(peer::PRODUCERS, request), limits::kQuorumTimeout,
                  [&loop = loop_, done = std::move(done)](const Result<io::Message>& reply) mutable {
                    if (!reply) return done(fail(reply.error()));
                    const auto state = io::parse_header<peer::ProducersReply>(*reply, peer::PRODUCERS_REPLY);
                    done(state ? ProducerTable::read(*state, loop.now()) : fail(state.error()));
                  });
}

}  // namespace walrus::producers
