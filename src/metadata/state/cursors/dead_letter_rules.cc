#include "metadata/state/cursors/dead_letter_rules.h"

#include <fmt/core.h>

#include <string>

#include "metadata/state/access/subject.h"
#include "metadata/state/access/unknown_groups.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/partitions/topic_settings.h"

namespace walrus::metadata {
namespace {

/// A stored certificate may have a short name that it would not get at a login.
Access::Client client_of(const Principal& principal) {
  const std::string& subject = principal.subject;
  const bool is_foreign = has_name(subject, principal.user) && short_name_of(subject) != principal.user;
  return {.user = is_foreign ? subject : principal.user,
          .address = principal.address,
          .subject = subject,
          .groups = principal.groups};
}

const std::string& shown_name(const Principal& principal) {
  return principal.subject.empty() ? principal.user : principal.subject;
}

/// A user with a password has got the name of a token since, or of a certificate that was stored without a subject.
bool was_displaced(const Access& access, const Principal& principal) {
  return !principal.by_password && principal.subject.empty() && access.users.contains(principal.user);
}

bool was_deleted(const View& view, const Principal& principal) {
  return view.access() && principal.by_password && !view.access()->users.contains(principal.user);
}

/// The user has more groups than are stored, and a group that is not stored may have any ACL.
bool lacks_stored_groups(const Principal& principal) {
  return principal.groups.size() == Principal::kMaxGroups && has_unknown_groups(principal.groups);
}

/// A remark to append to an error about the user's ACLs.
std::string note_on_groups(const Principal& principal) {
  if (lacks_stored_groups(principal)) {
    return fmt::format(" (of more than {} groups not all are stored, so the user may be in any)",
                       Principal::kMaxGroups);
  }
  return has_unknown_groups(principal.groups) ? " (the token has not listed all groups, so the DENY of each applies)"
                                              : "";
}

/// Whoever can both fill a topic and bring it into the group decides what the group's dead letters contain.
bool gains_write(const View& view, std::string_view topic, std::string_view dead_topic, const Principal& subscriber,
                 bool wrote) {
  return (wrote || lacks_stored_groups(subscriber) || principal_may(view, subscriber, Operation::kWrite, topic)) &&
         !principal_may(view, subscriber, Operation::kWrite, dead_topic);
}

/// A group's config does not say for which topics its dead-letter topic is meant. So a member could bring in any topic
/// that it may read, and fail its records. Returns who would see them without a right to. A member that may write to
/// the dead-letter topic gains nothing by that.
std::string_view exposed_to(const View& view, std::string_view topic, const QueueSettings& settings) {
  if (!view.access() || !settings.subscriber) return {};
  if (principal_may(view, *settings.subscriber, Operation::kWrite, settings.dead_topic)) return {};
  const PartitionPtr dead = view.find_partition(settings.dead_topic);
  return view.access()->find_reader_of_only(dead ? dead->topic->name : settings.dead_topic, topic);
}

}  // namespace

bool principal_may(const View& view, const Principal& principal, Operation operation, std::string_view topic) {
  const AccessPtr& access = view.access();
  if (!access) return true;
  if (was_deleted(view, principal) || was_displaced(*access, principal)) return false;
  const PartitionPtr partition = view.find_partition(topic);
  return access->allows(client_of(principal), operation, Resource::kTopic, partition ? partition->topic->name : topic);
}

Status check_takes_dead_letters(const View& view, std::string_view dead_topic) {
  const PartitionPtr dead = view.find_partition(dead_topic);
  if (!dead || dead->topic->effective.takes_dead_letters) return {};
  return fail(ErrorCode::kRefused, fmt::format("topic {} has {}=false: change that, or name another dead-letter topic",
                                               dead->topic->name, kTakesDeadLettersConfig));
}

Status check_dead_letters(const View& view, std::string_view topic, const QueueSettings& settings) {
  const std::string& dead = settings.dead_topic;
  if (dead.empty() || !settings.dead_topic_set_by) return {};
  const Principal& user = *settings.dead_topic_set_by;
  const auto lacks = [&](std::string_view operation, std::string_view name) {
    return fail(
        ErrorCode::kNotAllowed,
        fmt::format(
            "user {}, who has set the dead-letter topic, has no right to {} topic {}{}: change the ACLs, or set "
            "the dead-letter topic again as another user",
            shown_name(user), operation, name, note_on_groups(user)));
  };
  if (was_deleted(view, user)) {
    return fail(ErrorCode::kNotAllowed,
                fmt::format("user {}, who has set the dead-letter topic, was deleted: set it again as another user",
                            user.user));
  }
  if (!principal_may(view, user, Operation::kRead, topic)) return lacks("read", topic);
  if (!principal_may(view, user, Operation::kWrite, dead)) return lacks("write", dead);
  if (view.access() && !view.find_partition(dead) &&
      view.access()->denies(client_of(user), Operation::kCreate, Resource::kTopic, dead)) {
    return lacks("create", dead);
  }
  if (settings.subscriber && gains_write(view, topic, dead, *settings.subscriber, settings.subscriber_wrote)) {
    return fail(ErrorCode::kNotAllowed,
                fmt::format("user {0} has brought topic {1} into the group and could write to it, but has no right to "
                            "write topic {2}{3}: grant it, or confirm dead={2} with QUEUE",
                            shown_name(*settings.subscriber), topic, dead, note_on_groups(*settings.subscriber)));
  }
  if (const std::string_view reader = exposed_to(view, topic, settings); !reader.empty()) {
    return fail(ErrorCode::kNotAllowed,
                fmt::format("{0} may read topic {2} but not topic {1}, which user {3} has brought into the group: "
                            "if its records may go there, confirm dead={2} with QUEUE",
                            reader, topic, dead, shown_name(*settings.subscriber)));
  }
  return check_takes_dead_letters(view, dead);
}

bool should_replace_subscriber(const View& view, const PartitionInfo& partition, std::string_view group,
                               const Principal& member) {
  const GroupInfo* const found = view.access() ? find_queue(view, partition, group) : nullptr;
  if (found == nullptr) return false;
  if (!found->queue->settings.subscriber) return view.has(Feature::kQueueUsers) && !member.user.empty();
  if (found->queue->failures.empty()) return false;
  const std::string& topic = partition.topic->name;
  const QueueSettings settings = effective_settings(view, topic, group, found->queue->settings);
  return settings.subscriber && settings.subscriber->user != member.user && settings.dead_topic_set_by &&
         gains_write(view, topic, settings.dead_topic, *settings.subscriber, settings.subscriber_wrote) &&
         !gains_write(view, topic, settings.dead_topic, member, false);
}

}  // namespace walrus::metadata
