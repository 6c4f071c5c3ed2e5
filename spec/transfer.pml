/* An open segment gets another leader without a seal, perhaps several times: do its replicas stay prefixes of each other?
 *
 * Modelled: three replicas, a quorum of two, two records, two transfers. A record is the epoch of its writer. A leader does not
 * learn that it was replaced. Its proposal may take effect at any later time, also after its crash, and more than once. A new
 * leader counts all below the transferred end as committed. One node may crash, or go back to an empty directory.
 *
 * Abstracted away: syncs and the moment of the promise (leader_restart); the seal that follows when nobody leads
 * (fence_and_seal, roll). A node that has crashed leads no epoch from before its crash.
 *
 * Asserted: I1 I4
 * States: 4,043
 *
 * Mutants:
 *   APPENDS_AFTER_PROPOSAL  I4  the old leader goes on while its proposal is in flight
 *   END_NOT_COMPARED     I1 I4  a node with an old directory leads from its own end
 *   EPOCH_NOT_COMPARED      I4  a proposal from an earlier epoch takes effect
 *   NOT_ALL_HOLD            I4  a leader transfers at its high watermark while a follower has more
 */
#include "holds.h"

#define RECORDS 2
#define LAST_EPOCH 3

byte epoch = 1;                    /* these three are the metadata */
byte leader;
byte transferred_end;
byte leads[3];                     /* the epoch in which a node appends; 0: none */
byte spent[3];                     /* it begins to lead no epoch up to this one */
byte proposed[4];                  /* by epoch: the end plus 1; 0: no proposal */
byte length[3];
byte content[6];
byte acknowledged[RECORDS];
byte committed;
bool crashed;

#define AT(r, o) content[(r) * RECORDS + (o)]
#define SAME(a, b, o) (length[a] <= o || length[b] <= o || AT(a, o) == AT(b, o))
#define EQUAL(o) (SAME(0, 1, o) && SAME(0, 2, o) && SAME(1, 2, o))
#define NEXT(r) (((r) + 1) % 3)
#define LAST(r) (((r) + 2) % 3)

#ifdef END_NOT_COMPARED
#define ENDS_THERE(r) true
#else
#define ENDS_THERE(r) (length[r] == transferred_end)
#endif

/* implemented by: leader/partition_leader.cc, open() */
inline begin_to_lead(r) {
  atomic {
    leader == r && spent[r] < epoch && ENDS_THERE(r) ->
    leads[r] = epoch;
    spent[r] = epoch;
    HOLDS(I1, length[r] >= committed && (committed < 1 || AT(r, 0) == acknowledged[0]))
  }
}

/* implemented by: replication/segment_leader.cc, append() */
inline append(r) {
  atomic {
    leads[r] != 0 && length[r] < RECORDS ->
    AT(r, length[r]) = leads[r];
    length[r]++;
    HOLDS(I4, EQUAL(0) && EQUAL(1))
  }
}

/* A message of a node that has led at some time; it may be late.
   implemented by: replication/segment_follower.cc, replicate() */
inline replicate(r, to) {
  atomic {
    spent[r] != 0 && length[to] < length[r] ->
    AT(to, length[to]) = AT(r, length[to]);
    length[to]++;
    HOLDS(I4, EQUAL(0) && EQUAL(1))
  }
}

/* implemented by: replication/segment_leader.cc, release_committed() */
inline commit(r) {
  atomic {
    leads[r] != 0 && length[r] > committed && (length[NEXT(r)] > committed || length[LAST(r)] > committed) ->
    acknowledged[committed] = AT(r, committed);
    committed++
  }
}

#ifdef NOT_ALL_HOLD
#define ALL_HOLD true
#else
#define ALL_HOLD (length[0] == committed && length[1] == committed && length[2] == committed)
#endif

/* implemented by: leader/partition_roll.cc, roll(), seal_command() */
inline propose(r) {
  atomic {
    leads[r] != 0 && proposed[leads[r]] == 0 && ALL_HOLD ->
    proposed[leads[r]] = committed + 1;
#ifndef APPENDS_AFTER_PROPOSAL
    leads[r] = 0
#endif
  }
}

#ifdef EPOCH_NOT_COMPARED
#define PROPOSAL proposed[1]
#else
#define PROPOSAL proposed[epoch]
#endif

/* implemented by: metadata/state/partitions/segment_table.cc, seal_and_open(), transfer_last() */
inline transfer_to(r) {
  atomic {
    epoch < LAST_EPOCH && leader != r && PROPOSAL != 0 ->
    transferred_end = PROPOSAL - 1;
    leader = r;
    epoch++
  }
}

/* implemented by: leader/resume_decision.h, decide_resume() */
inline crash(r) {
  atomic {
    !crashed ->
    crashed = true;
    leads[r] = 0;
    spent[r] = epoch;
    if :: length[r] = 0 :: true fi
  }
}

active [3] proctype Replica() {
  byte r = _pid;
end_idle:
  do
  :: begin_to_lead(r)
  :: append(r)
  :: replicate(r, NEXT(r))
  :: replicate(r, LAST(r))
  :: commit(r)
  :: propose(r)
  :: transfer_to(r)
  :: crash(r)
  od
}
