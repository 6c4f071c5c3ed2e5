// The response to a request about many topics or partitions, each of which is answered by a call of its own. Loop
// thread only.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "kafka/errors.h"
#include "kafka/responder.h"

namespace walrus::kafka {

/// Fills in why a part of a request was refused.
void refuse(auto& place, KafkaError error, std::string message) {
  place.error = error;
  if constexpr (requires { place.message; }) {
    if (!message.empty()) place.message = std::move(message);
  }
}

void refuse(auto& place, const Error& error) { refuse(place, write_error(error.code), error.message()); }

/// Sends `response` when the last call has ended.
template <class Response>
class JointResponse {
 public:
  JointResponse(Response outline, Responder responder)
      : response(std::move(outline)), responder_(std::move(responder)) {}

  Response response;

  void begin_call() { ++under_way_; }
  void end_call() {
    if (--under_way_ == 0) responder_.send(response);
  }

 private:
  Responder responder_;
  std::size_t under_way_ = 0;
};

/// `begin_all(end)` begins a call for each part of the response, which it gets: `end()` gives what to run once for
/// each, when its part is filled in.
template <class Response>
void answer_jointly(Response outline, Responder responder, auto begin_all) {
  const auto joint = std::make_shared<JointResponse<Response>>(std::move(outline), std::move(responder));
  joint->begin_call();  // until all have begun
  begin_all(joint->response, [&joint] {
    joint->begin_call();
    return [joint] { joint->end_call(); };
  });
  joint->end_call();
}

/// A response with the topics and partitions of the request, in their order.
template <class Response, class Request>
Response outline_response(const Request& request) {
  Response response;
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    for (const auto& partition : topic.partitions) answered.partitions.emplace_back().index = partition.index;
  }
  return response;
}

/// Calls `visit(name of the topic, partition asked for, its place in the response)`. REQUIRES: the response was made by
/// outline_response().
template <class Request, class Response>
void each_partition(const Request& request, Response& response, auto visit) {
  for (std::size_t topic = 0; topic < request.topics.size(); ++topic) {
    const auto& asked = request.topics[topic];
    for (std::size_t i = 0; i < asked.partitions.size(); ++i) {
      visit(std::string_view(asked.name), asked.partitions[i], response.topics[topic].partitions[i]);
    }
  }
}

/// Calls `call(name of the topic, partition asked for, place in the response, end)` for each partition; `end` is to be
/// run once, when the place is filled in.
template <class Response, class Request>
void answer_partitions(const Request& request, Responder responder, auto call) {
  answer_jointly(outline_response<Response>(request), std::move(responder), [&](Response& response, auto end) {
    each_partition(request, response,
                   [&](std::string_view topic, const auto& asked, auto& place) { call(topic, asked, place, end()); });
  });
}

}  // namespace walrus::kafka
