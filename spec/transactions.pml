/* Raft decides a transaction, and a partition's leader writes the marker from a view that may be stale.
 *
 * Modelled: one producer, of protocol v1 or v2, with two transactions. Each writes a batch to one partition, commits an
 * offset, and is committed or aborted. After a refusal the producer asks for a new epoch and goes on with its next
 * transaction. Any one request may be delayed without limit, while the producer repeats it on a new connection. A
 * transaction may time out, and a successor may take the transactional id, at any moment. The leader's view is any
 * prefix of the Raft log. One failover cuts the partition anywhere from its high watermark on; the next leader scans it
 * from the floor. A committed reader reads after every step.
 *
 * Abstracted away: Raft (a change is one step), replicas and deposed leaders (fence_and_seal), sequence numbers (a
 * batch that is stored is not stored again: producer_dedup), the files of aborted ranges, the overflow of epochs. The
 * offset stands for every other participant of a transaction. In v1 a delayed offset commit is left out, and so is a
 * batch that is given up without a new epoch: nothing tells them from the next transaction's (BATCH_ABANDONED).
 *
 * Asserted: T1 T2 T3 T4 T5 L4
 * States: 949,828
 * Finite: TRANSACTIONS=1
 *
 * Mutants:
 *   ANY_CONNECTION         T1  v1: an Add or End counts on whichever connection it comes
 *   REPEATED_INIT_ABORTS   T1  the repetition of an Init aborts what is open, as the first one did
 *   ABORT_STABLE_AT_ONCE   T2  an abort is stable before its marker is committed
 *   SEALED_IS_STABLE       T2  any node serves sealed segments, also from the floor on
 *   ADD_ANSWERED_AT_ONCE   T3  v1: an Add does not wait until the marker before it is reported
 *   BATCH_ABANDONED        T3  v1: the producer gives a batch up, aborts, and keeps its epoch
 *   READS_BEFORE_LOADED    T4  a new leader answers committed reads before its scan
 *   SUCCESSOR_KEEPS_RETRY  T5  the epoch that a successor replaces still counts as that of a retry
 *   JOINS_AFTER_MARKER     L4  a late batch is appended although its transaction has its marker
 */
#include "holds.h"

#ifndef TRANSACTIONS
#define TRANSACTIONS 2
#endif
#define SERIALS 5            /* from 1; a mutant begins more transactions than the producer does */
#define LONGEST 6
#define NEVER 99

mtype = { ADD, PRODUCE, OFFSET, COMMIT, ABORT, INIT, DONE };

bool v2;

/* The metadata. What the leader reads is stamped with an index, so that a view is a number. */
byte index;
byte epoch;
byte retry_epoch = NEVER;    /* the one before, while a request that names it may be a retry */
byte serial;                 /* of the newest transaction */
mtype last_outcome;
mtype outcome[SERIALS];
byte epoch_of[SERIALS];
byte added_at[SERIALS] = NEVER;
byte decided_at[SERIALS] = NEVER;
byte marked_at[SERIALS] = NEVER;
byte from[SERIALS];          /* the base of the segment that was open at the Add */
byte base;                   /* of the open segment */
byte last_connection;
bool opened_since[3];        /* a connection's first response came after the id's last change */

/* The partition: at an offset is the batch of the producer's n-th transaction, or the marker of a serial number. */
byte batch[LONGEST];
byte marker[LONGEST];
byte written;
byte committed;
bool failed_over;

/* Its leader. */
byte view;
bool loaded = true;
byte first[SERIALS] = NEVER; /* offset of the transaction's batch */
byte marker_at[SERIALS] = NEVER;

/* The producer. */
byte n = 1;
mtype next = ADD;
byte my_epoch;
byte connection;
bool waits;                  /* for the answer to its Add */

/* The delayed request. */
mtype late;
byte late_n;
byte late_epoch;
bool delayed;

/* Only the assertions read these. */
byte batch_in[TRANSACTIONS + 1];   /* the serial number that the n-th batch is meant for */
byte offset_in[TRANSACTIONS + 1];
byte highest_stable;
bool replaced;

hidden byte s, txn, o, stable, lowest, ok, dropped;

#define OPEN (serial > 0 && outcome[serial] == 0)
#define LISTED(x, at) (added_at[x] <= at && marked_at[x] > at)
#define UNMARKED(x) (LISTED(x, view) && marker_at[x] == NEVER)
#define OLDEST (UNMARKED(1) -> 1 : (UNMARKED(2) -> 2 : (UNMARKED(3) -> 3 : (UNMARKED(4) -> 4 : 0))))
#define REPORTABLE(x) (LISTED(x, index) && marker_at[x] < committed)
#define TO_REPORT (REPORTABLE(1) -> 1 : (REPORTABLE(2) -> 2 : (REPORTABLE(3) -> 3 : (REPORTABLE(4) -> 4 : 0))))
#define HAS(i, x, end) (i < end && batch[i] == x)
#define STORED(x, end) (HAS(0, x, end) || HAS(1, x, end) || HAS(2, x, end) || HAS(3, x, end))
#define JOINS(e) (OLDEST != 0 && decided_at[OLDEST] > view && epoch_of[OLDEST] == e)
#define FIRST_ADD(x) ((x == ADD || x == OFFSET) && (serial == 0 || epoch_of[serial] != epoch))
#define LOWER(a, b) a = (b < a -> b : a)

#ifdef ANY_CONNECTION
#define IN_ORDER(change, c) true
#else
#define IN_ORDER(change, c) (v2 || FIRST_ADD(change) || c == last_connection || opened_since[c])
#endif

#ifdef ADD_ANSWERED_AT_ONCE
#define MAY_ANSWER true
#else
#define MAY_ANSWER (v2 || !LISTED(batch_in[n] - 1, index))
#endif

#ifdef ABORT_STABLE_AT_ONCE
#define UNSTABLE(x) (decided_at[x] > view)
#else
#define UNSTABLE(x) (decided_at[x] > view || (outcome[x] == ABORT && marker_at[x] >= committed))
#endif

#ifdef READS_BEFORE_LOADED
#define SERVES true
#else
#define SERVES loaded
#endif

inline find_floor(at) {
  lowest = base;
  for (s : 1 .. SERIALS - 1) { LOWER(lowest, (LISTED(s, at) -> from[s] : NEVER)) }
}

/* A committed reader gets what is below the floor from any node, and what is below the last stable offset from the
 * leader. It drops a batch if the next marker is an abort. */
inline read() {
  find_floor(index);
#ifdef SEALED_IS_STABLE
  lowest = base;
#endif
  stable = (SERVES -> committed : highest_stable);
  for (s : 1 .. SERIALS - 1) { LOWER(stable, (UNSTABLE(s) -> first[s] : NEVER)) };
  HOLDS(T4, stable >= highest_stable);
  highest_stable = stable;
  dropped = false;
  o = committed;
  do
  :: o > 0 ->
     o--;
     dropped = (marker[o] != 0 -> outcome[marker[o]] == ABORT : dropped);
     HOLDS(T4, batch[o] == 0 || o >= stable || outcome[batch_in[batch[o]]] != 0);
     HOLDS(T2, batch[o] == 0 || (o >= stable && o >= lowest) ||
               outcome[batch_in[batch[o]]] == (dropped -> ABORT : COMMIT))
  :: else -> break
  od;
  skip
}

inline decide(how) {
  if
  :: OPEN -> index++; outcome[serial] = how; decided_at[serial] = index; last_outcome = how
  :: else
  fi
}

inline raise_epoch() {
  retry_epoch = epoch;
  epoch++
}

/* One change of the metadata, asked for with epoch e on connection c. `ok` says whether it was accepted. */
inline apply(change, e, c) {
  ok = true;
  if
  :: (change == ADD || change == OFFSET) && e == epoch ->
     if
     :: !OPEN -> serial++; epoch_of[serial] = e
     :: else
     fi;
     if
     :: change == ADD && added_at[serial] == NEVER -> index++; added_at[serial] = index; from[serial] = base
     :: else
     fi
  :: (change == COMMIT || change == ABORT) && e == epoch && (OPEN || (v2 && change == ABORT)) ->
     HOLDS(T1, change == ABORT || next == COMMIT);
     HOLDS(T5, change == ABORT || !replaced);
     decide(change);
     last_outcome = change;
     if
     :: v2 -> raise_epoch()
     :: else
     fi
  :: change == last_outcome && !OPEN && e == (v2 -> retry_epoch : epoch)
  :: change == INIT && e == epoch -> decide(ABORT); raise_epoch()
  :: change == INIT && e == retry_epoch ->
#ifdef REPEATED_INIT_ABORTS
     decide(ABORT);
#endif
     skip
  :: else -> ok = false
  fi;
  if
  :: ok && !v2 -> last_connection = c; opened_since[1] = false; opened_since[2] = false
  :: else
  fi
}

inline append(which) {
  HOLDS(T3, OLDEST == batch_in[which]);
  LOWER(first[OLDEST], written);
  batch[written] = which;
  written++
}

inline reconnect() {
  connection++;
  opened_since[connection] = true
}

/* The producer's request reaches the metadata. On a connection that may be stale it is repeated on a new one.
 * implemented by: metadata/state/transactions/transaction_table.cc, init(), add(), end(), check_origin() */
inline request() {
  atomic {
    next != PRODUCE && next != DONE && !waits ->
    d_step {
      if
      :: !IN_ORDER(next, connection) -> reconnect()
      :: else
      fi;
      apply(next, my_epoch, connection)
    };
    if
    :: !ok -> next = (next == INIT -> DONE : INIT)
    :: ok && next == ADD -> batch_in[n] = serial; waits = true
    :: ok && next == OFFSET ->
       offset_in[n] = serial;
       if
       :: next = COMMIT
       :: next = ABORT
       fi
    :: else ->
       HOLDS(T1, next == INIT || (outcome[batch_in[n]] == next && (offset_in[n] == 0 || outcome[offset_in[n]] == next)));
       my_epoch = epoch;
       n++;
       next = (n > TRANSACTIONS -> DONE : ADD)
    fi
  }
}

/* implemented by: transactions/coordinator.cc, earlier_are_marked() */
inline answer_add() {
  atomic { waits && MAY_ANSWER -> waits = false; next = PRODUCE }
}

/* A batch joins the oldest listed transaction without a marker. It is refused only with a current view.
 * implemented by: transactions/participant.cc, check() */
inline produce() {
  atomic {
    if
    :: next == PRODUCE && loaded && !STORED(n, written) && JOINS(my_epoch) -> append(n)
    :: next == PRODUCE && loaded && STORED(n, committed) -> next = OFFSET
    :: next == PRODUCE && loaded && view == index && OLDEST == 0 -> next = INIT
    fi
  }
}

/* The environment: the producer gives its batch up. v2 gets a new epoch by the abort, v1 asks for one. */
inline give_up() {
  atomic {
    next == PRODUCE ->
#ifdef BATCH_ABANDONED
    next = ABORT
#else
    next = (v2 -> ABORT : INIT)
#endif
  }
}

/* The environment: a request stays in the network, or in a node. Of an offset, in v1, that is its Add. */
inline delay() {
  atomic {
    !delayed && next != DONE && !waits ->
    delayed = true; late = next; late_n = n; late_epoch = my_epoch;
    reconnect()
  }
}

/* The environment: it arrives, and nobody hears the answer. */
inline arrive() {
  atomic {
    late != 0 && (late != PRODUCE || loaded) ->
    d_step {
      if
      :: late == PRODUCE && !STORED(late_n, written) && JOINS(late_epoch) -> append(late_n)
#ifdef JOINS_AFTER_MARKER
      :: late == PRODUCE && !STORED(late_n, written) && OLDEST == 0 -> first[SERIALS - 1] = written; append(late_n)
#endif
      :: late != PRODUCE && (late == INIT || IN_ORDER(late, 0)) -> apply(late, late_epoch, 0)
      :: else
      fi;
      late = 0; late_n = 0; late_epoch = 0
    }
  }
}

/* implemented by: controller/deletion/expired_transactions.cc, plan_timeouts() */
inline time_out() {
  atomic { OPEN -> d_step { decide(ABORT); raise_epoch() } }
}

/* The environment: another instance of the program starts, with an Init that names no epoch. */
inline succeed() {
  atomic {
    !replaced && next != DONE ->
    d_step {
      decide(ABORT);
      raise_epoch();
#ifndef SUCCESSOR_KEEPS_RETRY
      retry_epoch = NEVER;
#endif
      replaced = true
    }
  }
}

/* The environment: the leader's node applies one more entry of the Raft log. */
inline learn() {
  atomic { view < index -> d_step { view++; read() } }
}

/* implemented by: transactions/participant.cc, append_marker() */
inline write_marker() {
  atomic {
    loaded && OLDEST != 0 && decided_at[OLDEST] <= view ->
    d_step {
      txn = OLDEST;
      for (o : 0 .. LONGEST - 1) { HOLDS(T3, marker[o] < txn) };
      HOLDS(T3, written == 0 || batch[written - 1] == 0 || batch_in[batch[written - 1]] == txn);
      marker[written] = txn;
      marker_at[txn] = written;
      written++
    }
  }
}

/* The environment: a quorum has one more offset. */
inline replicate() {
  atomic { committed < written -> d_step { committed++; read() } }
}

/* implemented by: transactions/participant.cc, report_markers() */
inline report_marker() {
  atomic { TO_REPORT != 0 -> d_step { txn = TO_REPORT; index++; marked_at[txn] = index; read() } }
}

/* The environment: the segment is sealed. The next leader's view has the seal, and so all that came before it. */
inline fail_over() {
  atomic {
    !failed_over && written > 0 ->
    do
    :: written > committed -> written--; batch[written] = 0; marker[written] = 0
    :: break
    od;
    failed_over = true;
    d_step {
      committed = written; base = written; view = index; loaded = false;
      for (s : 1 .. SERIALS - 1) { first[s] = NEVER; marker_at[s] = NEVER };
      read()
    }
  }
}

/* A batch belongs to the next marker, or without one to the oldest transaction that lacks its marker.
 * implemented by: producers/partition_producers.cc, load() */
inline load() {
  atomic {
    !loaded ->
    d_step {
      find_floor(view);
      txn = NEVER;
      for (o : lowest .. written - 1) {
        if
        :: marker[o] != 0 -> marker_at[marker[o]] = o; first[marker[o]] = txn; txn = NEVER
        :: else -> LOWER(txn, o)
        fi
      };
      first[OLDEST] = txn;
      loaded = true;
      read()
    }
  }
}

active proctype world() {
  if
  :: v2 = false
  :: v2 = true
  fi;
  do
  :: request()
  :: answer_add()
  :: produce()
  :: give_up()
  :: delay()
  :: arrive()
  :: time_out()
  :: succeed()
  :: learn()
  :: write_marker()
  :: replicate()
  :: report_marker()
  :: fail_over()
  :: load()
  :: timeout -> break
  od;
  HOLDS(L4, next == DONE && highest_stable == written && OLDEST == 0)
}
