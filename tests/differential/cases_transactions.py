"""Cases about transactions: each request in each state of a transactional id, what readers see, offsets, and ACLs."""

import itertools

import cases_groups
from cases_records import write
from cases_security import ALLOW, CLUSTER, GROUP, LITERAL, PREFIXED, TOPIC, USER

TRANSACTIONAL_ID = 5
READ, WRITE, ALTER, DESCRIBE = 3, 4, 7, 8
FIRST_OF_V2 = {"Produce": 12, "TxnOffsetCommit": 5, "EndTxn": 5}


class Producer:
    """A producer of protocol v1 or v2. An `epoch` is counted from the last one that the producer was told."""

    def __init__(self, c, v2, name="@t", partition=0, group=cases_groups.GROUP):
        self.c, self.v2, self.name, self.partition, self.group, self.sequence = c, v2, name, partition, group, 0

    def ask(self, api, request, at_least=0, **more):
        first = FIRST_OF_V2.get(api)
        version = self.c.version(api, max(at_least, first) if first and self.v2 else at_least, None if self.v2 else first)
        self.c.ask(api, request, version=version, transaction=self.name, **more)

    def named(self, epoch=0, **other):
        return {"TransactionalId": self.name, "ProducerId": f"producer:{self.name}", "ProducerEpoch": f"epoch:{epoch}"} | other

    def init(self, timeout=600_000):
        self.ask("InitProducerId", {"TransactionalId": self.name, "TransactionTimeoutMs": timeout})
        self.sequence = 0

    def resume(self, **told):
        self.ask("InitProducerId", self.named(**told) | {"TransactionTimeoutMs": 600_000}, at_least=3)

    def add(self, topics=None, **told):
        topics = [{"Name": name, "Partitions": indexes} for name, indexes in (topics or {"@a": [self.partition]}).items()]
        self.ask("AddPartitionsToTxn", {"V3AndBelow" + key: value for key, value in self.named(Topics=topics, **told).items()})

    def add_group(self, **told):
        self.ask("AddOffsetsToTxn", {"GroupId": self.group} | self.named(**told))

    def produce(self, epoch=0, topic="@a", batch=(), **other):
        records = {"times": [0], "sequence": 0 if epoch > 0 else self.sequence, "producer": f"producer:{self.name}",
                   "epoch": f"epoch:{epoch}", "transactional": True} | dict(batch)
        data = [{"Name": topic, "TopicId": f"id:{topic}", "PartitionData": [{"Index": self.partition, "Records": records}]}]
        self.ask("Produce", {"TransactionalId": self.name, "Acks": -1, "TimeoutMs": 30000, "TopicData": data} | other)

    def offsets(self, offset=7, topic="@a", partition=(), at_least=0, **told):
        partitions = [{"PartitionIndex": self.partition, "CommittedOffset": offset, "CommittedLeaderEpoch": 0,
                       "CommittedMetadata": "words"} | dict(partition)]
        topics = [{"Name": topic, "TopicId": f"id:{topic}", "Partitions": partitions}]
        self.ask("TxnOffsetCommit", {"GroupId": self.group, "Topics": topics} | self.named(**told), at_least)

    def end(self, commit, **told):
        self.ask("EndTxn", self.named(Committed=commit, **told))
        self.sequence = 0 if self.v2 else self.sequence

    def send(self):
        if not self.v2:
            self.add()
        self.produce()
        self.sequence += 1

    def send_offsets(self, offset):
        if not self.v2:
            self.add_group()
        self.offsets(offset)

    def describe(self, **more):
        self.ask("DescribeTransactions", {"TransactionalIds": [self.name]}, **more)


def ask_about(c, about, ask):
    """Names the steps that `ask` makes, for reports and for the patterns of differences.toml."""
    before = len(c.steps)
    ask()
    for step in c.steps[before:]:
        step["about"] = about


STATES = ["unknown", "empty", "ongoing", "committed", "aborted", "second ongoing", "resumed", "replaced", "timed out"]
OTHER_ID = 987_654_321_987
PROBES = {
    "init": Producer.init,
    "resume with other id": lambda p: p.resume(ProducerId=OTHER_ID),
    "commit with other id": lambda p: p.end(True, ProducerId=OTHER_ID),
    "offsets with other id": lambda p: p.offsets(ProducerId=OTHER_ID),
    "produce with other id": lambda p: p.produce(batch={"producer": OTHER_ID, "sequence": 0}),
    "add with other id": lambda p: p.add(ProducerId=OTHER_ID),
} | {f"{name} with epoch {epoch:+}": lambda p, ask=ask, epoch=epoch: ask(p, epoch=epoch)
     for name, ask in {"resume": Producer.resume, "commit": lambda p, epoch: p.end(True, epoch=epoch),
                       "abort": lambda p, epoch: p.end(False, epoch=epoch), "produce": Producer.produce, "offsets": Producer.offsets,
                       "add": Producer.add, "add group": Producer.add_group}.items() for epoch in (0, -1, 2)}


def bring_to(state, producer):
    if state == "unknown":
        return
    producer.init()
    producer.init(1 if state == "timed out" else 600_000)  # so there is an epoch before
    if state == "timed out":
        producer.add()
    elif state != "empty":
        producer.send()
    if state in ("committed", "aborted", "second ongoing", "resumed"):
        producer.end(state != "aborted")
    if state == "second ongoing":
        producer.send()
    elif state == "resumed":
        producer.resume()
        producer.sequence = 0
    elif state == "replaced":
        producer.init()


def transaction_states(c):
    """Each probe has an id, a partition and a group of its own."""
    state, v2 = list(itertools.product(STATES, (False, True)))[c.number]
    probes = {name: probe for name, probe in PROBES.items() if not (v2 and name.startswith("add"))}
    c.create_topic("@a", len(probes))
    producers = [Producer(c, v2, f"@t{number}", number, f"@g{number}") for number in range(len(probes))]
    for producer in producers:
        ask_about(c, f"v{1 + v2}, to {state}", lambda: bring_to(state, producer))
    for (name, probe), producer in zip(probes.items(), producers):
        if state == "timed out":
            producer.describe(awaited="CompleteAbort")
        ask_about(c, f"v{1 + v2}, {state}: {name}", lambda: (probe(producer), producer.describe()))


def fetch(c, offset=0, level=1, size=1 << 20):
    partition = {"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": size}
    c.ask("Fetch", {"MaxWaitMs": 0, "MinBytes": 1, "IsolationLevel": level,
                    "Topics": [{"Topic": "@a", "TopicId": "id:@a", "Partitions": [partition]}]})


def describe_producers(c, topics=None):
    c.ask("DescribeProducers", {"Topics": topics or [{"Name": "@a", "PartitionIndexes": [0]}]})


def transaction_readers(c):
    """Three producers and a plain one share a partition."""
    c.create_topic("@a")
    producers, ongoing = [Producer(c, bool(number % 2), f"@t{number}") for number in range(c.number, c.number + 3)], set()
    for producer in producers:
        producer.init()
    for end in range(1, 30):
        producer = c.pick(*producers)
        if c.chance(0.15):
            write(c, "@a", {"times": [end]})
        elif producer in ongoing and c.chance(0.6):
            producer.end(c.chance(0.5))
            ongoing.remove(producer)
        else:
            producer.send()
            ongoing.add(producer)
        fetch(c, c.random.randint(0, end), c.mostly(1, 0), c.mostly(1 << 20, 1))
        partition = {"PartitionIndex": 0, "Timestamp": c.mostly(-1, -2, "time:0", share=0.3)}
        c.ask("ListOffsets", {"ReplicaId": -1, "IsolationLevel": c.mostly(1, 0), "TimeoutMs": 30000,
                              "Topics": [{"Name": "@a", "Partitions": [partition]}]})
        if c.chance(0.2):
            describe_producers(c)


def fetch_offsets(c):
    for stable, topics in itertools.product((False, True), (None, [{"Name": "@a", "PartitionIndexes": [0, 1]}])):
        group = {"GroupId": cases_groups.GROUP, "Topics": topics and [topics[0] | {"TopicId": "id:@a"}]}
        c.ask("OffsetFetch", group | {"Topics": topics, "Groups": [group], "RequireStable": stable}, at_least=7)


def transaction_offsets(c):
    c.create_topic("@a")
    producer = Producer(c, bool(c.number % 2))
    producer.init()
    for offset, (commit, plain) in enumerate(((True, False), (False, False), (True, True))):
        producer.send_offsets(offset)
        if plain:
            partitions = [{"PartitionIndex": 0, "CommittedOffset": 50}]
            c.ask("OffsetCommit", {"GroupId": producer.group, "Topics": [{"Name": "@a", "TopicId": "id:@a", "Partitions": partitions}]})
        ask_about(c, f"offset {offset} is pending" + ", then a plain commit" * plain, lambda: fetch_offsets(c))
        producer.end(commit)
        ask_about(c, "committed" if commit else "aborted", lambda: fetch_offsets(c))
    producer.send_offsets(9)
    ask_about(c, "a group with pending offsets", lambda: c.ask("DeleteGroups", {"GroupsNames": [producer.group]}))


def transaction_members(c):
    c.create_topic("@a")
    group, producer = cases_groups.Group(c), Producer(c, bool(c.number % 2))
    group.static.add("one")
    group.members.append("one")
    group.join("one", new=True)
    producer.init()
    producer.send_offsets(1)
    member = group.named("one") | {"GenerationIdOrMemberEpoch": "generation:one"}
    for state in ("before SyncGroup", "stable"):
        for flaw, _ in itertools.product(({}, {"GenerationIdOrMemberEpoch": 99}, {"GenerationIdOrMemberEpoch": -1}, {"MemberId": "nobody"},
                                          {"MemberId": "nobody", "GroupInstanceId": None}, {"GroupInstanceId": "unknown"}), range(2)):
            ask_about(c, f"{state}: {flaw}", lambda: producer.offsets(at_least=3, **member | flaw))
        group.sync("one")
    producer.end(True)
    fetch_offsets(c)


FLAWS = {
    **{f"timeout {timeout}": lambda p, timeout=timeout: p.init(timeout) for timeout in (0, -1, 900_001)},
    "init with an empty id": lambda p: p.resume(TransactionalId=""),
    "init without an epoch": lambda p: p.resume(ProducerEpoch=-1),
    "add with an empty id": lambda p: p.add(TransactionalId=""),
    "add a missing topic": lambda p: p.add({"@b": [0], "@missing": [0]}),
    "add a missing partition": lambda p: p.add({"@b": [0, 99, -1]}),
    "add nothing": lambda p: p.add({"@b": []}),
    "add a group with an empty id": lambda p: p.add_group(TransactionalId=""),
    "end with an empty id": lambda p: p.end(True, TransactionalId=""),
    "produce without an id": lambda p: p.produce(TransactionalId=None),
    "produce to a missing topic": lambda p: p.produce(topic="@missing"),
    "produce with a gap": lambda p: p.produce(batch={"sequence": 5}),
    "produce again": lambda p: p.produce(batch={"sequence": 0}),
    "produce outside the transaction": lambda p: p.produce(batch={"transactional": False}),
    "produce elsewhere with a gap": lambda p: p.produce(topic="@b", batch={"sequence": 5}),
    "offsets of a missing topic": lambda p: p.offsets(topic="@missing"),
    "offsets of a missing partition": lambda p: p.offsets(partition={"PartitionIndex": 99}),
    "offsets with long metadata": lambda p: p.offsets(partition={"CommittedMetadata": "m" * 4097}),
    "offsets of a member of no group": lambda p: p.offsets(at_least=3, GenerationIdOrMemberEpoch=1, MemberId="nobody"),
}


def transaction_flaws(c):
    c.create_topic("@a", len(FLAWS))
    c.create_topic("@b", len(FLAWS))
    for number, (name, flaw) in enumerate(FLAWS.items()):
        producer = Producer(c, bool(c.number % 2), f"@t{number}", number, f"@g{number}")
        producer.init()
        producer.send()
        if not producer.v2:
            producer.add_group()
        ask_about(c, name, lambda: (flaw(producer), flaw(producer)))


def write_marker(producer, commit=False, epoch=0, topic="@a"):
    marker = {"ProducerId": f"producer:{producer.name}", "ProducerEpoch": f"epoch:{epoch}", "TransactionResult": commit,
              "Topics": [{"Name": topic, "PartitionIndexes": [0]}], "CoordinatorEpoch": 0}
    producer.ask("WriteTxnMarkers", {"Markers": [marker]})


def transaction_admin(c):
    c.create_topic("@a")
    producers = {state: Producer(c, bool(c.number % 2), f"@{state}") for state in ("empty", "committed", "aborted", "ongoing")}
    for state, producer in producers.items():
        bring_to(state, producer)
    for name in ("@ongoing", "@unknown", "", "@with blanks and \u00fc"):
        c.ask("FindCoordinator", {"Key": name, "KeyType": 1, "CoordinatorKeys": [name]}, at_least=1)
        c.ask("DescribeTransactions", {"TransactionalIds": [name, "@empty"]})
    for told in ({}, {"StateFilters": ["Ongoing", "Empty"]}, {"StateFilters": ["ongoing", "Dead"]}, {"StateFilters": ["no state"]},
                 {"ProducerIdFilters": ["producer:@aborted", OTHER_ID]}):
        c.ask("ListTransactions", told)
    c.ask("ListTransactions", {"StateFilters": ["Ongoing"], "DurationFilter": 3_600_000}, at_least=1)
    for pattern in ("@.*ted", "ted", "", "("):
        c.ask("ListTransactions", {"TransactionalIdPattern": pattern}, at_least=2)
    describe_producers(c, [{"Name": name, "PartitionIndexes": [0, 1, 2, -1]} for name in ("@a", "@missing", "@not valid")])
    for name, told in {"an old epoch": {"epoch": -1}, "a missing topic": {"topic": "@missing"}, "an abort": {}}.items():
        ask_about(c, f"marker with {name}", lambda: write_marker(producers["ongoing"], **told))
    ask_about(c, "after an abort by a marker", lambda: (fetch(c), producers["ongoing"].describe()))
    ask_about(c, "marker with a commit", lambda: write_marker(producers["empty"], commit=True))


def transaction_acls(c):
    """The user gets one ACL after the other, and tries everything after each."""
    c.create_user()
    c.create_topic("@a")
    c.create_topic("@b")
    producer = Producer(c, bool(c.number % 2))
    for kind, name, operation in ((TRANSACTIONAL_ID, "@other", WRITE), (TRANSACTIONAL_ID, "@t", DESCRIBE), (TRANSACTIONAL_ID, "@", WRITE),
                                  (TOPIC, "@a", WRITE), (GROUP, producer.group, READ), (TOPIC, "@a", READ),
                                  (CLUSTER, "kafka-cluster", ALTER)):
        c.who = "admin"
        c.ask("CreateAcls", {"Creations": [{"ResourceType": kind, "ResourceName": name, "Principal": USER, "Host": "*",
                                            "ResourcePatternType": PREFIXED if name == "@" else LITERAL, "Operation": operation,
                                            "PermissionType": ALLOW}]})
        producer.init()
        producer.send()
        c.who = "user"
        ask_about(c, f"after ACL {kind} {name} {operation}", lambda: try_everything(c, producer))
        c.who = "admin"
        producer.describe(anew=True)
        producer.end(False)
    c.ask("DescribeAcls", {"ResourceTypeFilter": TRANSACTIONAL_ID, "ResourceNameFilter": "@t", "PatternTypeFilter": 2,
                           "PrincipalFilter": USER, "HostFilter": None, "Operation": 1, "PermissionType": 1})


def try_everything(c, producer):
    c.ask("FindCoordinator", {"Key": producer.name, "KeyType": 1, "CoordinatorKeys": [producer.name]}, at_least=1)
    c.ask("ListTransactions", {}, anew=True)  # see transaction_late_end
    producer.describe()
    describe_producers(c)
    write_marker(producer, topic="@missing")
    producer.add({"@a": [0], "@b": [0]})
    producer.send()
    producer.send_offsets(1)
    producer.end(True)
    producer.init()


def transaction_late_end(c):
    """A commit is delayed on its connection and repeated on another. It arrives in the next transaction."""
    c.create_topic("@a")
    producer = Producer(c, bool(c.number % 2))
    c.who = "old"
    producer.init()
    producer.send()
    c.who = "new"
    producer.end(True)
    producer.send()
    c.who = "old"
    ask_about(c, f"v{1 + producer.v2}, late commit", lambda: (producer.end(True, epoch=-producer.v2), producer.describe()))


CASES = {transaction_states: 2 * len(STATES), transaction_readers: 4, transaction_offsets: 2, transaction_members: 2, transaction_flaws: 2,
         transaction_admin: 2, transaction_acls: 2, transaction_late_end: 2}
