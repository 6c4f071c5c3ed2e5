#include "tests/sim/group_clients.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "protocol/record.h"

namespace walrus::sim {

using namespace std::chrono_literals;
using protocol::Verb;

namespace {

constexpr auto kGroupPause = 7ms;
constexpr auto kIdlePause = 500ms;  // after slow_down(), if a response had no record
constexpr std::uint32_t kVisibleMs = 3'000;
constexpr std::size_t kWorkers = 3;

/// A parsed reply: "OK <first> <count> …\n" and records. In a lease, each record follows its delivery attempts.
struct Given {
  std::uint64_t first = 0;
  std::uint64_t next = 0;
  std::vector<std::pair<std::uint64_t, std::string>> records;
};

std::optional<Given> parse(const std::string& payload, bool lease) {
  Given given;
  std::uint64_t count = 0;
  const char* at = payload.data();
  const char* const end = payload.data() + payload.size();
  for (std::uint64_t* number : {&given.first, &count, &given.next}) {
    const auto [after, error] = std::from_chars(at, end, *number);
    if (error != std::errc() || after == end) return std::nullopt;
    at = after + 1;
  }
  const auto line = payload.find('\n');
  if (line == std::string::npos) return std::nullopt;
  std::string_view rest = std::string_view(payload).substr(line + 1);
  while (!rest.empty()) {
    if (lease && rest.size() < sizeof(std::uint32_t)) return std::nullopt;
    if (lease) rest.remove_prefix(sizeof(std::uint32_t));
    const auto record = protocol::take_record(rest);
    if (!record || !record->position) return std::nullopt;
    given.records.emplace_back(record->position->offset.value(), std::string(record->value));
  }
  return given;
}

}  // namespace

/// A client sends one request at a time; each answer decides the next request.
class GroupClients::Client : public std::enable_shared_from_this<Client> {
 public:
  Client(GroupClients& clients, bool worker) : clients_(clients), worker_(worker) {}

  bool awaits_response() const { return timeout_.armed(); }

  void next() {
    if (!clients_.running_) return;
    // Repeat an ACK until it is answered: it may have been executed already, and then its records never come again.
    if (worker_ && !to_ack_.empty()) return ack();
    if (worker_) {
      ask({.verb = Verb::kLease,
           .arguments = protocol::QueueArguments{.visible_ms = kVisibleMs, .bounds = {.records = 3}}});
    } else {
      ask({.verb = Verb::kRead, .arguments = protocol::GroupArguments{.bounds = {.records = 5}, .advance = false}});
    }
  }

 private:
  class Sink : public text::ReplySink {
   public:
    Sink(std::shared_ptr<Client> client, std::uint64_t request) : client_(std::move(client)), request_(request) {}
    ~Sink() override {
      client_->loop().post([client = client_, request = request_] { client->give_up(request); });
    }
    void on_reply(std::uint64_t slot, const text::Reply& answer) override {
      std::string payload(answer.payload);
      for (const SharedBytes& piece : answer.body) payload += piece.view();
      const bool ok = answer.kind == text::Reply::Kind::kOk || answer.kind == text::Reply::Kind::kOkPayload;
      // On the client's own loop: the node may be in the middle of something.
      client_->loop().post(
          [client = client_, slot, ok, payload = std::move(payload)] { client->on_answer(slot, ok, payload); });
    }
    void flush() override {}

   private:
    std::shared_ptr<Client> client_;
    const std::uint64_t request_;
  };

  io::Loop& loop() { return environment_; }
  io::Random& random() { return clients_.cluster_.world().random(); }

  void ask(protocol::Request request) {
    const std::vector<NodeId> up = clients_.cluster_.up();
    if (up.empty()) return pause();
    request.topic = clients_.topic_;
    request.name = worker_ ? "work" : "audit";
    verb_ = request.verb;
    const std::uint64_t number = ++request_;
    if (verb_ == Verb::kLease) known_done_ = clients_.done_.size();
    timeout_ = loop().after(clients_.timeout_, [self = shared_from_this(), number] { self->give_up(number); });
    SimNode* node = clients_.cluster_.node(up[random().below(up.size())]);
    node->requests().submit(request, std::make_shared<Sink>(shared_from_this(), number), number);
    node->requests().flush();
  }

  void give_up(std::uint64_t request) {
    if (request != request_) return;
    ++request_;
    timeout_.cancel();
    pause();
  }

  void on_answer(std::uint64_t request, bool ok, const std::string& payload) {
    if (request != request_) return;
    ++request_;
    timeout_.cancel();
    if (!ok) return pause();
    switch (verb_) {
      case Verb::kRead:
        return on_read(payload);
      case Verb::kCommit:
        clients_.committed_ = std::max(clients_.committed_, asked_);
        return pause();
      case Verb::kLease:
        return on_lease(payload);
      case Verb::kAck:
        for (const std::uint64_t offset : std::exchange(to_ack_, {})) {
          clients_.done_.emplace(offset, clients_.done_.size());
        }
        return pause();
      default:
        return pause();
    }
  }

  void on_read(const std::string& payload) {
    const auto given = parse(payload, false);
    if (!given) return clients_.found("malformed reply to READ");
    if (given->first < clients_.committed_) {
      clients_.found(fmt::format("G1: {} was committed, the group goes on at {}", clients_.committed_, given->first));
    }
    if (given->first > clients_.asked_to_commit_) {
      clients_.found(fmt::format("G2: nobody was at {}, the group goes on there", given->first));
    }
    for (const auto& [offset, value] : given->records) clients_.saw(offset, value);
    if (given->records.empty()) return pause_while_idle();
    asked_ = given->next;
    clients_.asked_to_commit_ = std::max(clients_.asked_to_commit_, asked_);
    ask({.verb = Verb::kCommit,
         .arguments = protocol::GroupArguments{.position = {protocol::Position::Kind::kOffset, asked_}}});
  }

  void on_lease(const std::string& payload) {
    const auto given = parse(payload, true);
    if (!given) return clients_.found("malformed reply to LEASE");
    working_.clear();
    for (const auto& [offset, value] : given->records) {
      clients_.saw(offset, value);
      clients_.given_.insert(offset);
      ++clients_.given_count_;
      const auto done = clients_.done_.find(offset);
      if (done != clients_.done_.end() && done->second < known_done_) {
        clients_.found(fmt::format("Q1: {} is done and was given again", offset));
      }
      working_.push_back(offset);
    }
    if (working_.empty()) return pause_while_idle();
    const std::uint64_t what = clients_.finishing_ ? 0 : random().below(10);
    if (what == 9) return pause();  // a worker that dies
    protocol::QueueArguments arguments;
    if (what == 8) {
      arguments.spans.push_back({working_.front(), working_.front()});
      return ask({.verb = Verb::kNack, .arguments = arguments});
    }
    to_ack_ = working_;
    ack();
  }

  void ack() {
    protocol::QueueArguments arguments;
    for (const std::uint64_t offset : to_ack_) arguments.spans.push_back({offset, offset});
    ask({.verb = Verb::kAck, .arguments = arguments});
  }

  void pause(io::Duration time = kGroupPause) {
    pause_ = loop().after(time, [self = shared_from_this()] { self->next(); });
  }
  void pause_while_idle() { pause(clients_.slow_ ? kIdlePause : kGroupPause); }

  GroupClients& clients_;
  // A node may drop a request after the workload is gone, when a run ends.
  io::Loop& environment_ = clients_.cluster_.world().environment();
  const bool worker_;
  Verb verb_ = Verb::kRead;
  std::uint64_t request_ = 0;
  std::uint64_t asked_ = 0;
  std::vector<std::uint64_t> working_;
  std::vector<std::uint64_t> to_ack_;
  std::uint64_t known_done_ = 0;  // the size of done_ when the lease was requested
  io::Timer timeout_;
  io::Timer pause_;
};

GroupClients::GroupClients(SimCluster& cluster, std::string topic, io::Duration timeout)
    : cluster_(cluster), topic_(std::move(topic)), timeout_(timeout) {}

GroupClients::~GroupClients() { running_ = false; }

void GroupClients::start() {
  running_ = true;
  clients_.push_back(std::make_shared<Client>(*this, false));
  for (std::size_t i = 0; i < kWorkers; ++i) clients_.push_back(std::make_shared<Client>(*this, true));
  for (const auto& client : clients_) client->next();
}

bool GroupClients::finish(std::uint64_t records) {
  finishing_ = true;
  const bool all_done = cluster_.world().run_until(
      [&] { return !violation_.empty() || (done_.size() >= records && committed_ >= records); }, 120s);
  running_ = false;
  cluster_.world().run_until([this] { return std::ranges::none_of(clients_, &Client::awaits_response); },
                             timeout_ + 1s);
  return all_done;
}

std::uint64_t GroupClients::done_before() const {
  std::uint64_t next = 0;
  for (auto done = done_.begin(); done != done_.end() && done->first == next; ++done) ++next;
  return std::min(next, committed_);
}

void GroupClients::found(std::string what) {
  if (violation_.empty()) violation_ = std::move(what);
}

void GroupClients::saw(std::uint64_t offset, const std::string& value) {
  const auto [known, fresh] = seen_.emplace(offset, value);
  if (!fresh && known->second != value) found(fmt::format("I4: a group saw two records at {}", offset));
}

std::string GroupClients::check(const std::vector<std::string>& log) const {
  if (!violation_.empty()) return violation_;
  for (const auto& [offset, value] : seen_) {
    if (offset >= log.size() || log[offset] != value) return fmt::format("I4: a group saw what is not at {}", offset);
  }
  for (std::uint64_t offset = 0; offset < log.size(); ++offset) {
    if (!given_.contains(offset)) return fmt::format("Q2: {} was given to no worker", offset);
    if (!done_.contains(offset)) return fmt::format("Q2: {} is not done", offset);
  }
  if (committed_ < log.size()) return fmt::format("G2: the group stands at {} of {}", committed_, log.size());
  return {};
}

}  // namespace walrus::sim
