/* Replicas are restarted, and one of them has lost its last records: with the damage found, or without knowing.
 *
 * Modelled: three replicas, a quorum of two, two records. Any replica may lag, and any number are restarted. One disk
 * loses records at a restart. The leader is replica 0, and leads no more after its own restart. It may reach a
 * restarted follower before it is lost. A replica may stay silent; the recoverer's wait then runs out.
 *
 * Abstracted away: syncs and promises (fence_and_seal), and so the loss of a promise with the records; the copy before
 * the seal. A loss that is found stands for a short file and for a lost write-ahead log alike.
 *
 * Asserted: I1 L1
 * States: 86,485
 * Finite: RECORDS=1
 *
 * Mutants:
 *   SHORT_FILE_IS_TRUSTED  I1  a replica that has found damage responds like any other
 *   NO_RESTART_WAIT        I1  a restarted replica counts at once
 *   ANY_MESSAGE_CONFIRMS   I1  it counts once the leader has reached it, whatever it lacks
 *   NONE_UNDER_REPLICATED  I1  the leader tells it that the others have everything, whatever they lack
 *   SEAL_IS_NOT_MARKED     I1  a seal after the wait has run out looks like any other, and the late tail is cut
 *   RESTART_IS_SUSPECT     L1  a restarted replica never counts
 */
#include "holds.h"

#ifndef RECORDS
#define RECORDS 2
#endif
#define REPLICAS 3
#define LEADER 0

byte durable[REPLICAS];
byte acked[REPLICAS];       /* the highest ack that the leader has got; it outlives the replica's process */
byte committed;
bool leader_down;
bool restarted[REPLICAS];
bool was_restarted[REPLICAS];
bool suspect[REPLICAS];
bool lost_once;
bool answered[REPLICAS];    /* and fenced */
bool wait_ran_out;
bool sealed;
bool kept;                  /* every acknowledged record */

#define NUMBER(r0, r1, r2) (((r0) -> 1 : 0) + ((r1) -> 1 : 0) + ((r2) -> 1 : 0))
#define LARGER(a, b) ((a) > (b) -> (a) : (b))
#ifdef RESTART_IS_SUSPECT
#define SOUND(r) (answered[r] && !suspect[r] && !restarted[r])
#else
#define SOUND(r) (answered[r] && !suspect[r])
#endif
#ifdef NO_RESTART_WAIT
#define KNOWS_ITS_END(r) SOUND(r)
#else
#define KNOWS_ITS_END(r) (SOUND(r) && !restarted[r])
#endif
#define END_OF(r) (SOUND(r) -> durable[r] : 0)
#define END LARGER(END_OF(0), LARGER(END_OF(1), END_OF(2)))
#define CONFIRMED (NUMBER(KNOWS_ITS_END(0), KNOWS_ITS_END(1), KNOWS_ITS_END(2)) >= 2 || \
                   NUMBER(answered[0], answered[1], answered[2]) == REPLICAS)
#define LEADS (!leader_down && !answered[LEADER])

/* The leader appends a record, or a follower takes the next one; it is synced and acknowledged.
   implemented by: replication/segment_follower.cc, replicate(), on_durable() */
inline store(r) {
  atomic {
    LEADS && !answered[r] && !suspect[r] && durable[r] < (r == LEADER -> RECORDS : durable[LEADER]) ->
    durable[r]++;
    acked[r] = LARGER(acked[r], durable[r])
  }
}

/* implemented by: replication/quorum.cc, advance() */
inline commit() {
  atomic {
    LEADS && NUMBER(acked[0] > committed, acked[1] > committed, acked[2] > committed) >= 2 ->
    committed++
  }
}

#ifdef SHORT_FILE_IS_TRUSTED
#define FIND_DAMAGE(r) restarted[r] = false
#else
#define FIND_DAMAGE(r) suspect[r] = true
#endif

/* A witness tells of the loss, or it was too recent for that. A short file may also be found long after the restart.
   implemented by: storage/segment/lost_records.h, find_lost_records(); controller/restart_wait.cc, follows_restart() */
inline restart(r) {
  atomic {
    !was_restarted[r] && !answered[r] && !sealed ->
    was_restarted[r] = true;
    restarted[r] = true;
    if :: r == LEADER -> leader_down = true :: else fi;
    if
    :: true
    :: !lost_once && durable[r] > 0 ->
       lost_once = true;
       if :: durable[r]-- :: durable[r] = 0 fi;
       if :: true :: FIND_DAMAGE(r) fi
    fi
  }
}

#ifdef ANY_MESSAGE_CONFIRMS
#define HAS_CAUGHT_UP(r) true
#else
#define HAS_CAUGHT_UP(r) (durable[r] >= acked[r])
#endif

/* The first message after the restart says how far the leader has sent, which is at least what was acknowledged.
   implemented by: replication/segment_follower.h, note_leader_end(); replication/segment_follower.cc, fence() */
inline confirm(r) {
  atomic {
    LEADS && restarted[r] && !answered[r] && HAS_CAUGHT_UP(r) ->
    restarted[r] = false
  }
}

#ifdef NONE_UNDER_REPLICATED
#define IS_ON_ALL_BUT(r) true
#else
#define IS_ON_ALL_BUT(r) (acked[REPLICAS - r] == durable[LEADER])
#endif

/* The leader of an idle segment says that the other follower has all records.
   implemented by: leader/leader_table.cc, is_on_all_but(); controller/restart_wait.cc, follows_restart() */
inline excuse(r) {
  atomic {
    r != LEADER && LEADS && restarted[r] && !answered[r] && IS_ON_ALL_BUT(r) ->
    restarted[r] = false
  }
}

/* implemented by: replication/segment_recovery.cc, fence() */
inline answer(r) {
  atomic {
    !sealed && !answered[r] ->
    answered[r] = true
  }
}

#ifdef SEAL_IS_NOT_MARKED
#define MARKED false
#else
#define MARKED (!CONFIRMED)
#endif
#define KEPT_BY(r) (MARKED && !answered[r] && durable[r] >= committed)

/* An acknowledged record is below the end. Or the wait has run out, and a silent replica will keep it aside.
   implemented by: replication/end_decision.cc, decide_end(), awaited_after_restart(), is_confirmed();
                   replication/cut_records.cc, quarantine_records() */
inline seal() {
  atomic {
    !sealed && NUMBER(SOUND(0), SOUND(1), SOUND(2)) >= 2 && (CONFIRMED || wait_ran_out) ->
    sealed = true;
    kept = committed <= END || (wait_ran_out && (KEPT_BY(0) || KEPT_BY(1) || KEPT_BY(2)));
    HOLDS(I1, kept)
  }
}

active [REPLICAS] proctype Replica() {
  byte r = _pid;
end_idle:
  do
  :: store(r)
  :: restart(r)
  :: confirm(r)
  :: excuse(r)
  :: answer(r)
  od
}

active proctype Others() {
  do
  :: commit()
  :: seal()
  :: atomic { !wait_ran_out -> wait_ran_out = true }
  :: timeout -> HOLDS(L1, sealed); break
  od
}
