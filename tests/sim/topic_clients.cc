#include "tests/sim/topic_clients.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/assert.h"
#include "base/limits.h"
#include "producers/kafka_producer_ids.h"
#include "protocol/record.h"
#include "storage/record_batch.h"

namespace walrus::sim {

using namespace std::chrono_literals;

namespace {

/// Writes a batch as the Kafka port does. The answer is its offset.
void write_batch(SimNode& node, const std::string& topic, broker::FinishedBatch batch,
                 std::shared_ptr<text::ReplySink> sink, std::uint64_t request) {
  batch.done = [sink = std::move(sink), request](const Result<Offset>& first) {
    const std::string text = first ? std::to_string(first->value()) : first.error().message();
    sink->on_reply(request,
                   {.kind = first ? text::Reply::Kind::kOkPayload : text::Reply::Kind::kError, .payload = text});
  };
  broker::Broker& broker = node.broker_of(topic);
  broker.write(topic, std::move(batch));
  broker.flush();
}

}  // namespace

/// A client sends one request at a time. It runs on the environment's loop, so it survives every crash of a node.
class TopicClients::Client : public std::enable_shared_from_this<Client> {
 public:
  Client(TopicClients& workload, Topic& topic, std::optional<std::size_t> producer)
      : workload_(workload), topic_(topic), producer_(producer) {}
  virtual ~Client() = default;

  /// Called when the client expects no more answers about its pending record.
  virtual void end() {}

  void next() {
    if (!workload_.running_) return;
    const std::vector<NodeId> up = workload_.cluster_.up();
    if (up.empty()) return pause();
    SimNode* node = workload_.cluster_.node(up[workload_.cluster_.world().random().below(up.size())]);
    const std::uint64_t request = ++request_;
    timeout_ =
        loop().after(workload_.options_.timeout, [self = shared_from_this(), request] { self->give_up(request); });
    send(*node, std::make_shared<Sink>(shared_from_this(), request), request);
  }

 protected:
  virtual void send(SimNode& node, std::shared_ptr<text::ReplySink> sink, std::uint64_t request) {
    node.requests().submit(next_request(), sink, request);
    node.requests().flush();
  }
  /// The request's string views stay valid until the answer, or until the client gives up.
  virtual protocol::Request next_request() {
    if (!producer_) return {.verb = protocol::Verb::kGet, .topic = topic_.name};
    make_payload();
    return {.verb = protocol::Verb::kPut, .topic = topic_.name, .payload = payload_};
  }
  virtual void on_silence() {
    if (producer_) note(Fate::kUnknown);
  }

  void make_payload() {
    payload_ = fmt::format("{}:{}", *producer_, number_++) + std::string(workload_.options_.padding, ' ');
  }
  const std::string& payload() const { return payload_; }
  const Topic& topic() const { return topic_; }
  TopicClients& workload() { return workload_; }
  void found_fault(const std::string& fault) { workload_.fault_ = fault; }

 private:
  /// The client's connection, which the node keeps. When it is destroyed with the node, the client is told.
  class Sink : public text::ReplySink {
   public:
    Sink(std::shared_ptr<Client> client, std::uint64_t request) : client_(std::move(client)), request_(request) {}
    ~Sink() override {
      client_->loop().post([client = client_, request = request_] { client->give_up(request); });
    }
    void on_reply(std::uint64_t slot, const text::Reply& answer) override {
      client_->on_answer(slot, answer.kind, std::string(answer.payload));
    }
    void flush() override {}

   private:
    std::shared_ptr<Client> client_;
    const std::uint64_t request_;
  };

  io::Loop& loop() { return environment_; }

  void on_answer(std::uint64_t request, text::Reply::Kind kind, std::string payload) {
    // On the client's own loop: the node may be in the middle of something.
    loop().post([self = shared_from_this(), request, kind, payload = std::move(payload)] {
      if (request != self->request_) return;
      self->timeout_.cancel();
      ++self->request_;
      self->take(kind, payload);
      self->pause();
    });
  }

  void give_up(std::uint64_t request) {
    if (request != request_) return;
    ++request_;
    timeout_.cancel();
    on_silence();
    pause();
  }

 protected:
  virtual void take(text::Reply::Kind kind, const std::string& payload) {
    using Kind = text::Reply::Kind;
    if (!producer_) {
      if (kind != Kind::kOkPayload) return;
      workload_.events_.delivered(topic_.name, payload);
      topic_.taken.push_back(payload);
      ++workload_.delivered_;
      return;
    }
    if (kind == Kind::kOk) return note(Fate::kAcknowledged);
    const bool unknown = payload.starts_with(error_text(ErrorCode::kOutcomeUnknown));
    note(unknown ? Fate::kUnknown : Fate::kRefused);
  }

  void note(Fate fate, std::optional<std::uint64_t> offset = {}) {
    if (fate == Fate::kAcknowledged) {
      topic_.progress = workload_.cluster_.world().now();
      workload_.last_acknowledged_ = payload_;
      workload_.events_.acknowledged(topic_.name, payload_, offset);
    }
    topic_.sent[*producer_].push_back({payload_, fate, offset, loop().wall_ms()});
    ++(fate == Fate::kAcknowledged ? workload_.acknowledged_
       : fate == Fate::kUnknown    ? workload_.unknown_
                                   : workload_.refused_);
  }

 private:
  void pause() {
    pause_ = loop().after(workload_.pause_, [self = shared_from_this()] { self->next(); });
  }

  TopicClients& workload_;
  // A node may drop a request after the workload is gone, when a run ends.
  io::Loop& environment_ = workload_.cluster_.world().environment();
  Topic& topic_;
  const std::optional<std::size_t> producer_;
  std::uint64_t number_ = 0;
  std::uint64_t request_ = 0;
  std::string payload_;
  io::Timer timeout_;
  io::Timer pause_;
};

/// Retries each record until it is acknowledged. So the client also knows the record's offset, and that it is stored
/// only once.
class TopicClients::IdempotentClient : public Client {
 public:
  IdempotentClient(TopicClients& workload, Topic& topic, std::size_t producer)
      : Client(workload, topic, producer), name_(fmt::format("producer-{}-{}", topic.name, producer)) {}

  void end() override {
    if (pending_) note(Fate::kUnknown);
    pending_ = false;
  }

 protected:
  protocol::Request next_request() override {
    if (!stamp_) return {.verb = protocol::Verb::kProducer, .name = name_};
    if (begin_record()) {
      body_.clear();
      const Status appended = protocol::append_record(body_, {.value = payload()});
      WALRUS_ASSERT(appended);
    }
    const protocol::WriteOptions options{.records = 1, .producer = stamp_};
    return {.verb = protocol::Verb::kMput, .topic = topic().name, .payload = body_, .arguments = options};
  }
  void on_silence() override {}

  void take(text::Reply::Kind kind, const std::string& answer) override {
    if (kind == text::Reply::Kind::kOkPayload) return stamp_ ? written(answer) : greeted(answer);
    if (answer.starts_with(error_text(ErrorCode::kUnknownProducer)) ||
        answer.starts_with(error_text(ErrorCode::kProducerFenced))) {
      end();
      stamp_.reset();
    }
    // The client retries one record at a time until it is stored, so sequences have no gaps and offsets are known.
    for (const ErrorCode never : {ErrorCode::kOutOfSequence, ErrorCode::kDuplicate}) {
      if (answer.starts_with(error_text(never))) found_fault(fmt::format("I10: {} was answered {}", payload(), answer));
    }
  }

  /// False while the previous record is still being retried.
  bool begin_record() {
    if (std::exchange(pending_, true)) return false;
    sent_ = workload().cluster_.world().now();
    make_payload();
    return true;
  }

  std::optional<ProducerStamp> stamp_;  // with the sequence of the pending record, or the next
  bool pending_ = false;

 private:
  void greeted(const std::string& stamp) {
    const std::string text = fmt::format("MPUT t 1 producer={}:0\n{}", stamp, std::string("\2\0\0\0\0x", 6));
    const auto request = protocol::parse_request(text);
    WALRUS_ASSERT(request, "what PRODUCER says is what MPUT takes");
    stamp_ = request->get<protocol::WriteOptions>().producer;
  }
  void written(const std::string& offset) {
    const std::uint64_t place = std::stoull(offset);
    note(Fate::kAcknowledged, place);
    const metadata::PartitionPtr known = workload().cluster_.newest_view()->find_partition(topic().name);
    const bool late = workload().cluster_.world().now() - sent_ >= limits::kSuspectAfter;
    if (late && known && Offset(place) < known->last().base) ++workload().found_in_sealed_;
    pending_ = false;
    stamp_->sequence = sequence_after(stamp_->sequence, 1);
  }

  const std::string name_;
  io::TimePoint sent_;  // when the pending record was first sent
  std::string body_;
};

/// Makes its own batches, begins with any sequence, and raises its epoch now and then.
class TopicClients::KafkaClient : public IdempotentClient {
 public:
  KafkaClient(TopicClients& workload, Topic& topic, std::size_t producer)
      : IdempotentClient(workload, topic, producer) {
    const std::uint64_t sequence = workload.cluster_.world().random().below(kSequences);
    stamp_ = ProducerStamp{.id = ProducerId(kFirstKafkaProducerId + producer),
                           .epoch = 0,
                           .sequence = static_cast<std::uint32_t>(sequence)};
  }

 protected:
  void send(SimNode& node, std::shared_ptr<text::ReplySink> sink, std::uint64_t request) override {
    if (!pending_ && workload().cluster_.world().random().below(16) == 0) {
      stamp_->epoch = static_cast<std::uint16_t>(stamp_->epoch + 1);
      stamp_->sequence = 0;
    }
    begin_record();
    storage::BatchBuilder builder;
    builder.add(payload(), 1);
    builder.set_producer(*stamp_);
    write_batch(node, topic().name,
                {.bytes = builder.finish(Offset(0)), .conditions = {.records = 1, .producer = stamp_}}, std::move(sink),
                request);
  }
};

/// Sends each record once, and lets the nodes find out what became of it: they may send it to the next leader.
class TopicClients::WaitingClient : public Client {
 public:
  using Client::Client;

 protected:
  void send(SimNode& node, std::shared_ptr<text::ReplySink> sink, std::uint64_t request) override {
    make_payload();
    storage::BatchBuilder builder;
    builder.add(payload(), 1);
    write_batch(node, topic().name,
                {.bytes = builder.finish(Offset(0)), .conditions = {.records = 1, .outcome_wait = 5s}}, std::move(sink),
                request);
  }
  void take(text::Reply::Kind kind, const std::string& answer) override {
    kind == text::Reply::Kind::kOkPayload ? note(Fate::kAcknowledged, std::stoull(answer)) : Client::take(kind, answer);
  }
};

TopicClients::TopicClients(SimCluster& cluster, TopicClientsOptions options)
    : cluster_(cluster), options_(std::move(options)) {
  for (std::size_t i = 0; i < options_.topics; ++i) {
    topics_.push_back({.name = fmt::format("{}-{}", options_.name, i)});
  }
}

TopicClients::~TopicClients() = default;

bool TopicClients::register_topic(const std::string& name) {
  struct Registration : text::ReplySink {
    void on_reply(std::uint64_t, const text::Reply& answer) override { ok = answer.kind == text::Reply::Kind::kOk; }
    void flush() override {}
    bool ok = false;
  };
  for (int attempt = 0; attempt < 10; ++attempt) {
    auto registration = std::make_shared<Registration>();
    SimNode* node = cluster_.node(cluster_.up().front());
    node->requests().submit({.verb = protocol::Verb::kRegister, .topic = name}, registration, 0);
    node->requests().flush();
    if (cluster_.world().run_until([&] { return registration->ok; }, 3s)) return true;
  }
  return false;
}

bool TopicClients::prepare() {
  return std::ranges::all_of(topics_, [this](const Topic& topic) { return register_topic(topic.name); });
}

void TopicClients::start(ClientEvents events) {
  events_ = std::move(events);
  running_ = true;
  for (Topic& topic : topics_) topic.progress = cluster_.world().now();
  for (std::size_t i = 0; i < options_.producers; ++i) {
    clients_.push_back(std::make_shared<Client>(*this, topics_[i % topics_.size()], i));
  }
  for (std::size_t i = 0; i < options_.idempotent; ++i) {
    clients_.push_back(std::make_shared<IdempotentClient>(*this, topics_[i % topics_.size()], options_.producers + i));
  }
  for (std::size_t i = 0; i < options_.kafka; ++i) {
    const std::size_t producer = options_.producers + options_.idempotent + i;
    clients_.push_back(std::make_shared<KafkaClient>(*this, topics_[i % topics_.size()], producer));
  }
  for (std::size_t i = 0; i < options_.waiting; ++i) {
    const std::size_t producer = options_.producers + options_.idempotent + options_.kafka + i;
    clients_.push_back(std::make_shared<WaitingClient>(*this, topics_[i % topics_.size()], producer));
  }
  for (std::size_t i = 0; i < options_.readers; ++i) {
    clients_.push_back(std::make_shared<Client>(*this, topics_[i % topics_.size()], std::nullopt));
  }
  for (const auto& client : clients_) client->next();
}

void TopicClients::begin_nothing_new() {
  if (std::exchange(running_, false)) stopped_ = cluster_.world().now();
}

void TopicClients::stop() {
  begin_nothing_new();
  const io::TimePoint quiet = stopped_ + std::max<io::Duration>(options_.timeout, 15s) + 1s;
  if (quiet > cluster_.world().now()) cluster_.world().run_for(quiet - cluster_.world().now());
  for (const auto& client : clients_) client->end();
}

std::vector<std::string> TopicClients::topics() const {
  std::vector<std::string> names;
  for (const Topic& topic : topics_) names.push_back(topic.name);
  return names;
}

io::TimePoint TopicClients::oldest_progress() const {
  const std::size_t written = std::min(options_.producers, topics_.size());
  return std::ranges::min_element(topics_.begin(), topics_.begin() + static_cast<std::ptrdiff_t>(written), {},
                                  &Topic::progress)
      ->progress;
}

}  // namespace walrus::sim
