#include "kafka/handlers/fetch.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "broker/log_reader.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partitions.h"

namespace walrus::kafka {
namespace {

using broker::LogReader;

std::int64_t number(Offset offset) { return static_cast<std::int64_t>(offset.value()); }
std::int32_t number(SegmentId segment) { return static_cast<std::int32_t>(segment.value()); }
std::size_t positive(std::int32_t bytes) { return static_cast<std::size_t>(std::max(bytes, 0)); }

/// A Fetch that reads twice: first what is there, and if that is too little, again while it waits for more. So only
/// requests that do not wait hold room for a large response.
class Fetching : public std::enable_shared_from_this<Fetching> {
 public:
  Fetching(const Context& context, const Caller& caller, const FetchRequest& request, Responder responder)
      : reader_(context.reader),
        connection_(caller.connection),
        gate_(caller.gate),
        user_(caller.user),
        max_bytes_(std::min(positive(request.max_bytes), caller.max_reply_bytes)),
        min_bytes_(std::min(positive(request.min_bytes), max_bytes_)),
        wait_left_(std::clamp<io::Duration>(std::chrono::milliseconds(request.max_wait_ms), io::Duration::zero(),
                                            limits::kMaxReadWait)),
        response_(outline_response<FetchResponse>(request)),
        responder_(std::move(responder)) {
    const metadata::ViewPtr view = context.metadata.view();
    each_partition(request, response_, [&](std::string_view topic, const auto& asked, auto& place) {
      const FoundLog log = find_log(caller, metadata::Operation::kRead, *view, topic, asked.index);
      if (!log) return refuse(place, log.error);
      if (asked.offset < 0) return refuse(place, KafkaError::kOffsetOutOfRange);
      logs_.push_back({.topic = log->name,
                       .from = Offset(static_cast<std::uint64_t>(asked.offset)),
                       .max_bytes = positive(asked.max_bytes)});
      places_.push_back(&place);
    });
  }

  void read(const LogReader::Bounds& bounds) {
    reader_.read(
        logs_, bounds, connection_,
        [self = shared_from_this()](const std::vector<Result<LogReader::Part>>& parts) { self->on_read(parts); });
  }
  void read_at_once() { read({.min_bytes = 0, .max_bytes = max_bytes_}); }

 private:
  void on_read(const std::vector<Result<LogReader::Part>>& parts) {
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (!parts[i]) {
        refuse(*places_[i], read_error(parts[i].error().code));
        continue;
      }
      fill(*places_[i], *parts[i]);
      for (const SharedBytes& batch : parts[i]->batches) bytes += batch.size();
    }
    const io::Duration wait = std::exchange(wait_left_, io::Duration::zero());
    if (waited_) take_out_denied();
    if (bytes >= min_bytes_ || wait == io::Duration::zero()) return responder_.send(response_);
    for (FetchResponse::Partition* place : places_) place->records = {};
    waited_ = true;
    responder_.wait();
    read({.min_bytes = min_bytes_, .max_bytes = max_bytes_, .max_wait = wait});
  }

  /// A right may have been revoked while the request waited.
  void take_out_denied() {
    if (gate_ == nullptr || gate_->open()) return;
    for (FetchResponse::Topic& topic : response_.topics) {
      if (gate_->may(*user_, metadata::Operation::kRead, metadata::Resource::kTopic, topic.name)) continue;
      for (FetchResponse::Partition& place : topic.partitions) {
        place = {.index = place.index, .error = KafkaError::kTopicAuthorizationFailed};
      }
    }
  }

  /// The client is to know at once.
  void refuse(FetchResponse::Partition& place, KafkaError error) {
    place.error = error;
    wait_left_ = io::Duration::zero();
  }

  static void fill(FetchResponse::Partition& place, const LogReader::Part& part) {
    place.high_watermark = place.last_stable_offset = number(part.end);
    place.start_offset = number(part.start);
    place.records.batches = broker::sent_batches(part);
  }

  LogReader& reader_;
  const std::weak_ptr<const void> connection_;
  const access::Gate* const gate_;
  const std::shared_ptr<access::Caller> user_;
  const std::size_t max_bytes_;
  const std::size_t min_bytes_;
  io::Duration wait_left_;
  bool waited_ = false;
  FetchResponse response_;
  Responder responder_;
  std::vector<LogReader::Place> logs_;
  std::vector<FetchResponse::Partition*> places_;  // in response_, of each log
};

}  // namespace

void answer_fetch(const Context& context, const Caller& caller, const FetchRequest& request, Responder responder) {
  std::make_shared<Fetching>(context, caller, request, std::move(responder))->read_at_once();
}

void answer_list_offsets(const Context& context, const Caller& caller, Kept<ListOffsetsRequest> request,
                         Responder responder) {
  auto find = [&context](const Caller& asking, std::string_view topic, const ListOffsetsRequest::Partition& asked,
                         ListOffsetsResponse::Partition& place, Steps& steps) {
    const FoundLog log = find_log(asking, metadata::Operation::kDescribe, *context.metadata.view(), topic, asked.index);
    if (!log) return refuse(place, log.error, {});
    if (asked.timestamp < ListOffsetsRequest::kEarliest) return refuse(place, KafkaError::kUnsupportedVersion, {});
    const bool by_time = asked.timestamp >= 0;
    auto found = [&place, by_time, end = steps.call()](const Result<LogReader::Found>& answer) {
      if (!answer) {
        place.error = read_error(answer.error().code);
      } else if (!by_time || answer->timestamp_ms >= 0) {  // else no record is as late
        place.offset = number(answer->offset);
        place.offsets = {place.offset};
        place.leader_epoch = number(answer->epoch);
        if (by_time) place.timestamp = answer->timestamp_ms;
      }
      end();
    };
    if (by_time) return context.reader.find_time(log->name, asked.timestamp, std::move(found));
    if (asked.timestamp == ListOffsetsRequest::kLatest) return context.reader.find_end(log->name, std::move(found));
    context.reader.find_start(log->name, std::move(found));
  };
  answer_partitions<ListOffsetsResponse>(context, caller, std::move(request), std::move(responder), AtOnce::kLookups,
                                         find);
}

void answer_offset_for_leader_epoch(const Context& context, const Caller& caller,
                                    Kept<OffsetForLeaderEpochRequest> request, Responder responder) {
  auto find = [&context](const Caller& asking, std::string_view topic,
                         const OffsetForLeaderEpochRequest::Partition& asked,
                         OffsetForLeaderEpochResponse::Partition& place, Steps& steps) {
    const FoundLog log = find_log(asking, metadata::Operation::kDescribe, *context.metadata.view(), topic, asked.index);
    if (!log || asked.epoch < 0) return refuse(place, log.error, {});
    context.reader.find_epoch_end(log->name, SegmentId(static_cast<std::uint64_t>(asked.epoch)),
                                  [&place, end = steps.call()](const Result<LogReader::Found>& answer) {
                                    if (answer) {
                                      place.epoch = number(answer->epoch);
                                      place.end = number(answer->offset);
                                    } else {
                                      place.error = read_error(answer.error().code);
                                    }
                                    end();
                                  });
  };
  answer_partitions<OffsetForLeaderEpochResponse>(context, caller, std::move(request), std::move(responder),
                                                  AtOnce::kLookups, find);
}

}  // namespace walrus::kafka
