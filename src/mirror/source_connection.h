// A Kafka client's connection to one broker of a source. It connects, agrees on versions and logs in when it is first
// used, and again after any failure.
//
// Responses are untrusted input. Failure: the detail names the broker and the cause, and no secret. One call at a time;
// loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "io/flow.h"
#include "kafka_protocol/api_versions.h"
#include "kafka_protocol/wire.h"
#include "metadata.pb.h"
#include "mirror/apis.h"
#include "mirror/network.h"

namespace walrus::mirror {

/// Text that may come from a source, made fit for a log and for the metadata.
std::string sanitized(std::string_view text);
/// The error's name in Kafka, such as "TOPIC_AUTHORIZATION_FAILED".
std::string name_of(kafka::KafkaError error);
/// The error's text for people. It leaves out the error code's wording where the detail says it all.
inline std::string reason_of(const Error& error) {
  const bool is_general = error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kRefused;
  return is_general && !error.detail.empty() ? error.detail : error.message();
}

class SourceConnection {
 public:
  /// `loop`, `network` and `config` outlive the connection.
  SourceConnection(io::Loop& loop, Network& network, const metadata::MirrorConfig& config, std::string address)
      : loop_(loop), network_(network), config_(config), address_(std::move(address)) {}

  const std::string& address() const { return address_; }
  /// A random number that is drawn anew whenever it connects. The broker may have restarted in between.
  std::uint64_t id() const { return id_; }
  /// The version that call() uses next.
  io::Flow<Result<std::int16_t>> agree_on(Api api);

  template <class Response, class Request>
  io::Flow<Result<Response>> call(Api api, const Request& request) {
    for (bool was_open = link_ != nullptr;; was_open = false) {
      WALRUS_CO_ASSIGN(const std::int16_t version, co_await agree_on(api));
      std::string bytes;
      auto response = co_await send<Response>(api, version, request, bytes);
      // Brokers close connections that were idle, or whose login has expired. No request here changes anything.
      if (response || !was_open || response.error().code != ErrorCode::kUnavailable) co_return response;
    }
  }

 private:
  /// Views in the response are into `bytes`.
  template <class Response, class Request>
  io::Flow<Result<Response>> send(Api api, std::int16_t version, const Request& request, std::string& bytes) {
    const bool flexible = version >= api.first_flexible;
    kafka::Writer writer(version, flexible);
    writer.message(request);
    WALRUS_CO_ASSIGN(bytes, co_await exchange(api, std::move(writer)));
    kafka::Reader reader(bytes, version, flexible, limits::kMaxSourceElements);
    std::uint32_t correlation = 0;
    reader(correlation);
    if (flexible) reader.skip_tags();
    Response response;
    reader.message(response);
    if (reader.status() && correlation == correlation_) co_return response;
    co_return close(ErrorCode::kCorrupt,
                    "its response to " + std::string(api.name) + " is malformed, or lists too much");
  }
  io::Flow<Result<std::string>> exchange(Api api, kafka::Writer body);
  io::Flow<Status> connect();
  io::Flow<Status> log_in(const Credentials& credentials);
  io::Flow<Status> log_in_with_token(const Credentials& credentials);
  io::Flow<Result<std::string>> authenticate(std::string message);
  std::unexpected<Error> close(ErrorCode code, std::string_view why);

  io::Loop& loop_;
  Network& network_;
  const metadata::MirrorConfig& config_;
  const std::string address_;
  std::unique_ptr<Link> link_;
  std::map<std::int16_t, kafka::ApiVersionsResponse::Range> versions_;
  std::uint32_t correlation_ = 0;
  std::uint64_t id_ = 0;
};

}  // namespace walrus::mirror
