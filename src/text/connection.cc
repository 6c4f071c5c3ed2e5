#include "text/connection.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "base/limits.h"
#include "base/partition_name.h"
#include "base/refusal_log.h"
#include "base/version.h"
#include "net/client/session_group.h"
#include "protocol/name_word.h"
#include "protocol/words.h"
#include "protocol/write_options.h"
#include "text/verb_actions.h"

namespace walrus::text {

using protocol::FrameDecoder;
using protocol::Verb;

Connection::Connection(net::SessionGroup& group, net::ClientSession& session, RequestSink& sink,
                       access::AuthContext* access, bool bare_json)
    : group_(group),
      session_(session),
      sink_(sink),
      user_(access, session),
      bare_json_(bare_json),
      self_(session.shared_from_this(), this),
      decoder_(group.options().max_frame_bytes) {}

// Frames.

namespace {

/// A short ApiVersions or Metadata request, with which Kafka's clients begin.
bool is_kafka_greeting(std::string_view input) {
  constexpr char kApiVersions = 18;
  constexpr char kMetadata = 3;
  return input.size() >= 6 && input[0] == 0 && input[1] == 0 && input[4] == 0 &&
         (input[5] == kApiVersions || input[5] == kMetadata);
}

}  // namespace

Connection::Taken Connection::take(std::string_view& input) {
  next_verb_.reset();
  while (!input.empty()) {
    if (!session_.may_accept_request(verb_ && !protocol::is_write(*verb_))) return Taken::kBlocked;
    const std::string_view before = input;
    const FrameDecoder::Step step = decoder_.next(input);
    switch (step.event) {
      case FrameDecoder::Event::kNeedMore:
        if (input.size() >= protocol::kFrameHeaderBytes && !decoder_.skipping() &&
            user_.needs_login_for(input.size() + decoder_.missing(input))) {
          refuse({ErrorCode::kNotAllowed, "log in first, with AUTH"});
          return Taken::kBroken;
        }
        return reserve_for_frame(input) ? Taken::kAll : Taken::kBlocked;
      case FrameDecoder::Event::kInvalidLength:
        refuse({ErrorCode::kInvalidFrameLength, {}});
        break;
      case FrameDecoder::Event::kMustClose:
        if (is_kafka_greeting(before)) {
          // It would read any reply as a response of a gigabyte, and advise raising its limit.
          log_refusal(fmt::format("client {} speaks Kafka's protocol to the client port; it needs the --kafka-port",
                                  user_.caller()->address));
        } else {
          refuse({ErrorCode::kInvalidFrameLength, {}});
        }
        return Taken::kBroken;
      case FrameDecoder::Event::kFrame:
        if (!take_request(step.text)) {
          const char* frame = step.text.data() - protocol::kFrameHeaderBytes;
          input = before.substr(static_cast<std::size_t>(frame - before.data()));
          return Taken::kBlocked;
        }
        session_.large_frame().on_taken();
        session_.frame_turn().finish();
        // After a yield, the reply to this request schedules the next turn.
        if (std::exchange(yields_, false) && !input.empty()) return Taken::kBlocked;
        break;
    }
  }
  return Taken::kAll;
}

bool Connection::reserve_for_frame(std::string_view input) {
  if (decoder_.skipping() || input.size() < protocol::kFrameHeaderBytes) return true;
  const std::size_t whole = input.size() + decoder_.missing(input);
  return session_.frame_turn().take(whole, [&] {
    if (!session_.large_frame().is_needed_for(whole - protocol::kFrameHeaderBytes)) return true;
    const bool reads_in_flight = !session_.responses().empty() && verb_ && !protocol::is_write(*verb_);
    return session_.large_frame().reserve(whole, !session_.output().empty() || reads_in_flight);
  });
}

// Requests.

namespace {

/// Makes the reply to a read mark null values.
void ask_for_nulls(protocol::Request& request, bool in_headers) {
  const auto ask = [in_headers](auto& arguments) {
    if constexpr (requires { arguments.bounds; }) {
      arguments.bounds.nulls = true;
      arguments.bounds.null_headers = in_headers;
    }
  };
  std::visit(ask, request.arguments);
}

/// "logs#0" is partition 0 of "logs", whose name is that of its topic. Earlier versions have created topics of such
/// names, and those keep them.
Status resolve_first_partition(const RequestSink& sink, protocol::Request& request) {
  using enum Verb;
  const std::string_view topic = request.topic.substr(0, request.topic.size() - 2);
  const auto is = [&](auto... verbs) { return (... || (request.verb == verbs)); };
  if (is(kCreate, kSettings, kAlter, kDelete, kRestore) || sink.has_partition(request.topic)) return {};
  if (topic.empty() || split_partition_name(topic) || (is(kRegister) && !sink.has_partition(topic))) return {};
  if (is(kGet)) {
    return fail(ErrorCode::kInvalidArgument, "GET cannot name partition 0 alone: READ it with the group _shared");
  }
  request.topic = topic;
  request.names_first_partition = true;
  return {};
}

/// Steps of a login, and requests whose work grows with the number of topics, users or ACLs.
constexpr bool runs_alone(Verb verb) {
  using enum Verb;
  return verb == kAuth || verb == kTopics || verb == kUsers || verb == kSetUser || verb == kDelUser ||
         verb == kRights || verb == kGrant || verb == kRevoke || verb == kTransactions || verb == kMirrors ||
         verb == kMirror || verb == kPreview || verb == kDefaults || verb == kApi;
}

void note_topic(const protocol::Request& request, net::RecentTopics& topics) {
  const RequestClass kind = kind_of(request.verb);
  topics.note(kind == RequestClass::kWrite ? Direction::kIn : Direction::kOut,
              kind == RequestClass::kAdmin ? std::string_view() : request.topic);
}

/// A work queue writes dead letters with the ACLs of the user who has named their topic.
void add_user(const access::Caller& caller, protocol::Request& request) {
  auto arguments = request.get<protocol::QueueArguments>();
  arguments.user = std::make_shared<const Principal>(caller.principal());
  request.arguments = std::move(arguments);
}

bool may_wait(const protocol::Request& request) {
  const auto waits = [](const auto& arguments) {
    if constexpr (requires { arguments.wait_ms; }) return arguments.wait_ms > 0;
    return false;
  };
  return request.verb != Verb::kGet && std::visit(waits, request.arguments);
}

}  // namespace

bool Connection::take_request(std::string_view text) {
  auto request = protocol::parse_request(text);
  if (!request) {
    refuse(request.error());
    return true;
  }
  if (!may_begin(request->verb)) {
    next_verb_ = request->verb;
    return false;
  }
  if (verb_ != request->verb) {
    verb_ = request->verb;
    session_.responses().timer().record_in(&group_.counters().durations(FrontEnd::kText, kind_of(request->verb)));
  }
  if (request->name.starts_with(protocol::kNameEscape)) {
    request->name = unescaped_name_ = protocol::name_in(request->name);
  }
  if (request->topic.ends_with("#0")) [[unlikely]] {
    if (const Status resolved = resolve_first_partition(sink_, *request); !resolved) {
      refuse(resolved.error());
      return true;
    }
  }
  if (request->verb == Verb::kHello) {
    greet(request->get<protocol::Hello>());
    return true;
  }
  if (request->verb == Verb::kAuth) {
    log_in(request->payload);
    yields_ = true;
    return true;
  }
  if (user_.guarded() && refuse_unless_allowed(*request)) return true;
  if (session_.recent_topics().wants_sample()) note_topic(*request, session_.recent_topics());
  if (nulls_) ask_for_nulls(*request, null_headers_);
  const bool writes = protocol::is_write(request->verb);
  if (writes ? !session_.admit_write(text.size()) : request->verb == Verb::kFetch && !may_fetch(*request)) {
    next_verb_ = request->verb;
    return false;
  }
  const bool moves_nothing = request->verb == Verb::kFetch ||
                             (request->verb == Verb::kRead && !request->get<protocol::GroupArguments>().advance);
  if (!moves_nothing) session_.owe_outcome();
  const std::uint64_t slot = writes ? session_.responses().open_write(text.size(), text.size())
                                    : session_.responses().open(charge_of(*request), moves_nothing);
  session_.large_frame().on_request(slot, writes);  // before it can complete
  if (!writes && may_wait(*request)) {
    waiting_reads_[slot] = {request->verb, std::string(request->topic), std::string(request->name)};
    if (request->verb != Verb::kFetch) session_.responses().leave_untimed(slot);  // it waits without being parked
  }
  if (request->verb == Verb::kProducer && user_.caller()->logged_in()) {
    producer_name_ = user_.caller()->producer_name(request->name);
    request->name = producer_name_;
  }
  if (request->verb == Verb::kQueue) add_user(*user_.caller(), *request);
  sink_.submit(*request, self_, slot);
  return true;
}

// Users.

admin::Call Connection::admin_call(metadata::MetadataClient& metadata) {
  return {.metadata = metadata, .authorizer = user_.authorizer(), .caller = user_.caller()};
}

Status Connection::check(const protocol::Request& request) {
  return user_.guarded() ? authorize(*user_.authorizer(), *user_.caller(), request) : Status();
}

/// Closes the connection if a waiting read is no longer allowed. An error reply would not be enough: the waiting READ
/// would still advance its group.
void Connection::on_access_change() {
  const bool allowed = std::ranges::all_of(waiting_reads_, [this](const auto& entry) {
    const WaitingRead& read = entry.second;
    return check({.verb = read.verb, .topic = read.topic, .name = read.group}).has_value();
  });
  if (!allowed) session_.close();
}

bool Connection::refuse_unless_allowed(const protocol::Request& request) {
  const Status allowed = check(request);
  if (allowed) return false;
  admin::audit_refusal(*user_.caller(), change_of(request), allowed.error());
  refuse(allowed.error());
  yields_ = true;
  return true;
}

void Connection::log_in(std::string_view message) {
  const std::uint64_t slot = session_.responses().open(0);
  const std::shared_ptr<access::Login>& login = user_.login();
  if (!login) return on_login_response(slot, fail(ErrorCode::kUnsupported, "this node has no users"));
  const auto respond = [this, self = self_, slot](const auto& response) { on_login_response(slot, response); };
  std::string typed;
  if (!login->in_flight()) {
    // "<mechanism> <first message>"; of PLAIN also "<user> <password>", and of OAUTHBEARER the token alone.
    const std::string_view mechanism = protocol::take_until(message, ' ');
    if (const Status chosen = login->choose(mechanism); !chosen) return on_login_response(slot, fail(chosen.error()));
    if (mechanism == access::kOauthBearer && !message.contains('\1')) {
      return login->on_token({.token = std::string(protocol::take_word(message))}, respond);
    }
    if (mechanism == access::kPlain && !message.contains('\0')) {
      const std::string_view user = protocol::take_until(message, ' ');
      typed = fmt::format("{0}{1}{0}{2}", '\0', user, message);
      message = typed;
    }
  }
  login->on_message(message, respond);
}

void Connection::on_login_response(std::uint64_t slot, const Result<access::Login::Response>& response) {
  if (session_.closed()) return;
  if (response && response->last) user_.on_logged_in();
  const std::string text = response ? response->message : response.error().message();
  const auto kind = !response ? Reply::Kind::kError : text.empty() ? Reply::Kind::kOk : Reply::Kind::kOkPayload;
  send(slot, {.kind = kind, .payload = text, .error = response ? ErrorCode() : response.error().code});
  session_.schedule_turn();
}

void Connection::begin_taken() { sink_.flush(); }

bool Connection::may_begin(Verb verb) const {
  const net::ResponseQueue& responses = session_.responses();
  if (!responses.empty() && (verb_ != verb || runs_alone(verb))) return false;
  return verb != Verb::kFetch || (responses.in_flight() == 0 && session_.output().size() < limits::kFairClientBytes);
}

bool Connection::may_fetch(protocol::Request& request) {
  auto fetch = request.get<protocol::FetchArguments>();
  if (!session_.response_reservation().reserve(fetch.bounds.bytes)) return false;
  request.arguments = fetch;
  return true;
}

void Connection::greet(const protocol::Hello& hello) {
  const net::SessionOptions& options = group_.options();
  if (hello.max_frame_bytes != 0) {
    const std::size_t max_bytes = std::max(options.max_request_bytes, options.max_frame_bytes);
    decoder_.set_max_frame_bytes(std::clamp<std::size_t>(hello.max_frame_bytes, options.max_frame_bytes, max_bytes));
  }
  null_headers_ = hello.null_headers.value_or(null_headers_);
  nulls_ = null_headers_ || hello.nulls.value_or(nulls_);
  const std::string json = fmt::format(
      R"({{"version":"{}","node_id":{},"max_frame_bytes":{},"max_record_bytes":{},"max_write_bytes":{}}})",
      software_version(), options.node, decoder_.max_frame_bytes(), limits::kMaxRecordBytes, protocol::kMaxWriteBytes);
  send(session_.responses().open(0), {Reply::Kind::kOkPayload, json});
  session_.schedule_turn();
}

std::size_t Connection::charge_of(const protocol::Request& request) const {
  if (request.verb == Verb::kFetch) return request.get<protocol::FetchArguments>().bounds.bytes;
  // Each read gets at least one record, however large.
  const bool waits = request.verb == Verb::kRead && request.get<protocol::GroupArguments>().wait_ms > 0;
  if (waits) return std::max(limits::kFairClientBytes, last_reply_bytes_);
  const bool reads_group = request.verb == Verb::kRead || request.verb == Verb::kLease;
  return std::max(reads_group ? limits::kGroupReadBytes : group_.options().max_frame_bytes, last_reply_bytes_);
}

// Replies.

void Connection::refuse(const Error& error) {
  send(session_.responses().open(0), {.kind = Reply::Kind::kError, .payload = error.message(), .error = error.code});
  session_.schedule_turn();
}

void Connection::on_reply(std::uint64_t slot, const Reply& reply) {
  if (session_.closed()) return;
  net::ResponseQueue& responses = session_.responses();
  session_.large_frame().on_response(slot);
  if (!waiting_reads_.empty()) waiting_reads_.erase(slot);
  if (!reply.body.empty() && responses.refusable(slot) &&
      session_.output().size() + responses.kept_bytes() >= limits::kMaxPipelinedBytes) {
    // Many parked reads have got records at the same time.
    const Error error{ErrorCode::kOverloaded, "the replies before this one are still to be taken"};
    return send(slot, {.kind = Reply::Kind::kError, .payload = error.message(), .error = error.code});
  }
  last_reply_bytes_ = reply.payload.size() + total_size(reply.body);
  if (verb_ == Verb::kFetch) session_.response_reservation().on_reply(last_reply_bytes_);
  send(slot, reply);
}

void Connection::send(std::uint64_t slot, const Reply& reply) {
  if (reply.kind == Reply::Kind::kError) group_.counters().add_error(FrontEnd::kText, reply.error);
  std::array<char, 12> buffer;
  const bool bare = bare_json_ && (verb_ == Verb::kState || verb_ == Verb::kMetrics);
  session_.responses().complete(slot, {frame_head(reply, bare, buffer), reply.payload, reply.body}, session_.output());
}

std::string_view frame_head(const Reply& reply, bool bare, std::array<char, 12>& buffer) {
  using namespace std::string_view_literals;
  if (reply.kind == Reply::Kind::kOk) return "\2\0\0\0OK"sv;
  if (reply.kind == Reply::Kind::kEmpty) return "\5\0\0\0EMPTY"sv;
  const std::string_view word = reply.kind == Reply::Kind::kError ? "ERR "sv : bare ? ""sv : "OK "sv;
  const std::size_t bytes = word.size() + reply.payload.size() + total_size(reply.body);
  store_little(buffer.data(), static_cast<std::uint32_t>(bytes));
  std::ranges::copy(word, buffer.begin() + protocol::kFrameHeaderBytes);
  return {buffer.data(), protocol::kFrameHeaderBytes + word.size()};
}

void Connection::park(std::uint64_t slot) {
  if (session_.closed()) return;
  session_.responses().park(slot, limits::kWaitingReadBytes);
  session_.schedule_turn();
}

void Connection::flush() { session_.schedule_turn(); }
bool Connection::ending() const { return session_.ending(); }
bool Connection::gone() const { return session_.closed(); }

net::MakeProtocol protocol_for(RequestSink& sink, access::AuthContext* access, bool bare_json) {
  return [&sink, access, bare_json](net::SessionGroup& group, net::ClientSession& session) {
    return std::make_unique<Connection>(group, session, sink, access, bare_json);
  };
}

}  // namespace walrus::text
