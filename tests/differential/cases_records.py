"""Cases about records: writing, reading, finding and deleting them."""

HOURS_2 = 7_200_000


def batch(c):
    times = [c.mostly(c.random.randrange(1000), HOURS_2, -HOURS_2, share=0.03) for _ in range(c.pick(1, 1, 2, 3))]
    told = {"times": times, "size": c.mostly(60, 0, 2000), "gzip": c.chance(0.2), "keys": not c.chance(0.1)}
    return told | {"flaw": c.pick("checksum", "base offset", "count", "control", "cut", "twice", "empty")} if c.chance(0.08) else told


def produce(c):
    topics = c.topics("Name", "PartitionData", lambda: {"Index": c.partition(), "Records": batch(c)},
                      "Index", with_id=True)
    # Of a partition that is named twice, Kafka writes the last batch alone (differences.toml).
    topics = [topic | {"PartitionData": list({part["Index"]: part for part in topic["PartitionData"]}.values())}
              for topic in {topic["Name"]: topic for topic in topics}.values()]
    c.ask("Produce", {"Acks": c.mostly(c.pick(-1, 1), 0, 2, -2, share=0.08), "TimeoutMs": 30000, "TopicData": topics})


def write(c, topic, told, partition=0):
    c.ask("Produce", {"Acks": -1, "TimeoutMs": 30000,
                      "TopicData": [{"Name": topic, "TopicId": f"id:{topic}", "PartitionData": [{"Index": partition, "Records": told}]}]})


def epoch(c):
    return c.mostly(c.pick(-1, 0), 1, -2, share=0.1)


def fetch(c):
    def partition():
        return {"Partition": c.partition(), "CurrentLeaderEpoch": epoch(c),
                "FetchOffset": c.mostly(c.pick(0, 0, 1, 2, 4), -1, 1000, 2**63 - 1),
                "PartitionMaxBytes": c.mostly(1 << 20, 0, 1, 300)}
    c.ask("Fetch", {"MaxWaitMs": c.mostly(0, 20, -1), "MinBytes": c.mostly(1, 0, 100_000, -1), "MaxBytes": c.mostly(1 << 20, 0, 1, 400),
                    "IsolationLevel": c.pick(0, 1), "RackId": c.mostly("", "far"),
                    "Topics": c.topics("Topic", "Partitions", partition, "Partition", with_id=True)})


def list_offsets(c):
    def partition():
        when = c.pick(-1, -2, -3, f"time:{c.random.randrange(1000)}", f"time:{c.random.randrange(1000)}")
        return {"PartitionIndex": c.partition(), "CurrentLeaderEpoch": epoch(c),
                "Timestamp": c.mostly(when, 0, -4, -5, -6, -7, 2**63 - 1, share=0.3)}
    c.ask("ListOffsets", {"ReplicaId": -1, "IsolationLevel": c.pick(0, 1), "TimeoutMs": 30000,
                          "Topics": c.topics("Name", "Partitions", partition, "PartitionIndex")})


def epoch_ends(c):
    def partition():
        return {"Partition": c.partition(), "CurrentLeaderEpoch": epoch(c), "LeaderEpoch": c.mostly(0, -1, 1, 2**31 - 1, share=0.3)}
    c.ask("OffsetForLeaderEpoch", {"ReplicaId": -1, "Topics": c.topics("Topic", "Partitions", partition, "Partition")})


def delete_records(c):
    def partition():
        return {"PartitionIndex": c.partition(), "Offset": c.mostly(c.pick(0, 1, 2), -1, -2, 1000, share=0.3)}
    c.ask("DeleteRecords", {"TimeoutMs": 30000, "Topics": c.topics("Name", "Partitions", partition, "PartitionIndex")})


def log_dirs(c):
    c.ask("DescribeLogDirs", {"Topics": c.mostly(c.topics("Topic", "Partitions", c.partition, None), None, share=0.3)})


def init_producer(c):
    c.ask("InitProducerId", {"TransactionalId": None, "TransactionTimeoutMs": c.mostly(60000, -1),
                             **c.mostly({}, {"ProducerId": 5, "ProducerEpoch": 0}, {"ProducerId": 5}, {"ProducerEpoch": 3}, share=0.3)})


REQUESTS = [produce, produce, produce, fetch, fetch, fetch, list_offsets, list_offsets, epoch_ends, log_dirs]


def records(c):
    c.create_topic("@a")
    c.create_topic("@b", configs=[c.pick(("max.message.bytes", "1000"), ("message.timestamp.type", "LogAppendTime"),
                                         ("cleanup.policy", "compact"), ("message.timestamp.before.max.ms", "3600000"),
                                         ("message.timestamp.after.max.ms", "9223372036854775807"),
                                         ("max.decompressed.message.bytes", "1000"))])
    for _ in range(60):
        c.mostly(c.pick(*REQUESTS), delete_records, share=0.05)(c)


def idempotence(c):
    c.create_topic("@a")
    init_producer(c)
    c.ask("InitProducerId", {"TransactionalId": None, "TransactionTimeoutMs": 60000})
    sequence = producer_epoch = 0
    write(c, "@a", {"times": [0], "sequence": sequence, "epoch": producer_epoch})
    for _ in range(20):
        what = c.mostly("next", "again", "long ago", "gap", "old epoch", "new epoch", "new epoch with a gap", share=0.5)
        if what == "next":
            sequence += 1
        if what == "new epoch":
            sequence, producer_epoch = 0, producer_epoch + 1
        told = {"long ago": {"sequence": 0}, "gap": {"sequence": sequence + 3}, "old epoch": {"epoch": max(producer_epoch - 1, 0)},
                "new epoch with a gap": {"epoch": producer_epoch + 1, "sequence": 2}}.get(what, {})
        write(c, "@a", {"times": [0], "sequence": sequence, "epoch": producer_epoch} | told)
    fetch(c)


def fetch_sessions(c):
    c.create_topic("@a")
    c.create_topic("@b")
    version, session_epoch = c.version("Fetch", at_least=7), 0

    def topics(make_partition, key):
        return [{"Topic": name, "TopicId": f"id:{name}", "Partitions": [make_partition(index) for index in (0, 1) if c.chance(0.6)]}
                for name in ("@a", "@b", "@missing") if c.chance(0.1 if name == "@missing" or key == "forget" else 0.4)]

    def partition(index):
        return {"Partition": index, "FetchOffset": c.pick(0, 0, 1, 2), "PartitionMaxBytes": 1 << 20}
    for _ in range(30):
        if c.chance(0.3):
            write(c, c.pick("@a", "@b"), {"times": [0]}, c.pick(0, 1))
        told = c.mostly({}, {"SessionEpoch": session_epoch + 5}, {"SessionId": 12345, "SessionEpoch": 1}, {"SessionEpoch": -1},
                        {"SessionEpoch": 0}, share=0.15)
        request = {"MaxWaitMs": 0, "MinBytes": 1, "SessionId": "session", "SessionEpoch": session_epoch} | told
        wanted = topics(partition, "add") if request["SessionEpoch"] else [{"Topic": "@a", "TopicId": "id:@a",
                                                                            "Partitions": [partition(0)]}]
        c.ask("Fetch", request | {"Topics": wanted, "ForgottenTopicsData": topics(int, "forget")}, version=version, who="reader")
        if request["SessionEpoch"] in (session_epoch, 0, -1) and request["SessionId"] == "session":
            session_epoch = request["SessionEpoch"] + 1


def sizes(c):
    """Requests that are sent only once, because they are costly or make the servers' states diverge."""
    c.create_topic("@a")
    write(c, "@a", {"times": [0], "size": 1_048_600})
    c.ask("InitProducerId", {"TransactionalId": "@transaction", "TransactionTimeoutMs": 60000})
    twice = [{"Index": 0, "Records": {"times": [time]}} for time in (1, 2)]
    c.ask("Produce", {"Acks": -1, "TimeoutMs": 30000, "TopicData": [{"Name": "@a", "TopicId": "id:@a", "PartitionData": twice}]})


CASES = {records: 10, idempotence: 3, fetch_sessions: 6, sizes: 1}
