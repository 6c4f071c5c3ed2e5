// One ShareFetch or ShareAcknowledge of a share session. The acknowledgements begin when it is constructed, and a fetch
// leases the next records while they are written. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cursors/group_call.h"
#include "io/flow_set.h"
#include "kafka/api.h"
#include "kafka/partitions.h"
#include "kafka/share_session.h"
#include "kafka_protocol/share.h"

namespace walrus::kafka {

class ShareRequest {
 public:
  /// The request is needed only during the call.
  ShareRequest(const Context& context, Caller caller, std::shared_ptr<ShareSession> session,
               const ShareFetchRequest& request);
  ShareRequest(const Context& context, Caller caller, std::shared_ptr<ShareSession> session,
               const ShareAcknowledgeRequest& request);

  /// `responder` is told when the fetch only waits for records.
  io::Flow<ShareFetchResponse> fetch(Responder& responder);
  io::Flow<ShareAcknowledgeResponse> finish_acknowledgements();

 private:
  using Key = ShareSession::Key;
  using QueueResult = Result<cursors::GroupResponse>;

  FoundPartition find(const Key& key) const;
  std::string config(std::string_view name, std::string_view usual) const;
  io::Flow<QueueResult> call(std::string partition, cursors::GroupCall request, protocol::Position position = {});

  void acknowledge(const Key& key, const AcknowledgedPartition& request, bool renews);
  io::Flow<> write_acknowledgements(std::string partition, std::vector<cursors::Acknowledgement> acknowledgements,
                                    std::vector<ShareDeliveries::Range> renewed, ShareOutcome& outcome);
  /// Waits for the acknowledgements. Then a request that closes the session releases the member's other records.
  io::Flow<> finish_writes();

  void add(const Key& key);
  /// Asks the next ready partitions, or waits for one. False when the fetch is over without a result.
  io::Flow<bool> fetch_once(Responder& responder);
  /// Until a partition is ready, the session ends or an acknowledgement is written. False if `time` passes first.
  io::Flow<bool> await_change(io::Duration time);
  /// The member may have acknowledged the record at its last attempt through another node.
  void forget_last_attempt_if_over();
  io::Flow<> acquire_last_attempt();
  /// The partition gets one of `parts` shares of the fetch's limits. `busy`: the member has other records, or may get
  /// some in this response.
  io::Flow<> acquire(Key key, std::size_t parts, bool busy);
  /// Creates the group's work queue in the partition if needed. False if the partition has got an error.
  io::Flow<bool> open_queue(const Key& key, const metadata::PartitionInfo& partition);
  void add_acquired(const Key& key, const metadata::PartitionInfo& partition, const cursors::GroupResponse& result);
  void fail_fetch(const Key& key, KafkaError error, std::string message = {});
  void fail_fetch(const Key& key, const Error& error);

  template <class Response>
  Response make_response(auto convert);

  const Context& context_;
  const Caller caller_;
  const std::shared_ptr<ShareSession> session_;
  const bool closes_;
  std::map<Key, SharePartitionFetched> partitions_;  // of the response
  std::optional<std::uint32_t> lease_ms_;            // the shortest lease time of the partitions
  std::uint32_t max_records_ = 0;
  std::size_t max_bytes_ = 0;
  io::TimePoint deadline_;
  std::size_t unasked_ = 0;  // number of partitions that may still be asked after the deadline
  bool whole_batches_ = false;
  bool member_is_busy_ = false;  // if true, this fetch gets no record at its last attempt
  bool has_result_ = false;      // the response has records, or the error of a partition
  io::FlowSet writes_;           // the calls that acknowledge or release records
};

}  // namespace walrus::kafka
