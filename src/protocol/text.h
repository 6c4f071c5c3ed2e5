// The text of a client's request, as it stands in a frame (docs/reference/text-protocol.md). Pure; any thread.
//
// To add a verb: a row in the table of text.cc; a function that reads the text after the verb (request_parsers.h); and,
// when the verb carries more than a topic and a payload, one more alternative of Arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/result.h"
#include "protocol/queue_requests.h"
#include "protocol/read_requests.h"
#include "protocol/topic_name.h"
#include "protocol/topic_options.h"
#include "protocol/write_options.h"

namespace walrus::protocol {

enum class Verb : std::uint8_t {
  kRegister,
  kPut,
  kAppend,
  kExpect,
  kMput,
  kFence,
  kProducer,
  kHello,
  kGet,
  kFetch,
  kRead,
  kCommit,
  kSeek,
  kForget,
  kCursors,
  kQueue,
  kLease,
  kAck,
  kNack,
  kExtend,
  kState,
  kMetrics,
  kStats,
  kTopics,
  kDescribe,
  kSettings,
  kDefaults,
  kPreview,
  kCreate,
  kAlter,
  kTrim,
  kDelete,
  kRecover,
  kRestore,
  kCheckpoint,
  kScrub,
  kMirrors,
  kMirror,
  kNodes,
  kDrain,
  kRemove,
  kTransactions,
  kAbort,
  kAuth,
  kUsers,
  kSetUser,
  kDelUser,
  kRights,
  kGrant,
  kRevoke,
  kApi,
};

/// Requests that store what they carry.
constexpr bool is_write(Verb verb) {
  return verb == Verb::kPut || verb == Verb::kAppend || verb == Verb::kExpect || verb == Verb::kMput;
}

/// Arguments of DRAIN and REMOVE.
struct NodeOptions {
  NodeId node = {};
  bool cancel = false;     ///< DRAIN: stop draining the node
  bool lose_data = false;  ///< REMOVE: even when the node has the only replica of some data

  friend bool operator==(const NodeOptions&, const NodeOptions&) = default;
};

/// Arguments of TOPICS, which lists topics by name.
struct TopicPage {
  std::uint32_t max = limits::kMaxTopicsListed;

  friend bool operator==(const TopicPage&, const TopicPage&) = default;
};

/// Arguments of TRIM.
struct TrimOptions {
  Offset before;  ///< the first record that stays

  friend bool operator==(const TrimOptions&, const TrimOptions&) = default;
};

/// Argument of DELETE.
struct DeleteOptions {
  bool skips_backup = false;

  friend bool operator==(const DeleteOptions&, const DeleteOptions&) = default;
};

/// Argument of RESTORE, whose new topic is in Request::name.
struct RestoreTime {
  std::int64_t ms = 0;

  friend bool operator==(const RestoreTime&, const RestoreTime&) = default;
};

/// Argument of CHECKPOINT.
struct CheckpointWait {
  static constexpr std::uint32_t kMaxMs = 86'400'000;
  std::uint32_t ms = 300'000;
  bool is_only_writer = false;

  friend bool operator==(const CheckpointWait&, const CheckpointWait&) = default;
};

/// Argument of FENCE.
struct Token {
  std::uint64_t value = 0;
  friend bool operator==(const Token&, const Token&) = default;
};

/// Arguments of HELLO.
struct Hello {
  std::uint64_t max_frame_bytes = 0;      ///< the limit that the client asks for on this connection; 0: no change
  std::optional<bool> nulls = {};         ///< whether records say that their value is null; nothing: no change
  std::optional<bool> null_headers = {};  ///< the same for the values of headers
  friend bool operator==(const Hello&, const Hello&) = default;
};

/// What a verb carries besides names and a payload. Without views, since requests go from one thread to another.
using Arguments = std::variant<std::monostate, TopicOptions, WriteOptions, ProducerStamp, Token, Hello, FetchArguments,
                               GroupArguments, QueueArguments, TopicPage, TrimOptions, DeleteOptions, RestoreTime,
                               CheckpointWait, NodeOptions>;

/// Views into the frame.
struct Request {
  Verb verb = Verb::kMetrics;
  std::string_view topic;
  /// For a write: the whole record; for MPUT: its records (record.h). For API, AUTH, DEFAULTS, MIRROR, MIRRORS, PREVIEW
  /// and the verbs about users: all that follows the verb, or the user. For REGISTER, CREATE and ALTER: their options,
  /// if a Kafka config is among them. For RESTORE: its settings.
  std::string_view payload;
  std::string_view name = {};  ///< of the group, producer or user; TOPICS: list only the topics after this one
  Arguments arguments = {};
  bool names_first_partition = false;  ///< the client has written `topic` with "#0"

  /// The arguments of the verb, or the defaults when the request has none.
  template <class T>
  T get() const {
    const T* value = std::get_if<T>(&arguments);
    return value != nullptr ? *value : T{};
  }

  friend bool operator==(const Request&, const Request&) = default;
};

std::vector<Verb> all_verbs();

/// The request in a frame's text, or the error whose message the client gets after "ERR ".
Result<Request> parse_request(std::string_view text);

/// Copies the bytes that `request` refers to, to the end of `bytes`, for unpack().
void pack(const Request& request, std::string& bytes);
/// Returns `request` with its views pointing to what pack() put at the front of `bytes`, and consumes those bytes.
Request unpack(Request request, std::string_view& bytes);

/// A reply as a client sees it: "OK", "OK <payload>", "EMPTY" or "ERR <payload>".
struct Reply {
  enum class Kind : std::uint8_t { kOk, kOkPayload, kEmpty, kError };
  Kind kind = Kind::kOk;
  std::string_view payload;  ///< view into the frame
};

/// kCorrupt when the text is not a reply.
Result<Reply> parse_reply(std::string_view text);

}  // namespace walrus::protocol
