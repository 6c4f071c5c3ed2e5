// Turns a Kafka request into a call to the admin module, which authorizes and audits it.
#pragma once

#include <fmt/core.h>

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "admin/call.h"
#include "base/error.h"
#include "kafka/api.h"
#include "kafka/handlers/joint_response.h"

namespace walrus::kafka {

inline admin::Call admin_call(const Context& context, const Caller& caller, std::string change = {},
                              bool validate_only = false) {
  return {.metadata = context.metadata,
          .authorizer = caller.authorizer,
          .caller = caller.user,
          .change = std::move(change),
          .validate_only = validate_only};
}

/// Fills in the error of a call. `topic`: the call was about a topic.
void refuse_call(auto& response_part, const Error& error, bool topic) {
  refuse(response_part, error);
  if (topic && error.code == ErrorCode::kNotAllowed) response_part.error = KafkaError::kTopicAuthorizationFailed;
}

/// Kafka reports a missing ACL before any other error. On a denial, fills in the error and returns false.
bool authorize_first(const admin::Call& call, access::Action action, std::string_view topic, auto& response_part) {
  const Status allowed = call.authorize(action, topic);
  if (!allowed) refuse_call(response_part, allowed.error(), access::acls_for(action).topic.has_value());
  return allowed.has_value();
}

/// Fills in the error of a call that has no other result, if it has failed.
void note_outcome(auto& response_part, const Status& outcome, bool topic = false) {
  if (!outcome) refuse_call(response_part, outcome.error(), topic);
}

/// Audits a change that is no call of the admin module. `error` is what the client is told.
inline void audit_change(const Context& context, const Caller& caller, std::string change, KafkaError error) {
  const std::string detail = error_label(kind_of(error).name);
  if (error == KafkaError::kGroupAuthorizationFailed || error == KafkaError::kTopicAuthorizationFailed) {
    return admin::audit_refusal(*caller.user, change, {ErrorCode::kNotAllowed, detail});
  }
  const bool is_unknown = error == KafkaError::kCoordinatorNotAvailable || error == KafkaError::kNotCoordinator ||
                          error == KafkaError::kRequestTimedOut;
  const ErrorCode code = is_unknown ? ErrorCode::kOutcomeUnknown : ErrorCode::kRefused;
  admin_call(context, caller, std::move(change)).audit(error == KafkaError::kNone ? Status() : fail(code, detail));
}

/// Audits a change of a group's offsets: with a line for each topic, or with one if the whole request has failed.
void audit_topics(const Context& context, const Caller& caller, const std::string& change, const auto& response) {
  if (response.error != KafkaError::kNone) return audit_change(context, caller, change, response.error);
  for (const auto& topic : response.topics) {
    const std::string of_topic = fmt::format("{} in topic {}", change, topic.name);
    if constexpr (requires { topic.partitions; }) {
      std::map<KafkaError, std::size_t> outcomes;
      for (const auto& partition : topic.partitions) ++outcomes[partition.error];
      for (const auto& [error, count] : outcomes) {
        const std::string share = fmt::format(", {} of {} partitions", count, topic.partitions.size());
        audit_change(context, caller, outcomes.size() == 1 ? of_topic : of_topic + share, error);
      }
    } else {
      audit_change(context, caller, of_topic, topic.error);
    }
  }
}

}  // namespace walrus::kafka
