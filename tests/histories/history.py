"""The events of a run (README.md), indexed for the checks."""
from collections import defaultdict
from collections.abc import Iterable
from typing import Any

Event = dict[str, Any]
Partition = tuple[str, int]
Log = dict[Partition, dict[int, Event]]  # the reads of one session, by offset

# The programs in tests/ecosystem know these, too.
EVENTS = [("events", 0), ("events", 1), ("events", 2)]
TABLE, COPIES = ("table", 0), ("copies", 0)
PARTITIONS = [*EVENTS, TABLE, COPIES]

WRITERS = ("producer", "quiet", "transactor")
READERS = ("committed", "uncommitted", "rereader")
MEMBERS = ("classic", "consumer", "copier")
ROLES = (*WRITERS, *READERS, *MEMBERS, "share")
FINAL_READERS = ("final-committed", "final-uncommitted")
RUNNER = "runner"  # as client and as role


def partition_of(event: Event) -> Partition:
    return event["topic"], event["partition"]


def session_of(event: Event) -> tuple[str, str, int]:
    return event["client"], event["role"], event["session"]


def sees_aborted(role: str) -> bool:
    return role.endswith("uncommitted")


def offsets_in(event: Event) -> dict[int, int]:
    """The offsets of a commit, by partition of `events`."""
    return {int(partition): offset for partition, offset in event.get("offsets", {}).items()}


class History:
    """Each event gets its `line`. An event that was written before another one began has the lower line."""

    def __init__(self, clients: Iterable[str], events: Iterable[Event] = ()) -> None:
        self.clients = list(clients)
        self.events: list[Event] = []
        self.named: dict[str, list[Event]] = defaultdict(list)
        self.sends: dict[str, Event] = {}  # by id
        self.final: dict[str, Log] = {role: defaultdict(dict) for role in FINAL_READERS}
        for event in events:
            self.add(event)

    def add(self, event: Event) -> None:
        event = event | {"line": len(self.events) + 1}
        self.events.append(event)
        self.named[event["event"]].append(event)
        if event["event"] == "send":
            self.sends[event["id"]] = event
        elif event["event"] == "read" and event["role"] in FINAL_READERS:
            self.final[event["role"]][partition_of(event)][event["offset"]] = event

    def log_for(self, role: str) -> Log:
        """What a reader with the isolation level of this role finds after the run."""
        return self.final["final-uncommitted" if sees_aborted(role) else "final-committed"]

    def committed_log(self) -> Log:
        return self.final["final-committed"]

    def ends(self) -> dict[Partition, int]:
        """The offsets of the last records, which the runner has written."""
        return {partition_of(self.sends[sent["id"]]): sent["offset"] for sent in self.named["sent"] if sent["client"] == RUNNER}

    def placed(self) -> list[Event]:
        """Each acknowledgement and each read, with the id, the partition and the offset of its record, if the client has told it."""
        return [self.sends[sent["id"]] | sent for sent in self.named["sent"] if sent["offset"] is not None] + self.named["read"]

    def transaction_of(self, record: Event) -> str | None:
        return self.sends.get(record["id"], {}).get("transaction")

    def lines_by_transaction(self, name: str) -> dict[str, int]:
        return {event["transaction"]: event["line"] for event in self.named[name] if "transaction" in event}

    def committed_transactions(self) -> set[str | None]:
        """The transactions that were confirmed, or whose records are there. None stands for all records outside of transactions."""
        found = {self.transaction_of(read) for log in self.committed_log().values() for read in log.values()}
        return {None, *self.lines_by_transaction("committed"), *found}
