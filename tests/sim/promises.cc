#include "tests/sim/promises.h"

#include <fmt/core.h>

#include <algorithm>

#include "io/message.h"

namespace walrus::sim {

namespace {

template <class Header>
storage::SegmentKey segment_of(const Header& header) {
  return {PartitionId(header.topic_id()), SegmentId(header.segment_id())};
}

}  // namespace

Promises::Key Promises::key_of(NodeId node, storage::SegmentKey segment) const {
  const Uuid disk = cluster_.disk_id(node);
  return {.node = node, .disk = {disk.high(), disk.low()}, .segment = segment};
}

Epoch Promises::promised(NodeId node, storage::SegmentKey segment) const {
  const auto found = promises_.find(key_of(node, segment));
  return found == promises_.end() ? Epoch() : found->second.promise;
}

void Promises::on_sent(const io::SimSent& sent) {
  const std::pair call{sent.connection, sent.frame.call_id};
  if (sent.frame.kind == io::SimFrame::Kind::kReply) {
    const auto asked = asked_.find(call);
    if (asked == asked_.end()) return;
    const std::vector<Question> questions = std::move(asked->second);
    asked_.erase(asked);
    if (sent.frame.content) return on_answer(sent.from, questions, *sent.frame.content);
    if (sent.frame.content.error().code == ErrorCode::kCorrupt && cluster_.has_bad_files(sent.from)) {
      unreadable_(sent.from, questions.front().segment);
    }
    return;
  }
  if (!sent.frame.content) return;
  if (const auto fence = io::parse_header<peer::Fence>(*sent.frame.content, peer::FENCE)) {
    asked_[call] = {{segment_of(*fence), Epoch(fence->epoch())}};
  } else if (const auto batch = io::parse_header<peer::Replicate>(*sent.frame.content, peer::REPLICATE)) {
    asked_[call] = {{segment_of(*batch), Epoch(batch->epoch())}};
  } else if (const auto bundle = io::parse_header<peer::Bundle>(*sent.frame.content, peer::BUNDLE)) {
    for (const peer::Replicate& part : bundle->parts()) {
      const Promise& so_far = promises_[key_of(sent.to, segment_of(part))];
      asked_[call].push_back(
          {segment_of(part), Epoch(part.epoch()), BeforeBundle{so_far.acknowledged, so_far.fences.size()}});
    }
  }
}

void Promises::on_answer(NodeId node, const std::vector<Question>& questions, const io::Message& answer) {
  const Question& question = questions.front();
  if (const auto fenced = io::parse_header<peer::FenceReply>(answer, peer::FENCE_REPLY)) {
    if (!fenced->suspect()) on_fence_reply(node, question, *fenced);
  } else if (const auto replicated = io::parse_header<peer::ReplicateReply>(answer, peer::REPLICATE_REPLY)) {
    if (replicated->verdict() == peer::ReplicateReply::ACK) on_replicate_reply(node, question, *replicated);
  } else if (const auto bundle = io::parse_header<peer::BundleReply>(answer, peer::BUNDLE_REPLY)) {
    for (std::size_t index = 0; const peer::ReplicateReply& part : bundle->parts()) {
      const Question& asked = questions.at(index++);
      if (part.error() == 0 && part.verdict() == peer::ReplicateReply::ACK) on_replicate_reply(node, asked, part);
    }
  }
}

void Promises::on_fence_reply(NodeId node, const Question& question, const peer::FenceReply& reply) {
  Promise& promise = promises_[key_of(node, question.segment)];
  const Offset end(reply.durable_end());
  const bool is_excused = cluster_.was_put_back(node) && reply.restarted();
  if (end < promise.acknowledged && !is_excused && !sealed(question.segment)) {
    broken_(fmt::format("I9: node {} has acknowledged topic {} segment {} up to {} and tells a recoverer {}", node,
                        question.segment.partition, question.segment.segment, promise.acknowledged, end));
  }
  promise.promise = std::max(promise.promise, question.epoch);
  promise.fences.push_back({question.epoch, end});
  ++fences_answered_;
}

void Promises::on_replicate_reply(NodeId node, const Question& question, const peer::ReplicateReply& reply) {
  Promise& promise = promises_[key_of(node, question.segment)];
  const Offset end(reply.durable_end());
  for (std::size_t i = 0; i < promise.fences.size(); ++i) {
    const FenceAnswer& fence = promise.fences[i];
    // A fence that has overtaken this answer does no harm if its recoverer was told of these records.
    const bool overtook = question.before_bundle && i >= question.before_bundle->fences;
    if (question.epoch >= fence.epoch || (overtook && end <= fence.end)) continue;
    broken_(fmt::format("I3: node {} has promised epoch {} for topic {} segment {} and acknowledges {} of epoch {}",
                        node, fence.epoch, question.segment.partition, question.segment.segment, end, question.epoch));
  }
  const Offset before = question.before_bundle ? question.before_bundle->acknowledged : promise.acknowledged;
  if (end < before && !cluster_.was_put_back(node) && !sealed(question.segment)) {
    broken_(fmt::format("I9: node {} has acknowledged topic {} segment {} up to {}, and now only up to {}", node,
                        question.segment.partition, question.segment.segment, before, end));
  }
  promise.acknowledged = std::max(promise.acknowledged, end);
}

/// Once a segment is sealed, a copy may shrink: records beyond the end are cut, and an incomplete copy is replaced.
bool Promises::sealed(storage::SegmentKey segment) const {
  const metadata::PartitionPtr topic = cluster_.newest_view()->find_partition(segment.partition);
  const metadata::SegmentInfo* info = topic ? topic->find(segment.segment) : nullptr;
  return info == nullptr || info->sealed();
}

}  // namespace walrus::sim
