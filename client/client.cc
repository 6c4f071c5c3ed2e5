#include "walrus/client/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <functional>

#include "answer.h"
#include "base/fork_guard.h"
#include "byte_gate.h"
#include "channel.h"
#include "listings.h"
#include "waiting_channels.h"
#include "walrus/client/partitions.h"

namespace walrus::client {
namespace {

Options connection_options(const ClientOptions& options) {
  return Options{.endpoints = options.endpoints,
                 .connect_timeout = options.connect_timeout,
                 .reply_timeout = reply_timeout_within(options.request_timeout),
                 .max_frame_bytes = options.max_frame_bytes,
                 .nulls = options.nulls,
                 .security = options.security};
}

template <class T>
using Decode = Result<T> (*)(const Result<Reply>&);

Result<std::uint64_t> end_of(const Result<Reply>& reply) {
  const auto records = records_of(reply);
  if (!records) return std::unexpected(records.error());
  return records->end_offset();
}

Result<std::uint32_t> partition_count_of(const Result<Reply>& reply) {
  const auto description = payload_of(reply);
  if (!description) return std::unexpected(description.error());
  return partitions_in(*description);
}

}  // namespace

class Client::Impl {
 public:
  /// If `usable` is an error, every call fails with it.
  Impl(ClientOptions options, Result<void> usable)
      : executor_(options.resume ? std::make_shared<const Resume>(std::move(options.resume)) : nullptr),
        options_(std::move(options)),
        usable_(std::move(usable)),
        gate_(options_.max_queued_bytes),
        waiting_(connection_options(options_), options_.waiting_connections, this) {
    if (usable_) usable_ = check_options(options_.endpoints, options_.max_frame_bytes);
    if (usable_ && options_.connections == 0) {
      usable_ = invalid_request("connections is 0: a client needs at least one");
    }
    for (std::size_t index = 0; usable_ && index < options_.connections; ++index) {
      Options own = connection_options(options_);
      // Each connection starts with a different address.
      std::ranges::rotate(own.endpoints,
                          own.endpoints.begin() + static_cast<std::ptrdiff_t>(index % own.endpoints.size()));
      channels_.push_back(std::make_unique<Channel>(std::move(own), this));
    }
  }

  /// Callbacks of the calls in flight may make new calls, which fail at once.
  ~Impl() {
    closing_ = true;
    waiting_.close();
    for (const auto& channel : channels_) channel->stop();
    for (const auto& channel : channels_) channel->join();
  }

  const ForkGuard& fork_guard() const { return fork_guard_; }

  /// The result of a call that is not sent. The child of a fork() does not have the threads of the executor.
  template <class T>
  Pending<Result<T>> refused(std::string_view topic, Error error) const {
    const typename Pending<Result<T>>::Source source;
    if (!fork_guard_.in_child()) source.answered_by(this, executor_);
    source.complete(about<T>(topic, std::unexpected(std::move(error))));
    return source.pending();
  }

  /// Sends the request over the connection of `topic`, and completes with what `decode` makes of the reply.
  template <class T>
  Pending<Result<T>> call(std::string_view topic, std::string request, bool repeatable, Decode<T> decode,
                          std::chrono::milliseconds wait = {}) {
    const std::size_t bytes = request.size();
    if (auto admitted = admit(bytes); !admitted) return refused<T>(topic, std::move(admitted.error()));
    const typename Pending<Result<T>>::Source source;
    source.answered_by(this, executor_);
    auto complete = [this, source, bytes, topic = std::string(topic)](Result<T> result) {
      gate_.leave(bytes);
      if (!executor_) return source.complete(about(topic, std::move(result)));
      source.complete(about(topic, std::move(result)), *executor_);
    };
    Channel& channel = *channels_[std::hash<std::string_view>{}(topic) % channels_.size()];
    Call call{.request = std::move(request),
              .repeatable = repeatable,
              .wait = wait,
              .deadline = Call::Clock::now() + options_.request_timeout + wait};
    if (wait.count() <= 0) {
      call.done = [complete = std::move(complete), decode](const Result<Reply>& reply) { complete(decode(reply)); };
      channel.submit(std::move(call));
      return source.pending();
    }
    // All callbacks for a partition run on one thread.
    call.done = [&channel, complete, decode](const Result<Reply>& reply) {
      if (channel.on_thread()) return complete(decode(reply));
      channel.post([complete, result = decode(reply)]() mutable { complete(std::move(result)); });
    };
    channel.post_after_calls([this, call = std::move(call)]() mutable { waiting_.submit(std::move(call)); });
    return source.pending();
  }

  template <class T>
  Pending<Result<T>> call_topic(std::string_view verb, std::string_view topic, std::string_view rest, bool repeatable,
                                Decode<T> decode, std::chrono::milliseconds wait = {}) {
    if (auto valid = check_topic(topic); !valid) return refused<T>({}, std::move(valid.error()));
    return call(topic, fmt::format("{} {}{}{}", verb, topic, rest.empty() ? "" : " ", rest), repeatable, decode, wait);
  }

  /// Names of groups follow the same rules as those of topics.
  template <class T>
  Pending<Result<T>> call_group(std::string_view verb, std::string_view topic, std::string_view group, std::string rest,
                                bool repeatable, Decode<T> decode, std::chrono::milliseconds wait = {}) {
    if (auto valid = check_group(group); !valid) return refused<T>(topic, std::move(valid.error()));
    return call_topic(verb, topic, fmt::format("{} {}", group, rest), repeatable, decode, wait);
  }

  /// `head` is the request up to its payload.
  template <class T>
  Pending<Result<T>> write(std::string_view topic, std::string head, std::string_view payload, Decode<T> decode) {
    if (auto valid = check_topic(topic); !valid) return refused<T>({}, std::move(valid.error()));
    const std::size_t max_payload = options_.max_frame_bytes - std::min(options_.max_frame_bytes, head.size());
    if (auto valid = check_payload(payload, max_payload); !valid) return refused<T>(topic, std::move(valid.error()));
    return call(topic, std::move(head.append(payload)), false, decode);
  }

 private:
  Result<void> admit(std::size_t bytes) {
    if (!usable_) return usable_;
    if (fork_guard_.in_child()) return std::unexpected(Error{.kind = ErrorKind::kClosed, .text = fork_guard_.why()});
    if (closing_) return std::unexpected(Error{.kind = ErrorKind::kClosed, .text = "the client was closed"});
    if (!Channel::on_thread_of(this)) {
      gate_.enter(bytes);
    } else if (!gate_.try_enter(bytes)) {
      return std::unexpected(Error{.kind = ErrorKind::kOverloaded,
                                   .text = fmt::format("too many requests wait in this client: max_queued_bytes is {}",
                                                       options_.max_queued_bytes)});
    }
    return {};
  }

  const ForkGuard fork_guard_;
  const std::shared_ptr<const Resume> executor_;  // ClientOptions::resume; null without one
  const ClientOptions options_;
  Result<void> usable_;
  ByteGate gate_;
  std::atomic<bool> closing_ = false;
  WaitingChannels waiting_;
  std::vector<std::unique_ptr<Channel>> channels_;
};

Client::Impl& Client::impl() const {
  if (impl_) return *impl_;
  static Impl* const none = new Impl({}, moved_from());
  return *none;
}

Client::Client(ClientOptions options) : impl_(std::make_unique<Impl>(std::move(options), Result<void>())) {}
Client::Client(std::string_view addresses, ClientOptions options) {
  Result<void> usable = add_endpoints(addresses, options.endpoints);
  impl_ = std::make_unique<Impl>(std::move(options), std::move(usable));
}
Client::~Client() {
  if (impl_ && impl_->fork_guard().in_child()) leak_in_child(std::shared_ptr<Impl>(impl_.release(), [](Impl*) {}));
}
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&& other) noexcept {
  Client taken(std::move(other));
  impl_.swap(taken.impl_);
  return *this;
}

Pending<Result<void>> Client::register_topic(std::string_view topic, std::string_view options) {
  return impl().call_topic("REGISTER", topic, options, true, plain_ok);
}

Pending<Result<std::uint32_t>> Client::partitions(std::string_view topic) {
  return impl().call_topic("DESCRIBE", topic, {}, true, partition_count_of);
}

Pending<Result<void>> Client::put(std::string_view topic, std::string_view payload) {
  return impl().write(topic, fmt::format("PUT {} ", topic), payload, plain_ok);
}

Pending<Result<std::uint64_t>> Client::append(std::string_view topic, std::string_view payload) {
  return impl().write(topic, fmt::format("APPEND {} ", topic), payload, number_of);
}

Pending<Result<std::uint64_t>> Client::expect(std::string_view topic, std::uint64_t end, std::string_view payload) {
  return impl().write(topic, fmt::format("EXPECT {} {} ", topic, end), payload, number_of);
}

Pending<Result<std::uint64_t>> Client::end(std::string_view topic) {
  return impl().call_topic("FETCH", topic, "latest max=1", true, end_of);
}

Pending<Result<std::uint64_t>> Client::fence(std::string_view topic, std::uint64_t token) {
  return impl().call_topic("FENCE", topic, fmt::to_string(token), true, number_of);
}

Pending<Result<std::uint64_t>> Client::trim(std::string_view topic, std::uint64_t before) {
  return impl().call_topic("TRIM", topic, fmt::to_string(before), true, number_of);
}

Pending<Result<TopicPage>> Client::topics(std::string_view after) {
  if (after.empty()) return impl().call({}, "TOPICS", true, topics_of);
  if (auto valid = check_topic(after); !valid) return impl().refused<TopicPage>({}, std::move(valid.error()));
  return impl().call({}, fmt::format("TOPICS after={}", after), true, topics_of);
}

Pending<Result<std::vector<GroupSummary>>> Client::groups(std::string_view topic) {
  return impl().call_topic("CURSORS", topic, {}, true, groups_of);
}

Pending<Result<std::optional<std::string>>> Client::get(std::string_view topic) {
  return impl().call_topic("GET", topic, {}, false, record_of);
}

Pending<Result<Records>> Client::fetch(std::string_view topic, std::string_view place, const FetchOptions& options) {
  const std::string rest =
      fmt::format("{} max={} bytes={} wait={}", place, options.max_records, options.max_bytes, options.wait.count());
  return impl().call_topic("FETCH", topic, rest, true, records_of, options.wait);
}

Pending<Result<Records>> Client::read(std::string_view topic, std::string_view group, const ReadOptions& options) {
  return impl().call_group<Records>("READ", topic, group,
                                    fmt::format("max={} bytes={} wait={}{}", options.max_records, options.max_bytes,
                                                options.wait.count(), options.commit ? "" : " commit=none"),
                                    !options.commit, records_of, options.wait);
}

Pending<Result<std::uint64_t>> Client::commit(std::string_view topic, std::string_view group, std::uint64_t next) {
  return impl().call_group<std::uint64_t>("COMMIT", topic, group, fmt::to_string(next), true, number_of);
}

Pending<Result<std::uint64_t>> Client::seek(std::string_view topic, std::string_view group, std::string_view place) {
  return impl().call_group<std::uint64_t>("SEEK", topic, group, std::string(place), true, number_of);
}

Pending<Result<void>> Client::queue(std::string_view topic, std::string_view group, std::string_view settings) {
  return impl().call_group<void>("QUEUE", topic, group, std::string(settings), true, plain_ok);
}

Pending<Result<Records>> Client::lease(std::string_view topic, std::string_view group, const LeaseOptions& options) {
  std::string bounds = fmt::format("max={} wait={}", options.max_records, options.wait.count());
  if (options.visible) bounds += fmt::format(" visible={}", options.visible->count());
  if (options.busy) bounds += " busy=1";
  return impl().call_group<Records>("LEASE", topic, group, std::move(bounds), false, leased_records_of, options.wait);
}

Pending<Result<void>> Client::ack(std::string_view topic, std::string_view group,
                                  std::span<const std::uint64_t> offsets) {
  return impl().call_group<void>("ACK", topic, group, fmt::to_string(fmt::join(offsets, " ")), true, plain_ok);
}

Pending<Result<void>> Client::nack(std::string_view topic, std::string_view group, const Record& record,
                                   std::optional<std::chrono::milliseconds> delay) {
  std::string what = fmt::format("{} try={}", record.offset, record.tries);
  if (delay) what += fmt::format(" delay={}", delay->count());
  return impl().call_group<void>("NACK", topic, group, std::move(what), false, plain_ok);
}

Pending<Result<void>> Client::extend(std::string_view topic, std::string_view group, const Record& record,
                                     std::chrono::milliseconds visible) {
  return impl().call_group<void>("EXTEND", topic, group,
                                 fmt::format("{} try={} visible={}", record.offset, record.tries, visible.count()),
                                 true, plain_ok);
}

Pending<Result<std::string>> Client::state(std::string_view topic) {
  return impl().call_topic("STATE", topic, {}, true, payload_of);
}

Pending<Result<std::string>> Client::metrics() { return impl().call({}, "METRICS", true, payload_of); }

Pending<Result<std::string>> Client::call(std::string request, bool repeatable, std::chrono::milliseconds wait) {
  const std::string_view text = request;
  const std::size_t verb = text.find(' ');
  const std::string_view rest = verb == std::string_view::npos ? std::string_view() : text.substr(verb + 1);
  const std::string topic(rest.substr(0, rest.find_first_of(" \n")));
  return impl().call(topic, std::move(request), repeatable, text_of, wait);
}

}  // namespace walrus::client
