"""What applications must never see. Each check yields a sentence for each violation in a finished history. Pure."""
import bisect
import re
from collections import Counter, defaultdict
from collections.abc import Iterator

from history import (COPIES, EVENTS, FINAL_READERS, MEMBERS, TABLE, Event, History, Partition, offsets_in, partition_of, sees_aborted,
                     session_of)

# A record that a member has fetched may reach its application this much later, when another one has accepted it.
MAX_PREFETCH_AGE_MS = 30_000
FORBIDDEN_ERRORS = re.compile(r"out.?of.?range|truncat|data loss|lost records|out.?of.?order|corrupt", re.IGNORECASE)


def who(event: Event) -> str:
    return f"line {event['line']}: {event['client']} {event['role']}"


def where(event: Event) -> str:
    return f"{event['topic']}/{event['partition']} offset {event['offset']}"


def lost_records(history: History) -> Iterator[str]:
    """What was acknowledged or read is there at the end, unless compaction may remove it."""
    committed = history.committed_transactions()
    for event in history.placed():
        is_committed = history.transaction_of(event) in committed or (event["event"] == "read" and not sees_aborted(event["role"]))
        logs = history.final.values() if is_committed else [history.log_for("uncommitted")]
        if partition_of(event) != TABLE and any(event["offset"] not in log[partition_of(event)] for log in logs):
            yield f"{who(event)} had {where(event)}, which is gone"
    found = {read["id"] for log in history.log_for("uncommitted").values() for read in log.values()}
    for sent in history.named["sent"]:
        if sent["offset"] is None and partition_of(history.sends[sent["id"]]) != TABLE and sent["id"] not in found:
            yield f"{who(sent)} has written {sent['id']}, which is gone"


def misplaced_records(history: History) -> Iterator[str]:
    """A record has one offset, and an offset one record."""
    places: dict[str, tuple[Partition, int]] = {}
    ids: dict[tuple[Partition, int], str] = {}
    for event in history.placed():
        place = partition_of(event), event["offset"]
        if places.setdefault(event["id"], place) != place:
            yield f"{who(event)} had {event['id']} at {where(event)}; it is also at offset {places[event['id']][1]}"
        if ids.setdefault(place, event["id"]) != event["id"]:
            yield f"{who(event)} had {event['id']} at {where(event)}, where {ids[place]} is"


def torn_records(history: History) -> Iterator[str]:
    """A record is read as it was sent."""
    for read in history.named["read"]:
        send = history.sends.get(read["id"])
        if send is None or any(send[field] != read[field] for field in ("topic", "partition", "key", "crc")):
            yield f"{who(read)} read {where(read)}, which nobody has sent like that"


def reordered_records(history: History) -> Iterator[str]:
    """A partition has the records of a producer in the order in which it sent them."""
    for partition, log in history.log_for("uncommitted").items():
        latest: dict[tuple[str, str, int], int] = {}
        for offset in sorted(log):
            if send := history.sends.get(log[offset]["id"]):
                if send["line"] < latest.get(session_of(send), 0):
                    yield f"{who(send)} sent {where(log[offset])} before a record with a lower offset"
                latest[session_of(send)] = send["line"]


def overtaken_records(history: History) -> Iterator[str]:
    """A success confirms the producer's earlier records in that partition, except those that it had reported as failed by then."""
    found = {read["id"] for log in history.log_for("uncommitted").values() for read in log.values()}
    failed = {error["id"]: error["line"] for error in history.named["error"] if "id" in error}
    missing: dict[tuple[tuple[str, str, int], Partition], list[Event]] = defaultdict(list)
    for send in history.sends.values():
        if send["id"] not in found and partition_of(send) != TABLE and not send.get("transaction"):
            missing[session_of(send), partition_of(send)].append(send)
    for sent in history.named["sent"]:
        later = history.sends[sent["id"]]
        earlier = missing[session_of(later), partition_of(later)]
        while earlier and earlier[0]["line"] < later["line"]:
            name = earlier.pop(0)["id"]
            if name not in failed or failed[name] > sent["line"]:
                yield f"{who(sent)} has written {sent['id']}, which confirms {name}, but the log lacks that"


def aborted_reads(history: History) -> Iterator[str]:
    """A committed reader gets a record of a transaction only after its producer has asked to commit."""
    commits = history.lines_by_transaction("commit")
    for read in history.named["read"]:
        transaction = history.transaction_of(read)
        if transaction and not sees_aborted(read["role"]) and commits.get(transaction, len(history.events)) >= read["line"]:
            yield f"{who(read)} read {where(read)} of the {'open' if transaction in commits else 'aborted'} transaction {transaction}"


def torn_transactions(history: History) -> Iterator[str]:
    """A transaction has all its records or none, also if its producer has not learnt which."""
    committed = history.committed_transactions() - {None}
    found = {read["id"] for log in history.committed_log().values() for read in log.values()}
    for send in history.sends.values():
        if send.get("transaction") in committed and partition_of(send) != TABLE and send["id"] not in found:
            yield f"{who(send)} sent {send['id']}, which the committed transaction {send['transaction']} lacks"


def steps(history: History) -> Iterator[tuple[int | None, Event]]:
    """Each read with the offset that its consumer has read before: -1 at the start, and None after an assignment."""
    last: dict[tuple[tuple[str, str, int], Partition], int | None] = {}
    for event in history.events:
        if event["event"] == "assigned":
            last |= {(session_of(event), EVENTS[partition]): None for partition in event["partitions"]}
        elif event["event"] == "read" and event["role"] != "share":
            key = session_of(event), partition_of(event)
            yield last.get(key, -1), event
            last[key] = event["offset"]


def repeated_records(history: History) -> Iterator[str]:
    """The offsets that a consumer gets rise."""
    for before, read in steps(history):
        if before is not None and read["offset"] <= before:
            yield f"{who(read)} got {where(read)} after offset {before}"


def skipped_records(history: History) -> Iterator[str]:
    """A consumer gets each record that the log still has at the end. A member begins no later than its group has asked to commit."""
    offsets = {(sees_aborted(role), partition): sorted(reads) for role in FINAL_READERS for partition, reads in history.final[role].items()}
    commits = iter(history.named["commit"])
    commit, reached = next(commits, None), Counter[tuple[str, int]]()
    for before, read in steps(history):
        while commit and commit["line"] < read["line"]:
            for partition, offset in offsets_in(commit).items():
                reached[commit["role"], partition] = max(reached[commit["role"], partition], offset)
            commit = next(commits, None)
        start = reached[read["role"], read["partition"]] if before is None else before + 1
        log = offsets.get((sees_aborted(read["role"]), partition_of(read)), [])
        if skipped := log[bisect.bisect_left(log, start):bisect.bisect_left(log, read["offset"])]:
            yield f"{who(read)} got {where(read)}, and skipped {len(skipped)} from offset {skipped[0]} on"


def offsets_that_go_back(history: History) -> Iterator[str]:
    """A member gets no record that was confirmed as committed before it was assigned the partition."""
    confirmed = Counter[tuple[str, int]]()
    floors = Counter[tuple[tuple[str, str, int], int]]()
    for event in (event for event in history.events if event["role"] in MEMBERS):
        if event["event"] == "committed":
            for partition, offset in offsets_in(event).items():
                confirmed[event["role"], partition] = max(confirmed[event["role"], partition], offset)
        elif event["event"] == "assigned":
            for partition in event["partitions"]:
                floors[session_of(event), partition] = confirmed[event["role"], partition]
        elif event["event"] == "read" and event["offset"] < (floor := floors[session_of(event), event["partition"]]):
            yield f"{who(event)} got {where(event)}, although its group had committed {floor}"


def wrong_copies(history: History) -> Iterator[str]:
    """Each committed record of `events` has exactly one committed copy."""
    sends = (history.sends.get(read["id"], {}) for read in history.committed_log()[COPIES].values())
    copies = Counter(tuple(send["source"]) for send in sends if send.get("source"))
    originals = {(partition[1], offset) for partition in EVENTS for offset in history.committed_log()[partition]}
    for partition, offset in sorted(originals | set(copies)):
        if copies[partition, offset] != ((partition, offset) in originals):
            yield f"events/{partition} offset {offset} has {copies[partition, offset]} copies"


def wrong_table(history: History) -> Iterator[str]:
    """Each key of the compacted topic has its newest committed value, and a deleted one has none."""
    def values(records: list[Event]) -> dict[str, int]:
        newest = {record["key"]: record for record in sorted(records, key=lambda record: record["offset"])}
        return {key: record["offset"] for key, record in newest.items() if record["crc"] is not None}

    committed = history.committed_transactions()
    wanted = values([each for each in history.placed() if partition_of(each) == TABLE and history.transaction_of(each) in committed])
    # Without an offset, a tombstone that was removed before anybody read it has no place in the order.
    unplaced = {sent["id"] for sent in history.named["sent"]} - {each["id"] for each in history.placed()}
    may_be_deleted = {history.sends[name]["key"] for name in unplaced if history.sends[name]["crc"] is None}
    found = values(list(history.committed_log()[TABLE].values()))
    for key in sorted(wanted.keys() | found.keys()):
        if wanted.get(key) != found.get(key) and (key in found or key not in may_be_deleted):
            yield f"the key {key} has the value at offset {found.get(key)} instead of {wanted.get(key)}"


def undelivered_records(history: History) -> Iterator[str]:
    """The share group gets each committed record, and gets it again if it was released."""
    wanted = {(partition, offset) for partition in EVENTS for offset in history.committed_log()[partition]}
    for read in history.named["read"]:
        if read["role"] == "share" and (read["offset"] % 10 > 0 or read["deliveries"] > 1):
            wanted.discard((partition_of(read), read["offset"]))
    for (topic, partition), offset in sorted(wanted):
        yield f"no member of the share group could accept {topic}/{partition} offset {offset}"


def redelivered_records(history: History) -> Iterator[str]:
    """The share group does not get a record that it has accepted, unless a member may have fetched it before."""
    opened = {session_of(event): event["line"] for event in history.named["open"]}
    accepts: dict[int, dict[int, Event]] = defaultdict(dict)
    for accept in history.named["accepted"]:
        for offset in accept["offsets"]:
            accepts[accept["partition"]].setdefault(offset, accept)
    for read in (read for read in history.named["read"] if read["role"] == "share"):
        accept = accepts[read["partition"]].get(read["offset"])
        if accept and (opened[session_of(read)] > accept["line"] or read["time"] > accept["time"] + MAX_PREFETCH_AGE_MS):
            yield f"{who(read)} got {where(read)}, which was accepted in line {accept['line']}"


def forbidden_errors(history: History) -> Iterator[str]:
    """No fault of a run truncates or damages a log, so no client may say so."""
    for error in history.named["error"]:
        if FORBIDDEN_ERRORS.search(error["text"]):
            yield f"{who(error)}: {error['text']}"


WITHOUT_FINAL_LOGS = (misplaced_records, torn_records, aborted_reads, repeated_records, offsets_that_go_back, redelivered_records,
                      forbidden_errors)
CHECKS = (*WITHOUT_FINAL_LOGS, lost_records, reordered_records, overtaken_records, torn_transactions, skipped_records, wrong_copies,
          wrong_table, undelivered_records)
