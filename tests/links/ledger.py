"""What the steady clients of one library have printed (README.md), and what is wrong with it. Pure."""
from collections import defaultdict
from collections.abc import Iterator

KINDS = ("write", "read", "commit", "share", "transaction")


class Ledger:
    def __init__(self) -> None:
        self.times: dict[tuple[str, str], list[float]] = defaultdict(list)  # of each success, by kind and name
        self.numbers: dict[tuple[str, str], set[int]] = defaultdict(set)  # of the records
        self.faults: list[str] = []

    def add(self, line: str) -> None:
        time, kind, rest = line.split(" ", 2)
        if kind == "failed":
            self.faults.append(f"failed: {rest}")
        if kind not in KINDS:
            return
        name, *record = rest.split()
        self.times[kind, name].append(int(time) / 1000)
        if record:
            self.numbers[kind, name].add(int(record[0]))
            # librdkafka reports no offset for a record that a later success has confirmed.
            if record[1] not in (record[0], "None", "-1", "-1001"):
                self.faults.append(f"{kind} {name}: record {record[0]} is at offset {record[1]}")

    def served_since(self, moment: float) -> int:
        return sum(times[-1] > moment for times in self.times.values())

    def pauses(self, begin: float, end: float) -> dict[str, float]:
        """The longest time without a success between two moments, for each kind."""
        longest = dict.fromkeys(KINDS, 0.0)
        for (kind, _), times in self.times.items():
            marks = [begin, *(time for time in times if begin < time < end), end]
            longest[kind] = max(longest[kind], *(later - earlier for earlier, later in zip(marks, marks[1:])))
        return longest

    def written(self) -> dict[str, set[int]]:
        return {name: set(numbers) for (kind, name), numbers in self.numbers.items() if kind == "write"}

    def unread(self, written: dict[str, set[int]]) -> Iterator[str]:
        """Each group must get each acknowledged record. A share group may have lost some with a response, until their lock ends."""
        for (kind, name), numbers in self.numbers.items():
            if kind == "read" and (missing := written[name.rpartition("/")[2]] - numbers):
                yield f"{name} has not read {len(missing)} records, first {min(missing)}"
