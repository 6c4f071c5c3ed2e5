// Assigns ids to Kafka's idempotent producers. They raise their own epochs, so the metadata need not know them.
//
// A committed empty command has an index that no other command has, and stands for kIdsOfACommand ids above
// kFirstKafkaProducerId. So ids are unique in the cluster for ever, and nothing is stored. The ids that the verb
// PRODUCER assigns are plain Raft indexes, far below that.
//
// Each shard has an object of its own, which gives out the ids of its own commands. Failure: kUnavailable, and nobody
// has the id. Loop thread only.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "base/producer.h"
#include "io/callback_guard.h"
#include "metadata/metadata_client.h"

namespace walrus::producers {

/// A Kafka producer raises its epoch by itself, and may begin with any sequence.
constexpr bool is_kafka_producer(ProducerId id) { return id.value() >= kFirstKafkaProducerId; }

class KafkaProducerIds {
 public:
  using Done = std::move_only_function<void(Result<ProducerId>)>;

  explicit KafkaProducerIds(metadata::MetadataClient& metadata) : metadata_(metadata) {}

  /// An id that nobody has had. `done` may run before the call returns.
  void give(Done done) {
    if (next_ < end_) return done(ProducerId(next_++));
    waiting_.push_back(std::move(done));
    if (waiting_.size() == 1) get_more();
  }

 private:
  void get_more() {
    metadata::Command command;
    command.mutable_noop();
    metadata_.propose(std::move(command), guard_.wrap([this](const Result<metadata::Applied>& applied) {
      if (applied) {
        next_ = kafka_producer_id(applied->version, 0).value();
        end_ = next_ + kIdsOfACommand;
      }
      for (Done& done : std::exchange(waiting_, {})) {
        if (applied) {
          give(std::move(done));
        } else {
          done(fail(ErrorCode::kUnavailable, applied.error().message()));
        }
      }
    }));
  }

  metadata::MetadataClient& metadata_;
  std::uint64_t next_ = 0;
  std::uint64_t end_ = 0;
  std::vector<Done> waiting_;  // for the response to the command in flight
  io::CallbackGuard guard_;
};

}  // namespace walrus::producers
