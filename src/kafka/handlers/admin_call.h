// Turns a Kafka request into a call to the admin module, which authorizes and audits it.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "admin/call.h"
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

}  // namespace walrus::kafka
