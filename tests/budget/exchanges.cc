#include "tests/budget/exchanges.h"

#include <charconv>
#include <string>

#include "base/assert.h"
#include "base/bytes.h"
#include "kafka_protocol/fetch.h"
#include "kafka_protocol/produce.h"
#include "protocol/frame.h"
#include "storage/record_batch.h"
#include "tests/golden/kafka_messages.h"

namespace walrus::budget {
namespace {

constexpr std::size_t kPayloadBytes = 100;
constexpr std::int16_t kProduceVersion = 8;
constexpr std::int16_t kFetchVersion = 11;

Exchange text_exchange(std::string_view head, std::string_view tail, const std::string& answer) {
  Exchange exchange{.count = [answer](std::string_view text) -> std::uint64_t {
    WALRUS_ASSERT(text.starts_with(answer), "an answer that was not expected");
    return 1;
  }};
  protocol::append_frame(exchange.request, head, tail);
  return exchange;
}

/// The count in "OK <first> <count> …".
std::uint64_t fetched_records(std::string_view text) {
  const auto after_first = text.find(' ', 3);
  WALRUS_ASSERT(text.starts_with("OK ") && after_first != std::string_view::npos, "the answer to a FETCH");
  std::uint64_t count = 0;
  std::from_chars(text.data() + after_first + 1, text.data() + text.size(), count);
  WALRUS_ASSERT(count > 0, "there are records to fetch");
  return count;
}

/// The response must have more than `min_bytes` for each partition.
template <class Response>
Exchange kafka_exchange(std::int16_t key, std::int16_t version, const auto& request, std::size_t min_bytes) {
  const std::string frame = kafka_frame(key, version, kafka::write_message(request, version, false));
  const std::size_t partitions = request.topics.front().partitions.size();
  return {.request = frame, .count = [=](std::string_view bytes) -> std::uint64_t {
            WALRUS_ASSERT(bytes.size() > partitions * min_bytes, "a record for each partition");
            if constexpr (std::is_same_v<Response, kafka::ProduceResponse>) {
              Response response;
              kafka::Reader(bytes.substr(4), version, false).message(response);
              for (const auto& each : response.topics.at(0).partitions) WALRUS_ASSERT(each.base_offset >= 0);
            }
            return partitions;
          }};
}

Exchange kafka_exchange(Verb verb, const std::string& topic, std::uint32_t partitions) {
  storage::BatchBuilder builder;
  builder.add(std::string(kPayloadBytes, 'x'), 1);
  const std::string batch = builder.finish(Offset(0));
  kafka::ProduceRequest produce{.acks = -1, .timeout_ms = 30'000, .topics = {{.name = topic}}};
  kafka::FetchRequest fetch{.max_wait_ms = 500, .min_bytes = 1, .max_bytes = 1 << 20, .topics = {{.name = topic}}};
  for (std::int32_t index = 0; std::cmp_less(index, partitions); ++index) {
    produce.topics[0].partitions.push_back({.index = index, .records = kafka::Bytes{batch}});
    fetch.topics[0].partitions.push_back({.index = index, .max_bytes = static_cast<std::int32_t>(batch.size())});
  }
  return verb == Verb::kProduce ? kafka_exchange<kafka::ProduceResponse>(0, kProduceVersion, produce, 0)
                                : kafka_exchange<kafka::FetchResponse>(1, kFetchVersion, fetch, batch.size());
}

}  // namespace

std::string kafka_frame(std::int16_t key, std::int16_t version, std::string_view body) {
  std::string frame(14, '\0');  // length, key, version, correlation id, and an empty client id
  frame += body;
  store_big(frame.data(), static_cast<std::uint32_t>(frame.size() - 4));
  store_big(frame.data() + 4, static_cast<std::uint16_t>(key));
  store_big(frame.data() + 6, static_cast<std::uint16_t>(version));
  return frame;
}

std::vector<Exchange> exchanges(const Workload& workload, Verb verb) {
  const std::string payload(kPayloadBytes, 'x');
  std::vector<Exchange> all;
  for (std::size_t i = 0; i < workload.topics; ++i) {
    const std::string topic = "t" + std::to_string(i);
    switch (verb) {
      case Verb::kPut:
        all.push_back(text_exchange("PUT " + topic + " ", payload, "OK"));
        break;
      case Verb::kGet:
        all.push_back(text_exchange("GET ", topic, "OK " + payload));
        break;
      case Verb::kFetch:
        all.push_back(text_exchange("FETCH " + topic + " 0 form=batches", {}, {}));
        all.back().count = fetched_records;
        break;
      case Verb::kProduce:
      case Verb::kConsume:
        all.push_back(kafka_exchange(verb, topic, workload.partitions));
        break;
      default:
        WALRUS_ASSERT(false, "ConsumerScript makes the other requests");
    }
  }
  return all;
}

}  // namespace walrus::budget
