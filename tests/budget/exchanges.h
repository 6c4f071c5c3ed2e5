// The requests of the workloads, and the checks of their responses.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_protocol/wire.h"
#include "tests/budget/lockstep_clients.h"
#include "tests/budget/workload.h"
#include "tests/golden/kafka_messages.h"

namespace walrus::budget {

std::string kafka_frame(std::int16_t key, std::int16_t version, std::string_view body);

/// One exchange for each topic of the workload. A request of Kafka's protocol has a record for each partition.
std::vector<Exchange> exchanges(const Workload& workload, Verb verb);

struct KafkaApi {
  std::int16_t key;
  std::int16_t version;
  bool flexible = true;
};

/// `take` gets the response, and ends the program unless it is the expected one.
template <class Response>
Exchange kafka_call(KafkaApi api, const auto& request, auto take) {
  const std::size_t tagged_bytes = api.flexible ? 1 : 0;  // the empty tagged fields of a header
  const std::string body = std::string(tagged_bytes, '\0') + kafka::write_message(request, api.version, api.flexible);
  return {.request = kafka_frame(api.key, api.version, body), .count = [=](std::string_view bytes) -> std::uint64_t {
            Response response;
            kafka::Reader(bytes.substr(4 + tagged_bytes), api.version, api.flexible).message(response);
            take(response);
            return 1;
          }};
}

}  // namespace walrus::budget
