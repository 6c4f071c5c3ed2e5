// One running member of the Raft group: libraft's core (libraft.h) together with this node's files (disk_state.h), a
// timer, the network and the state machine (state_machine.h).
//
// Guarantees: no message leaves the member before everything that it depends on is durable here, except that a leader
// sends new entries while it syncs them. Committed entries reach the machine once they are durable here: in the order
// of the log, each once in the life of the process, starting after the snapshot that was restored. A leader commits an
// entry of its own term before it changes the membership; received messages pass through workarounds for libraft's bugs
// (guards.h).
//
// Happy path: open(); on an unused directory bootstrap() or prepare_to_join(); start(); then submit() on the leader,
// receive() everywhere. After each piece of work host.state_changed() runs.
//
// How it fails: damage found by open() is kCorrupt with file and position; or, if there are other voters, the member
// does nothing until rejoin(). While it runs, a full disk, or too many open files, suspend the member (it forgets all
// that is not durable, as a crash would, and starts again from the disk once a second until that works); any other
// storage error stops it, and host.failed() is called once.
// A member whose disk falls far behind those of a majority is suspended until its writes have ended.
//
// Loop thread only. Writes do not block it (docs/internals/adr/0080), except at a start and for a leader's snapshot.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/file.h"
#include "io/loop.h"
#include "raft/commit_announcer.h"
#include "raft/consensus_options.h"
#include "raft/contacts.h"
#include "raft/disk_lag_watch.h"
#include "raft/disk_state.h"
#include "raft/disk_waits.h"
#include "raft/host.h"
#include "raft/libraft.h"
#include "raft/own_snapshots.h"
#include "raft/readiness.h"
#include "raft/restart_wait.h"
#include "raft/snapshot_source.h"
#include "raft/state_machine.h"
#include "raft/status.h"

namespace walrus::raft {

class Consensus {
 public:
  /// The state of the directory before start().
  enum class Found {
    kUnused,               ///< nothing
    kUnfinishedBootstrap,  ///< a crash in the middle of bootstrap(), which must be called again
    kJoining,              ///< prepare_to_join() has run, and no entry has arrived yet
    kMember,
    kDamaged,  ///< the member may have forgotten entries, so it must never take part under this id again
  };

  static Result<std::unique_ptr<Consensus>> open(io::Loop& loop, io::Disk& disk, StateMachine& machine, Host& host,
                                                 ConsensusOptions options);
  ~Consensus();

  Found found() const;
  /// Makes this member part of a new group. All other members must be bootstrapped with the same `members`.
  Status bootstrap(const Members& members);
  /// Marks the directory as used, so that its loss is noticed: an empty one could be that of a new node.
  Status prepare_to_join();
  void start();
  /// After prepare_to_join() and start(): makes this member the first of a new group instead. Does nothing once the
  /// member has heard of a group.
  void begin_group(const Members& members);
  /// After start(), for kDamaged: sets the files aside, and waits to be added as a new member.
  Status rejoin(RaftId new_id);
  /// For files that may be damaged or gone: writes them anew from memory. The snapshot follows the next entry.
  Status rewrite_files();
  /// No callback runs after this call.
  void stop();

  struct Submitted {
    std::uint64_t first_index;
    std::uint64_t term;
  };
  /// Appends the commands, in this order, with one write to disk. kNotLeader: surely not appended. A command is
  /// committed when it is applied with this term at its index; it never will be when another term is applied there.
  Result<Submitted> submit(std::span<const std::string> commands);
  /// kConflict while can_change_members() is false; kInvalidArgument when this member would no longer be a voter, or a
  /// member is named twice.
  Status change_members(const Members& members);
  /// Best effort; kNotLeader when this member does not lead, or there is no other voter.
  Status transfer(std::optional<RaftId> to);
  void receive(NodeId from, Message message);
  RestartWait& restart_wait() { return restart_wait_; }
  void flush_witness() { stored_.flush_witness(); }
  /// Blocks until the files are as the memory, or a write has failed.
  void finish_writes() { (void)stored_.finish_writes(); }

  bool ready() const { return readiness_.ready(); }
  RaftId id() const { return stored_.id(); }
  State state() const;
  bool leads() const { return state() == State::kLeader; }
  Vote vote() const { return stored_.vote().value_or(Vote{}); }
  std::optional<RaftId> leader() const;
  bool can_change_members() const;
  /// The newest membership in the log, committed or not. Empty before the first entry.
  const Members& members() const { return members_; }
  std::optional<NodeId> node_of(RaftId id) const;
  std::optional<std::uint64_t> match_index(RaftId member) const;
  /// When the last message from this member came.
  std::optional<io::TimePoint> heard(RaftId member) const { return contacts_.heard(member); }
  std::uint64_t commit_index() const;
  std::uint64_t applied_index() const { return applied_.index(); }
  std::uint64_t last_index() const { return stored_.has_log() ? stored_.log().last_index() : applied_.index(); }
  /// Leaves out what only the caller knows: the nodes of members, and the changes of the leader.
  Metrics metrics() const;
  /// The commands in the log, committed or not: all that is known before a leader has announced its commit index.
  std::vector<std::string_view> commands_in_log() const { return stored_.commands(); }
  std::uint64_t snapshot_index() const { return stored_.snapshot().index; }

 private:
  Consensus(io::Loop& loop, io::Disk& disk, StateMachine& machine, Host& host, ConsensusOptions options);

  Status load();

  void process(Result<Update> update);
  bool queue(Result<Update> update);
  Status execute(Update update);
  void append(std::uint64_t first, std::span<const Entry> entries);
  Status install(const Message& snapshot);
  Status report_writes();
  Status report_committed();
  Status apply_committed();
  void commit_own_term();
  Status save_snapshot_if_due();
  void announce_commit();
  void update_ready();

  void receive_entries(Message message);
  void step_down_to_resend(RaftId member);
  Result<Update> handle_vote_request(Message request);
  void send(Message message);

  // In consensus_timers.cc.
  void arm_timer();
  void on_timeout();
  void pause_for_disk();
  void resume_when_written();
  void forget_core();
  void suspend_or_fail(const Error& error);
  void restart_after(io::Duration pause);

  io::Loop& loop_;
  Host& host_;
  const ConsensusOptions options_;

  DiskState stored_;
  AppliedState applied_;
  OwnSnapshots snapshots_;
  SnapshotSource snapshot_source_;
  Contacts contacts_;
  RestartWait restart_wait_;
  CommitAnnouncer announcer_;
  DiskWaits waits_;
  std::optional<Message> handover_;  // a TimeoutNow, which libraft ignores until the log is durable

  std::optional<Libraft> core_;  // empty before start(), while suspended and at the end
  Members members_;              // the newest in the log
  std::deque<Update> updates_;   // given by core_, not yet executed
  bool processing_ = false;
  bool stopped_ = false;
  std::uint64_t reported_index_ = 0;    // last committed entry given to core_; below applied_ only after a suspension
  std::uint64_t reported_members_ = 0;  // the last membership entry among those
  std::uint64_t persisted_index_ = 0;   // last entry that core_ knows to be durable

  Readiness readiness_;
  std::string suspended_;  // the reason for the last suspension
  bool stalled_ = false;   // the suspension lasts until the queued writes have ended
  io::Timer timer_;
  DiskLagWatch disk_lag_{loop_, [this] { pause_for_disk(); }};
};

}  // namespace walrus::raft
