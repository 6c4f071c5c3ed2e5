// write_call() and read_call() of group_call.h. All verbs share the fields of one message.
#include <fmt/core.h>

#include <chrono>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "cursors/group_call.h"
#include "metadata/state/cursors/queue_message.h"
#include "peer.pb.h"

namespace walrus::cursors {
namespace {

/// Writes the arguments of a verb.
class VerbWriter {
 public:
  explicit VerbWriter(peer::Group& to) : to_(to) {}

  void operator()(const verbs::List&) {}
  void operator()(const verbs::Seek& seek) { to_.set_offset(seek.offset.value()); }
  void operator()(const verbs::Forget&) {}
  void operator()(const verbs::Read& read) {
    write_bounds(read.max_records, read.max_bytes);
    to_.set_advance(read.advance);
  }
  void operator()(const verbs::Commit& commit) { to_.set_offset(commit.offset.value()); }
  void operator()(const verbs::ConfigureQueue& configure) {
    const protocol::QueueArguments& change = configure.change;
    if (change.visible_ms) to_.set_visible_ms(*change.visible_ms);
    if (change.delay_ms) to_.set_delay_ms(*change.delay_ms);
    if (change.max_attempts) to_.set_max_tries(*change.max_attempts);
    if (change.in_flight) to_.set_in_flight(*change.in_flight);
    if (change.dead_topic) to_.set_dead_topic(*change.dead_topic);
    write_user(change.user.get());
  }
  void operator()(const verbs::EndQueue&) {}
  void operator()(const verbs::Lease& lease) {
    write_bounds(lease.max_records, lease.max_bytes);
    if (lease.visible_ms) to_.set_visible_ms(*lease.visible_ms);
    to_.set_busy(lease.busy);
  }
  void operator()(const verbs::Ack& ack) {
    for (const protocol::OffsetSpan& span : ack.spans) write_span(span.first, span.last);
  }
  void operator()(const verbs::Nack& nack) {
    write_span(nack.offset.value(), nack.offset.value());
    to_.set_tries(nack.attempt);
    if (nack.delay_ms) to_.set_delay_ms(*nack.delay_ms);
  }
  void operator()(const verbs::Extend& extend) {
    write_span(extend.offset.value(), extend.offset.value());
    to_.set_tries(extend.attempt);
    if (extend.visible_ms) to_.set_visible_ms(*extend.visible_ms);
  }
  void operator()(const verbs::Share& share) {
    to_.set_offset(share.offset.value());
    write_user(share.user.get());
  }
  void operator()(const verbs::Acquire& acquire) {
    write_holder(acquire.holder);
    write_bounds(acquire.max_records, acquire.max_bytes);
    to_.set_whole_batches(acquire.whole_batches);
    to_.set_busy(acquire.busy);
  }
  void operator()(const verbs::Acknowledge& acknowledge) {
    write_holder(acknowledge.holder);
    for (const Acknowledgement& one : acknowledge.acknowledgements) {
      to_.add_acknowledgements(one.first.value());
      to_.add_acknowledgements(one.last.value());
      to_.add_acknowledgements(std::to_underlying(one.type));
    }
  }
  void operator()(const verbs::Release& release) { write_holder(release.holder); }
  void operator()(const verbs::Watch&) {}
  void operator()(const verbs::TakeTurn& turn) { write_holder(turn.holder); }
  void operator()(const verbs::EndTurn& turn) { write_holder(turn.holder); }

 private:
  void write_bounds(std::uint32_t records, std::uint32_t bytes) {
    to_.set_records(records);
    to_.set_bytes(bytes);
  }
  void write_span(std::uint64_t first, std::uint64_t last) {
    to_.add_spans(first);
    to_.add_spans(last);
  }
  void write_holder(metadata::LeaseHolder holder) {
    to_.set_member(holder.member);
    to_.set_session(holder.session);
  }
  void write_user(const Principal* user) {
    if (user != nullptr) to_.set_user(metadata::to_message(*user).SerializeAsString());
  }

  peer::Group& to_;
};

/// The client's node has checked the bounds already.
std::unexpected<Error> out_of_bounds() {
  return fail(ErrorCode::kCorrupt, "a request about a group exceeds the bounds of the protocol");
}

Result<std::vector<Acknowledgement>> read_acknowledgements(const peer::Group& from) {
  std::vector<Acknowledgement> all;
  Offset next;
  for (int i = 0; i + 2 < from.acknowledgements_size(); i += 3) {
    const Acknowledgement one{.first = Offset(from.acknowledgements(i)),
                              .last = Offset(from.acknowledgements(i + 1)),
                              .type = static_cast<Acknowledgement::Type>(from.acknowledgements(i + 2))};
    if (one.first < next || one.last < one.first || one.last.value() > INT64_MAX) return out_of_bounds();
    if (one.type > Acknowledgement::Type::kRenew) return out_of_bounds();
    next = one.last + 1;
    all.push_back(one);
  }
  return all;
}

Result<std::vector<protocol::OffsetSpan>> read_spans(const peer::Group& from) {
  std::vector<protocol::OffsetSpan> spans;
  std::uint64_t records = 0;
  for (int i = 0; i + 1 < from.spans_size(); i += 2) {
    const protocol::OffsetSpan span{.first = from.spans(i), .last = from.spans(i + 1)};
    if (span.first > span.last || span.last - span.first >= limits::kMaxLeases) return out_of_bounds();
    records += span.last - span.first + 1;
    spans.push_back(span);
  }
  if (records > limits::kMaxLeases) return out_of_bounds();
  if (spans.empty()) return fail(ErrorCode::kCorrupt, "the call names no record");
  return spans;
}

Result<protocol::QueueArguments> read_queue_arguments(const peer::Group& from) {
  protocol::QueueArguments queue{
      .attempts = from.tries(), .bounds = {.records = from.records(), .bytes = from.bytes()}, .busy = from.busy()};
  if (from.has_visible_ms()) queue.visible_ms = from.visible_ms();
  if (from.has_delay_ms()) queue.delay_ms = from.delay_ms();
  if (from.has_max_tries()) queue.max_attempts = from.max_tries();
  if (from.has_in_flight()) queue.in_flight = from.in_flight();
  if (from.has_dead_topic()) queue.dead_topic = from.dead_topic();
  metadata::PrincipalMessage user;
  if (!user.ParseFromString(from.user())) {
    return fail(ErrorCode::kCorrupt, "a request about a group has a malformed user");
  }
  if (const auto principal = metadata::principal_from(user)) queue.user = std::make_shared<const Principal>(*principal);
  const auto max_ms = static_cast<std::uint32_t>(limits::kMaxLeaseTime / std::chrono::milliseconds(1));
  if (from.visible_ms() > max_ms || from.delay_ms() > max_ms || from.max_tries() > limits::kMaxAttempts ||
      queue.in_flight.value_or(1) - 1 >= limits::kMaxLeases) {
    return out_of_bounds();
  }
  return queue;
}

/// The number by which nodes send the verb.
template <class Verb, std::uint32_t kIndex = 0>
consteval std::uint32_t number_of() {
  if constexpr (std::is_same_v<Verb, std::variant_alternative_t<kIndex, GroupVerb>>) {
    return kIndex + 1;
  } else {
    return number_of<Verb, kIndex + 1>();
  }
}

Result<GroupVerb> read_verb(const peer::Group& from) {
  WALRUS_ASSIGN(protocol::QueueArguments queue, read_queue_arguments(from));
  const Offset offset(from.offset());
  const metadata::LeaseHolder holder{.member = from.member(), .session = from.session()};
  switch (from.verb()) {
    case number_of<verbs::List>():
      return verbs::List{};
    case number_of<verbs::Seek>():
      return verbs::Seek{offset};
    case number_of<verbs::Forget>():
      return verbs::Forget{};
    case number_of<verbs::Read>():
      return verbs::Read{from.records(), from.bytes(), from.advance()};
    case number_of<verbs::Commit>():
      return verbs::Commit{offset};
    case number_of<verbs::ConfigureQueue>():
      return verbs::ConfigureQueue{std::move(queue)};
    case number_of<verbs::EndQueue>():
      return verbs::EndQueue{};
    case number_of<verbs::Lease>():
      return verbs::lease(queue);
    case number_of<verbs::Ack>(): {
      WALRUS_ASSIGN(auto spans, read_spans(from));
      return verbs::Ack{std::move(spans)};
    }
    case number_of<verbs::Nack>(): {
      WALRUS_ASSIGN(queue.spans, read_spans(from));
      return verbs::nack(queue);
    }
    case number_of<verbs::Extend>(): {
      WALRUS_ASSIGN(queue.spans, read_spans(from));
      return verbs::extend(queue);
    }
    case number_of<verbs::Share>():
      return verbs::Share{offset, std::move(queue.user)};
    case number_of<verbs::Acquire>():
      return verbs::Acquire{holder, from.records(), from.bytes(), from.whole_batches(), from.busy()};
    case number_of<verbs::Acknowledge>(): {
      WALRUS_ASSIGN(auto acknowledgements, read_acknowledgements(from));
      return verbs::Acknowledge{holder, std::move(acknowledgements)};
    }
    case number_of<verbs::Release>():
      return verbs::Release{holder};
    case number_of<verbs::Watch>():
      return verbs::Watch{};
    case number_of<verbs::TakeTurn>():
      return verbs::TakeTurn{holder};
    case number_of<verbs::EndTurn>():
      return verbs::EndTurn{holder};
    default:
      return fail(ErrorCode::kUnsupported,
                  fmt::format("request {} about a group is not known to this version of walrusd", from.verb()));
  }
}

}  // namespace

void write_call(const GroupCall& call, peer::Group& to) {
  to.set_verb(static_cast<std::uint32_t>(call.verb.index() + 1));
  to.set_group(call.group);
  to.set_wait_ms(static_cast<std::uint32_t>(call.wait.count()));
  if (call.of_kafka) to.set_of_kafka(*call.of_kafka);
  std::visit(VerbWriter(to), call.verb);
}

Result<GroupCall> read_call(const peer::Group& from) {
  WALRUS_ASSIGN(GroupVerb verb, read_verb(from));
  GroupCall call{.verb = std::move(verb), .group = from.group(), .wait = std::chrono::milliseconds(from.wait_ms())};
  if (from.has_of_kafka()) call.of_kafka = from.of_kafka();
  if (call.delivers() && (from.records() == 0 || from.bytes() == 0)) return out_of_bounds();
  if (call.wait > limits::kMaxReadWait) return out_of_bounds();
  return call;
}

}  // namespace walrus::cursors
