#include "tests/sim/consumers.h"

#include <fmt/core.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "storage/record_batch.h"

namespace walrus::sim {

using namespace std::chrono_literals;
using consumer_groups::GroupError;

namespace {

const std::string kGroup = "consumers";
constexpr std::size_t kMembers = 3;
constexpr auto kSessionTimeout = 4s;
constexpr auto kRebalanceTimeout = 6s;
constexpr auto kMemberPause = 20ms;
constexpr auto kMemberTimeout = 20s;  // longer than any bound of the product
constexpr auto kLongestDeath = 6s;
constexpr std::size_t kReadBytes = 2'000;

}  // namespace

/// A member sends one request at a time; each answer decides the next request.
class Consumers::Member : public std::enable_shared_from_this<Member> {
 public:
  explicit Member(Consumers& consumers) : all_(consumers) {}

  bool awaits_response() const { return timeout_.armed(); }

  void next() {
    if (!all_.running_) return;
    if (generation_ < 0) return join();
    const std::uint64_t fate = all_.finishing_ ? 0 : random().below(200);
    if (fate == 1) return die();
    if (fate == 2) return leave();
    if (!positions_known_) return look_up_positions();
    positions_.empty() ? heartbeat() : read();
  }

 private:
  /// Goes with the request through the cluster. When it is dropped, the connection has ended.
  class Connection {
   public:
    Connection(std::shared_ptr<Member> member, std::uint64_t request) : member_(std::move(member)), request_(request) {}
    ~Connection() {
      member_->loop().post([member = member_, request = request_] { member->give_up(request); });
    }
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;
    /// Runs `take` on the member's own loop, since the node may be in the middle of something. Does nothing if the
    /// member has given up on the request.
    template <class Take>
    void answer(Take take) {
      member_->loop().post([member = member_, request = request_, take = std::move(take)]() mutable {
        if (request != member->request_) return;
        ++member->request_;
        member->timeout_.cancel();
        take();
      });
    }

   private:
    const std::shared_ptr<Member> member_;
    const std::uint64_t request_;
  };

  io::Loop& loop() { return environment_; }
  io::Random& random() { return all_.cluster_.world().random(); }

  std::shared_ptr<Connection> connect() {
    timeout_ =
        loop().after(kMemberTimeout, [self = shared_from_this(), request = ++request_] { self->give_up(request); });
    return std::make_shared<Connection>(shared_from_this(), request_);
  }
  void give_up(std::uint64_t request) {
    if (request != request_) return;
    ++request_;
    timeout_.cancel();
    pause();
  }
  void pause(io::Duration time = kMemberPause) {
    pause_ = loop().after(time, [self = shared_from_this()] { self->next(); });
  }

  SimNode* any_node() {
    const std::vector<NodeId> up = all_.cluster_.up();
    return up.empty() ? nullptr : all_.cluster_.node(up[random().below(up.size())]);
  }
  /// The group's coordinator, according to any node. Null if it cannot be found at the moment.
  consumer_groups::Coordinator* find_coordinator() {
    SimNode* asked = any_node();
    if (asked == nullptr) return nullptr;
    const NodeId id = metadata::coordinator_of(*asked->view(), kGroup);
    const std::vector<NodeId> up = all_.cluster_.up();
    return std::ranges::find(up, id) == up.end() ? nullptr : &all_.cluster_.node(id)->coordinator_of(kGroup);
  }

  consumer_groups::MemberName name() const { return {.id = id_}; }
  void begin_again(bool keep_id) {
    if (!keep_id) id_.clear();
    generation_ = -1;
    positions_.clear();
    positions_known_ = false;
  }
  /// What a client does after an error.
  void on_error(GroupError error) {
    switch (error) {
      case GroupError::kUnknownMemberId:
        begin_again(false);
        break;
      case GroupError::kIllegalGeneration:
      case GroupError::kRebalanceInProgress:
        begin_again(true);
        break;
      default:  // a transient error
        break;
    }
    pause();
  }
  void die() {
    begin_again(false);
    pause(io::Duration(random().below(std::chrono::nanoseconds(kLongestDeath).count())));
  }

  void leave() {
    consumer_groups::Coordinator* group = find_coordinator();
    if (group == nullptr) return pause();
    group->leave(kGroup, {name()}, [this, connection = connect()](GroupError, std::vector<GroupError>) {
      connection->answer([this] { pause(); });
    });
    begin_again(false);
  }

  void join() {
    consumer_groups::Coordinator* group = find_coordinator();
    if (group == nullptr) return pause();
    group->join(kGroup,
                {.member = name(),
                 .fresh_id = fmt::format("member-{}", ++all_.names_),
                 .session_timeout = kSessionTimeout,
                 .rebalance_timeout = kRebalanceTimeout,
                 .protocol_type = "consumer",
                 .protocols = {{.name = "range"}}},
                [this, connection = connect()](consumer_groups::JoinResponse joined) {
                  connection->answer([this, joined = std::move(joined)] { on_joined(joined); });
                });
  }

  void on_joined(const consumer_groups::JoinResponse& joined) {
    if (joined.error != GroupError::kNone) return on_error(joined.error);
    const auto& leader = all_.leaders_.emplace(joined.generation, joined.leader).first->second;
    if (leader != joined.leader) {
      all_.found(fmt::format("C1: generation {} has the leaders {} and {}", joined.generation, leader, joined.leader));
    }
    id_ = joined.member;
    sync(joined);
  }

  void sync(const consumer_groups::JoinResponse& joined) {
    consumer_groups::SyncRequest request{.member = name(), .generation = joined.generation};
    for (const auto& member : joined.members) request.assignments.push_back({.member = member.id});
    std::size_t next = 0;
    for (const auto& [topic, progress] : all_.topics_) {
      if (request.assignments.empty()) break;  // the leader alone assigns
      request.assignments[next++ % request.assignments.size()].bytes += topic + " ";
    }
    consumer_groups::Coordinator* group = find_coordinator();
    if (group == nullptr) return pause();
    group->sync(kGroup, std::move(request),
                [this, generation = joined.generation, connection = connect()](consumer_groups::SyncResponse synced) {
                  connection->answer([this, generation, synced = std::move(synced)] { on_synced(generation, synced); });
                });
  }

  void on_synced(std::int32_t generation, const consumer_groups::SyncResponse& synced) {
    if (synced.error != GroupError::kNone) return on_error(synced.error);
    generation_ = generation;
    std::istringstream assigned(synced.assignment);
    for (std::string topic; assigned >> topic;) {
      positions_[topic] = 0;
      const auto& owner = all_.members_.emplace(std::pair(generation, topic), id_).first->second;
      if (owner != id_) all_.found(fmt::format("C2: {} has {} and {} in {}", topic, owner, id_, generation));
    }
    pause();
  }

  void look_up_positions() {
    consumer_groups::Coordinator* group = find_coordinator();
    if (group == nullptr) return pause();
    std::map<std::string, std::uint64_t> least;
    for (const auto& [topic, position] : positions_) least[topic] = all_.topics_[topic].committed;
    auto on_offsets = [this, least, connection = connect()](GroupError error, const metadata::ViewPtr& view) {
      connection->answer([this, least, error, view] {
        if (error != GroupError::kNone) return on_error(error);
        const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*view, kGroup);
        for (const auto& [topic, committed] : least) {
          const metadata::PartitionPtr log = view->find_partition(topic);
          const auto* position = known == nullptr || log == nullptr ? nullptr : known->positions.find(log->id);
          begin_at(topic, position == nullptr ? 0 : position->offset.value(), committed);
        }
        positions_known_ = true;
        pause();
      });
    };
    group->read(kGroup, std::move(on_offsets), /*confirmed=*/true);  // as OffsetFetch does
  }

  void begin_at(const std::string& topic, std::uint64_t offset, std::uint64_t committed) {
    if (offset < committed) {
      all_.found(fmt::format("C3: {} of {} was committed, the group goes on at {}", committed, topic, offset));
    }
    if (offset > all_.topics_[topic].asked) {
      all_.found(fmt::format("C3: nobody has read {} up to {}, the group goes on there", topic, offset));
    }
    positions_[topic] = offset;
  }

  void read() {
    SimNode* node = any_node();
    if (node == nullptr) return pause();
    std::vector<broker::PartitionReader::PartitionRead> places;
    for (const auto& [topic, position] : positions_) places.push_back({topic, Offset(position), kReadBytes});
    node->reader().read(
        places, {.max_bytes = limits::kMiB, .max_wait = 300ms}, weak_from_this(),
        [this, places, connection = connect()](std::vector<Result<broker::PartitionReader::Part>> parts) {
          connection->answer([this, places, parts = std::move(parts)] {
            for (std::size_t i = 0; i < parts.size(); ++i) take(places[i].partition, parts[i]);
            commit();
          });
        });
  }

  void take(const std::string& topic, const Result<broker::PartitionReader::Part>& part) {
    if (!part) {
      // A consumer would begin anew where its settings say, and skip or repeat records.
      if (part.error().code == ErrorCode::kOffsetOutOfRange) {
        all_.found(
            fmt::format("C3: {} is said to end before {}: {}", topic, positions_[topic], part.error().message()));
      }
      return;
    }
    std::uint64_t& position = positions_[topic];
    for (const SharedBytes& batch : part->batches) {
      storage::BatchReader reader(batch.view());
      for (auto record = reader.next(); record && *record; record = reader.next()) {
        const std::uint64_t offset = (*record)->offset.value();
        if (offset < position) continue;  // the first batch may begin before the position
        if (offset > position) all_.found(fmt::format("C3: {} follows {} in {}", offset, position, topic));
        const auto& [at, fresh] = all_.topics_[topic].seen.emplace(offset, (*record)->value);
        if (!fresh && at->second != (*record)->value) {
          all_.found(fmt::format("I4: two records at {}:{}", topic, offset));
        }
        position = offset + 1;
      }
    }
  }

  void commit() {
    consumer_groups::Coordinator* group = find_coordinator();
    SimNode* node = any_node();
    if (group == nullptr || node == nullptr) return pause();
    consumer_groups::ChangeWriter::Change change;
    for (const auto& [topic, position] : positions_) {
      const metadata::PartitionPtr log = node->view()->find_partition(topic);
      if (log == nullptr || position == 0) continue;
      auto& entry = *change.add_positions();
      entry.set_log(log->id.value());
      entry.set_offset(position);
      std::uint64_t& asked = all_.topics_[topic].asked;
      asked = std::max(asked, position);
    }
    if (change.positions().empty()) return heartbeat();
    std::ranges::sort(*change.mutable_positions(), {}, [](const auto& entry) { return entry.log(); });
    group->commit(kGroup, name(), generation_, std::move(change),
                  [this, committed = positions_, connection = connect()](GroupError error) {
                    connection->answer([this, committed, error] {
                      if (error != GroupError::kNone) return on_error(error);
                      for (const auto& [topic, position] : committed) {
                        std::uint64_t& known = all_.topics_[topic].committed;
                        known = std::max(known, position);
                      }
                      heartbeat();
                    });
                  });
  }

  void heartbeat() {
    consumer_groups::Coordinator* group = find_coordinator();
    if (group == nullptr) return pause();
    group->heartbeat(kGroup, name(), generation_, [this, connection = connect()](GroupError error) {
      connection->answer([this, error] { error == GroupError::kNone ? pause() : on_error(error); });
    });
  }

  Consumers& all_;
  // A node may drop a request after the workload is gone, when a run ends.
  io::Loop& environment_ = all_.cluster_.world().environment();
  std::string id_;
  std::int32_t generation_ = -1;                    // -1: not a member
  std::map<std::string, std::uint64_t> positions_;  // of the topics that are assigned to it
  bool positions_known_ = false;
  std::uint64_t request_ = 0;
  io::Timer timeout_;
  io::Timer pause_;
};

Consumers::Consumers(SimCluster& cluster, std::vector<std::string> topics) : cluster_(cluster) {
  for (std::string& topic : topics) topics_.emplace(std::move(topic), Progress());
}

Consumers::~Consumers() { running_ = false; }

void Consumers::start() {
  running_ = true;
  for (std::size_t i = 0; i < kMembers; ++i) clients_.push_back(std::make_shared<Member>(*this));
  for (const auto& client : clients_) client->next();
}

std::string Consumers::finish(const std::map<std::string, std::vector<std::string>>& logs) {
  finishing_ = true;
  const auto has_all = [this](const auto& log) { return topics_.at(log.first).committed >= log.second.size(); };
  cluster_.world().run_until([&] { return !violation_.empty() || std::ranges::all_of(logs, has_all); }, 120s);
  running_ = false;
  cluster_.world().run_until([this] { return std::ranges::none_of(clients_, &Member::awaits_response); },
                             kMemberTimeout + 1s);
  if (!violation_.empty()) return violation_;
  for (const auto& [topic, log] : logs) {
    if (std::string wrong = check(topic, log); !wrong.empty()) return wrong;
  }
  return {};
}

std::string Consumers::check_restored(SimCluster& restored) {
  const metadata::ViewPtr view = restored.newest_view();
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*view, kGroup);
  for (const metadata::PartitionPtr& partition : backup::all_partitions(*view)) {
    const auto* position = group ? group->positions.find(partition->id) : nullptr;
    if (position == nullptr || position->offset <= partition->last().base) continue;
    return fmt::format("B1: {} is restored up to {}, and its group goes on at {}", partition->name,
                       partition->last().base, position->offset);
  }
  return {};
}

void Consumers::found(std::string what) {
  if (violation_.empty()) violation_ = std::move(what);
}

std::string Consumers::check(const std::string& topic, const std::vector<std::string>& log) const {
  const Progress& progress = topics_.at(topic);
  for (std::uint64_t offset = 0; offset < log.size(); ++offset) {
    const auto seen = progress.seen.find(offset);
    if (seen == progress.seen.end()) return fmt::format("C3: no consumer has read {}:{}", topic, offset);
    if (seen->second != log[offset]) {
      return fmt::format("I4: a consumer has read another record at {}:{}", topic, offset);
    }
  }
  if (progress.committed < log.size()) return fmt::format("C3: {} of {} are committed", progress.committed, log.size());
  return {};
}

}  // namespace walrus::sim
