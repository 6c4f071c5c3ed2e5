"""What must happen in a run. Each check yields a sentence for each thing that has not happened yet; the runner waits for them. Pure."""
from collections.abc import Iterator

from history import EVENTS, FINAL_READERS, PARTITIONS, ROLES, TABLE, WRITERS, History, partition_of, sees_aborted, session_of

LARGE_BYTES = 512 * 1024
SUCCESS = {"producer": "sent", "quiet": "sent", "transactor": "committed", "classic": "committed", "consumer": "committed",
           "copier": "committed", "share": "accepted"}  # for all other roles: "read"


def idle_since(history: History, line: int) -> Iterator[str]:
    events = history.events[line:]
    busy = {(event["client"], event["role"]) for event in events
            if event["event"] == SUCCESS.get(event["role"], "read") and event.get("offsets", True)}
    errors = {(event["client"], event["role"]): event["text"] for event in events if event["event"] == "error"}
    for client in history.clients:
        for role in ROLES:
            if (client, role) not in busy:
                yield f"{client} {role} has no `{SUCCESS.get(role, 'read')}` after line {line}; last error: {errors.get((client, role))}"


def idle_roles(history: History) -> Iterator[str]:
    """Each role of each client works before the faults begin."""
    return idle_since(history, 0)


def stalled_roles(history: History) -> Iterator[str]:
    """Each role works again on the healed cluster, so each member of each group gets records."""
    return idle_since(history, history.named["healed"][0]["line"])


def unbroken_silences(history: History) -> Iterator[str]:
    """A quiet producer of each client writes again to the partition that it has left alone during the faults."""
    stored = (history.sends[sent["id"]] for sent in history.named["sent"] if sent["role"] == "quiet")
    back = {send["client"] for send in stored if partition_of(send) == EVENTS[0] and send["line"] > history.named["healed"][0]["line"]}
    yield from (f"{client} quiet has not written to events/0 after the faults" for client in history.clients if client not in back)


def nothing_evicted(history: History) -> Iterator[str]:
    if not history.named["evicted"]:
        yield "no segment was evicted"


def bucket_not_read(history: History) -> Iterator[str]:
    """Each client has read a record that was evicted before its consumer was made."""
    opened = {session_of(event): event["line"] for event in history.named["open"]}
    evicted = {(partition_of(event), offset): event["line"] for event in history.named["evicted"]
               for offset in range(event["start"], event["end"])}
    readers = {read["client"] for read in history.named["read"]
               if evicted.get((partition_of(read), read["offset"]), len(history.events)) < opened[session_of(read)]}
    yield from (f"{client} has read nothing from the bucket" for client in history.clients if client not in readers)


def unused_features(history: History) -> Iterator[str]:
    """A check proves nothing about what has not happened."""
    stored = [history.sends[sent["id"]] for sent in history.named["sent"]]
    aborted = history.lines_by_transaction("abort")
    features = {
        "written a large batch": [send for send in stored if (send.get("size") or 0) > LARGE_BYTES],
        "written a tombstone": [send for send in stored if send["crc"] is None],
        "aborted a transaction": [send for send in stored if send.get("transaction") in aborted],
        "read an aborted record": [read for read in history.named["read"]
                                   if sees_aborted(read["role"]) and history.transaction_of(read) in aborted],
        "copied with a second consumer": [event for event in history.named["committed"] if event["role"] == "copier" and event["session"]],
    }
    for feature, events in features.items():
        yield from (f"{client} has not {feature}" for client in history.clients if all(event["client"] != client for event in events))


def running_writers(history: History) -> Iterator[str]:
    stopped = {(event["client"], event["role"]) for event in history.named["stopped"]}
    yield from (f"{client} {role} does not stop" for client in history.clients for role in WRITERS if (client, role) not in stopped)


def unfinished_copies(history: History) -> Iterator[str]:
    """The copies of the last records are committed."""
    sources = (history.sends.get(read["id"], {}).get("source") for read in history.named["read"] if not sees_aborted(read["role"]))
    copied, ends = {tuple(source) for source in sources if source}, history.ends()
    yield from (f"the end of events/{each[1]} is not copied" for each in EVENTS if (each[1], ends[each]) not in copied)


def unfinished_readers(history: History) -> Iterator[str]:
    """Each reader and each group comes to the last record of each of its partitions."""
    ends = history.ends()
    arrivals = [read for read in history.named["read"] if read["offset"] == ends[partition_of(read)]]
    arrived = {(name, partition_of(read)) for read in arrivals for name in (read["role"], f"{read['client']} {read['role']}")}
    readers = [*FINAL_READERS, *(f"{client} {role}" for client in history.clients for role in ("committed", "uncommitted"))]
    for names, partitions in ((readers, PARTITIONS), (("classic", "consumer", "share"), EVENTS)):
        yield from (f"{name} does not come to the end of {topic}/{partition}" for name in names for topic, partition in partitions
                    if (name, (topic, partition)) not in arrived)


def nothing_compacted(history: History) -> Iterator[str]:
    stored = (history.sends[sent["id"]] for sent in history.named["sent"])
    plain = {send["id"] for send in stored if partition_of(send) == TABLE and not send.get("transaction")}
    if plain <= {read["id"] for read in history.committed_log()[TABLE].values()}:
        yield "compaction has removed nothing"
