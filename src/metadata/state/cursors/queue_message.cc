#include "metadata/state/cursors/queue_message.h"

#include <algorithm>

namespace walrus::metadata {
namespace {
constexpr std::size_t kMaxAddressBytes = 64;
}  // namespace

PrincipalMessage to_message(const Principal& principal) {
  PrincipalMessage message;
  message.set_user(principal.user);
  message.set_address(principal.address);
  message.set_subject(principal.subject);
  message.set_by_password(principal.by_password);
  message.mutable_groups()->Add(principal.groups.begin(), principal.groups.end());
  return message;
}

std::optional<Principal> principal_from(const PrincipalMessage& message) {
  if (message.user().empty()) return std::nullopt;
  return Principal{.user = message.user().substr(0, Principal::kMaxNameBytes),
                   .address = message.address().substr(0, kMaxAddressBytes),
                   .subject = message.subject().substr(0, Principal::kMaxNameBytes),
                   .by_password = message.by_password(),
                   .groups = {message.groups().begin(),
                              message.groups().begin() + std::min<int>(message.groups_size(), Principal::kMaxGroups)}};
}

QueueState to_message(const QueueInfo& queue) {
  QueueState message;
  QueueState::Settings& settings = *message.mutable_settings();
  settings.set_lease_ms(queue.settings.lease_ms);
  settings.set_max_tries(queue.settings.max_attempts);
  settings.set_retry_delay_ms(queue.settings.retry_delay_ms);
  settings.set_in_flight(queue.settings.in_flight);
  settings.set_dead_topic(queue.settings.dead_topic);
  settings.set_of_share_group(queue.settings.of_share_group);
  if (const auto& user = queue.settings.dead_topic_set_by) *settings.mutable_dead_topic_set_by() = to_message(*user);
  if (const auto& user = queue.settings.subscriber) *settings.mutable_subscriber() = to_message(*user);
  settings.set_subscriber_wrote(queue.settings.subscriber_wrote);
  for (const OffsetRange& range : queue.done) {
    message.add_done(range.begin.value());
    message.add_done(range.end - range.begin);
  }
  for (const QueueFailure& failure : queue.failures) {
    QueueState::Failure& written = *message.add_failures();
    written.set_offset(failure.offset.value());
    written.set_tries(failure.attempts);
    written.set_due_ms(failure.due_ms);
    written.set_rejected(failure.rejected);
    written.set_before_last(failure.before_last);
  }
  for (const QueueLease& lease : queue.leases) {
    QueueState::Lease& written = *message.add_leases();
    written.set_first(lease.first.value());
    written.set_count(lease.count);
    written.set_tries(lease.attempts);
    written.set_left_ms(lease.left_ms);
    written.set_member(lease.holder.member);
    written.set_session(lease.holder.session);
    written.set_before_last(lease.before_last);
  }
  message.set_handed_over_ms(queue.handed_over_ms);
  return message;
}

Result<QueueInfo> queue_from(const QueueState& message, Offset offset) {
  const auto corrupt = [] {
    return fail(ErrorCode::kCorrupt, "the ranges or failures of a work queue are out of order");
  };
  QueueInfo queue{.settings = {.lease_ms = message.settings().lease_ms(),
                               .max_attempts = message.settings().max_tries(),
                               .retry_delay_ms = message.settings().retry_delay_ms(),
                               .in_flight = message.settings().in_flight(),
                               .dead_topic = message.settings().dead_topic(),
                               .of_share_group = message.settings().of_share_group(),
                               .dead_topic_set_by = principal_from(message.settings().dead_topic_set_by()),
                               .subscriber = principal_from(message.settings().subscriber()),
                               .subscriber_wrote = message.settings().subscriber_wrote()},
                  .handed_over_ms = message.handed_over_ms()};
  if (message.done_size() % 2 != 0) return corrupt();
  Offset min_offset = offset;
  for (int i = 0; i + 1 < message.done_size(); i += 2) {
    const OffsetRange range{.begin = Offset(message.done(i)), .end = Offset(message.done(i)) + message.done(i + 1)};
    if (range.begin < min_offset || range.end <= range.begin) return corrupt();
    min_offset = range.end + 1;  // adjacent ranges would have been merged
    queue.done.push_back(range);
  }
  min_offset = offset;
  for (const QueueState::Failure& read : message.failures()) {
    if (Offset(read.offset()) < min_offset) return corrupt();
    min_offset = Offset(read.offset()) + 1;
    queue.failures.push_back({.offset = Offset(read.offset()),
                              .attempts = read.tries(),
                              .due_ms = read.due_ms(),
                              .rejected = read.rejected(),
                              .before_last = read.before_last()});
  }
  std::uint64_t leased = 0;
  for (const QueueState::Lease& read : message.leases()) {
    leased += read.count();
    if (leased > limits::kMaxLeases) return fail(ErrorCode::kCorrupt, "a work queue has too many leases");
    queue.leases.push_back({.first = Offset(read.first()),
                            .count = read.count(),
                            .attempts = read.tries(),
                            .left_ms = read.left_ms(),
                            .holder = {.member = read.member(), .session = read.session()},
                            .before_last = read.before_last()});
  }
  return queue;
}

}  // namespace walrus::metadata
