// Requests and replies of the servers that walrus-bench can load. A codec is built once for all topics of a run and
// does not change then, so any number of threads may share it. A message that is not an answer (a greeting, a ping) is
// a notice, which may need a reply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace walrus::bench {

enum class RequestKind : std::uint8_t { kRegister, kPut, kGet, kCommit };

struct Answer {
  enum class Kind : std::uint8_t { kOk, kRecord, kEmpty, kError, kNotice, kNonsense };
  Kind kind = Kind::kOk;
  std::string_view error{};      ///< for kError: its text, a view into the input
  std::string_view send_back{};  ///< for kNotice: the reply to send, if any
};

/// The topic of a request, and the connection that sends it.
struct RequestPlace {
  std::size_t topic = 0;
  std::size_t lane = 0;
  std::uint64_t number = 0;  ///< number of earlier requests on this connection
};

class Codec {
 public:
  virtual ~Codec() = default;
  virtual bool supports(RequestKind kind) const = 0;
  /// The first bytes on a new connection, which get no answer.
  virtual std::string greeting(std::size_t /*lane*/) const { return {}; }
  virtual void append_request(std::string& to, RequestKind kind, RequestPlace place) const = 0;
  /// Removes a reply from the front of `input`; false without a whole one. kNonsense makes the connection unusable.
  virtual bool take_answer(std::string_view& input, Answer& answer) const = 0;
};

struct CodecOptions {
  std::vector<std::string> topics;
  std::string payload;
  std::uint64_t records = 0;          ///< records in each topic at the start: the highest offset that a COMMIT may name
  std::string register_options = {};  ///< appended to "REGISTER <topic>"; walrusd only
};

/// The text protocol of walrusd.
std::unique_ptr<Codec> make_walrus_codec(const CodecOptions& options);
/// Redis Streams: PUT is `XADD <topic> * d <payload>` (RESP2,
/// https://redis.io/docs/latest/develop/reference/protocol-spec/).
std::unique_ptr<Codec> make_redis_codec(const CodecOptions& options);
/// NATS JetStream: a stream for each topic, kept in files; PUT is a PUB with a reply subject, answered when the server
/// considers it stored (https://docs.nats.io/reference/reference-protocols/nats-protocol).
std::unique_ptr<Codec> make_nats_codec(const CodecOptions& options);

/// `peer` names the kind of server: "walrus", "redis" or "nats".
std::unique_ptr<Codec> make_codec(std::string_view peer, const CodecOptions& options);

}  // namespace walrus::bench
