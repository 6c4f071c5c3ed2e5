"""What old clients send: the empty group id, and versions of requests that are not served."""

import socket
import struct

from kafka_versions import VersionsCase
from nodes import until

RETRIABLE = (3, 14, 15, 16)
INVALID_GROUP_ID = 24
OFFSETS = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 1}]}]


def error_in(response):
    """The first error code at any depth, or 0."""
    if isinstance(response, dict):
        return response.get("ErrorCode") or error_in(list(response.values()))
    return next(filter(None, map(error_in, response)), 0) if isinstance(response, list) else 0


def ask(client, *request):
    response = until(lambda: error_in(got := client.ask(*request)) not in RETRIABLE and got, "the coordinator is ready")
    assert isinstance(response, dict), response
    return response


def commit(client):
    return error_in(ask(client, "OffsetCommit", 3, {"GroupId": "", "Topics": OFFSETS}))


def committed(client):
    response = ask(client, "OffsetFetch", 3, {"GroupId": "", "Topics": [{"Name": "t", "PartitionIndexes": [0]}]})
    assert error_in(response) == 0, response
    return response["Topics"][0]["Partitions"][0]["CommittedOffset"]


class OldClientsTest(VersionsCase):
    def with_topic(self, node):
        self.cli(node, "register", "t")
        self.cli(node, "put", "t", "x")
        return self.client(node.kafka_port)

    def test_the_empty_group_has_offsets_and_no_members(self):
        """Apache Kafka 4.4 gives the same responses."""
        client = self.with_topic(self.start())
        self.assertEqual(error_in(ask(client, "FindCoordinator", 1, {"Key": ""})), 0)
        self.assertEqual((committed(client), commit(client), committed(client)), (-1, 0, 1))
        member = {"GroupId": "", "MemberId": "m"}
        for request in (("JoinGroup", 2, {"GroupId": "", "SessionTimeoutMs": 10000, "ProtocolType": "consumer",
                                          "Protocols": [{"Name": "range"}]}),
                        ("SyncGroup", 1, member), ("Heartbeat", 1, member), ("LeaveGroup", 1, member),
                        ("TxnOffsetCommit", 0, {"TransactionalId": "a", "GroupId": "", "Topics": OFFSETS}),
                        ("OffsetDelete", 0, {"GroupId": "", "Topics": [{"Name": "t", "Partitions": [{"PartitionIndex": 0}]}]}),
                        ("ConsumerGroupDescribe", 0, {"GroupIds": [""]}), ("ShareGroupDescribe", 1, {"GroupIds": [""]}),
                        ("DeleteShareGroupOffsets", 0, {"GroupId": "", "Topics": [{"TopicName": "t"}]})):
            with self.subTest(request[0]):
                self.assertEqual(error_in(ask(client, *request)), INVALID_GROUP_ID)
        self.assertEqual(error_in(ask(client, "DescribeShareGroupOffsets", 0, {"Groups": [{"GroupId": "", "Topics": None}]})), 0)
        self.assertEqual([group["GroupId"] for group in ask(client, "ListGroups", 1, {})["Groups"]], [""])
        self.assertEqual(ask(client, "DescribeGroups", 1, {"Groups": [""]})["Groups"][0]["GroupState"], "Empty")
        self.assertEqual(error_in(ask(client, "DeleteGroups", 0, {"GroupsNames": [""]})), 0)
        self.assertEqual(committed(client), -1)

    def test_the_empty_group_outlives_a_crash_and_is_not_the_cursor_of_get(self):
        node = self.start()
        self.assertEqual(commit(self.with_topic(node)), 0)
        self.end(node, node.process)
        self.await_log(self.launch(node), "Kafka clients can connect")
        client = self.client(node.kafka_port)
        self.assertEqual(committed(client), 1)
        self.assertIn("kafka", self.cli(node, "group", "list", "t"))
        self.assertEqual(self.cli(node, "get", "t").split()[-1], "x")
        self.assertEqual(error_in(ask(client, "DeleteGroups", 0, {"GroupsNames": [""]})), 0)
        self.assertEqual(committed(client), -1)

    def test_the_empty_group_needs_an_acl(self):
        node = self.start_secured()
        client = self.with_topic(node)
        self.cli(node, "acl", "add", "ANONYMOUS", "read", "topic", "t")
        self.cli(node, "acl", "add", "ANONYMOUS", "read", "group", "other")
        self.assertEqual(commit(client), 30)
        self.cli(node, "acl", "add", "ANONYMOUS", "read", "group", "*")
        until(lambda: commit(client) == 0, "the commit is allowed")

    def test_the_empty_group_waits_for_its_metadata_level(self):
        self.assertEqual(commit(self.with_topic(self.start("--max-metadata-level", "9"))), INVALID_GROUP_ID)

    def test_a_mirror_copies_the_empty_group(self):
        source, target = self.start(number=11), self.start()
        self.assertEqual(commit(self.with_topic(source)), 0)
        self.cli(target, "mirror", "add", "old", "--source", f"127.0.0.1:{source.kafka_port}", "--topics", "t", "--refresh-ms", "200")
        client = self.client(target.kafka_port)
        until(lambda: committed(client) == 1, "the offset is copied")

    def test_each_version_that_is_too_old_is_logged_with_the_client_and_a_remedy(self):
        node = self.start()
        apis = self.client(node.kafka_port).ask("ApiVersions", 0, {})["ApiKeys"]
        too_old = [(api["ApiKey"], version) for api in apis for version in range(api["MinVersion"])]
        self.assertIn((1, 3), too_old)
        for key, version in too_old:
            with socket.create_connection(("127.0.0.1", node.kafka_port)) as link:
                link.sendall(struct.pack(">ihhih", 17, key, version, 1, 7) + b"billing")
                self.assertEqual(link.recv(1), b"")
            self.await_log(node, f"(client.id billing) is disconnected: not supported: Kafka API key {key} version {version} ")
        self.assertEqual(self.log(node).count("Upgrade the client"), len(too_old))
