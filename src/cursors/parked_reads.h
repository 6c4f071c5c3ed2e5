// READs and LEASEs that found nothing in their group and wait for records, in the order of their arrival. One thread.
#pragma once

#include <list>
#include <optional>

#include "cursors/group_call.h"

namespace walrus::cursors {

/// A READ or LEASE that has no response yet.
struct PendingRead {
  GroupCall call;
  io::TimePoint until;  ///< at this time the read completes even without records
  GroupDone done;
  bool was_parked = false;
};

class ParkedReads {
 public:
  bool empty() const { return reads_.empty(); }
  /// A read that was parked before goes back to the front.
  void add(PendingRead read);
  /// REQUIRES: not empty.
  PendingRead take_first();
  std::list<PendingRead> take_expired(io::TimePoint now);
  std::optional<io::TimePoint> first_deadline() const;
  void fail_all(const Error& error);

 private:
  std::list<PendingRead> reads_;
};

}  // namespace walrus::cursors
