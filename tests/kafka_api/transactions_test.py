"""Transactions of librdkafka on real nodes, as the readers of all protocols see them."""

import json
import subprocess
import urllib.request

from confluent_kafka import KafkaException, Producer

from kafka_versions import Client as VersionsClient
from node_case import NodeCase
from nodes import Client, until


class Transactions(NodeCase):
    def producer(self, nodes, name, timeout_ms=120000):
        servers = ",".join(f"127.0.0.1:{node.kafka_port}" for node in nodes)
        producer = Producer({"bootstrap.servers": servers, "transactional.id": name, "transaction.timeout.ms": timeout_ms,
                             "linger.ms": 0, "compression.type": "lz4", "log_level": 0})
        producer.list_topics("t", 60)
        producer.init_transactions(60)
        return producer

    def begin(self, producer, *values):
        producer.begin_transaction()
        for value in values:
            producer.produce("t", str(value).encode())
        self.assertEqual(producer.flush(60), 0)
        return producer

    def by_kafka(self, node, isolation="read_committed"):
        command = ["kcat", "-b", f"127.0.0.1:{node.kafka_port}", "-C", "-t", "t", "-e", "-q", "-X", f"isolation.level={isolation}",
                   "-X", "fetch.wait.max.ms=10"]
        return [int(value) for value in subprocess.check_output(command, timeout=120).split()]

    def by_http(self, node):
        with urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/v1/topics/t/records?from=earliest&max=1000") as response:
            return [int(record["value"]) for record in json.load(response)["records"]]

    def by_fetch(self, client):
        values, offset = [], 0
        while (after := int(client.ask(f"FETCH t {offset}").split()[2])) > offset:
            values += [value for _, value in client.records(f"FETCH t {offset}")]
            offset = after
        return values

    def by_queue(self, client, group):
        values = []
        while leased := client.records(f"LEASE t {group}"):
            values += [value for _, value in leased]
        return values

    def assert_all_read(self, node, values):
        client = Client([node])
        self.assertEqual(self.by_fetch(client), values)
        self.assertEqual(self.by_queue(client, f"workers-{node.number}-{len(values)}"), values)
        self.assertEqual(self.by_kafka(node), values)
        self.assertEqual(self.by_http(node), values)

    def state(self, nodes):
        return json.loads(Client(nodes).ask("STATE t"))

    def test_state_names_a_transactional_id_only_to_those_who_may_describe_it(self):
        node = self.start()
        client, name = Client([node]), 'a "quoted" \\ id'
        client.ask("REGISTER t")
        # This producer cannot commit in the end: librdkafka asks for its coordinator again on a timer, and the refusal is fatal.
        self.addCleanup(self.begin(self.producer([node], name), 1).purge)
        self.cli(node, "user", "add", "root", "--admin", stdin="secret\n")
        self.assertEqual(self.state([node])["held_back_by"], name)
        self.cli(node, "acl", "add", "ANONYMOUS", "describe", "transactional-ids", "a", "--deny")
        until(lambda: "held_back_by" not in self.state([node]), "the id is hidden")
        self.assertEqual(self.state([node])["last_stable_offset"], 0)

    def test_a_search_by_time_finds_a_marker(self):
        node = self.start()
        Client([node]).ask("REGISTER t")
        producer = self.producer([node], "writer")
        producer.begin_transaction()
        producer.produce("t", b"1", timestamp=1000)
        producer.commit_transaction(60)
        client = VersionsClient(node.kafka_port)
        self.addCleanup(client.socket.close)

        def offset_at(time):
            asked = {"ReplicaId": -1, "Topics": [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Timestamp": time}]}]}
            return client.ask("ListOffsets", 7, asked)["Topics"][0]["Partitions"][0]["Offset"]
        latest, greatest_time = -1, -3
        until(lambda: offset_at(latest) == 2, "the marker is written")
        self.assertEqual([offset_at(time) for time in (1000, 1001, greatest_time)], [0, 1, 1])

    def test_all_readers_get_committed_records_only_across_rolls_and_a_failover(self):
        nodes = self.start_cluster(3, "--max-segment-entries", "25")
        self.assertEqual(self.kafka(nodes[0]).create("t", replicas=3), 0)
        slow, busy = self.producer(nodes, "slow"), self.producer(nodes, "busy")
        self.begin(busy, 1).commit_transaction(60)
        self.begin(slow, 2)
        for number in range(3, 53):  # enough aborts that some move from the metadata to a marker
            self.begin(busy, number)
            busy.commit_transaction(60) if number % 5 == 0 else busy.abort_transaction(60)
        leader = nodes.pop(self.state(nodes)["leader_node"] - 1)
        leader.process.kill()
        until(lambda: self.state(nodes).get("held_back_by") == "slow", "the next leader knows the open transaction")
        self.assertEqual(self.state(nodes)["last_stable_offset"], 2)
        self.assert_all_read(nodes[0], [1])
        self.assertEqual(self.by_kafka(nodes[0], "read_uncommitted"), list(range(1, 53)))
        slow.commit_transaction(60)
        until(lambda: "last_stable_offset" not in self.state(nodes), "all is stable")
        for node in nodes:
            self.assert_all_read(node, [1, 2, *range(5, 53, 5)])

    def test_one_outlives_a_restart_and_one_that_times_out_is_aborted_and_fenced(self):
        node = self.start()
        self.assertEqual(self.kafka(node).create("t"), 0)
        patient = self.begin(self.producer([node], "patient"), 1)
        forgetful = self.begin(self.producer([node], "forgetful", timeout_ms=5000), 2)
        Client([node]).ask("PUT t 3")
        node.process.kill()
        node.process.wait()
        self.await_log(self.launch(node), "Kafka clients can connect")
        self.assertEqual(Client([node]).once("GET t"), b"EMPTY")
        patient.commit_transaction(60)
        until(lambda: "last_stable_offset" not in self.state([node]), "the other one times out")
        self.assert_all_read(node, [1, 3])
        self.assertEqual([Client([node]).once("GET t") for _ in range(3)], [b"OK 1", b"OK 3", b"EMPTY"])
        with self.assertRaisesRegex(KafkaException, "fenced|FENCED"):
            forgetful.commit_transaction(60)
