/* Members of a Raft group of three lose the end of their log, or all of it.
 *
 * Modelled: one entry, which the first leader may commit on any majority, and one election after that leader is lost.
 * One member may forget the entry at a restart without knowing. Or up to two find their logs damaged. Such a member
 * takes no part until the intact ones have committed its new id; it then gets the log before it votes.
 *
 * Abstracted away: terms and split votes (Raft itself), and the end of the wait, after which the entry may be lost.
 *
 * Asserted: I12
 * States: 2,727
 *
 * Mutants:
 *   KEEPS_ITS_ID     I12  a damaged member begins anew by itself, with an empty log and its vote
 *   NO_RESTART_WAIT  I12  a restarted member votes before it knows the last entries of the others
 *   ANY_KNOWN_LOG    I12  it waits for all, but then votes for any log that is as good as its own
 */
#include "holds.h"

#define MEMBERS 3

bool has[MEMBERS];        /* the entry */
bool committed;
bool leader_lost;
bool restarted[MEMBERS];
bool damaged[MEMBERS];
byte damages;
bool forgot;
bool heard[MEMBERS];      /* its request for a pre-vote, or its report of damage, has reached the others */
bool elected;

#define NUMBER(m0, m1, m2) (((m0) -> 1 : 0) + ((m1) -> 1 : 0) + ((m2) -> 1 : 0))

/* implemented by: raft/consensus.cc, receive_entries() */
inline store(m) {
  atomic {
    !leader_lost && !has[m] && !damaged[m] ->
    has[m] = true;
    committed = committed || NUMBER(has[0], has[1], has[2]) >= 2
  }
}

#ifdef KEEPS_ITS_ID
#define FIND_DAMAGE(m) restarted[m] = false
#else
#define FIND_DAMAGE(m) damaged[m] = true
#endif

/* implemented by: raft/disk_state_recovery.cc, load(); raft/restart_wait.cc, begin() */
inline restart(m) {
  atomic {
    leader_lost && !elected && !restarted[m] && !damaged[m] && !heard[m] ->
    restarted[m] = true;
    if
    :: true
    :: !forgot && damages == 0 -> forgot = true; has[m] = false
    :: !forgot && damages < 2 -> damages++; has[m] = false; FIND_DAMAGE(m)
    fi
  }
}

/* implemented by: raft/restart_wait.cc, drops(), skip() */
inline be_heard(m) {
  atomic {
    leader_lost && !heard[m] ->
    heard[m] = true
  }
}

#define KNOWN_TO(voter, m) (m == voter || heard[m])
#ifdef ANY_KNOWN_LOG
#define IS_BEST(candidate) true
#else
#define IS_BEST(candidate) (has[candidate] || !(has[0] || has[1] || has[2]))
#endif
#ifdef NO_RESTART_WAIT
#define HAS_WAITED(voter, candidate) true
#else
#define HAS_WAITED(voter, candidate) \
  (!restarted[voter] || (KNOWN_TO(voter, 0) && KNOWN_TO(voter, 1) && KNOWN_TO(voter, 2) && IS_BEST(candidate)))
#endif
#define VOTES(voter, candidate) (!damaged[voter] && (has[candidate] || !has[voter]) && HAS_WAITED(voter, candidate))

/* A leader has every committed entry, or views would go back.
   implemented by: raft/consensus.cc, handle_vote_request(); raft/restart_wait.cc, drops() */
inline elect(m) {
  atomic {
    leader_lost && !elected && VOTES(m, m) && NUMBER(VOTES(0, m), VOTES(1, m), VOTES(2, m)) >= 2 ->
    elected = true;
    HOLDS(I12, has[m] || !committed)
  }
}

/* A barrier has proved a majority without the member. It is added as a new one, and promoted once it has caught up.
   implemented by: metadata/service/metadata_messages.cc, on_join(), rejoin_as() */
inline rejoin(m) {
  atomic {
    elected && damaged[m] ->
    damaged[m] = false;
    has[m] = committed
  }
}

active [MEMBERS] proctype Member() {
  byte m = _pid;
end_idle:
  do
  :: store(m)
  :: atomic { !leader_lost -> leader_lost = true }
  :: restart(m)
  :: be_heard(m)
  :: elect(m)
  :: rejoin(m)
  od
}
