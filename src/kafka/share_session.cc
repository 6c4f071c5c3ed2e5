#include "kafka/share_session.h"

#include <algorithm>
#include <limits>

#include "base/name_hash.h"
#include "broker/partition_reader.h"
#include "kafka/api.h"
#include "kafka/share_queues.h"
#include "kafka_protocol/share.h"

namespace walrus::kafka {
namespace {

constexpr std::size_t kMaxShareSessions = 16;  // of a connection

}  // namespace

ShareSession::ShareSession(const Context& context, ShareSessionIndex::Name name)
    : context_(context),
      shard_partitions_(context.share_session_partitions),
      index_(context.share_sessions),
      name_(std::move(name)),
      holder_{.member = name_hash(name_.second) | 1U,
              .session = static_cast<std::uint32_t>(context.loop.random()) | 1U},
      turn_(context, name_.first, holder_) {}

ShareSession::~ShareSession() {
  clear();
  index_->remove_expired(name_);
}

KafkaError ShareSession::begin_request(std::int32_t epoch) {
  if (ended_) return KafkaError::kShareSessionNotFound;
  if (epoch == kOpenShareSession || epoch == kCloseShareSession) {
    clear();
  } else if (epoch != next_epoch_) {
    return KafkaError::kInvalidShareSessionEpoch;
  }
  next_epoch_ = epoch == std::numeric_limits<std::int32_t>::max() ? 1 : epoch + 1;
  ended_ = epoch == kCloseShareSession;
  if (ended_) wake();  // a fetch may wait on the session's own connection
  return KafkaError::kNone;
}

bool ShareSession::add(const Key& key) {
  if (contains(key)) return true;
  if (shard_partitions_->count >= shard_partitions_->max) return false;
  ++shard_partitions_->count;
  partitions_.insert(key);
  ready_.insert(key);
  return true;
}

void ShareSession::forget(const Key& key) {
  shard_partitions_->count -= partitions_.erase(key);
  ready_.erase(key);
  last_attempts_.erase(key);
}

void ShareSession::clear() {
  shard_partitions_->count -= std::exchange(partitions_, {}).size();
  ready_.clear();
  last_attempts_.clear();
  deliveries_ = {};
}

std::vector<ShareSession::Key> ShareSession::next_ready(std::size_t max) {
  std::vector<Key> keys(std::min(max, ready_.size()));
  for (Key& key : keys) {
    const auto next = ready_.upper_bound(last_asked_);
    key = last_asked_ = next == ready_.end() ? *ready_.begin() : *next;
  }
  return keys;
}

void ShareSession::watch(const Key& key, const std::string& partition) {
  ready_.erase(key);
  if (!contains(key) || !watched_.insert(key).second) return;
  call_queue(context_, partition, {.verb = cursors::verbs::Watch{}, .group = group(), .wait = limits::kGroupReadTurn},
             [weak = weak_from_this(), key, partition](const Result<cursors::GroupResponse>& watched) {
               const auto self = weak.lock();
               if (!self) return;
               self->watched_.erase(key);
               if (!self->contains(key)) return;
               if (watched && !watched->has_more && self->on_ready_) return self->watch(key, partition);
               self->ready_.insert(key);  // after an error, too: the fetch reports it
               self->wake();
             });
}

bool ShareSession::has_last_attempt() const { return deliveries_.has_last_attempt(context_.loop.now()); }

void ShareSession::wake() {
  if (on_ready_) std::exchange(on_ready_, nullptr)();
}

void ShareSession::note_leases(const std::string& partition) {
  if (leased_.size() < shard_partitions_->max) leased_.insert(partition);
  if (disconnected_) release_leases();
}

void ShareSession::on_disconnected() {
  ended_ = disconnected_ = true;
  clear();
  // Posted, because a fetch that is woken sends its response, and the connection is in the middle of closing.
  context_.loop.post([self = shared_from_this()] {
    self->release_leases();
    self->wake();
  });
}

void ShareSession::release_leases() {
  if (context_.reader.is_stopping()) return;
  for (const std::string& partition : std::exchange(leased_, {})) {
    // If this fails, the leases run out.
    call_queue(context_, partition, {.verb = cursors::verbs::Release{holder_}, .group = group()}, [](const auto&) {});
  }
}

ShareSessions::Found ShareSessions::begin_request(const Context& context, const access::Authorizer* authorizer,
                                                  const ShareSessionIndex::Name& name, std::int32_t epoch) {
  std::erase_if(sessions_, [](const auto& entry) { return entry.second->ended(); });  // ended via another connection
  if (!sessions_.contains(name)) {
    if (epoch != kOpenShareSession) return {nullptr, KafkaError::kShareSessionNotFound};
    if (sessions_.size() >= kMaxShareSessions) return {nullptr, KafkaError::kShareSessionLimitReached};
    sessions_[name] = std::make_shared<ShareSession>(context, name);
  }
  std::shared_ptr<ShareSession> session = sessions_.at(name);
  if (const KafkaError error = session->begin_request(epoch); error != KafkaError::kNone) return {nullptr, error};
  if (epoch == kOpenShareSession) context.share_sessions->add(name, {authorizer, session});
  if (epoch == kCloseShareSession) sessions_.erase(name);
  return {std::move(session)};
}

void ShareSessions::on_disconnected() {
  for (const auto& [key, session] : std::exchange(sessions_, {})) session->on_disconnected();
}

}  // namespace walrus::kafka
