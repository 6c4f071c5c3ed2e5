"""AlterPartitionReassignments sets a topic's number of replicas; tools see that number, or a refusal."""

import json
import time

from kafka_versions import VersionsCase
from node_case import ROOT_PASSWORD
from nodes import Client as TextClient, until

UNKNOWN_PARTITION, INVALID_FACTOR, INVALID_ASSIGNMENT, INVALID_REQUEST, POLICY_VIOLATION, NOT_IN_PROGRESS = 3, 38, 39, 42, 44, 85
TOPIC, BROKER, SET, DELETE = 2, 4, 0, 1


def reassign(client, topic, *lists, version=0, **more):
    """The answers for the partitions from 0 on."""
    partitions = [{"PartitionIndex": index, "Replicas": nodes} for index, nodes in enumerate(lists)]
    answer = client.ask("AlterPartitionReassignments", version, {"Topics": [{"Name": topic, "Partitions": partitions}]} | more)
    assert answer["ErrorCode"] == 0, answer
    return answer["Responses"][0]["Partitions"]


def errors(answers):
    return [answer["ErrorCode"] for answer in answers]


def in_progress(client):
    answer = client.ask("ListPartitionReassignments", 0, {"Topics": None})
    assert answer["ErrorCode"] == 0, answer
    return [partition for topic in answer["Topics"] for partition in topic["Partitions"]]


def shown(client, topic):
    return [len(partition["ReplicaNodes"]) for partition in client.partitions(topic)]


def change_config(client, kind, name, config, value=None):
    change = {"Name": config, "ConfigOperation": DELETE if value is None else SET, "Value": value}
    resource = {"ResourceType": kind, "ResourceName": name, "Configs": [change]}
    return client.ask("IncrementalAlterConfigs", 1, {"Resources": [resource]})["Responses"][0]


class ThreeNodes(VersionsCase):
    def setUp(self):
        super().setUp()
        # The periodic check of the leaders never comes, so a change must start its rolls itself.
        self.nodes = self.start_cluster(3, "--shards", "1", "--max-segment-entries", "2", "--monitor-check-ms", "3600000")
        self.clients = [self.client(node.kafka_port) for node in self.nodes]
        self.one = self.clients[0]

    def copies(self, node, partition):
        return {len(segment["replicas"]) for segment in json.loads(TextClient([node]).ask(f"STATE {partition}"))["segments"]}

    def kill(self, node):
        node.process.kill()
        node.process.wait()
        until(lambda: node.number not in [broker["NodeId"] for broker in self.one.metadata()["Brokers"]], "the node is down")

    def test_a_change_is_shown_at_once_and_is_complete_when_every_segment_has_its_copies(self):
        topic = self.one.create("logs", 1, 2)  # partition 1 stays idle
        for _ in range(5):
            self.one.write(topic, int(time.time() * 1000))
        time.sleep(10)  # the leaders check often during the first 10 s after a node has joined
        for count in (3, 2, 1, 2):
            self.assertEqual(errors(reassign(self.one, "logs", *[[1, 2, 3][:count]] * 2)), [0, 0])
            for client in reversed(self.clients):
                in_progress(client)
                self.assertEqual(shown(client, "logs"), [count, count])
            until(lambda: not in_progress(self.clients[2]), "the change is complete")
            self.assertEqual([self.copies(self.nodes[2], name) for name in ("logs", "logs#1")], [{count}, {count}])
            self.assertEqual([len(each["IsrNodes"]) for each in self.clients[2].partitions("logs")], [count, count])
        until(lambda: len(self.one.fetch(topic, 4)[0]["Records"]) == 1 and self.one.fetch(topic, 0)[0]["Records"], "the records are read")

    def test_a_change_waits_for_a_node_that_is_down(self):
        self.one.create("logs", 2)
        self.kill(self.nodes[2])
        self.cli(self.nodes[0], "topic", "alter", "logs", "replicas=3")
        until(lambda: [each["AddingReplicas"] for each in in_progress(self.one)] == [[-1]], "one replica has no node")
        self.assertEqual(errors(reassign(self.one, "logs", [3, 2, 1])), [0], "a retry")
        cancelled, = reassign(self.one, "logs", None)
        self.assertEqual(cancelled["ErrorCode"], INVALID_ASSIGNMENT)
        self.assertIn("reassign to that number", cancelled["ErrorMessage"])
        self.launch(self.nodes[2], "--shards", "1", first=self.nodes[0])
        until(lambda: not in_progress(self.one), "the change is complete")
        self.assertEqual(self.copies(self.nodes[0], "logs"), {3})

    def test_a_failure_is_no_reassignment_and_allows_only_fewer_replicas(self):
        topic = self.one.create("logs", 3, retention_ms=86_400_000)
        self.one.create("pair", 2)
        self.assertEqual(change_config(self.one, TOPIC, "logs", "leader.replication.throttled.replicas")["ErrorCode"], 0)
        self.kill(self.nodes[2])
        for _ in range(3):
            self.one.write(topic, int(time.time() * 1000))
        self.assertEqual(in_progress(self.one), [])
        refused, = reassign(self.one, "pair", [1, 2, 3])
        self.assertEqual(refused["ErrorCode"], POLICY_VIOLATION)
        self.assertIn("start or add a node", refused["ErrorMessage"])
        self.assertEqual(errors(reassign(self.one, "logs", [1, 3])), [0])
        until(lambda: not in_progress(self.one), "the change is complete")
        self.assertEqual(sorted(self.one.partitions("logs")[0]["IsrNodes"]), [1, 2])

    def test_a_request_that_cannot_be_served_changes_nothing(self):
        self.one.create("logs", 2, 2, min_insync_replicas=2)
        present = [each["ReplicaNodes"] for each in self.one.partitions("logs")]
        elsewhere = [present[1][0], 6 - sum(present[1])]
        for lists, wanted, words in (
                ([[1, 2, 3]], [INVALID_ASSIGNMENT], "each of its 2 partitions"),
                ([[1, 2, 3], [1, 2]], [INVALID_ASSIGNMENT] * 2, "the same length"),
                ([[1, 2, 3], [1, 2, 4]], [INVALID_ASSIGNMENT] * 2, "node 4, which is not in the cluster"),
                ([[1, 2, 3], [1, 2, 2]], [INVALID_ASSIGNMENT] * 2, "node 2 twice"),
                ([[1, 2, 3]] * 3, [INVALID_ASSIGNMENT] * 2 + [UNKNOWN_PARTITION], "no such topic or partition"),
                ([[], []], [INVALID_ASSIGNMENT] * 2, "1 to 7 replicas"),
                ([[1], [2]], [POLICY_VIOLATION] * 2, "min.insync.replicas=2"),
                ([present[0][::-1], elsewhere], [0, INVALID_ASSIGNMENT], "node drain"),
                ([None], [NOT_IN_PROGRESS], "no reassignment")):
            with self.subTest(lists):
                answers = reassign(self.one, "logs", *lists)
                self.assertEqual(errors(answers), wanted)
                self.assertIn(words, answers[-1]["ErrorMessage"])
        kept = reassign(self.one, "logs", [1, 2, 3], [1, 2, 3], version=1, AllowReplicationFactorChange=False)
        self.assertEqual(errors(kept), [INVALID_FACTOR] * 2)
        self.assertEqual((shown(self.one, "logs"), in_progress(self.one)), ([2, 2], []))

    def test_a_topic_may_be_named_once_for_each_partition(self):
        self.one.create("logs", 1, 2)
        topics = [{"Name": "logs", "Partitions": [{"PartitionIndex": index, "Replicas": [1, 2]}]} for index in (1, 0)]
        answers = self.one.ask("AlterPartitionReassignments", 1, {"Topics": topics})["Responses"]
        self.assertEqual([errors(answer["Partitions"]) for answer in answers], [[0], [0]])
        self.assertEqual(shown(self.one, "logs"), [2, 2])


class OneNode(VersionsCase):
    def create(self, client, **topic):
        wanted = {"Name": "logs", "NumPartitions": -1, "ReplicationFactor": -1} | topic
        return client.ask("CreateTopics", 7, {"Topics": [wanted]})["Topics"][0]

    def test_more_replicas_than_nodes_are_refused_unless_they_are_the_default(self):
        node = self.start()
        client = self.client(node.kafka_port)
        until(lambda: self.create(client, Name="first")["ErrorCode"] == 0, "the node serves")
        refused = self.create(client, ReplicationFactor=3)
        self.assertEqual(refused["ErrorCode"], INVALID_FACTOR)
        self.assertIn("--kafka-placeholder-replicas", refused["ErrorMessage"])
        self.assertEqual(self.create(client, Assignments=[{"PartitionIndex": 0, "BrokerIds": [0, 1]}])["ErrorCode"], INVALID_ASSIGNMENT)
        self.assertEqual(self.create(client)["ReplicationFactor"], 1)
        self.assertEqual(errors(reassign(client, "logs", [1])), [0])
        self.assertIn(b'"replicas":3', TextClient([node]).ask("DESCRIBE logs"), "it still grows with the cluster")

    def test_placeholders_show_the_number_that_was_asked_for(self):
        client = self.client(self.start("--kafka-placeholder-replicas").kafka_port)
        self.assertEqual(client.create("logs", 3)["ReplicationFactor"], 3)
        partition, = client.partitions("logs")
        self.assertEqual([partition[nodes] for nodes in ("ReplicaNodes", "IsrNodes", "OfflineReplicas")], [[1, -1, -2], [1], [-1, -2]])
        self.assertEqual(in_progress(client), [])
        self.assertEqual(errors(reassign(client, "logs", [1])), [0])
        self.assertEqual(shown(client, "logs"), [1])

    def test_a_throttle_of_a_node_can_be_deleted_but_not_set(self):
        client = self.client(self.start().kafka_port)
        client.create("logs")
        self.assertEqual(change_config(client, BROKER, "1", "leader.replication.throttled.rate")["ErrorCode"], 0)
        self.assertEqual(change_config(client, BROKER, "1", "num.partitions")["ErrorCode"], INVALID_REQUEST)
        refused = change_config(client, BROKER, "1", "leader.replication.throttled.rate", "1000")
        self.assertEqual(refused["ErrorCode"], INVALID_REQUEST)
        self.assertIn("leave out the throttle", refused["ErrorMessage"])

    def test_a_change_is_audited(self):
        node = self.start_secured("--kafka-placeholder-replicas")
        client = self.client(node.kafka_port)
        self.assertEqual(client.log_in("root", ROOT_PASSWORD)["ErrorCode"], 0)
        client.create("logs", 3)
        self.assertEqual(errors(reassign(client, "logs", [1])), [0])
        self.await_log(node, '"change":"set replicas of topic logs to 1","outcome":"OK"')
