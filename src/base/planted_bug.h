// Bugs that the simulator plants, one at a time, to show that it would find them: each drops one rule that the
// invariants rest on (spec/ has the same mutants for replication). Only walrus-sim-planted (tests/sim) contains them;
// elsewhere planted() is false at compile time, and the code is optimized away.
#pragma once

#include <array>
#include <string_view>

namespace walrus {

enum class PlantedBug {
  kNone,
  kAckBeforeSync,             ///< a batch counts as durable when its write is issued
  kAckAfterFence,             ///< a replica still accepts the old epoch after it has acknowledged a fence
  kPromiseNotPersisted,       ///< a fence is acknowledged before its promise is durable
  kSmallestEnd,               ///< the end of a lost leader's segment is the smallest one that a replica reported
  kOneFenceAnswer,            ///< the recoverer uses its own response without waiting for a quorum
  kNoCopyBeforeSeal,          ///< the end is proposed before a quorum holds everything below it
  kWipedDiskKeepsItsName,     ///< an emptied disk comes back under the identity that has made promises
  kCleanerClosesGaps,         ///< the records that remain of a batch get consecutive offsets
  kUnmappedRecordsGo,         ///< records past the point at which the key map was full are removed
  kFullKeyMapIsIgnored,       ///< keys for which the map has no space count as cleaned
  kTombstoneGoesAtOnce,       ///< a tombstone is removed together with the older records of its key
  kStaleViewIsRead,           ///< a node that is cut off goes on serving a compacted topic
  kCleanerForgetsProducers,   ///< no cleaned batch keeps its producer
  kDelayedRequestCounts,      ///< in protocol v1 an Add or End from an old connection is accepted
  kAddSkipsMarkers,           ///< in protocol v1 an Add does not wait for the markers of the last transaction
  kLateBatchIsAppended,       ///< a leader accepts a batch whose transaction has ended
  kLastStableIsGuessed,       ///< a new leader serves committed readers before it has read its transactions
  kAbortIsStableAtOnce,       ///< readers pass an abort before the metadata have its range
  kAbortIndexIsFlat,          ///< the aborted ranges that are stored in markers are not looked up
  kInitKeepsEpoch,            ///< a new instance of a producer does not fence the old one
  kPendingOffsetIsStable,     ///< OffsetFetch ignores require_stable
  kTimeoutAbortsNothing,      ///< the transaction of a producer that has died stays open
  kRollToFullNode,            ///< a leader whose disk is full rolls, although no other node has space
  kShortFileIsTrusted,        ///< an open segment is not compared with its synced length
  kDoubtHasNoBound,           ///< after a replica has lost promises, all its later segments are suspect, too
  kRaftTailIsAlwaysTorn,      ///< a Raft log that ends before its witness counts as cut by a crash
  kMemberKeepsItsId,          ///< a member that has lost its log joins again under its old Raft id
  kReplicaSkipsRestartWait,   ///< a restarted replica counts for the end of a segment at once
  kRaftSkipsRestartWait,      ///< a restarted member votes at once
  kQuietProducerIsForgotten,  ///< a leader knows only the producers of the last sealed segment and the open one
  kBatchOvertakesFailedOne,   ///< an unknown producer's batch is appended, although the one before it has failed
  kNodeIsNeverDetached,       ///< a node that is cut off keeps its clients
};

inline constexpr auto kPlantedBugNames = std::to_array<std::string_view>({"none",
                                                                          "ack-before-sync",
                                                                          "ack-after-fence",
                                                                          "promise-not-persisted",
                                                                          "smallest-end",
                                                                          "one-fence-answer",
                                                                          "no-copy-before-seal",
                                                                          "wiped-disk-keeps-its-name",
                                                                          "cleaner-closes-gaps",
                                                                          "unmapped-records-go",
                                                                          "full-key-map-is-ignored",
                                                                          "tombstone-goes-at-once",
                                                                          "stale-view-is-read",
                                                                          "cleaner-forgets-producers",
                                                                          "delayed-request-counts",
                                                                          "add-skips-markers",
                                                                          "late-batch-is-appended",
                                                                          "last-stable-is-guessed",
                                                                          "abort-is-stable-at-once",
                                                                          "abort-index-is-flat",
                                                                          "init-keeps-epoch",
                                                                          "pending-offset-is-stable",
                                                                          "timeout-aborts-nothing",
                                                                          "roll-to-full-node",
                                                                          "short-file-is-trusted",
                                                                          "doubt-has-no-bound",
                                                                          "raft-tail-is-always-torn",
                                                                          "member-keeps-its-id",
                                                                          "replica-skips-restart-wait",
                                                                          "raft-skips-restart-wait",
                                                                          "quiet-producer-is-forgotten",
                                                                          "batch-overtakes-failed-one",
                                                                          "node-is-never-detached"});

#ifdef WALRUS_PLANTED_BUGS
inline PlantedBug planted_bug = PlantedBug::kNone;
inline bool planted(PlantedBug bug) { return planted_bug == bug; }
#else
constexpr bool planted(PlantedBug) { return false; }
#endif

}  // namespace walrus
