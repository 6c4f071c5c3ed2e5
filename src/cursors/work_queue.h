// The rules of a work queue, a group that delivers records one by one to many workers (docs/internals/adr/0007): which
// records are done, which are on lease and until when, which have failed and when they are due again. Pure: the caller
// passes the time in and reads the records.
//
// Happy path: next_run() names records that may be delivered, grant() puts them on lease, ack() marks them as done.
// Everything before offset() is done. A lease that runs out, or is given up, is a failure: after a delay the record is
// delivered again, in the order of offsets and before new records, until its attempts are used up. Then dead() names
// it; the caller moves it to the dead-letter topic and acknowledges it.
//
// A record that makes its worker fail takes all records of the delivery with it. So deliveries shrink as attempts rise,
// and the last redelivery of a record contains no other record (docs/internals/adr/0040).
//
// With settings().in_flight == 1 records are done strictly in order: nothing is delivered before all before it is done.
//
// The next owner starts from state(): settings, records done ahead of the offset, failures. After a crash it
// delivers the leased records again; a planned handover adds leases(). Bounds: limits::kMaxQueueExceptions. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "metadata/state/cursors/cursors.h"

namespace walrus::cursors {

class WorkQueue {
 public:
  /// Continues from the state of an earlier owner.
  WorkQueue(const metadata::QueueInfo& stored, Offset offset);

  const metadata::QueueSettings& settings() const { return settings_; }
  void set_settings(metadata::QueueSettings settings) {
    settings_ = std::move(settings);
    none_due_before_ = 0;  // records whose attempts were used up may have some again
  }
  Offset offset() const { return offset_; }
  metadata::QueueInfo state() const;
  /// The current leases, each with its remaining time.
  std::vector<metadata::QueueLease> leases(std::int64_t now_ms) const;

  /// Consecutive records.
  struct Run {
    Offset first;
    std::uint32_t count = 0;
    std::uint32_t max_delivery = limits::kMaxLeases;  ///< max records of a delivery that includes this run
  };
  /// At most `max` records below `end` that may be delivered now, in a delivery that already has `joined` records.
  /// Nothing if there are none, or enough are on lease.
  std::optional<Run> next_run(std::int64_t now_ms, std::uint32_t max, Offset end, std::uint32_t joined = 0);
  /// The record has failed before, and is given up if its next delivery fails.
  bool at_last_attempt(Offset offset) const {
    const std::uint32_t attempt = next_attempt(offset);
    return attempt > 1 && settings_.is_last(attempt);
  }
  /// Puts a run on lease. Returns how often each record has been delivered, this time included. REQUIRES: next_run()
  /// has returned `run`, and the queue has not changed since. `busy`: the worker may have other records, too.
  std::vector<std::uint32_t> grant(Run run, std::int64_t until_ms, metadata::LeaseHolder holder = {},
                                   bool busy = false);

  /// False for a record that was never delivered while too many others are done out of order.
  bool can_ack(Offset offset) const;
  /// Marks a record as done, on lease or not. False if it was done already.
  bool ack(Offset offset);
  /// The offsets from `begin` up to `end` are done, or have no record.
  void pass_over(Offset begin, Offset end);
  /// Marks a record as failed. False unless it is on lease with this number of attempts (0: any).
  bool nack(Offset offset, std::uint32_t attempts, std::int64_t due_ms);
  /// Prolongs a lease. False if there is none with this number of attempts (0: any).
  bool extend(Offset offset, std::uint32_t attempts, std::int64_t until_ms);
  /// Makes a record that is on lease a dead letter.
  void reject(Offset offset);
  /// The member has all records from `begin` up to `end` on lease.
  bool is_leased_to(std::uint64_t member, Offset begin, Offset end) const;
  /// Turns the holder's leases into failures; with session 0, the leases of all sessions of its member. True if there
  /// were any.
  bool release(metadata::LeaseHolder holder, std::int64_t due_ms);
  /// Turns leases that have run out into failures. True if there were any.
  bool expire(std::int64_t now_ms);
  /// Starts again from `offset`, as if no record had been delivered.
  void reset(Offset offset);
  /// Records before `start` were deleted.
  void trim(Offset start);

  /// Records that were rejected, or whose attempts are used up. They stay in state() until they are acknowledged.
  std::vector<metadata::QueueFailure> dead() const;
  /// The next time after `now_ms` at which a lease runs out or a failure is due again, if any.
  std::optional<std::int64_t> next_event_ms(std::int64_t now_ms) const;
  std::size_t on_lease() const { return leases_.size(); }

 private:
  struct Lease {
    std::int64_t until_ms = 0;
    std::uint32_t attempts = 0;
    metadata::LeaseHolder holder = {};
    bool before_last = false;
  };
  bool done(Offset offset) const;
  Offset next_after(Offset offset) const;
  bool dead(const metadata::QueueFailure& failure) const { return settings_.gives_up(failure); }
  std::uint32_t next_attempt(Offset offset) const;
  std::uint32_t max_delivery(std::uint32_t attempt) const;
  bool may_give(Offset offset, std::int64_t now_ms) const;
  std::optional<Offset> first_due(std::int64_t now_ms, Offset end);
  /// REQUIRES: the record is on lease.
  void fail(Offset offset, std::int64_t due_ms);
  void mark_done(Offset begin, Offset end);

  metadata::QueueSettings settings_;
  Offset offset_;
  Offset next_;                    // everything before is done, on lease or failed
  std::map<Offset, Offset> done_;  // ranges after offset_: begin to end
  std::map<Offset, Lease> leases_;
  std::map<Offset, metadata::QueueFailure> failures_;
  std::int64_t none_due_before_ = 0;      // no failure is due earlier; saves a search at each write
  std::int64_t none_expires_before_ = 0;  // no lease runs out earlier; also saves a search
};

}  // namespace walrus::cursors
