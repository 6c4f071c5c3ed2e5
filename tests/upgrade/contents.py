"""For each format of released data: what is written into a cluster, and how a later version finds all of that."""

import itertools
import json
import pathlib
import signal
import subprocess
import tempfile

from kafka.protocol.admin import CreateAclsRequest
from kafka.protocol.consumer import OffsetCommitRequest, OffsetFetchRequest
from kafka.protocol.metadata import MetadataRequest
from kafka.protocol.producer import InitProducerIdRequest

import recording
from connection import Connection
from kafka_port import LATEST, KafkaPort, batch
from nodes import Client, Node, stop_all, until
from transactional import Transactional

RECORDS = 1250  # each is committed, so that Raft takes a snapshot
BUCKET = "/proc/self/cwd/bucket"  # the metadata has this path, which must be the same wherever an archive is unpacked
LARGE = b"x" * 600_000  # a batch that bypasses the write-ahead log
RETENTION_BYTES = 50_000_000_000  # a default of the nodes that write format 6, and not of those that read it
FROM_TOPIC, FROM_CREATION = 1, 4  # Kafka's sources of a config


def connect(node):
    return Connection(recording.load()["schemas"], node.kafka_port, 120)


def fill(client, folder):
    for request in ["REGISTER once segment_entries=100", "REGISTER lone replicas=1 segment_entries=10 retention_records=9999",
                    "REGISTER gone", "DELETE gone", "QUEUE once mail tries=5", "FENCE lone 8"]:
        client.ask(request)
    producer = client.ask("PRODUCER billing").decode()
    (folder / "producer").write_text(producer)
    for number in range(RECORDS):
        client.write_once("once", producer, number)
        client.ask(f"COMMIT once billing {number}")
    for number in range(25):
        client.ask(f"PUT lone {number}")
    for request in ["TRIM lone 10", "SEEK lone _shared 12", "LEASE once mail", "LEASE once mail", "LEASE once mail", "ACK once mail 0 2"]:
        client.ask(request)


def check(nodes, folder):
    for node in nodes:
        assert Client([node]).values("once") == list(range(RECORDS))
        assert Client([node]).values("lone", 10) == list(range(10, 25))
    client, producer = Client(nodes), (folder / "producer").read_text()
    assert [topic["topic"] for topic in json.loads(client.ask("TOPICS"))["topics"]] == ["lone", "once"]
    lone = json.loads(client.ask("DESCRIBE lone"))
    assert (lone["start_offset"], lone["options"]["retention_records"]) == (10, 9999)
    assert client.ask("GET lone") == b"12"
    assert client.once("FENCE lone 7").startswith(b"ERR fenced")
    assert client.records("READ once billing") == [(RECORDS - 1, RECORDS - 1)]
    assert client.records("LEASE once mail") == [(1, 1)]
    client.ask("ACK once mail 1")
    assert client.records("LEASE once mail") == [(3, 3)]
    assert client.write_once("once", producer, RECORDS - 1) == RECORDS - 1, "a write that is tried again is known"
    assert client.write_once("once", producer, RECORDS) == RECORDS
    until(lambda: all(node.metrics()["metadata_level"] > 3 for node in nodes), "the level rises")


def fill_format_2(nodes, folder):
    """With what later versions refuse: a topic that is named like a partition, and a right with an empty prefix."""
    client, kafka = Client(nodes), KafkaPort(nodes[0])
    for request in "REGISTER jobs#1", "PUT jobs#1 7", "REGISTER parts partitions=2", "PUT parts#1 8":
        client.ask(request)
    (folder / "batch").write_bytes(batch([b"1", b"2"], kafka.call(InitProducerIdRequest[0](None, 1000)).producer_id, codec=1))
    assert kafka.produce("parts", (folder / "batch").read_bytes()) == (0, 0)
    commit_offset(nodes, "parts", 1)
    key = "A" * 43 + "="
    client.ask(f"SETUSER root admin=1 scram-sha-256=4096:{'A' * 22}==:{key}:{key}")
    assert kafka.call(CreateAclsRequest[1]([(2, "", 4, "User:shop", "*", 3, 3)])).results[0].error_code == 0


def check_format_2(nodes, folder):
    client, kafka = Client(nodes), KafkaPort(nodes[0])
    client.ask("REGISTER jobs#1")
    assert (client.values("jobs#1"), client.values("parts#1")) == ([7], [8])
    assert until(lambda: (answer := kafka.produce("parts", (folder / "batch").read_bytes()))[0] == 0 and answer, "a repetition") == (0, 0)
    assert kafka.offset("parts", LATEST) == 2
    await_offset(nodes, "parts", 1)
    assert [user["user"] for user in json.loads(client.ask("USERS"))["users"]] == ["root"]
    assert [right["name"] for right in json.loads(client.ask("RIGHTS")) if right["user"] == "shop"] == [""]
    client.ask("REVOKE shop")
    for topic in "jobs#1", "parts":
        client.ask(f"DELETE {topic}")


def produce_to_leader(nodes, topic, records):
    """Returns the offset."""
    answers = (KafkaPort(node).produce(topic, records) for node in itertools.cycle(nodes))
    return until(lambda: (answer := next(answers))[0] == 0 and answer, f"a write to {topic}")[1]


def consumed(node, topic):
    command = ["kcat", "-b", f"127.0.0.1:{node.kafka_port}", "-C", "-t", topic, "-e", "-q", "-X", "fetch.wait.max.ms=10"]
    return subprocess.check_output(command, timeout=120).split()


def fill_format_3(nodes):
    """Returns a producer whose transaction is to stay open."""
    client, kafka = Client(nodes), KafkaPort(nodes[0])
    for request in "REGISTER t", "REGISTER large", "REGISTER jobs", "PUT jobs 7", "QUEUE jobs mail tries=1 dead=jobs-dead":
        client.ask(request)
    assert kafka.create("table", replicas=3, configs=[("cleanup.policy", "compact"), ("segment.ms", "200")]) == 0
    for value in b"1", b"2", b"3":
        until(lambda: kafka.produce("table", batch([value]))[0] == 0, "a write")
    until(lambda: consumed(nodes[0], "table") == [b"3"], "the topic is cleaned")
    key = "A" * 43 + "="
    client.ask(f"SETUSER root admin=1 scram-sha-256=4096:{'A' * 22}==:{key}:{key}")
    writer = Transactional(nodes[0], "shop")
    writer.begin("committed").commit_transaction(60)
    writer.begin("aborted").abort_transaction(60)
    writer.begin("open")
    assert kafka.produce("large", batch([LARGE])) == (0, 0)
    return writer


def check_format_3(nodes, end_of_epoch):
    client = Client(nodes)
    until(lambda: all(node.metrics()["metadata_level"] > 6 for node in nodes), "the level rises")
    ports, asking = {node.kafka_port for node in nodes}, [KafkaPort(node) for node in nodes]
    until(lambda: all({broker.port for broker in each.call(MetadataRequest[1]([])).brokers} == ports for each in asking),
          "the nodes have announced their new ports")
    assert (consumed(nodes[0], "table"), consumed(nodes[1], "large")) == ([b"3"], [LARGE])
    Transactional(nodes[0], "shop").begin("later").commit_transaction(60)
    until(lambda: consumed(nodes[2], "t") == [b"committed", b"later"], "the commits are read")
    assert client.records("LEASE jobs mail") == [(0, 7)]
    client.ask("NACK jobs mail 0")
    until(lambda: client.values("jobs-dead") == [7], "a stored dead-letter topic keeps working")
    asked = {"Topics": [{"Topic": "once", "Partitions": [{"Partition": 0, "CurrentLeaderEpoch": -1, "LeaderEpoch": 3}]}]}
    kafka = connect(nodes[0])
    until(lambda: kafka.ask("OffsetForLeaderEpoch", 4, asked)["Topics"][0]["Partitions"][0]["EndOffset"] == end_of_epoch,
          "a stored epoch has its end")
    assert [user["user"] for user in json.loads(client.ask("USERS"))["users"]] == ["root"]
    for topic in "t", "large", "jobs", "jobs-dead", "table":
        client.ask(f"DELETE {topic}")


def start_alone(node, walrusd, *flags):
    node.start(walrusd, node, ["--log-level", "warn", "--kafka-port", str(node.kafka_port), *flags])
    until(lambda: node.metrics().get("leader_id"), f"node {node.number} is ready")


def commit_offset(nodes, topic, offset, group="group"):
    commit = OffsetCommitRequest[2](group, -1, "", -1, [(topic, [(0, offset, "note")])])
    until(lambda: any(KafkaPort(node).call(commit).topics[0].partitions[0].error_code == 0 for node in nodes), "an offset is committed")


def await_offset(nodes, topic, offset, group="group"):
    fetch = OffsetFetchRequest[1](group, [(topic, [0])])

    def fetched(node):
        return [(each.name, [tuple(partition) for partition in each.partitions]) for each in KafkaPort(node).call(fetch).topics]
    until(lambda: any(fetched(node) == [(topic, [(0, offset, "note", 0)])] for node in nodes), "the group's offset")


def fill_mirror(nodes, walrusd, folder):
    """Also adds an ACL for a group of users, which needs metadata level 9, too. The source's directory is part of the archive."""
    client, source = Client(nodes), Node(11, folder)
    source.kafka_port = 4
    start_alone(source, walrusd)
    for request in "REGISTER copied", *(f"PUT copied {number}" for number in range(5)):
        Client([source]).ask(request)
    commit_offset([source], "copied", 3)
    client.ask(f"MIRROR ADD east source=127.0.0.1:{source.kafka_port} topics=copied")
    until(lambda: client.values("copied") == list(range(5)), "the records are copied")
    await_offset(nodes, "copied", 3)
    client.ask("GRANT Group:ops read topic=once")
    assert stop_all([source], signal.SIGTERM) == [0]


def check_mirror(nodes, walrusd, folder):
    client, source = Client(nodes), Node(11, folder)
    assert client.values("copied") == list(range(5))
    await_offset(nodes, "copied", 3)
    assert [right["name"] for right in json.loads(client.ask("RIGHTS")) if right["user"] == "Group:ops"] == ["once"]
    start_alone(source, walrusd)
    Client([source]).ask("PUT copied 5")
    client.ask(f"MIRROR ALTER east source=127.0.0.1:{source.kafka_port}")
    until(lambda: client.values("copied") == list(range(6)), "the mirror continues where it was")
    for request in "MIRROR PROMOTE topics=copied force=1", "MIRROR REMOVE east", "DELETE copied":
        client.ask(request)
    assert stop_all([source], signal.SIGTERM) == [0]


def fill_format_4(nodes):
    """A topic that only the bucket has in part, and a checkpoint of everything."""
    client = Client(nodes)
    for request in "REGISTER cold segment_entries=1 local.retention.ms=0", *(f"PUT cold {number}" for number in range(70)):
        client.ask(request)
    commit_offset(nodes, "cold", 7)
    until(lambda: b'"only"' in client.ask("DESCRIBE cold"), "an eviction")
    client.ask("CHECKPOINT")
    assert list(pathlib.Path(BUCKET).glob("*/data/shared/*")), "small uploads share objects"


def check_format_4(nodes):
    client = Client(nodes)
    assert b'"only"' in client.ask("DESCRIBE cold")
    assert client.values("cold") == list(range(70))
    await_offset(nodes, "cold", 7)
    client.ask("CHECKPOINT")
    client.ask("DELETE cold")


def fill_format_5(nodes, walrusd):
    """What metadata level 10 stores: a cluster-wide default, a quota, the offset of the empty group, and a promotion."""
    client, kafka = Client(nodes), connect(nodes[0])
    defaults = {"ResourceType": 4, "ResourceName": "", "Configs": [{"Name": "log.cleaner.delete.retention.ms", "Value": "2000000"}]}
    assert kafka.ask("IncrementalAlterConfigs", 1, {"Resources": [defaults]})["Responses"][0]["ErrorCode"] == 0
    quota = {"Entity": [{"EntityType": "client-id", "EntityName": "loader"}], "Ops": [{"Key": "producer_byte_rate", "Value": 5000.0}]}
    assert kafka.ask("AlterClientQuotas", 1, {"Entries": [quota]})["Entries"][0]["ErrorCode"] == 0
    client.ask("REGISTER packed compression.type=zstd")
    client.ask("PUT packed 7")
    commit_offset(nodes, "packed", 1, group="")
    with tempfile.TemporaryDirectory() as folder:
        source = Node(12, folder)
        source.kafka_port = 5
        start_alone(source, walrusd)
        for request in "REGISTER moved", "PUT moved 8":
            Client([source]).ask(request)
        client.ask(f"MIRROR ADD west source=127.0.0.1:{source.kafka_port} topics=moved")
        until(lambda: client.values("moved") == [8], "the record is copied")
        for request in "MIRROR PROMOTE topics=moved force=1", "MIRROR REMOVE west":
            client.ask(request)
        assert stop_all([source], signal.SIGTERM) == [0]


def check_format_5(nodes):
    client, kafka = Client(nodes), connect(nodes[0])
    assert (client.values("packed"), client.values("moved")) == ([7], [8])
    described, = kafka.ask("DescribeConfigs", 4, {"Resources": [{"ResourceType": 2, "ResourceName": "packed"}]})["Results"]
    configs = {config["Name"]: config["Value"] for config in described["Configs"]}
    assert (configs["compression.type"], configs["delete.retention.ms"]) == ("zstd", "2000000"), configs
    quota, = kafka.ask("DescribeClientQuotas", 1, {"Components": []})["Entries"]
    assert (quota["Entity"][0]["EntityName"], quota["Values"][0]["Value"]) == ("loader", 5000)
    await_offset(nodes, "packed", 1, group="")
    assert [each["topics"] for each in json.loads(client.ask("MIRRORS promotions=1"))["promotions"]] == [["moved"]]
    for topic in "packed", "moved":
        client.ask(f"DELETE {topic}")


def fill_format_6(nodes, folder):
    """What metadata levels 11 to 15 store: a producer that only its snapshots know, and the sources of a topic's settings."""
    client, kafka = Client(nodes), KafkaPort(nodes[0])
    client.ask("REGISTER quiet segment_entries=1 retention.ms=5000000000000")
    (folder / "quiet").write_bytes(batch([b"1"], kafka.call(InitProducerIdRequest[0](None, 1000)).producer_id))
    assert produce_to_leader(nodes, "quiet", (folder / "quiet").read_bytes()) == 0
    client.ask("PUT quiet 2")
    until(lambda: client.ask("TRIM quiet 1") == b"1", "the producer's batch is deleted")
    until(lambda: list(folder.glob("node_*/topics/*/producers.?")), "a producer snapshot")
    client.ask("CHECKPOINT only_writer=1")


def check_format_6(nodes, folder):
    client = Client(nodes)
    assert produce_to_leader(nodes, "quiet", (folder / "quiet").read_bytes()) == 0, "a retry of the deleted batch is known"
    assert client.values("quiet", 1) == [2]
    described, = connect(nodes[0]).ask("DescribeConfigs", 4, {"Resources": [{"ResourceType": 2, "ResourceName": "quiet"}]})["Results"]
    configs = {config["Name"]: (config["Value"], config["ConfigSource"]) for config in described["Configs"]}
    assert configs["retention.ms"] == ("5000000000000", FROM_TOPIC), configs
    assert configs["retention.bytes"] == (str(RETENTION_BYTES), FROM_CREATION), configs
    client.ask("DELETE quiet")


def leave_deletion_waiting(nodes):
    """Returns the producer for whose open transaction the deletion waits."""
    client = Client(nodes)
    client.ask("REGISTER doomed")
    writer = Transactional(nodes[0], "late", "doomed")
    writer.begin("open")
    client.once("DELETE doomed")
    assert [each["topic"] for each in json.loads(client.ask("TOPICS"))["topics"] if each.get("being_deleted")] == ["doomed"]
    return writer


def check_waiting_deletion(nodes):
    client = Client(nodes)
    Transactional(nodes[0], "late", "once")  # aborts the transaction, unless it has timed out
    until(lambda: b"doomed" not in client.ask("TOPICS"), "the deletion follows the end of the transaction")
